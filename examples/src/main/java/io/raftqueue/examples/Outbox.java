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

/**
 * The transactional outbox pattern: writes a row to a database and sends a message about it.
 *
 * <ol>
 * <li>One transaction writes the order, and writes the message to an outbox table.
 * <li>The program sends each outbox row with the row's id as its idempotency key, and then deletes the row. After a
 *     crash in between, it sends the message again, and the queue deduplicates it.
 * <li>The consumer writes its result and the message id in one transaction, and then acknowledges. After a crash in
 *     between, the message is redelivered, and the consumer finds the id.
 * </ol>
 *
 * <pre>java -cp examples/target/examples.jar io.raftqueue.examples.Outbox [DIRECTORY]</pre>
 */
public final class Outbox {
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
            sql.execute("create table if not exists written(message bigint primary key, text varchar)");
        }
        shop.commit();
    }

    /** Writes the order and its outbox message atomically. */
    static void takeOrder(Connection shop, String customer) throws SQLException {
        update(shop, "insert into orders(customer) values (?)", customer);
        update(shop, "insert into outbox(text) values (?)", "Dear " + customer + ", your order is here.");
        shop.commit();
    }

    /** Sends the messages in the outbox. Safe to call again after a crash at any point. */
    static void sendOutbox(Connection shop, RaftQueue<String> mails) throws SQLException {
        try (Statement sql = shop.createStatement();
                ResultSet rows = sql.executeQuery("select id, text from outbox order by id")) {
            while (rows.next()) {
                mails.send(rows.getString(2), SendOptions.none().key("outbox-" + rows.getLong(1)));
                update(shop, "delete from outbox where id = ?", rows.getLong(1));
            }
        }
        shop.commit();
    }

    /** Handles one message idempotently. Returns false if there is none. */
    static boolean readMail(Connection shop, RaftQueue<String> mails) throws SQLException, InterruptedException {
        try (Delivery<String> mail = mails.lease(Duration.ZERO)) {
            if (mail == null) {
                return false;
            }
            update(shop, "merge into written(message, text) key(message) values (?, ?)", mail.id(), mail.payload());
            shop.commit();
            mail.ack();
            return true;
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
