import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;

/** Sells one item with Debian's JDBC driver. Usage: WithJdbc setup|bug|fix */
public final class WithJdbc {
    private WithJdbc() {}

    public static void main(String[] args) throws SQLException {
        try (Connection db = DriverManager.getConnection("jdbc:postgresql://localhost/shop", "shop", "secret")) {
            if (args[0].equals("setup")) {
                db.createStatement().execute("CREATE TABLE stock (amount int); INSERT INTO stock VALUES (10)");
                return;
            }
            db.setAutoCommit(false);
            String lock = args[0].equals("fix") ? " FOR UPDATE" : "";
            ResultSet row = db.createStatement().executeQuery("SELECT amount FROM stock" + lock);
            row.next();
            PreparedStatement update = db.prepareStatement("UPDATE stock SET amount = ?");
            update.setInt(1, row.getInt(1) - 1);
            update.executeUpdate();
            db.commit();
        }
    }
}
