package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeOptions;
import io.raftqueue.RaftQueue;
import io.raftqueue.TestNodes;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.engine.replica.NodeReplicas;
import io.raftqueue.internal.member.MemberNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs three nodes on a simulated cluster that quickly reclaims taken messages. Callers are slow, time out, cancel, or
 * have their node closed. Every undelivered message must be delivered elsewhere exactly once.
 */
class ClusterCallersTest {
    private static final int MESSAGES = 600;

    private final Queue<String> handled = new ConcurrentLinkedQueue<>();

    private static ReplicatedNode node(NodeReplicas cluster, int member) {
        var options = TestNodes.options(
                "node" + member,
                Path.of("unused"),
                new NodeOptions.Begin.Restart(),
                "localhost:1",
                Duration.ofSeconds(10),
                true);
        return MemberNode.start(options, Clock.SYSTEM, ignored -> cluster.replica(member), 16 << 20);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    @Tag("gate")
    void undeliveredMessagesAreDeliveredElsewhere(long seed) throws Exception {
        var random = new Random(seed);
        try (var cluster = new NodeReplicas(seed, 3);
                ReplicatedNode first = node(cluster, 0);
                ReplicatedNode second = node(cluster, 1);
                ReplicatedNode third = node(cluster, 2)) {
            List<String> sent = new ArrayList<>();
            for (int i = 0; i < MESSAGES; i++) {
                sent.add("m" + i);
            }
            queue(first).sendAll(sent);

            List<CompletableFuture<?>> calls = new ArrayList<>();
            for (int i = 0; i < MESSAGES; i++) {
                calls.add(call(queue(random.nextBoolean() ? first : second), random));
            }
            if (random.nextBoolean()) {
                TimeUnit.MILLISECONDS.sleep(random.nextInt(200));
            }
            first.close(); // with calls in flight
            for (CompletableFuture<?> call : calls) {
                call.handle((done, failure) -> null).join();
            }
            second.close();

            RaftQueue<String> rest = queue(third);
            for (String message = rest.poll(); message != null; message = rest.poll()) {
                handled.add(message);
            }
            assertThat(handled).doesNotHaveDuplicates().containsExactlyInAnyOrderElementsOf(sent);
            assertThat(cluster.violations()).isEmpty();
        }
    }

    private static RaftQueue<String> queue(ReplicatedNode node) {
        return node.queue("orders", PayloadCodec.string());
    }

    /** Starts a call with a blocking or a fast handler, or one that is cancelled immediately or shortly afterwards. */
    private CompletableFuture<?> call(RaftQueue<String> queue, Random random) {
        CompletableFuture<String> message =
                random.nextBoolean() ? queue.pollAsync() : queue.pollAsync(Duration.ofMillis(random.nextInt(300)));
        int kind = random.nextInt(4);
        if (kind == 0) {
            message.cancel(false);
        } else if (kind == 1) {
            CompletableFuture.delayedExecutor(random.nextInt(2_000), TimeUnit.MICROSECONDS)
                    .execute(() -> message.cancel(false));
        }
        long millis = kind == 2 ? 5 + random.nextInt(30) : 0;
        return message.thenAccept(text -> {
            if (text != null) {
                handled.add(text);
                sleep(millis);
            }
        });
    }

    private static void sleep(long millis) {
        try {
            TimeUnit.MILLISECONDS.sleep(millis);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
