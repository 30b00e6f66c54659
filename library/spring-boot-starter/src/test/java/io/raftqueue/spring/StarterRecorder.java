package io.raftqueue.spring;

import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.raftqueue.Delivery;
import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftNode;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.released.PublicApi;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.TestFiles;
import io.raftqueue.spring.internal.outbox.MySqlServer;
import io.raftqueue.spring.internal.outbox.MySqlServer.Product;
import io.raftqueue.spring.internal.schedule.JobTimer;
import io.raftqueue.spring.internal.schedule.Schedule;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import javax.sql.DataSource;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.Lifecycle;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.FileSystemUtils;

/**
 * Records the API, the properties, the outbox tables, handover notes and a job timer of the starter on the class path, for {@link
 * ReleasedStarterTest} and {@code MariaDbOutboxTest}. It needs MariaDB.
 * {@code java -cp TEST-CLASS-PATH io.raftqueue.spring.StarterRecorder library/src/test/resources/released/COMMIT}
 */
final class StarterRecorder {
    /** The queue and the schedule of the recorded job. */
    static final String JOB = "invoices";

    static final String CRON = "*/10 * * * * *";
    static final String ZONE = "Europe/Berlin";

    /** The values for which the handover notes were recorded. */
    static final String CANARY_FILTER = "type=paid,shipped";

    static final String CANARY_LEASE = "7m";

    private StarterRecorder() {}

    public static void main(String[] args) throws Exception {
        Files.write(Path.of(args[0] + "-starter-api.txt"), PublicApi.ofModule(QueueTemplate.class));
        Files.write(Path.of(args[0] + "-starter-properties.txt"), properties());
        var applications = new Applications();
        try {
            Files.write(Path.of(args[0] + "-outbox.sql"), h2Outbox(applications));
            Files.write(Path.of(args[0] + "-outbox-mariadb.sql"), mariaDbOutbox(applications));
            Files.write(Path.of(args[0] + "-handover.tsv"), handoverNotes(applications));
        } finally {
            applications.afterEach(null);
        }
        timer(Path.of(args[0] + "-timer.zip"));
    }

    /** Returns the name, type and default value of each property. The contents of a map are checked by binding them. */
    static SortedSet<String> properties() throws IOException {
        SortedSet<String> lines = new TreeSet<>();
        ConfigurationMetadata.properties().forEach((name, property) -> {
            String type = property.path("type").asText().replaceFirst("(?<=^java.util.Map)<.*", "");
            lines.add(name + " " + type + " " + property.path("defaultValue").asText("-"));
        });
        return lines;
    }

    static DataSource newDatabase(Applications applications) {
        HikariDataSource database = applications.closeLater(new HikariDataSource());
        database.setJdbcUrl("jdbc:h2:mem:" + UUID.randomUUID());
        return database;
    }

    /** The node is a bean because the starter gives its own temporary node a temporary outbox table. */
    static ApplicationContext start(Applications applications, DataSource database, String property) {
        RaftNode node = applications.closeLater(RaftNode.temporary());
        var manager = new JdbcTransactionManager(database);
        return applications.startWith(Map.of("node", node, "dataSource", database, "manager", manager), property);
    }

    private static List<String> h2Outbox(Applications applications) {
        DataSource database = newDatabase(applications);
        fillOutbox(applications, database);
        return new JdbcTemplate(database)
                .queryForList("SCRIPT SIMPLE COLUMNS NOPASSWORDS NOSETTINGS", String.class).stream()
                        .filter(statement -> !statement.startsWith("CREATE USER"))
                        .toList();
    }

    /** Returns the statements that recreate the table and its rows, one per line. */
    private static List<String> mariaDbOutbox(Applications applications) throws Exception {
        JdbcTemplate jdbc =
                applications.closeLater(new MySqlServer(Product.MARIADB)).admin();
        fillOutbox(applications, jdbc.getDataSource());
        List<String> statements = new ArrayList<>(jdbc.query(
                "SHOW CREATE TABLE raftqueue_outbox",
                (table, number) -> table.getString(2).replaceAll("\\s+", " ")));
        statements.addAll(jdbc.queryForList("""
                SELECT CONCAT('INSERT INTO raftqueue_outbox VALUES (', CONCAT_WS(', ', seq, QUOTE(id), QUOTE(queue),
                    QUOTE(order_key), QUOTE(content_type), CONCAT('0x', HEX(payload)), QUOTE(options),
                    QUOTE(created_at), QUOTE(error)), ')')
                FROM raftqueue_outbox ORDER BY seq""", String.class));
        return statements;
    }

    /** Leaves a parked row, and unsent rows that use every send option. */
    private static void fillOutbox(Applications applications, DataSource database) {
        var jdbc = new JdbcTemplate(database);
        ApplicationContext context = start(applications, database, "raftqueue.queues.small.max-message-bytes=5B");
        var transactions = new TransactionTemplate(context.getBean(JdbcTransactionManager.class));
        QueueTemplate template = context.getBean(QueueTemplate.class);

        transactions.executeWithoutResult(status -> template.sendOnCommit("small", "too large"));
        await().atMost(Duration.ofMinutes(1)) // main runs without the default of the tests
                .until(() -> !jdbc.queryForList("SELECT seq FROM raftqueue_outbox WHERE error IS NOT NULL")
                        .isEmpty());
        ((Lifecycle) context.getBean(Outbox.class)).stop();

        SendOptions none = SendOptions.none();
        transactions.executeWithoutResult(status -> {
            template.sendOnCommit(
                    "orders",
                    Map.of("id", "A-1"),
                    none.key("order-1").group("c42").header("tenant", "Zoë"));
            template.sendOnCommit("orders", "second", none.group("c42"));
            template.sendOnCommit("images", new byte[] {0, -1, 2});
            template.sendOnCommit("jobs", "bulk");
            template.sendOnCommit("jobs", "urgent", none.priority(9));
            template.sendOnCommit("jobs", "overdue", none.at(Instant.parse("2026-01-31T09:00:00Z")));
            template.sendOnCommit("reminders", "first", none.name("r-17").delay(Duration.ofDays(1)));
            template.sendOnCommit("reminders", "moved", none.name("r-17").delay(Duration.ofDays(2)));
            template.sendOnCommit("reminders", "ignored", none.name("r-17").keepExisting(true));
            template.sendOnCommit("expiring", "brief", none.timeToLive(Duration.ofMillis(1)));
            template.sendOnCommit("shared", "of a tenant", none.tenant("acme"));
        });
    }

    @SuppressWarnings("UnusedMethod") // the starter finds listeners by reflection
    static class Subscriber {
        @QueueListener(value = "billing", topic = "orders", filter = "${filter}")
        void bill(String event) {}
    }

    /** Starts an instance that declares a filter and a lease for the queue {@code billing}. */
    static ConfigurableApplicationContext startSubscriber(
            Applications applications, RaftNode node, String filter, String lease) {
        return applications.startOn(
                node, Subscriber.class, "filter=" + filter, "raftqueue.queues.billing.lease=" + lease);
    }

    /** Returns the name and the text of each note and marker that a withdrawn canary leaves, separated by a tab. */
    private static List<String> handoverNotes(Applications applications) {
        RaftNode node = applications.closeLater(RaftNode.temporary());
        startSubscriber(applications, node, "type=paid", "5m").close();
        startSubscriber(applications, node, CANARY_FILTER, CANARY_LEASE).close();
        return node
                .queue("billing.handover", PayloadCodec.string())
                .inspect(EnumSet.of(MessageState.READY, MessageState.DELAYED), 0, 10)
                .stream()
                .map(MessageStatus::message)
                .map(note -> note.name() + "\t" + note.payload())
                .toList();
    }

    static RaftNode startNode(Path directory) throws InterruptedException {
        RaftNode node = RaftNode.builder()
                .id("node01")
                .raftAddress("localhost:" + FreePorts.one())
                .directory(directory)
                .bootstrap()
                .start();
        node.awaitReady(Duration.ofMinutes(1));
        return node;
    }

    /** Returns a time of the day on which the job was recorded. */
    static Instant at(String time) {
        return Instant.parse("2025-01-31T" + time + "Z");
    }

    /** Lets a new instance of the job, whose clock shows this time, handle the timer once. */
    static void step(QueueProvider queues, String time) throws InterruptedException {
        var timer = new JobTimer(
                queues, JOB, new Schedule(CRON, ZONE), InstantSource.fixed(at(time)), "Billing.bill of application");
        timer.renew();
        long id = timer.timers().find("timer").message().id();
        timer.timers().release(id);
        Delivery<String> delivery;
        do {
            delivery = timer.timers().lease(Duration.ofMinutes(1));
            timer.handle(delivery);
        } while (delivery.id() != id);
    }

    /** Stores the directory of a job that had an outage of an hour, and whose instances crashed after one run. */
    private static void timer(Path zip) throws Exception {
        Path directory = Files.createTempDirectory("timer-");
        try (RaftNode node = startNode(directory)) {
            for (String time : List.of("09:00:05", "09:00:25", "10:00:25")) {
                step(node, time);
            }
            node.queue(JOB, JobTimer.TICKS).lease().ack();
        }
        try (var out = new ZipOutputStream(Files.newOutputStream(zip))) {
            for (Path file : TestFiles.list(directory)) {
                out.putNextEntry(new ZipEntry(file.getFileName().toString()));
                Files.copy(file, out);
            }
        }
        FileSystemUtils.deleteRecursively(directory);
    }
}
