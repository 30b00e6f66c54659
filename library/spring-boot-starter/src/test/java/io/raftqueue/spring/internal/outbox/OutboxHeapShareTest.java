package io.raftqueue.spring.internal.outbox;

import static io.raftqueue.spring.internal.outbox.OutboxTest.PAYLOAD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import io.raftqueue.spring.internal.declaration.QueueConfigurer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class OutboxHeapShareTest {
    private static final SendOptions LARGE = SendOptions.none().tenant("large");

    /** Through a client, which gets the cause from the server. */
    @Test
    void aTenantThatHasUsedUpItsShareOfTheHeapHoldsUpNoOther(@TempDir Path directory) {
        try (RaftNode node = RaftNode.builder()
                        .directory(directory)
                        .standalone()
                        .maxHeapBytes(16 << 20)
                        .start();
                HttpAdapter http = Loopback.serve(node);
                RaftQueueClient client =
                        RaftQueueClient.builder().to(http.address()).open();
                var dataSource = new HikariDataSource()) {
            RaftQueue<String> orders = node.queue("orders", PayloadCodec.string());
            fill(orders);
            dataSource.setJdbcUrl("jdbc:h2:mem:" + UUID.randomUUID());
            var table = new OutboxTable(dataSource, "raftqueue_outbox", Duration.ofMinutes(1));
            table.prepare(true);
            for (int i = 0; i < 3_000; i++) {
                table.insert("orders", PAYLOAD, LARGE.key("large-" + i));
            }
            table.insert("orders", PAYLOAD, SendOptions.none().tenant("small").key("small"));
            var relay = new OutboxRelay(
                    table,
                    new OutboxMonitor(table),
                    client,
                    new QueueConfigurer(client, Map.of()),
                    100,
                    Duration.ofHours(1));

            relay.start();
            try {
                await().until(() -> orders.tenants(9).size() == 2);
            } finally {
                relay.stop();
            }

            assertThat(table.count(false)).as("rows of the large tenant").isPositive();
        }
    }

    /** A first refusal can be premature, because recent sends count with an estimate until the state is measured again. */
    private static void fill(RaftQueue<String> orders) {
        List<String> batch = Collections.nCopies(1_000, "x");
        await().pollInterval(Duration.ofMillis(1))
                .during(Duration.ofMillis(500))
                .atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThatThrownBy(() -> orders.sendAll(
                                batch, payload -> LARGE.key(UUID.randomUUID().toString())))
                        .hasMessageContaining("tenant large"));
    }
}
