import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.ExponentialBackoffRetry;

/**
 * Adds one to a counter in Redis under Curator's lock, with Curator's default settings.
 *
 * <p>{@code Counter bug} trusts the lock. A Full GC can outlast the session, and the write then arrives after that of
 * the next holder. {@code Counter fix} sends the number of its lock node as a fencing token, and fails if Redis has
 * seen a higher one. {@code Counter setup} creates the parent of the lock nodes.
 */
public final class Counter {
    private static final String FENCED_READ =
        "if tonumber(redis.call('get', 'fence') or -1) < tonumber(ARGV[1]) then "
            + "redis.call('set', 'fence', ARGV[1]) end return tonumber(redis.call('get', 'counter') or 0)";
    private static final String FENCED_WRITE =
        "if redis.call('get', 'fence') ~= ARGV[1] then return 0 end redis.call('set', 'counter', ARGV[2]) return 1";

    private static final class Mutex extends InterProcessMutex {
        Mutex(CuratorFramework client) {
            super(client, "/lock");
        }

        String token() {
            String path = getLockPath();
            return Long.toString(Long.parseLong(path.substring(path.length() - 10)));
        }
    }

    public static void main(String[] args) throws Exception {
        var retry = new ExponentialBackoffRetry(1000, 3);
        try (CuratorFramework client = CuratorFrameworkFactory.newClient(System.getenv("ZOOKEEPER"), retry)) {
            client.start();
            if (args[0].equals("setup")) {
                client.create().forPath("/lock");
                return;
            }
            var mutex = new Mutex(client);
            mutex.acquire();
            System.out.println("overtake: mark works");
            try {
                if (args[0].equals("fix")) {
                    long count = redis("EVAL", FENCED_READ, "0", mutex.token());
                    if (redis("EVAL", FENCED_WRITE, "0", mutex.token(), Long.toString(count + 1)) == 0) {
                        throw new IllegalStateException("a later holder has taken over");
                    }
                } else {
                    redis("SET", "counter", Long.toString(redis("GET", "counter") + 1));
                }
            } finally {
                System.out.println("overtake: unmark works");
                mutex.release();
            }
        }
    }

    /** Sends one command, and returns the number in its reply, or 0. */
    private static long redis(String... words) throws IOException {
        URI address = URI.create(System.getenv("REDIS_URL"));
        try (var socket = new Socket(address.getHost(), address.getPort())) {
            var request = new StringBuilder("*").append(words.length).append("\r\n");
            for (String word : words) {
                request.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
            }
            socket.getOutputStream().write(request.toString().getBytes(StandardCharsets.UTF_8));
            var reply = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
            String line = reply.readLine();
            return switch (line.charAt(0)) {
                case ':' -> Long.parseLong(line.substring(1));
                case '$' -> line.equals("$-1") ? 0 : Long.parseLong(reply.readLine());
                case '+' -> 0;
                default -> throw new IOException(line);
            };
        }
    }
}
