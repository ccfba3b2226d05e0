<?php
// Adds an item to a cart that is stored as JSON. Usage: php cart.php bug|fix ITEM
//
// `bug` overwrites what another request has added since the read.
// `fix` watches the key, and starts again if it has changed.

[, $version, $item] = $argv;
$address = parse_url(getenv('REDIS_URL'));
$redis = new Redis();
$redis->connect($address['host'], $address['port']);

do {
    if ($version === 'fix') {
        $redis->watch('cart');
    }
    $cart = json_decode($redis->get('cart') ?: '[]');
    $cart[] = $item;
} while (!$redis->multi()->set('cart', json_encode($cart))->exec());
