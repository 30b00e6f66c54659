package io.raftqueue.spring.internal.outbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Message;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.spring.QueueTemplate;
import io.raftqueue.spring.ReleasedStarterTest;
import io.raftqueue.spring.internal.outbox.MySqlServer.Product;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** The outbox tests on a real MySQL or MariaDB. A subclass chooses the server and the driver. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class MySqlFamilyOutboxTest extends ServerOutboxTest {
    private static final String USER = "shop@'127.0.0.1'";

    private final Product product;
    private final Product driver;

    @AutoClose
    private MySqlServer server;

    MySqlFamilyOutboxTest(Product product, Product driver) {
        this.product = product;
        this.driver = driver;
    }

    @BeforeAll
    void startDatabase() throws Exception {
        server = new MySqlServer(product);
    }

    /** With the defaults of an old installation, which the outbox must not inherit. */
    @Override
    String emptyDatabase() {
        server.admin()
                .batchUpdate(
                        "SET GLOBAL read_only = OFF",
                        "DROP TABLE IF EXISTS raftqueue_outbox, orders",
                        "DROP USER IF EXISTS " + USER,
                        "ALTER DATABASE test CHARACTER SET latin1 COLLATE latin1_swedish_ci",
                        "SET GLOBAL default_storage_engine = MyISAM",
                        "SET GLOBAL max_allowed_packet = 16777216");
        return server.url(driver, "test");
    }

    @Override
    String otherDatabase() {
        server.admin().batchUpdate("DROP DATABASE IF EXISTS other", "CREATE DATABASE other");
        return server.url(driver, "test").replace("/test?", "/other?");
    }

    @Override
    String sleep() {
        return "SELECT SLEEP(20)";
    }

    @Override
    String settings() {
        return "SELECT CONCAT(@@wait_timeout, @@sql_safe_updates, "
                + (product == Product.MARIADB ? "@@tx_isolation)" : "@@transaction_isolation)");
    }

    @Override
    long rowsRead() {
        return jdbc.query("SHOW SESSION STATUS LIKE 'Handler_read%'", (result, number) -> result.getLong(2)).stream()
                .mapToLong(Long::longValue)
                .sum();
    }

    @Override
    String analyze() {
        return "ANALYZE TABLE raftqueue_outbox";
    }

    @Override
    String limitLockWaits() {
        return "SET lock_wait_timeout = 1";
    }

    @Override
    String lockTable() {
        return "LOCK TABLES raftqueue_outbox WRITE";
    }

    @Override
    void createReleasedTable() throws IOException {
        jdbc.execute(
                ReleasedStarterTest.recorded("2b8e069f", "outbox-mariadb.sql").get(0));
    }

    private void connectWith(String privileges) {
        server.admin().batchUpdate("CREATE USER " + USER, "GRANT " + privileges + " ON test.* TO " + USER);
        dataSource.setJdbcUrl(server.url(driver, "shop"));
    }

    private void createTable() {
        new OutboxTable(server.admin().getDataSource(), "raftqueue_outbox", Duration.ofMinutes(1)).prepare(true);
    }

    /** Starts an application whose outbox has a problem that these words describe. */
    private ConfigurableApplicationContext startUnusable(List<String> words, String... properties) {
        var application = instance(properties);
        QueueTemplate queues = application.getBean(QueueTemplate.class);
        assertThat(warnings()).contains(words);
        assertThat(health(application)).startsWith("UP").contains(words);
        queues.send("direct", "works");
        assertThatThrownBy(() -> commit(() -> queues.sendOnCommit("orders", "refused")))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContainingAll(words.toArray(String[]::new));
        assertThat(health(application)).startsWith("DOWN");
        return application;
    }

    private void assertRecovers(ConfigurableApplicationContext application) {
        await().until(() -> health(application).startsWith("UP"));
        commit(() -> application.getBean(QueueTemplate.class).sendOnCommit("orders", "accepted"));
        await().until(() -> payloads("orders").equals(List.of("accepted")));
    }

    @Test
    @Override
    void theTableCanBeLeftToMigrations() {
        var application =
                startUnusable(List.of("io/raftqueue/spring/outbox-mysql.sql"), "raftqueue.outbox.create-table=false");
        assertThat(application.getBean(JdbcOutbox.class).pending()).isZero();
        createTable();
        assertRecovers(application);
    }

    @Test
    void anApplicationStartsWithoutThePrivilegeToCreateTheTable() {
        connectWith("SELECT, INSERT, UPDATE, DELETE");
        var application = startUnusable(List.of("CREATE command denied", "outbox-mysql.sql"));
        createTable();
        assertRecovers(application);
    }

    @Test
    void aMissingPrivilegeFailsOnlySendOnCommit() {
        createTable();
        connectWith("SELECT, INSERT, DELETE");
        var application = startUnusable(List.of("UPDATE command denied", "GRANT SELECT, INSERT, UPDATE, DELETE"));
        server.admin().execute("GRANT UPDATE ON test.raftqueue_outbox TO " + USER);
        assertRecovers(application);
    }

    @Test
    void aTableWithoutTransactionsOrWithNarrowColumnsIsRefused() {
        createTable();
        jdbc.execute("ALTER TABLE raftqueue_outbox ENGINE = MyISAM, MODIFY payload BLOB NOT NULL");
        var application = startUnusable(List.of("MyISAM", "ENGINE = InnoDB"));
        jdbc.execute("ALTER TABLE raftqueue_outbox ENGINE = InnoDB");
        await().until(() -> health(application).contains("MODIFY payload LONGBLOB"));
        jdbc.execute("ALTER TABLE raftqueue_outbox MODIFY payload LONGBLOB NOT NULL");
        assertRecovers(application);
    }

    /** As during a failover. */
    @Test
    void theFirstMessageIsAcceptedWhenTheServerIsWritableAgain() {
        createTable();
        connectWith("SELECT, INSERT, UPDATE, DELETE");
        server.admin().execute("SET GLOBAL read_only = ON");
        QueueTemplate queues = start();
        assertThat(warnings()).contains("read-only");
        server.admin().execute("SET GLOBAL read_only = OFF");
        commit(() -> queues.sendOnCommit("orders", "accepted"));
        await().until(() -> payloads("orders").equals(List.of("accepted")));
    }

    /** As during a migration. Stops the relay, so that no later check comes before the first message. */
    private QueueTemplate startWhileTheTableIsLocked() throws SQLException {
        dataSource.setConnectionInitSql(limitLockWaits());
        try (Connection migration = lockedTable()) {
            var application = instance();
            application.getBean(JdbcOutbox.class).stop();
            return application.getBean(QueueTemplate.class);
        }
    }

    @Test
    void theFirstMessageIsAcceptedAfterAStartupThatFoundTheTableLocked() throws SQLException {
        createTable();
        QueueTemplate queues = startWhileTheTableIsLocked();
        assertThat(warnings()).contains("could not be checked");
        commit(() -> queues.sendOnCommit("orders", "accepted"));
        assertThat(rows("true")).isEqualTo(1);
    }

    @Test
    void aTableThatCouldNotBeCheckedIsStillRefusedIfItHasNoTransactions() throws SQLException {
        createTable();
        server.admin().execute("ALTER TABLE raftqueue_outbox ENGINE = MyISAM");
        QueueTemplate queues = startWhileTheTableIsLocked();
        assertThatThrownBy(() -> commit(() -> queues.sendOnCommit("orders", "refused")))
                .hasMessageContaining("ENGINE = InnoDB");
    }

    /** Connector/J keeps a session for each address, and picks one at random after every commit and rollback. */
    @Test
    void aRelayLeavesEverySessionOfALoadBalancedConnectionAsItWas() throws SQLException {
        createTable();
        String url = server.url(Product.MYSQL, "test")
                .replaceFirst("//127.0.0.1:(\\d+)", "loadbalance://127.0.0.1:$1,localhost:$1");
        try (Connection connection = new DriverManagerDataSource(url).getConnection()) {
            var single = new SingleConnectionDataSource(connection, true);
            var session = new JdbcTemplate(single);
            connection.setAutoCommit(false);
            String before = session.queryForObject(settings(), String.class);
            var table = new OutboxTable(single, "raftqueue_outbox", Duration.ofMinutes(1));
            Set<Long> sessions = new HashSet<>();
            for (int i = 0; i < 50; i++) {
                table.inTransaction(() -> {
                    assertThat(session.queryForObject("SELECT @@wait_timeout", Long.class))
                            .isEqualTo(60);
                    return table.claim(1, Set.of()).isEmpty();
                });
                assertThatThrownBy(() -> table.inTransaction(() -> {
                            table.insert("orders", PAYLOAD, NONE.key("rolled back"));
                            throw new IllegalStateException("failed");
                        }))
                        .hasMessage("failed");
                sessions.add(session.queryForObject("SELECT CONNECTION_ID()", Long.class));
                assertThat(session.queryForObject(settings(), String.class)).isEqualTo(before);
                assertThat(connection.getNetworkTimeout()).isZero();
            }
            assertThat(sessions).hasSize(2);
            assertThat(rows("true")).isZero();
        }
    }

    @Test
    void rowsAreRelayedInSafeUpdatesMode() {
        dataSource.setConnectionInitSql("SET sql_safe_updates = 1");
        dataSource.setMaximumPoolSize(1);
        QueueTemplate queues = start();
        commit(() -> List.of("a", "b", "c").forEach(text -> queues.sendOnCommit("orders", text)));
        assertRelayed("a", "b", "c");
        assertThat(jdbc.queryForObject("SELECT @@sql_safe_updates", Integer.class))
                .isEqualTo(1);
    }

    /** MySQL keeps the lock of an undone insert as a lock on its gap, which is the end of the table. */
    @Test
    void aRollbackToASavepointLocksTheOutboxOnlyAsItLocksAnyTable() {
        dataSource.setConnectionInitSql("SET innodb_lock_wait_timeout = 1");
        createTable();
        jdbc.execute("CREATE TABLE orders (id INT AUTO_INCREMENT PRIMARY KEY) ENGINE = InnoDB");
        OutboxTable table = table(Duration.ofMinutes(1));
        for (Runnable insert : List.<Runnable>of(
                () -> jdbc.execute("INSERT INTO orders VALUES ()"),
                () -> table.insert("orders", PAYLOAD, NONE.key("A-1")))) {
            Consumer<Boolean> undoAndInsertElsewhere = blocks -> transactions.executeWithoutResult(status -> {
                insert.run();
                Object savepoint = status.createSavepoint();
                insert.run();
                status.rollbackToSavepoint(savepoint);
                if (blocks) {
                    assertThatThrownBy(() -> elsewhere(insert))
                            .hasCauseInstanceOf(DataAccessException.class)
                            .hasMessageContaining("Lock wait timeout");
                } else {
                    elsewhere(insert);
                }
            });
            transactions.setIsolationLevelName("ISOLATION_REPEATABLE_READ");
            undoAndInsertElsewhere.accept(product == Product.MYSQL);
            transactions.setIsolationLevelName("ISOLATION_READ_COMMITTED");
            undoAndInsertElsewhere.accept(false);
        }
    }

    @Test
    void creatingTheTableDoesNotCommitATransactionOfTheApplication() {
        jdbc.execute("CREATE TABLE orders (id INT PRIMARY KEY) ENGINE = InnoDB");
        transactions.executeWithoutResult(status -> {
            jdbc.update("INSERT INTO orders VALUES (1)");
            start();
            status.setRollbackOnly();
        });
        assertThat(jdbc.queryForList("SELECT id FROM orders")).isEmpty();
        assertThat(rows("true")).isZero();
    }

    /** A level for "the next transaction" is not shown by any variable. */
    @Test
    void theNextTransactionOfTheConnectionStillRepeatsItsReads() throws SQLException {
        createTable();
        try (Connection connection = new DriverManagerDataSource(dataSource.getJdbcUrl()).getConnection()) {
            var single = new SingleConnectionDataSource(connection, true);
            connection.setAutoCommit(false);
            new OutboxTable(single, "raftqueue_outbox", Duration.ofMinutes(1)).inTransaction(() -> true);
            var session = new JdbcTemplate(single);
            assertThat(session.queryForList("SELECT seq FROM raftqueue_outbox")).isEmpty();
            table(Duration.ofMinutes(1)).insert("orders", PAYLOAD, NONE.key("A-1"));
            assertThat(session.queryForList("SELECT seq FROM raftqueue_outbox")).isEmpty();
        }
    }

    @Test
    void everyCharacterAndByteSurvivesAConnectionInLatin1() {
        // MariaDB's newer drivers close a connection whose client character set is changed.
        String latin1 = driver == Product.MARIADB ? "character_set_connection = latin1" : "NAMES latin1";
        dataSource.setConnectionInitSql("SET " + latin1 + ", sql_mode = ''");
        QueueTemplate queues = start();
        String text = "Zoë 東京 \ud83d\ude80 \\ ' \0";
        byte[] bytes = new byte[100_000];
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = (byte) i;
        }
        commit(() -> queues.sendOnCommit("images", bytes, NONE.group(text).header("title", text)));
        awaitRelayed();
        Message<byte[]> message =
                node.queue("images", PayloadCodec.bytes()).browse(1).get(0);
        assertThat(message.payload()).isEqualTo(bytes);
        assertThat(message.group()).isEqualTo(text);
        assertThat(message.headers()).containsEntry("title", text);
    }

    @Test
    void namesThatACollationConfusesStayApart() throws SQLException {
        OutboxTable table = preparedTable();
        table.insert("orders", PAYLOAD, NONE.key("held").group("e"));
        for (String group : List.of("E", "e ", "é")) {
            table.insert("orders", PAYLOAD, NONE.key("free").group(group));
        }
        table.insert("Orders", PAYLOAD, NONE.key("other queue"));
        try (Connection frozen = hold("id = 'held'")) {
            table.inTransaction(() -> {
                List<OutboxRow> ofOtherQueue = table.claim(10, Set.of("orders"));
                assertThat(ofOtherQueue).extracting(OutboxRow::queue).containsExactly("Orders");
                table.delete(ofOtherQueue);
                for (String group : List.of("E", "e ", "é")) {
                    List<OutboxRow> claimed = table.claim(1, Set.of());
                    assertThat(claimed.get(0).sendOptions().group()).isEqualTo(group);
                    table.delete(claimed);
                }
                return true;
            });
            frozen.rollback();
        }
    }

    @Test
    void aMessageAboveThePacketLimitIsRefusedAndTheTransactionGoesOn() {
        server.admin().execute("SET GLOBAL max_allowed_packet = 262144");
        QueueTemplate queues = start();
        byte[] fits = new byte[129_000]; // zeros, which drivers escape
        commit(() -> {
            assertThatThrownBy(() -> queues.sendOnCommit("images", new byte[140_000]))
                    .isInstanceOf(MessageTooLargeException.class)
                    .hasMessageContaining("raise max_allowed_packet");
            for (int i = 0; i < 5; i++) {
                queues.sendOnCommit("images", fits);
            }
        });
        awaitRelayed();
        assertThat(node.queue("images", PayloadCodec.bytes()).size()).isEqualTo(5);
    }

    /** A search for a predecessor of each row would take minutes. */
    @Test
    void aClaimIsFastInALongBacklogOfFewGroups() {
        OutboxTable table = table(Duration.ofSeconds(10));
        createTable();
        table.insert("orders", PAYLOAD, NONE.key("a").group("a"));
        table.insert("orders", PAYLOAD, NONE.key("b").group("b"));
        String columns = "id, queue, order_key, content_type, payload, options";
        for (int i = 0; i < 16; i++) {
            jdbc.update("INSERT INTO raftqueue_outbox (" + columns + ") SELECT " + columns + " FROM raftqueue_outbox");
        }
        table.inTransaction(() -> {
            List<OutboxRow> claimed = table.claim(100, Set.of());
            assertThat(claimed).hasSize(100);
            table.delete(claimed);
            return true;
        });
    }
}
