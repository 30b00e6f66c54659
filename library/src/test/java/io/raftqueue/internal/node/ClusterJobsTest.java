package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.Message;
import io.raftqueue.NodeDirectory;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RateLimit;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Priorities, names, delivery limits and dead-letter queues on real nodes that fail, restart and are restored. */
@Tag("slow")
class ClusterJobsTest extends ClusterTestBase<ClusterFixture> {
    @Test
    void prioritiesNamesAndSettingsSurviveFailoverRestartAndRestore() throws Exception {
        var backup = new ByteArrayOutputStream();
        cluster = ClusterFixture.started(directory.resolve("live"), 3);
        RaftQueue<String> queue = cluster.queue(cluster.follower());
        queue.configure(settings -> settings.maxLeased(7).rateLimit(RateLimit.perSecond(100_000)));
        queue.sendAll(List.of("bulk 1", "bulk 2"));
        queue.send("done", SendOptions.none().priority(9));
        queue.send("draft", SendOptions.none().name("report").priority(3));
        queue.lease().ack();
        int leader = cluster.awaitLeader();
        cluster.kill(leader);
        queue.withTimeout(TIMEOUT)
                .send("report", SendOptions.none().name("report").priority(3));
        queue.send("urgent", SendOptions.none().priority(5));
        cluster.start(leader).awaitReady(TIMEOUT);
        cluster.node(leader).snapshot().get();

        cluster.killAll();
        IntStream.rangeClosed(1, 3).forEach(cluster::start);
        cluster.node(leader).awaitReady(TIMEOUT);
        assertIntact(cluster.node(leader));
        cluster.node(leader).backup(backup);
        cluster.close();
        cluster = new ClusterFixture(directory.resolve("restored"), 1);
        NodeDirectory.at(cluster.directory(1)).restore(new ByteArrayInputStream(backup.toByteArray()));
        RaftNode node = cluster.start(1);
        node.awaitReady(TIMEOUT);
        assertIntact(node);
        RaftQueue<String> restored = node.queue("orders", PayloadCodec.string());
        restored.send("final", SendOptions.none().name("report"));
        assertThat(restored.poll(10, TIMEOUT))
                .extracting(Message::payload)
                .containsExactly("urgent", "bulk 1", "bulk 2", "final");
    }

    private static void assertIntact(RaftNode node) {
        RaftQueue<String> queue = node.queue("orders", PayloadCodec.string());
        assertThat(queue.browse(10))
                .extracting(Message::payload)
                .containsExactly("urgent", "report", "bulk 1", "bulk 2");
        assertThat(queue.find("report").message().payload()).isEqualTo("report");
        assertThat(node.queueStats("orders").settings().maxLeased()).isEqualTo(7);
    }

    /** The upper bounds hold on any machine. The simulation checks that the rate is also reached. */
    @Test
    void thirtyWorkersStayWithinTheLimitsDuringAFailover() throws Exception {
        int messages = 150;
        int perSecond = 50;
        var running = new AtomicInteger();
        var mostRunning = new AtomicInteger();
        var started = new AtomicInteger();
        var ahead = new AtomicInteger();
        cluster = ClusterFixture.started(directory, 3);
        int leader = cluster.awaitLeader();
        RaftQueue<String> queue = cluster.queue(cluster.follower());
        queue.sendAll(IntStream.range(0, messages).mapToObj(Integer::toString).toList());
        long start = System.nanoTime();
        queue.configure(settings -> settings.maxLeased(3).rateLimit(RateLimit.perSecond(perSecond)));
        for (int worker = 0; worker < 30; worker++) {
            cluster.queue(worker % 3 + 1).subscribe(2, delivery -> {
                mostRunning.accumulateAndGet(running.incrementAndGet(), Math::max);
                int count = started.incrementAndGet();
                double allowed = 1 + perSecond * ((System.nanoTime() - start) / 1e9 + 0.2);
                ahead.accumulateAndGet((int) Math.ceil(count - allowed), Math::max);
                queue.withTimeout(TIMEOUT).size(); // takes a round trip, so that handlers overlap
                running.decrementAndGet();
            });
        }
        await().until(() -> started.get() > messages / 3);
        cluster.stop(leader);
        await().until(() -> queue.node().queueStats("orders").acked() == messages);
        cluster.close();
        assertThat(mostRunning).hasValueBetween(1, 3);
        assertThat(ahead).hasValue(0);
    }

    @Test
    void deadLettersAreMovedOnceWhenTheTargetHasRoom() throws Exception {
        cluster = ClusterFixture.started(directory, 3);
        int leader = cluster.awaitLeader();
        RaftNode node = cluster.node(cluster.follower());
        RaftQueue<String> queue = node.queue("orders", PayloadCodec.string()).withTimeout(TIMEOUT);
        RaftQueue<String> dead = node.queue("dead", PayloadCodec.string()).withTimeout(TIMEOUT);
        dead.configure(settings -> settings.maxMessages(1));
        queue.configure(settings -> settings.maxDeliveries(1).deadLetterQueue("dead"));
        queue.send("a", SendOptions.none().header("source", "shop").name("n"));
        queue.send("b");
        queue.lease().nack("no stock");
        queue.lease().reject("no address");
        await().until(() -> dead.size() == 1);
        assertThat(queue.deadLetters().size()).isEqualTo(1);

        cluster.kill(leader);
        Delivery<String> first = dead.lease();
        first.ack();

        assertThat(first.deliveryCount()).isEqualTo(1);
        assertThat(first.message().headers())
                .containsOnlyKeys("source", ":origin", ":error")
                .containsEntry(":origin", "orders 1 1 orders")
                .containsEntry(":error", "no stock");
        assertThat(dead.poll(TIMEOUT)).isEqualTo("b");
        assertThat(queue.deadLetters().size()).isZero();
        assertThat(node.queueStats("dead").sent()).isEqualTo(2);
    }
}
