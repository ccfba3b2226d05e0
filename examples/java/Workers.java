import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;

/**
 * Three threads each open a session, and take turns under a lock of sequential nodes.
 *
 * <p>{@code Workers bug} takes the lock when its predecessor is gone. But a waiter whose session expires goes too,
 * although the holder is still at work. {@code Workers fix} looks at the queue again.
 */
public final class Workers {
    private static final int THREADS = 3;

    public static void main(String[] args) throws Exception {
        boolean looksAgain = args[0].equals("fix");
        Callable<Void> job = () -> {
            work(looksAgain);
            return null;
        };
        ExecutorService pool = Executors.newFixedThreadPool(THREADS);
        List<Future<Void>> results = pool.invokeAll(Collections.nCopies(THREADS, job));
        pool.shutdown();
        for (Future<Void> result : results) {
            result.get();
        }
    }

    private static void work(boolean looksAgain) throws Exception {
        var zookeeper = new ZooKeeper(System.getenv("ZOOKEEPER"), 30_000, event -> {});
        try {
            String node = zookeeper.create("/lock-", new byte[0], Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL_SEQUENTIAL);
            boolean hasWaited = awaitPredecessor(zookeeper, node);
            while (hasWaited && looksAgain) {
                hasWaited = awaitPredecessor(zookeeper, node);
            }
            System.out.println("overtake: mark holds " + node);
            Thread.sleep(1000);
            System.out.println("overtake: unmark holds");
        } catch (KeeperException.ConnectionLossException | KeeperException.SessionExpiredException lost) {
            // This worker gives up. Its node goes with its session.
        } finally {
            zookeeper.close();
        }
    }

    /** Waits until the node before this one is gone. Returns false if there is none. */
    private static boolean awaitPredecessor(ZooKeeper zookeeper, String node) throws Exception {
        var queue = new ArrayList<>(zookeeper.getChildren("/", false));
        queue.removeIf(name -> !name.startsWith("lock-"));
        Collections.sort(queue);
        int position = queue.indexOf(node.substring(1));
        if (position == 0) {
            return false;
        }
        var changed = new CountDownLatch(1);
        if (zookeeper.exists("/" + queue.get(position - 1), event -> changed.countDown()) != null) {
            changed.await();
        }
        return true;
    }
}
