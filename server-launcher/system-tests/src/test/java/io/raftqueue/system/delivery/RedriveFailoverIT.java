package io.raftqueue.system.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.DeadLetters;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.RedriveOptions;
import io.raftqueue.RedriveStatus;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.system.harness.ThreeNodeFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Redrives one of three error groups among 100,000 dead letters on 256 MB nodes, while one leader after another is killed. */
@Tag("campaign")
class RedriveFailoverIT extends ThreeNodeFixture {
    private static final int DEAD_LETTERS = Integer.getInteger("redrive.messages", 100_000);
    private static final int KILLS = 2;
    private static final Duration WAIT = Duration.ofMinutes(3);

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void eachMessageOfTheGroupArrivesOnceAndInOrder(boolean deadLetterQueue) throws Exception {
        cluster.environment(Map.of("JAVA_TOOL_OPTIONS", "-Xmx256m"));
        cluster.startAll();
        try (RaftQueueClient client =
                RaftQueueClient.builder().to(cluster.httpAddresses()).open()) {
            FailedOrders.create(client, "orders", DEAD_LETTERS, deadLetterQueue);
            RaftQueue<String> orders =
                    client.queue("orders", PayloadCodec.string()).withTimeout(WAIT);
            DeadLetters<String> dead = orders.deadLetters();
            List<String> group = IntStream.range(0, DEAD_LETTERS)
                    .filter(order -> order % 3 == 1)
                    .mapToObj(FailedOrders::payload)
                    .toList();

            dead.redrive(RedriveOptions.byError(RedriveOptions.errorId(FailedOrders.error(1)))
                    .rate(group.size() / 40));
            for (int kill = 0; kill < KILLS; kill++) {
                long before = orders.size();
                await().atMost(WAIT).until(() -> orders.size() > before);
                int leader = cluster.killLeader();
                assertThat(dead.redrives().get(0).state()).isEqualTo(RedriveStatus.State.RUNNING);
                cluster.rejoin(leader);
            }
            RedriveStatus status =
                    await().atMost(WAIT).until(() -> dead.redrives().get(0), RedriveStatus::hasEnded);

            assertThat(status.state()).isEqualTo(RedriveStatus.State.COMPLETED);
            assertThat(status.examined()).isEqualTo(DEAD_LETTERS);
            assertThat(status.redriven()).isEqualTo(group.size());
            List<String> arrived = new ArrayList<>();
            orders.asBlockingQueue().drainTo(arrived);
            assertThat(arrived).isEqualTo(group);
            assertThat(dead.size()
                            + client.queue("orders-dead", PayloadCodec.string()).size())
                    .isEqualTo(DEAD_LETTERS - group.size());
        }
    }
}
