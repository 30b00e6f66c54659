package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.SendOptions;
import io.raftqueue.codec.EncodedPayload;
import io.raftqueue.simulation.Postgres;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The outbox tests on a real PostgreSQL. */
@Tag("gate")
class PostgresOutboxTest extends OutboxTest {
    private static Postgres postgres;

    @BeforeAll
    static void startDatabase() throws Exception {
        postgres = new Postgres();
    }

    @AfterAll
    static void stopDatabase() throws Exception {
        if (postgres != null) {
            postgres.close();
        }
    }

    @Test
    void aFrozenRelayLosesItsRows() {
        var dataSource = new DriverManagerDataSource(postgres.url());
        var frozen = new OutboxTable(dataSource, "raftqueue_outbox", Duration.ofSeconds(2));
        var other = new OutboxTable(dataSource, "raftqueue_outbox", Duration.ofMinutes(1));
        frozen.prepare(true);
        frozen.insert(
                "orders",
                new EncodedPayload(new byte[1], "text/plain"),
                SendOptions.none().key("A-1"));
        var takenOver = new AtomicBoolean();
        assertThatThrownBy(() -> frozen.inTransaction(() -> {
                    assertThat(frozen.claim(1, Set.of())).hasSize(1);
                    await().until(() ->
                            other.inTransaction(() -> !other.claim(1, Set.of()).isEmpty()));
                    takenOver.set(true);
                    return true;
                }))
                .hasStackTraceContaining("PSQLException");
        assertThat(takenOver).isTrue();
    }

    @Test
    void aRelayDoesNotWaitForeverForASilentDatabase() {
        var dataSource = new DriverManagerDataSource(postgres.url());
        var table = new OutboxTable(dataSource, "raftqueue_outbox", Duration.ofSeconds(1));
        assertThatThrownBy(() -> table.inTransaction(() -> {
                    new JdbcTemplate(dataSource).execute("SELECT pg_sleep(20)");
                    return true;
                }))
                .hasStackTraceContaining("PSQLException");
    }

    /** A search for a predecessor of each row would take minutes. */
    @Test
    void aClaimIsFastInALongBacklogOfFewGroups() {
        var dataSource = new DriverManagerDataSource(postgres.url());
        var jdbc = new JdbcTemplate(dataSource);
        var table = new OutboxTable(dataSource, "raftqueue_outbox", Duration.ofMinutes(1));
        table.prepare(true);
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
        new JdbcTemplate(new DriverManagerDataSource(postgres.url())).execute("DROP TABLE IF EXISTS raftqueue_outbox");
        return postgres.url();
    }
}
