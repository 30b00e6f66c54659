package io.raftqueue.spring.internal.outbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.simulation.Postgres;
import io.raftqueue.spring.QueueTemplate;
import io.raftqueue.spring.ReleasedStarterTest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The outbox tests on a real PostgreSQL. */
@Tag("gate")
class PostgresOutboxTest extends ServerOutboxTest {
    @AutoClose
    private static Postgres postgres;

    @BeforeAll
    static void startDatabase() throws Exception {
        postgres = new Postgres();
    }

    @Override
    String otherDatabase() {
        admin().execute("DROP SCHEMA IF EXISTS other CASCADE; CREATE SCHEMA other");
        return postgres.url() + "&currentSchema=other";
    }

    @Override
    String sleep() {
        return "SELECT pg_sleep(20)";
    }

    @Override
    String settings() {
        return "SELECT current_setting('transaction_isolation') || current_setting('idle_in_transaction_session_timeout')";
    }

    @Override
    long rowsRead() {
        return jdbc.queryForObject(
                "SELECT seq_tup_read + idx_tup_fetch FROM pg_stat_xact_user_tables WHERE relid = 'raftqueue_outbox'::regclass",
                Long.class);
    }

    @Override
    String analyze() {
        return "VACUUM ANALYZE raftqueue_outbox";
    }

    @Override
    String limitLockWaits() {
        return "SET lock_timeout = '100ms'";
    }

    @Override
    String lockTable() {
        return "LOCK TABLE raftqueue_outbox";
    }

    /** The recordings are those of H2, which shares its script with PostgreSQL. */
    @Override
    void createReleasedTable() throws IOException {
        jdbc.execute(String.join("\n", ReleasedStarterTest.recorded("2b8e069f", "outbox.sql"))
                .toLowerCase(Locale.ROOT)
                .replaceFirst("(?s).*?create memory table(.*?;.*?;).*", "create table$1")
                .replace("\"public\".", "")
                .replace(" restart with 12", "")
                .replace("binary varying", "bytea"));
    }

    private static JdbcTemplate admin() {
        return new JdbcTemplate(new DriverManagerDataSource(postgres.url()));
    }

    /** Another client gets the pooler's only session between any two of the relay's transactions. */
    @Test
    void behindPgBouncerTheApplicationKeepsItsIsolationLevel(@TempDir Path directory) throws Exception {
        admin().execute("ALTER DATABASE postgres SET default_transaction_isolation = serializable");
        applications.closeLater(() -> admin().execute("ALTER DATABASE postgres RESET default_transaction_isolation"));
        dataSource.setJdbcUrl(
                applications.closeLater(new PgBouncer(postgres, directory)).url());
        try (var application = instance("raftqueue.outbox.poll-interval=1ms")) {
            QueueTemplate queues = application.getBean(QueueTemplate.class);
            Set<String> seen = new HashSet<>();
            for (int i = 0; i < 100; i++) {
                commit(() -> {
                    seen.add(jdbc.queryForObject(settings(), String.class));
                    queues.sendOnCommit("orders", "order");
                });
            }
            assertThat(seen).containsExactly("serializable0");
            awaitRelayed();
            assertThat(payloads("orders")).hasSize(100);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"UPDATE", "DELETE"})
    void aMissingPrivilegeIsReportedAndRowsWaitForIt(String privilege) {
        new OutboxTable(admin().getDataSource(), "raftqueue_outbox", Duration.ofMinutes(1)).prepare(true);
        admin().execute("DROP ROLE IF EXISTS shop; CREATE ROLE shop LOGIN; GRANT ALL ON raftqueue_outbox TO shop;"
                + " REVOKE " + privilege + " ON raftqueue_outbox FROM shop");
        dataSource.setJdbcUrl(postgres.url().replace("user=test", "user=shop"));
        String remedy = "GRANT SELECT, INSERT, UPDATE, DELETE ON raftqueue_outbox";

        var application = instance();
        assertThat(warnings()).contains("permission denied", remedy);
        assertThat(health(application)).startsWith("UP").contains(remedy);
        QueueTemplate queues = application.getBean(QueueTemplate.class);
        commit(() -> queues.sendOnCommit("orders", "waits"));
        assertThat(health(application)).startsWith("DOWN").contains(remedy);
        assertThat(health(instance())).as("an instance that finds waiting rows").startsWith("DOWN");
        assertThat(payloads("orders")).isEmpty();

        admin().execute("GRANT " + privilege + " ON raftqueue_outbox TO shop");
        assertRelayed("waits");
        await().untilAsserted(
                        () -> assertThat(health(application)).startsWith("UP").doesNotContain(remedy));

        admin().execute("REVOKE " + privilege + " ON raftqueue_outbox FROM shop");
        commit(() -> queues.sendOnCommit("orders", "waits again"));
        await().untilAsserted(
                        () -> assertThat(health(application)).startsWith("DOWN").contains(remedy));
    }

    /** A search for a predecessor of each row would take minutes. */
    @Test
    void aClaimIsFastInALongBacklogOfFewGroups() {
        OutboxTable table = preparedTable();
        jdbc.update("INSERT INTO raftqueue_outbox (id, queue, order_key, content_type, payload, options)"
                + " SELECT n, 'orders', n % 2, 'text/plain', 'x', '{}' FROM generate_series(1, 200000) n");
        table.inTransaction(() -> {
            jdbc.execute("SET LOCAL statement_timeout = '10s'");
            assertThat(table.claim(100, Set.of())).hasSize(100);
            return true;
        });
    }

    @Override
    String emptyDatabase() {
        // CREATE INDEX CONCURRENTLY would wait for the sleeping statement of an earlier test.
        admin().execute("SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'PgSleep'");
        admin().execute("DROP TABLE IF EXISTS raftqueue_outbox");
        return postgres.url();
    }
}
