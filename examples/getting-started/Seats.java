import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryOneTime;

public class Seats {
    static void book(CuratorFramework client) throws Exception {
        int free = Integer.parseInt(new String(client.getData().forPath("/seats")));
        client.setData().forPath("/seats", Integer.toString(free - 1).getBytes());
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
