package io.raftqueue.examples;

import io.raftqueue.Delivery;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Objects;

/**
 * The transactional outbox pattern: writes a row to a database and sends a message about it.
 *
 * <ol>
 * <li>One transaction writes the order, and writes the message to an outbox table.
 * <li>The program sends each outbox row, and then deletes it. After a crash in between, it sends the row again. The row's
 *     id is the idempotency key, so the queue drops the repeat unless the downtime outlasted its deduplication window.
 * <li>The consumer writes its result and the row's id in one transaction, and then acknowledges. By that id it recognizes
 *     a repeat of any age, and a redelivery.
 * </ol>
 *
 * <pre>java -cp examples/target/examples.jar io.raftqueue.examples.Outbox [DIRECTORY]</pre>
 */
public final class Outbox {
    private static final String OUTBOX_ID = "outbox-id";

    private Outbox() {}

    /** Takes three orders, sends a message about each, and handles the messages. */
    public static void main(String[] args) throws SQLException, InterruptedException {
        Path directory = Path.of(args.length == 0 ? "data/outbox" : args[0]).toAbsolutePath();
        try (Connection shop = DriverManager.getConnection("jdbc:h2:" + directory.resolve("shop"));
                RaftQueue<String> mails = RaftQueue.builder(PayloadCodec.string())
                        .directory(directory.resolve("queue"))
                        .standalone()
                        .start()) {
            createTables(shop);
            for (String customer : new String[] {"Ada", "Ben", "Cleo"}) {
                takeOrder(shop, customer);
            }
            sendOutbox(shop, mails);
            while (readMail(shop, mails)) {
                System.out.println("mails written so far: " + count(shop, "written"));
            }
        }
    }

    static void createTables(Connection shop) throws SQLException {
        shop.setAutoCommit(false);
        try (Statement sql = shop.createStatement()) {
            sql.execute("create table if not exists orders(id identity, customer varchar)");
            sql.execute("create table if not exists outbox(id identity, text varchar)");
            sql.execute("create table if not exists written(outbox_id bigint primary key, text varchar)");
        }
        commit(shop);
    }

    /** Writes the order and its outbox message atomically. */
    static void takeOrder(Connection shop, String customer) throws SQLException {
        update(shop, "insert into orders(customer) values (?)", customer);
        update(shop, "insert into outbox(text) values (?)", "Dear " + customer + ", your order is here.");
        commit(shop);
    }

    /** Sends the messages in the outbox. Safe to call again after a crash at any point. */
    static void sendOutbox(Connection shop, RaftQueue<String> mails) throws SQLException {
        try (Statement sql = shop.createStatement();
                ResultSet rows = sql.executeQuery("select id, text from outbox order by id")) {
            while (rows.next()) {
                String id = Long.toString(rows.getLong(1));
                mails.send(
                        rows.getString(2),
                        SendOptions.none().key("outbox-" + id).header(OUTBOX_ID, id));
                update(shop, "delete from outbox where id = ?", rows.getLong(1));
            }
        }
        commit(shop);
    }

    /** Handles one message idempotently. Returns false if there is none. */
    static boolean readMail(Connection shop, RaftQueue<String> mails) throws SQLException, InterruptedException {
        try (Delivery<String> mail = mails.lease(Duration.ZERO)) {
            if (mail == null) {
                return false;
            }
            String outboxId = Objects.requireNonNull(mail.message().headers().get(OUTBOX_ID));
            update(shop, "merge into written key(outbox_id) values (?, ?)", outboxId, mail.payload());
            commit(shop);
            mail.ack();
            return true;
        }
    }

    /** H2 returns from a commit before it is on disk. What follows, a send or an ack, must not outlive it. */
    private static void commit(Connection shop) throws SQLException {
        shop.commit();
        try (Statement sql = shop.createStatement()) {
            sql.execute("checkpoint sync");
        }
    }

    static long count(Connection shop, String table) throws SQLException {
        try (Statement sql = shop.createStatement();
                ResultSet rows = sql.executeQuery("select count(*) from " + table)) {
            rows.next();
            return rows.getLong(1);
        }
    }

    private static void update(Connection shop, String text, Object... values) throws SQLException {
        try (PreparedStatement sql = shop.prepareStatement(text)) {
            for (int i = 0; i < values.length; i++) {
                sql.setObject(i + 1, values[i]);
            }
            sql.executeUpdate();
        }
    }
}
