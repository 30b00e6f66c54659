package io.raftqueue.spring;

import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.raftqueue.RaftNode;
import io.raftqueue.SendOptions;
import io.raftqueue.released.PublicApi;
import io.raftqueue.spring.Applications.StarterOnly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import javax.sql.DataSource;
import org.springframework.context.ApplicationContext;
import org.springframework.context.Lifecycle;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Records the API, the properties and an outbox table of the starter on the class path, for {@link ReleasedStarterTest}:
 * {@code java -cp TEST-CLASS-PATH io.raftqueue.spring.StarterRecorder library/src/test/resources/released/COMMIT}
 */
final class StarterRecorder {
    private StarterRecorder() {}

    public static void main(String[] args) throws Exception {
        Files.write(Path.of(args[0] + "-starter-api.txt"), PublicApi.ofModule(QueueTemplate.class));
        Files.write(Path.of(args[0] + "-starter-properties.txt"), properties());
        var applications = new Applications();
        try {
            Files.write(Path.of(args[0] + "-outbox.sql"), outbox(applications));
        } finally {
            applications.afterEach(null);
        }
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
        return applications.start(
                List.of(StarterOnly.class),
                context -> {
                    context.getBeanFactory().registerSingleton("node", node);
                    context.getBeanFactory().registerSingleton("dataSource", database);
                    context.getBeanFactory().registerSingleton("manager", new JdbcTransactionManager(database));
                },
                property);
    }

    /** Returns H2's dump of a table with a parked row, and with unsent rows that use every send option. */
    private static List<String> outbox(Applications applications) {
        DataSource database = newDatabase(applications);
        var jdbc = new JdbcTemplate(database);
        ApplicationContext context = start(applications, database, "raftqueue.queues.small.max-message-bytes=5B");
        var transactions = new TransactionTemplate(context.getBean(JdbcTransactionManager.class));
        QueueTemplate template = context.getBean(QueueTemplate.class);

        transactions.executeWithoutResult(status -> template.sendOnCommit("small", "too large"));
        await().atMost(Duration.ofMinutes(1))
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
        });
        return jdbc.queryForList("SCRIPT SIMPLE COLUMNS NOPASSWORDS NOSETTINGS", String.class).stream()
                .filter(statement -> !statement.startsWith("CREATE USER"))
                .toList();
    }
}
