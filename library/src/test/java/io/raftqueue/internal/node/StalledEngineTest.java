package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NoLeaderException;
import io.raftqueue.OverloadedException;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.Threads;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.management.ObjectName;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a node whose Raft thread is blocked, for example by an unresponsive disk. */
class StalledEngineTest {
    private final CountDownLatch stalls = new CountDownLatch(1);
    private final CountDownLatch resume = new CountDownLatch(1);
    private RaftNode node;
    private RaftQueue<byte[]> queue;

    @BeforeEach
    void stall() throws Exception {
        node = RaftNode.temporary();
        node.awaitReady(Duration.ofSeconds(60));
        queue = node.queue("orders", PayloadCodec.bytes());
        ((ReplicatedNode) node).backend.onArrival(arrived -> {
            stalls.countDown();
            Threads.waitFor(resume);
        });
        queue.sendAsync(new byte[1]);
        assertThat(stalls.await(60, TimeUnit.SECONDS)).isTrue();
    }

    @AfterEach
    void close() {
        resume.countDown();
        node.close();
    }

    private static <V> CompletableFuture<V> onNewThread(Supplier<V> call) {
        return CompletableFuture.supplyAsync(call, task -> new Thread(task, "caller").start());
    }

    @Test
    void aNodeThatSeemsReadyHasTimeToConfirmIt() {
        var ready = onNewThread(() -> {
            try {
                node.awaitReady(Duration.ZERO);
                return "ready";
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        });
        await().during(Duration.ofMillis(100)).until(() -> !ready.isDone());
        resume.countDown();
        assertThat(ready).succeedsWithin(Duration.ofSeconds(60));
    }

    @Test
    @Tag("gate")
    void callsTimeOutAndAreNotAppliedLater() {
        RaftQueue<byte[]> shortTimeout = queue.withTimeout(Duration.ofMillis(300));
        List<CompletableFuture<?>> calls = List.of(
                shortTimeout.sendAsync(new byte[2]),
                shortTimeout.sendAllAsync(List.of(new byte[3], new byte[4])),
                shortTimeout.pollAsync(),
                onNewThread(() -> shortTimeout.send(new byte[5])),
                onNewThread(shortTimeout::size),
                onNewThread(shortTimeout::purge),
                onNewThread(() -> shortTimeout.browse(10)),
                node.remove("node09", false, Duration.ofMillis(300)));
        await().until(() -> calls.stream().allMatch(CompletableFuture::isDone));
        assertThat(calls)
                .allSatisfy(call -> assertThatThrownBy(call::join)
                        .cause()
                        .isInstanceOf(NoLeaderException.class)
                        .hasMessageContaining("its disk is not responding"));
        resume.countDown();
        assertThat(queue.browse(10))
                .singleElement()
                .satisfies(first -> assertThat(first.payload()).hasSize(1));
    }

    @Test
    @Tag("slow")
    void aLastingStallIsAnnouncedAndSoIsItsEnd() throws Exception {
        List<String> heard = new CopyOnWriteArrayList<>();
        ManagementFactory.getPlatformMBeanServer()
                .addNotificationListener(
                        new ObjectName("io.raftqueue:type=Node,node=" + node.id()),
                        (event, unused) -> heard.add(event.getType() + " " + event.getUserData()),
                        null,
                        null);
        await().until(() -> heard.contains("io.raftqueue.problem.began disk-hangs"));
        resume.countDown();
        await().until(() -> heard.contains("io.raftqueue.problem.ended disk-hangs"));
    }

    @Test
    @Tag("slow")
    void pendingSubmissionsAreBounded() throws Exception {
        byte[] message = new byte[1 << 20];
        List<CompletableFuture<Long>> sends = new ArrayList<>();
        for (int i = 0; i < 400; i++) {
            sends.add(queue.withTimeout(Duration.ofMinutes(2)).sendAsync(message.clone()));
        }
        CompletableFuture<Long> last = sends.get(sends.size() - 1);
        await().until(last::isCompletedExceptionally);
        assertThatThrownBy(last::join).hasCauseInstanceOf(OverloadedException.class);
        assertThat(sends).anyMatch(send -> !send.isDone());
        resume.countDown();
        await().until(() -> sends.stream().allMatch(CompletableFuture::isDone));
        assertThat(sends.get(0).join()).isEqualTo(2);
        assertThat(queue.send(message)).isGreaterThan(2);
    }
}
