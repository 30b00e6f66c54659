package io.raftqueue.spring.internal.outbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.SendOptions;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.TransactionException;

/** What the outbox must do on every database server, in addition to what it does on H2. */
abstract class ServerOutboxTest extends OutboxTest {

    /** Returns a statement that takes 20 s. */
    abstract String sleep();

    /** Returns a query for one text with the settings that the relay changes, as a transaction sees them. */
    abstract String settings();

    /** Returns a count that grows with each row that the current transaction reads. */
    abstract long rowsRead();

    /** Returns the statement that updates the statistics of the outbox table. */
    abstract String analyze();

    /** Returns a statement that makes a session give up soon on a locked table. */
    abstract String limitLockWaits();

    /** Returns a statement that locks the whole outbox table. */
    abstract String lockTable();

    /** Keeps the table locked until it is closed. */
    Connection lockedTable() throws SQLException {
        Connection connection = new DriverManagerDataSource(dataSource.getJdbcUrl()).getConnection();
        connection.setAutoCommit(false);
        OutboxDialect.execute(connection, lockTable());
        return connection;
    }

    @Test
    void aFrozenRelayLosesItsRows() {
        OutboxTable frozen = table(Duration.ofSeconds(2));
        OutboxTable other = preparedTable();
        other.insert("orders", PAYLOAD, NONE.key("A-1"));
        var takenOver = new AtomicBoolean();
        assertThatThrownBy(() -> frozen.inTransaction(() -> {
                    assertThat(frozen.claim(1, Set.of())).hasSize(1);
                    await().until(() ->
                            other.inTransaction(() -> !other.claim(1, Set.of()).isEmpty()));
                    takenOver.set(true);
                    return true;
                }))
                .isInstanceOfAny(DataAccessException.class, TransactionException.class);
        assertThat(takenOver).isTrue();
    }

    @Test
    void aRelayDoesNotWaitForeverForASilentDatabase() {
        var unpooled = new DriverManagerDataSource(dataSource.getJdbcUrl());
        var table = new OutboxTable(unpooled, "raftqueue_outbox", Duration.ofSeconds(2));
        var timedOut = new AtomicBoolean();
        assertThatThrownBy(() -> table.inTransaction(() -> {
                    assertThatThrownBy(() -> new JdbcTemplate(unpooled).execute(sleep()))
                            .hasStackTraceContaining("SocketTimeoutException");
                    timedOut.set(true);
                    return true;
                }))
                .isInstanceOfAny(DataAccessException.class, TransactionException.class);
        assertThat(timedOut).isTrue();
    }

    /** On one connection that no pool resets. */
    @Test
    void aRelayLeavesItsSessionAsItWas() throws SQLException {
        try (Connection connection = new DriverManagerDataSource(dataSource.getJdbcUrl()).getConnection()) {
            var single = new SingleConnectionDataSource(connection, true);
            var session = new JdbcTemplate(single);
            connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
            connection.setAutoCommit(false);
            String before = session.queryForObject(settings(), String.class);
            var table = new OutboxTable(single, "raftqueue_outbox", Duration.ofMinutes(1));
            table.prepare(true);
            session.execute("SELECT seq FROM raftqueue_outbox"); // as a pool's test query may, it begins a transaction
            table.inTransaction(() -> table.claim(1, Set.of()).isEmpty());
            assertThatThrownBy(() -> table.inTransaction(() -> {
                        throw new IllegalStateException("before any statement");
                    }))
                    .hasMessage("before any statement");
            assertThat(session.queryForObject(settings(), String.class)).isEqualTo(before);
            assertThat(connection.getNetworkTimeout()).isZero();
        }
    }

    /** For a table of any size, because the size decides whether an optimizer prefers a scan. */
    @Test
    void aRelayAndTheApplicationNeverWaitForEachOther() {
        OutboxTable table = table(Duration.ofSeconds(20));
        table.prepare(true);
        for (int size : List.of(1, 2, 7, 100, 1_000)) {
            commit(() -> {
                table.insert("open", PAYLOAD, NONE.key("before"));
                elsewhere(() -> commit(() -> {
                    for (int i = 0; i < size; i++) {
                        table.insert("orders", PAYLOAD, NONE.key("k" + i));
                    }
                }));
                table.insert("open", PAYLOAD, NONE.key("after"));
                elsewhere(() -> table.inTransaction(() -> {
                    List<OutboxRow> claimed = table.claim(1_000, Set.of());
                    assertThat(claimed).hasSize(size);
                    table.park(claimed.get(0), "parked");
                    table.delete(claimed);
                    elsewhere(() -> commit(() -> table.insert("open", PAYLOAD, NONE.key("meanwhile"))));
                    return true;
                }));
            });
            assertThat(rows("queue = 'orders'")).isZero();
            assertThat(jdbc.update("DELETE FROM raftqueue_outbox")).isEqualTo(3);
        }
    }

    @Test
    void aLockWaitTimeoutIsNoProblemOfTheTable() throws SQLException {
        dataSource.setConnectionInitSql(limitLockWaits());
        OutboxTable table = preparedTable();
        var monitor = new OutboxMonitor(table);
        try (Connection migration = lockedTable()) {
            assertThatThrownBy(monitor::check).isInstanceOf(DataAccessException.class);
        }
        assertThat(monitor.problem()).isNull();
        assertThat(monitor.allowsRelay()).isTrue();
    }

    @Test
    void aClaimDoesNotReadTheBacklogOfAnyQueue() {
        OutboxTable table = preparedTable();
        assertClaimsReadNoBacklog(table);
    }

    /** An outbox is usually analyzed while it is empty, and a database keeps the plans of statements that it has seen often. */
    @Test
    void aRoundDoesNotReadABacklogThatTheStatisticsDoNotKnow() {
        dataSource.setMaximumPoolSize(1);
        SteppedRelay relay = SteppedRelay.current(dataSource, "raftqueue_outbox", 10);
        SendOptions tenant = NONE.key("mail").tenant("acme");
        for (int round = 0; round < 15; round++) {
            for (int i = 0; i < 10; i++) {
                relay.insert("mails", tenant);
            }
            assertThat(relay.batch(rows -> true)).hasSize(10);
            if (round == 0) {
                relay.insert("mails", tenant);
                jdbc.execute(analyze());
                assertThat(relay.batch(rows -> true)).hasSize(1);
            }
        }
        relay.insert("mails", tenant);
        relay.multiplyTo(5_000);

        long[] read = new long[1];
        int rounds = 30;
        for (int round = 0; round < rounds; round++) {
            assertThat(relay.batch(rows -> true, () -> read[0] -= rowsRead(), () -> read[0] += rowsRead()))
                    .hasSize(10);
        }
        assertThat(read[0] / rounds).as("rows read in a round").isBetween(10L, 1_500L);
    }

    @Test
    void anIndexThatIsAddedToAReleasedTableIsUsedWithoutARestart() throws IOException {
        createReleasedTable();
        instance().close();
        OutboxTable table = table(Duration.ofMinutes(1));
        table.inTransaction(() -> table.claim(10, Set.of("full")).isEmpty());
        jdbc.execute(advisedStatement());
        assertClaimsReadNoBacklog(table);
    }

    /** The queues with a backlog come first in the table, and before and after the others by name. */
    private void assertClaimsReadNoBacklog(OutboxTable table) {
        List.of("a-full", "busy", "z-full").forEach(queue -> table.insert(queue, PAYLOAD, NONE.key("old")));
        String columns = "id, queue, content_type, payload, options";
        for (int i = 0; i < 11; i++) {
            jdbc.update("INSERT INTO raftqueue_outbox (" + columns + ") SELECT " + columns + " FROM raftqueue_outbox");
        }
        table.insert("mails", PAYLOAD, NONE.key("new"));
        for (Set<String> heldUp : List.of(Set.of("a-full", "z-full"), Set.of("a-full", "busy", "z-full"))) {
            for (int round = 0; round < 3; round++) {
                table.inTransaction(() -> {
                    long before = rowsRead();
                    List<OutboxRow> claimed = table.claim(10, heldUp);
                    assertThat(rowsRead() - before).as("rows read").isBetween(1L, 500L);
                    assertThat(claimed).isNotEmpty().noneMatch(row -> heldUp.contains(row.queue()));
                    return true;
                });
            }
        }
    }

    @Override
    int floodRows() {
        return 100_000;
    }

    @Override
    void assertIndexesLeadPastTheFlood(SteppedRelay relay) {
        relay.insert("orders", NONE.key("last").tenant("small").group("g"));
        OutboxTable table = table(Duration.ofMinutes(1));
        table.tryRelaying();
        table.inTransaction(() -> {
            long before = rowsRead();
            List<OutboxRow> claimed = new ArrayList<>(table.claim(100, Set.of()));
            claimed.addAll(table.claim(100, Set.of()));
            assertThat(claimed).extracting(OutboxRow::id).contains("last");
            assertThat(rowsRead() - before).as("rows read").isLessThan(2_000);
            return true;
        });
    }

    /** Two current relays and a released one claim while another holds its batch, and some of their sends fail. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void sharedBatchesKeepEveryOrderBesideAReleasedStarter(boolean indexed) throws Exception {
        OutboxTable table = preparedTable();
        if (indexed) {
            jdbc.execute(table.dialect().addIndex(table.name(), OutboxIndex.TENANTS));
        }
        List<SteppedRelay> relays = List.of(
                SteppedRelay.current(dataSource, table.name(), 6),
                SteppedRelay.current(dataSource, table.name(), 6),
                SteppedRelay.released(dataSource, table.name(), 3));
        var random = new Random(1);
        int count = 600;
        Map<String, List<String>> orders = new HashMap<>();
        commit(() -> {
            for (int i = 0; i < count; i++) {
                String queue = random.nextInt(20) == 0 ? "mails" : "orders";
                int tenant = i < 450 ? 0 : random.nextInt(12);
                SendOptions options =
                        tenant == 1 ? NONE.key("k" + i) : NONE.key("k" + i).tenant("t" + tenant);
                options = switch (random.nextInt(4)) {
                    case 0 -> options.group("g" + (i / 150 + random.nextInt(3)));
                    case 1 -> options.name("n" + (i / 150 + random.nextInt(3)));
                    default -> options;
                };
                relays.get(i % 3).insert(queue, options);
                for (String key : new String[] {options.tenant(), options.group(), options.name()}) {
                    if (key != null) {
                        orders.computeIfAbsent(queue + key, none -> new ArrayList<>())
                                .add(options.key());
                    }
                }
            }
        });

        List<String> sent = new ArrayList<>();
        Predicate<List<OutboxRow>> send = rows -> random.nextInt(5) > 0
                && sent.addAll(rows.stream().map(OutboxRow::id).toList());
        for (int round = 0; sent.size() < count && round < count; round++) {
            SteppedRelay rival = relays.get((round + 1 + random.nextInt(2)) % 3);
            boolean overlaps = round > 70 && random.nextBoolean(); // at first, only sharing lets a row pass
            relays.get(round % 3).batch(rows -> {
                if (overlaps) {
                    elsewhere(() -> rival.batch(send));
                }
                return send.test(rows);
            });
        }

        assertThat(sent).hasSize(count).doesNotHaveDuplicates();
        orders.forEach((key, order) ->
                assertThat(sent.stream().filter(order::contains)).as(key).isEqualTo(order));
    }

    /** Runs work outside this thread's transaction. */
    static void elsewhere(Runnable work) {
        CompletableFuture.runAsync(work, task -> new Thread(task).start()).join();
    }
}
