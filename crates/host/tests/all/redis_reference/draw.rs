//! Random commands, and what of their replies has to be the same.

use overtake_sim::time::Rng;
use redis::Value;
use sha1_smol::Sha1;

use super::sorted;

/// The forms of commands. A word is one of several (`NX|XX`), may be missing (`?`), may come up to three times (`+`), and may be two (`=`).
const FORMS: &str = include_str!("commands.txt");

/// What can stand in a place `{v}`, apart from keys and numbers.
const PLACES: &str = include_str!("places.txt");

/// Scripts: locks, limits and queues as crates have them, what goes wrong, and all that can be returned.
const SCRIPTS: &str = include_str!("scripts.txt");

fn one<'a>(rng: &mut Rng, of: impl Iterator<Item = &'a str>) -> &'a str {
    let all: Vec<&str> = of.collect();
    all[rng.below(all.len() as u64) as usize]
}

fn script(rng: &mut Rng) -> String {
    one(rng, SCRIPTS.lines()).replace("\\n", "\n")
}

/// What a place stands for.
fn fill(place: &str, rng: &mut Rng) -> String {
    let kinds = ["S", "H", "L", "E", "Z", "X"];
    match place {
        // Now and then a key that holds something else.
        "K" => format!("{}{}", one(rng, kinds.into_iter()), rng.below(3)),
        kind if kinds.contains(&kind) && rng.below(25) == 0 => fill("K", rng),
        kind if kinds.contains(&kind) => format!("{kind}{}", rng.below(3)),
        "i" => (rng.below(12) as i64 - 4).to_string(),
        "u" => script(rng),
        "h" => {
            let script = script(rng);
            if rng.chance(0.02) { script } else { Sha1::from(script).hexdigest() }
        }
        "q" => match rng.below(12) {
            0 => one(rng, "0-0 x 1-x - 18446744073709551615-18446744073709551615 01-1".split(' ')).into(),
            n => format!("{}-{}", n / 2 + rng.below(6), rng.below(4)),
        },
        _ => {
            let choices = PLACES.lines().find_map(|line| line.strip_prefix(place)?.strip_prefix(": "));
            one(rng, choices.expect("a known place").split('|')).into()
        }
    }
}

/// Puts something into each place of a word.
fn filled(word: &str, rng: &mut Rng) -> String {
    let Some((before, rest)) = word.split_once('{') else { return word.to_owned() };
    let (place, behind) = rest.split_once('}').expect("a place ends");
    before.to_owned() + &fill(place, rng) + &filled(behind, rng)
}

pub fn command(rng: &mut Rng) -> Vec<Vec<u8>> {
    if rng.chance(0.08) {
        let script = script(rng);
        let command = if rng.chance(0.05) { "EVAL_RO" } else { "EVAL" };
        let words = [command, &script, "1", &fill("K", rng), &fill("v", rng)];
        return words.map(|word| word.as_bytes().to_vec()).into();
    }
    let mut words = Vec::new();
    for word in one(rng, FORMS.lines()).split(' ') {
        let (word, is_there) = word.strip_prefix('?').map_or((word, true), |word| (word, rng.chance(0.3)));
        let (word, times) =
            word.strip_suffix('+').filter(|word| !word.is_empty()).map_or((word, 1), |word| (word, 1 + rng.below(3)));
        for _ in 0..if is_there { times } else { 0 } {
            let ways: Vec<&str> = word.split('|').collect();
            let way = ways[rng.below(ways.len() as u64) as usize];
            let parts = if way == "=" { vec![way] } else { way.split('=').collect() };
            words.extend(parts.into_iter().map(|part| filled(part, rng).into_bytes()));
        }
    }
    // Now and then a mistake.
    let at = rng.below(words.len() as u64) as usize;
    match rng.below(60) {
        _ if words[0] == b"SPOP" || words[0].windows(4).any(|part| part == b"RAND") => {}
        0 if at > 0 => drop(words.remove(at)),
        1 => words.push(words[at].clone()),
        _ => {}
    }
    if words[0].len() % 3 == 0 && rng.chance(0.1) {
        words[0].make_ascii_lowercase();
    }
    words
}

/// Whether the command may have to wait.
pub fn may_wait(command: &[Vec<u8>]) -> bool {
    let name = command[0].to_ascii_uppercase();
    name.starts_with(b"B") && !name.starts_with(b"BIT") || command.iter().any(|word| word == b"BLOCK")
}

/// Whether both replies say the same, where a server has a choice.
pub fn alike(command: &[Vec<u8>], a: Value, b: Value) -> bool {
    if a == b {
        return true;
    }
    let name = command[0].to_ascii_uppercase();
    let second = command.get(1).map(|word| word.to_ascii_uppercase()).unwrap_or_default();
    match &*name {
        // In the order of a hash table.
        b"SMEMBERS" | b"SINTER" | b"SUNION" | b"SDIFF" | b"SPOP" | b"SRANDMEMBER" | b"KEYS" | b"HKEYS" | b"HVALS" => {
            same(a, b, 1)
        }
        b"ZRANDMEMBER" | b"HRANDFIELD" | b"HGETALL" | b"SCAN" | b"SSCAN" | b"HSCAN" | b"ZSCAN" => same(a, b, 1),
        // What weighs the same, too: a part of it may be any part.
        b"SORT" => command.iter().any(|word| word == b"LIMIT") || same(a, b, 1),
        b"TTL" | b"PTTL" | b"EXPIRETIME" => near(&a, &b, if &*name == b"PTTL" { 5000 } else { 5 }),
        b"XPENDING" | b"XINFO" => timeless(a) == timeless(b),
        // It depends on how the value has come about.
        b"OBJECT" => second != b"FREQ",
        b"HELLO" | b"CLIENT" if second != b"GETNAME" => true,
        _ => false,
    }
}

/// The same items in any order. Pairs that lie flat are kept together by their names and values being compared as one heap.
fn same(a: Value, b: Value, depth: u8) -> bool {
    let sort = |value: Value| match value {
        Value::Array(items) | Value::Set(items) => {
            let items = items.into_iter().map(|item| match item {
                Value::Array(items) if depth > 0 => Value::Array(sorted(items)),
                item => item,
            });
            Value::Array(sorted(items.collect()))
        }
        Value::Map(pairs) => {
            let pairs = pairs.into_iter().map(|(key, value)| Value::Array(vec![key, value]));
            Value::Array(sorted(pairs.collect()))
        }
        value => value,
    };
    sort(a) == sort(b)
}

fn near(a: &Value, b: &Value, by: i64) -> bool {
    matches!((a, b), (Value::Int(a), Value::Int(b)) if (a - b).abs() <= by && (*a < 0) == (*b < 0))
}

/// Without times, and without the size of a real server's tree.
fn timeless(value: Value) -> Value {
    match value {
        Value::Array(items) => Value::Array(without_times(items)),
        Value::Map(pairs) => {
            let items = pairs.into_iter().flat_map(|(key, value)| [key, value]).collect();
            Value::Array(without_times(items))
        }
        value => value,
    }
}

fn without_times(items: Vec<Value>) -> Vec<Value> {
    let name = |item: &Value| {
        if let Value::BulkString(name) = item { String::from_utf8_lossy(name).into_owned() } else { String::new() }
    };
    let mut hidden = false;
    let items = items.into_iter().map(|item| {
        let hides = std::mem::replace(
            &mut hidden,
            matches!(&*name(&item), "idle" | "seen-time" | "radix-tree-nodes" | "radix-tree-keys"),
        );
        match item {
            Value::Int(time) if hides || time > 1_000_000_000_000 => Value::Nil,
            item => timeless(item),
        }
    });
    let items: Vec<Value> = items.collect();
    // An entry that is pending: its number, its consumer, for how long, how often.
    match items[..] {
        [Value::BulkString(_), Value::BulkString(_), Value::Int(_), Value::Int(_)] => {
            let mut items = items;
            items[2] = Value::Nil;
            items
        }
        _ => items,
    }
}
