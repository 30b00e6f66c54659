package io.raftqueue.examples.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.Postgres;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.init.ScriptUtils;

/** Three shop processes, each a node, on one PostgreSQL. They are killed and stopped while customers order. */
@Tag("campaign")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class ShopCrashTest {
    private static final Duration KEY_WINDOW = Duration.ofSeconds(1);
    private static final int CONCURRENCY = 8;

    /** Fails the commit, which comes after sendOnCommit. */
    private static final String ROLL_BACK_DECLINED_ORDERS = """
            CREATE FUNCTION decline() RETURNS trigger AS $$ BEGIN RAISE 'declined'; END $$ LANGUAGE plpgsql;
            CREATE CONSTRAINT TRIGGER decline AFTER INSERT ON orders INITIALLY DEFERRED
                FOR EACH ROW WHEN (NEW.id LIKE 'declined-%') EXECUTE FUNCTION decline()""";

    /** Stops the relay of node03 after it has sent rows and before it deletes them, while the test holds the lock. */
    private static final String HOLD_A_RELAY = """
            CREATE FUNCTION hold() RETURNS trigger AS $$
                BEGIN PERFORM pg_advisory_xact_lock_shared(1); RETURN OLD; END $$ LANGUAGE plpgsql;
            CREATE TRIGGER hold BEFORE DELETE ON raftqueue_outbox
                FOR EACH ROW WHEN (current_setting('application_name') = 'node03') EXECUTE FUNCTION hold()""";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final List<Instance> instances =
            IntStream.rangeClosed(1, 3).mapToObj(n -> new Instance("node0" + n)).toList();
    private final List<Path> logs = new ArrayList<>();
    private final List<Thread> customers = new ArrayList<>();
    private final Set<String> accepted = ConcurrentHashMap.newKeySet();
    private final AtomicInteger declined = new AtomicInteger();
    private volatile boolean ordering = true;
    private Postgres postgres;
    private Connection connection;
    private JdbcTemplate jdbc;

    private final class Instance {
        final String id;
        final int httpPort = FreePorts.one();
        final int raftPort = FreePorts.one();
        Process process;
        Path log;

        Instance(String id) {
            this.id = id;
        }

        void start() throws IOException {
            List<String> members = instances.stream()
                    .map(member -> member.id + "=localhost:" + member.raftPort)
                    .toList();
            log = directory.resolve(id + "-" + logs.size() + ".log");
            logs.add(log);
            process = ChildJvm.startSmall(
                    LifecycleProbe.class,
                    log,
                    "--server.address=localhost",
                    "--server.port=" + httpPort,
                    "--server.tomcat.basedir=" + directory.resolve(id + "-tomcat"),
                    "--spring.datasource.url=" + postgres.url() + "&ApplicationName=" + id,
                    "--raftqueue.id=" + id,
                    "--raftqueue.members=" + String.join(",", members),
                    "--raftqueue.directory=" + directory.resolve(id),
                    "--raftqueue.queues.shipping.lease=3s",
                    "--raftqueue.queues.billing.lease=3s",
                    "--raftqueue.queues.orders.deduplication-window=" + KEY_WINDOW);
        }

        void awaitShipping() {
            await(log + " ships orders").until(() -> {
                assertThat(process.isAlive()).as(Files.readString(log)).isTrue();
                return count(Files.readAllLines(log), LifecycleProbe.HANDLER) >= 20;
            });
        }

        void kill() throws InterruptedException {
            if (process != null) {
                process.destroyForcibly().waitFor();
            }
        }

        void terminate() throws InterruptedException {
            process.destroy();
            assertThat(process.waitFor()).as("the exit status after SIGTERM").isEqualTo(143);
        }

        void takeOrders() {
            try {
                for (int n = 0; ordering; n++) {
                    order((n % 5 == 0 ? "declined-" : "order-") + id + "-" + n);
                    Thread.sleep(20); // the rate of the load
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }

        private void order(String order) throws InterruptedException {
            var request = HttpRequest.newBuilder(URI.create("http://localhost:" + httpPort + "/orders"))
                    .header("Content-Type", "application/json")
                    .timeout(Duration.ofSeconds(30))
                    .POST(BodyPublishers.ofString("{\"id\":\"" + order + "\",\"cents\":990}"))
                    .build();
            try {
                if (http.send(request, BodyHandlers.discarding()).statusCode() == 202) {
                    accepted.add(order);
                } else if (order.startsWith("declined-")) {
                    declined.incrementAndGet();
                }
            } catch (IOException e) {
                Thread.sleep(200); // the instance is down; the database knows whether the order was committed
            }
        }
    }

    @BeforeEach
    void startDatabase() throws Exception {
        Awaitility.setDefaultTimeout(Duration.ofMinutes(3)); // allows for a busy machine
        postgres = new Postgres();
        connection = DriverManager.getConnection(postgres.url());
        jdbc = new JdbcTemplate(new SingleConnectionDataSource(connection, true));
        ScriptUtils.executeSqlScript(connection, new ClassPathResource("schema.sql"));
        jdbc.execute(ROLL_BACK_DECLINED_ORDERS);
    }

    @AfterEach
    void stopEverything() throws Exception {
        ordering = false;
        for (Instance instance : instances) {
            instance.kill();
        }
        if (postgres != null) {
            postgres.close();
        }
    }

    @Test
    void everyCommittedOrderIsShippedAndBilledAndNoOther() throws Exception {
        for (Instance instance : instances) {
            instance.start(); // all at once, so that they race to create the outbox table
            var customer = new Thread(instance::takeOrders);
            customers.add(customer);
            customer.start();
        }
        instances.forEach(Instance::awaitShipping);

        instances.get(0).kill();
        restart(instances.get(0));
        instances.get(1).terminate();
        restart(instances.get(1));
        killBetweenSendAndDelete(instances.get(2));
        restart(instances.get(2));
        instances.get(0).terminate();

        ordering = false;
        for (Thread customer : customers) {
            customer.join();
        }
        await().untilAsserted(() -> {
            assertThat(ids("SELECT id FROM raftqueue_outbox")).isEmpty();
            assertThat(ids("SELECT id FROM orders EXCEPT SELECT order_id FROM shipments"))
                    .isEmpty();
            assertThat(ids("SELECT order_id FROM invoices ORDER BY 1"))
                    .isEqualTo(ids("SELECT id FROM orders ORDER BY 1"));
        });
        assertThat(ids("SELECT order_id FROM shipments EXCEPT SELECT id FROM orders"))
                .isEmpty();
        assertThat(ids("SELECT id FROM orders")).containsAll(accepted).noneMatch(id -> id.startsWith("declined-"));
        assertThat(declined).hasPositiveValue();
        for (Path log : logs) {
            assertHandlersRanOnlyWhileReady(log);
        }
    }

    private void restart(Instance instance) throws IOException {
        instance.start();
        instance.awaitShipping();
    }

    /** The rows come back after the topic has forgotten their keys, so a handler gets a repeat with the same id. */
    private void killBetweenSendAndDelete(Instance instance) throws Exception {
        jdbc.execute(HOLD_A_RELAY);
        jdbc.execute("SELECT pg_advisory_lock(1)");
        await().until(() -> !ids("SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND NOT granted")
                .isEmpty());
        String held = ids("SELECT id FROM raftqueue_outbox WHERE xmax IN"
                        + " (SELECT backend_xid FROM pg_stat_activity WHERE wait_event = 'advisory')")
                .get(0);
        instance.kill();
        await().until(() -> deliveries(held) > 0);
        long killedAt = System.nanoTime();
        int acceptedBefore = accepted.size();
        await().until(() -> System.nanoTime() - killedAt > 5 * KEY_WINDOW.toNanos()
                && ids("SELECT order_id FROM shipments").size() > acceptedBefore + 50);
        long before = deliveries(held);
        jdbc.execute("SELECT pg_advisory_unlock(1)");
        await().until(() -> deliveries(held) > before);
    }

    private long deliveries(String outboxId) throws IOException {
        long deliveries = 0;
        for (Path log : logs) {
            deliveries += count(Files.readAllLines(log), LifecycleProbe.HANDLER + outboxId);
        }
        return deliveries;
    }

    private static void assertHandlersRanOnlyWhileReady(Path log) throws IOException {
        List<String> lines = Files.readAllLines(log);
        assertThat(count(lines.subList(0, lines.indexOf(LifecycleProbe.READY)), LifecycleProbe.HANDLER))
                .as("handlers before the application was ready, in %s", log)
                .isZero();
        int closing = lines.indexOf(LifecycleProbe.CLOSING);
        if (closing >= 0) {
            // A handler that has started may print its line late, but its thread gets no further message.
            assertThat(count(lines.subList(closing, lines.size()), LifecycleProbe.HANDLER))
                    .as("handlers after the shutdown began, in %s", log)
                    .isLessThanOrEqualTo(CONCURRENCY);
        }
    }

    private static long count(List<String> lines, String text) {
        return lines.stream().filter(line -> line.contains(text)).count();
    }

    private List<String> ids(String query) {
        return jdbc.queryForList(query, String.class);
    }
}
