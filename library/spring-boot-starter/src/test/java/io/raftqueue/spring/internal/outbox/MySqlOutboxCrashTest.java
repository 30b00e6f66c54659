package io.raftqueue.spring.internal.outbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.raftqueue.Message;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.SystemCommand;
import io.raftqueue.spring.Applications;
import io.raftqueue.spring.QueueTemplate;
import io.raftqueue.spring.StarterFixture;
import io.raftqueue.spring.internal.outbox.MySqlServer.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.support.TransactionTemplate;

/** Three processes with both drivers take orders on one database, while they and the database are killed or frozen. */
@Tag("campaign")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class MySqlOutboxCrashTest extends StarterFixture {
    private static final Duration PATIENCE = Duration.ofMinutes(3); // allows for a busy machine

    /** Stops the relay of one user after it has sent rows and before it deletes them, while the test holds the lock. */
    private static final String HOLD_A_RELAY = "CREATE TRIGGER hold BEFORE DELETE ON raftqueue_outbox FOR EACH ROW"
            + " DO IF(USER() LIKE 'held@%', GET_LOCK('hold', 600) + RELEASE_LOCK('hold'), 0)";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    private final String address = "127.0.0.1:" + FreePorts.one();
    private MySqlServer server;
    private JdbcTemplate jdbc;
    private int starts;

    /** Takes the orders of one customer, each after the other, and rolls back every fifth. */
    static final class Shop {
        private Shop() {}

        public static void main(String[] arguments) throws InterruptedException {
            String customer = arguments[0];
            var dataSource = new HikariDataSource();
            dataSource.setJdbcUrl(arguments[1]);
            dataSource.setMaximumPoolSize(3);
            var manager = new JdbcTransactionManager(dataSource);
            QueueTemplate queues = new Applications()
                    .startWith(
                            Map.of("dataSource", dataSource, "manager", manager),
                            "raftqueue.servers=" + arguments[2],
                            "raftqueue.timeout=5s")
                    .getBean(QueueTemplate.class);
            ProcessHandle test = ProcessHandle.current().parent().orElseThrow();
            for (int n = 0; test.isAlive(); n++) {
                int number = n;
                try {
                    new TransactionTemplate(manager).executeWithoutResult(status -> {
                        new JdbcTemplate(dataSource).update("INSERT INTO orders VALUES (?, ?)", customer, number);
                        queues.sendOnCommit(
                                "orders",
                                String.valueOf(number),
                                SendOptions.none().group(customer));
                        if (number % 5 == 4) {
                            status.setRollbackOnly();
                        }
                    });
                } catch (DataAccessException | TransactionException e) {
                    System.out.println("order " + number + " failed: " + e.getMessage());
                }
                Thread.sleep(30); // the rate of the load
            }
        }
    }

    private final class Instance {
        final String url;
        String customer;
        Process process;
        Path log;

        Instance(Product driver, String user) throws IOException {
            url = server.url(driver, user);
            start();
            applications.closeLater(this::kill);
        }

        void start() throws IOException {
            customer = "customer" + ++starts;
            log = directory.resolve(customer + ".log");
            process = ChildJvm.startSmall(Shop.class, log, customer, url, address);
        }

        void awaitOrders() {
            String orders = "orders WHERE customer = '" + customer + "'";
            long before = count(orders);
            eventually(() -> {
                assertThat(process.isAlive()).as(Files.readString(log)).isTrue();
                return count(orders) >= before + 20;
            });
        }

        void kill() {
            process.destroyForcibly().onExit().join();
        }

        void signal(String name) throws IOException {
            SystemCommand.run("kill", "-" + name, String.valueOf(process.pid()));
        }
    }

    @ParameterizedTest
    @EnumSource(Product.class)
    void everyCommittedOrderBecomesOneMessageInOrder(Product product) throws Throwable {
        server = applications.closeLater(new MySqlServer(product));
        jdbc = server.admin();
        jdbc.batchUpdate(
                "CREATE TABLE orders (customer VARCHAR(20), number INT, PRIMARY KEY (customer, number))",
                "CREATE USER held@'127.0.0.1'",
                "GRANT ALL ON test.* TO held@'127.0.0.1'");
        RaftNode node = temporaryNode();
        applications.closeLater(HttpAdapter.builder(node).address(address).start());
        RaftQueue<String> queue = node.queue("orders", PayloadCodec.string());
        queue.configure(settings -> settings.deduplicationWindow(Duration.ofHours(1)));

        // All at once, so that they race to create the outbox table.
        var first = new Instance(Product.MARIADB, "test");
        var second = new Instance(Product.MYSQL, "test");
        var held = new Instance(product, "held");
        List<Instance> instances = List.of(first, second, held);
        instances.forEach(Instance::awaitOrders);
        jdbc.execute(HOLD_A_RELAY);

        for (Instance instance : List.of(first, second)) {
            instance.kill();
            instance.start();
            instance.awaitOrders();
        }
        betweenSendAndDelete(() -> held.kill());
        held.start();
        held.awaitOrders();
        betweenSendAndDelete(() -> held.signal("STOP"));
        held.signal("CONT");
        held.awaitOrders();
        server.kill();
        server.start();
        instances.forEach(Instance::awaitOrders);

        jdbc.execute("RENAME TABLE orders TO final_orders"); // ends the orders, and leaves the relays running
        eventually(() -> count("raftqueue_outbox") == 0);
        List<Message<String>> messages = new ArrayList<>();
        for (long remaining = queue.size(); messages.size() < remaining; ) {
            messages.addAll(queue.poll(1_000, Duration.ZERO));
        }
        assertThat(messages).hasSize((int) count("final_orders"));
        for (String customer : jdbc.queryForList("SELECT DISTINCT customer FROM final_orders", String.class)) {
            assertThat(messages.stream()
                            .filter(message -> customer.equals(message.group()))
                            .map(message -> Integer.valueOf(message.payload())))
                    .as(customer)
                    .containsExactlyElementsOf(jdbc.queryForList(
                            "SELECT number FROM final_orders WHERE customer = ? ORDER BY number",
                            Integer.class,
                            customer));
        }
    }

    /** Strikes while the held relay has sent rows and still locks them, and waits until others have taken them over. */
    private void betweenSendAndDelete(Executable fault) throws Throwable {
        long newest;
        try (Connection connection = DriverManager.getConnection(server.url(Product.MARIADB, "test"))) {
            new JdbcTemplate(new SingleConnectionDataSource(connection, true)).execute("DO GET_LOCK('hold', 600)");
            // Not by user: during a trigger, the list can show its definer.
            eventually(() -> count("information_schema.processlist WHERE state = 'User lock'") > 0);
            newest = jdbc.queryForObject("SELECT MAX(seq) FROM raftqueue_outbox", Long.class);
            fault.execute();
        }
        eventually(() -> count("raftqueue_outbox WHERE seq <= " + newest) == 0);
    }

    private long count(String rows) {
        return jdbc.queryForObject("SELECT COUNT(*) FROM " + rows, Long.class);
    }

    private static void eventually(Callable<Boolean> condition) {
        await().atMost(PATIENCE).pollInterval(Duration.ofMillis(200)).until(condition);
    }
}
