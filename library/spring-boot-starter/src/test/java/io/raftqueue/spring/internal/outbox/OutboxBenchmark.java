package io.raftqueue.spring.internal.outbox;

import com.zaxxer.hikari.HikariDataSource;
import io.raftqueue.RaftNode;
import io.raftqueue.SendOptions;
import io.raftqueue.benchmark.InterleavedComparison;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.Postgres;
import io.raftqueue.spring.internal.outbox.MySqlServer.Product;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.JdbcTemplate;

/** Measures what shared batches cost, against the released claim of the oldest rows, in a backlog of one tenant. */
@Tag("benchmark")
final class OutboxBenchmark {
    private static final int BATCHES_PER_SAMPLE = 40;

    @TempDir
    Path directory;

    @Test
    void onPostgres() throws Exception {
        try (var server = new Postgres()) {
            compare("PostgreSQL", server.url(), "ANALYZE");
        }
    }

    @Test
    void onMariaDb() throws Exception {
        try (var server = new MySqlServer(Product.MARIADB)) {
            compare("MariaDB", server.url(Product.MARIADB, "test"), "ANALYZE TABLE");
        }
    }

    private void compare(String product, String url, String analyze) throws Exception {
        try (var pool = new HikariDataSource();
                RaftNode node = RaftNode.builder()
                        .id("node01")
                        .directory(directory)
                        .standalone()
                        .start()) {
            pool.setJdbcUrl(url);
            var table = new OutboxTable(pool, "with_index", Duration.ofMinutes(1));
            table.prepare(true);
            new JdbcTemplate(pool).execute(table.dialect().addIndex(table.name(), OutboxIndex.TENANTS));
            List<SteppedRelay> relays = List.of(
                    SteppedRelay.released(pool, "oldest_first", 100),
                    SteppedRelay.current(pool, table.name(), 100),
                    SteppedRelay.current(pool, "without_index", 100));
            for (SteppedRelay relay : relays) {
                relay.insert("orders", SendOptions.none().key("flood").tenant("large"));
                relay.multiplyTo(100_000);
            }
            // Without statistics, PostgreSQL sorts the backlog for each released claim, which would flatter the ratio.
            new JdbcTemplate(pool).execute(analyze + " oldest_first, with_index, without_index");
            InterleavedComparison.compareWith("oldest first", comparison -> {
                double[] seconds = new double[relays.size()];
                long[] rows = new long[relays.size()];
                for (int i = 0; i < BATCHES_PER_SAMPLE * relays.size(); i++) {
                    int relay = i % relays.size();
                    long start = System.nanoTime();
                    rows[relay] += relays.get(relay)
                            .batch(batch -> send(node, "orders" + relay, batch))
                            .size();
                    seconds[relay] += (System.nanoTime() - start) / 1e9;
                }
                comparison.addSample(product + ", tenants indexed, rows/s", rows[1] / seconds[1], rows[0] / seconds[0]);
                comparison.addSample(product + ", not indexed, rows/s", rows[2] / seconds[2], rows[0] / seconds[0]);
            });
        }
    }

    /** The rows are copies, so each needs a new key. */
    private static boolean send(RaftNode node, String queue, List<OutboxRow> rows) {
        Map<Long, SendOptions> options = new HashMap<>();
        rows.forEach(row -> options.put(row.seq(), row.sendOptions().key("row-" + row.seq())));
        node.queue(queue, PayloadCodec.raw())
                .sendAll(rows.stream().map(OutboxRow::message).toList(), message -> options.get(message.id()));
        return true;
    }
}
