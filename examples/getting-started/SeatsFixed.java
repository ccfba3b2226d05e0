import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryOneTime;
import org.apache.zookeeper.KeeperException.BadVersionException;
import org.apache.zookeeper.data.Stat;

public class SeatsFixed {
    static void book(CuratorFramework client) throws Exception {
        while (true) {
            var stat = new Stat();
            int free = Integer.parseInt(new String(client.getData().storingStatIn(stat).forPath("/seats")));
            byte[] data = Integer.toString(free - 1).getBytes();
            try {
                client.setData().withVersion(stat.getVersion()).forPath("/seats", data);
                return;
            } catch (BadVersionException conflict) {
                // Another client has booked a seat in between.
            }
        }
    }

    public static void main(String[] args) throws Exception {
        try (var client = CuratorFrameworkFactory.newClient(System.getenv("ZOOKEEPER"), new RetryOneTime(100))) {
            client.start();
            if (args[0].equals("setup")) {
                client.create().forPath("/seats", "10".getBytes());
            } else {
                book(client);
            }
        }
    }
}
