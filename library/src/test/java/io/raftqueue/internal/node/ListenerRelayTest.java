package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NodeListener;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.simulation.Threads;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the dispatch of events from the engine's threads to listener threads. */
class ListenerRelayTest {
    private final CountDownLatch release = new CountDownLatch(1);
    private final CompletableFuture<Void> notified = new CompletableFuture<>();
    private ListenerRelay relay;

    @AfterEach
    void close() {
        release.countDown();
        relay.close();
    }

    @Test
    void listenersAreIsolated() throws Exception {
        NodeListener blocking = new NodeListener() {
            @Override
            public void queuesChanged() {
                Threads.waitFor(release);
            }
        };
        NodeListener throwing = new NodeListener() {
            @Override
            public void queuesChanged() {
                throw new NoClassDefFoundError("a listener's");
            }
        };
        NodeListener good = new NodeListener() {
            @Override
            public void queuesChanged() {
                notified.complete(null);
            }
        };
        relay = new ListenerRelay(List.of(blocking, throwing, good), Thread::new, Clock.SYSTEM, cause -> {});
        relay.queuesChanged();
        notified.get(60, TimeUnit.SECONDS);
    }

    /** Programs may create and delete hundreds of queues a second. */
    @Test
    void queuesChangedIsCoalesced() throws Exception {
        var changes = new AtomicInteger();
        var full = new CopyOnWriteArrayList<String>();
        NodeListener slow = new NodeListener() {
            @Override
            public void leaderChanged(@Nullable String leaderId, long term) {
                Threads.waitFor(release);
            }

            @Override
            public void queuesChanged() {
                changes.incrementAndGet();
            }

            @Override
            public void queueFull(String queue) {
                full.add(queue);
            }

            @Override
            public void diskTrouble(String problem) {
                notified.complete(null);
            }
        };
        relay = new ListenerRelay(List.of(slow), Thread::new, Clock.SYSTEM, cause -> {});
        relay.leaderChanged("node01", 7);
        for (int i = 0; i < 1_000; i++) {
            relay.queuesChanged();
        }
        relay.queueFull("orders");
        relay.queueFull("mails");
        relay.diskTrouble("the last event");
        release.countDown();
        notified.get(60, TimeUnit.SECONDS);
        assertThat(changes).hasValue(1);
        assertThat(full).containsExactly("orders", "mails");
        relay.queuesChanged();
        await().until(() -> changes.get() == 2);
    }

    @Test
    void fullQueueIsReportedOnceASecond() throws Exception {
        var clock = new ManualClock();
        var events = new LinkedBlockingQueue<String>();
        NodeListener listener = new NodeListener() {
            @Override
            public void queueFull(String queue) {
                events.add(queue);
            }
        };
        relay = new ListenerRelay(List.of(listener), Thread::new, clock, cause -> {});
        relay.queueFull("orders");
        assertThat(events.poll(60, TimeUnit.SECONDS)).isEqualTo("orders");
        clock.advance(Duration.ofMillis(999));
        relay.queueFull("orders");
        relay.queueFull("mails");
        assertThat(events.poll(60, TimeUnit.SECONDS)).isEqualTo("mails");
        clock.advance(Duration.ofMillis(1));
        relay.queueFull("orders");
        assertThat(events.poll(60, TimeUnit.SECONDS)).isEqualTo("orders");
    }

    /** A failure to create one would occur on the Raft thread and stop the node. */
    @Test
    void dispatchCreatesNoThread() throws Exception {
        var newTerm = new CompletableFuture<Long>();
        NodeListener listener = new NodeListener() {
            @Override
            public void leaderChanged(@Nullable String leaderId, long term) {
                newTerm.complete(term);
            }
        };
        var threads = new AtomicInteger();
        relay = new ListenerRelay(
                List.of(listener),
                task -> {
                    threads.incrementAndGet();
                    var thread = new Thread(task);
                    thread.setDaemon(true);
                    return thread;
                },
                Clock.SYSTEM,
                cause -> {});
        int before = threads.get();
        relay.leaderChanged("node01", 7);
        assertThat(newTerm.get(60, TimeUnit.SECONDS)).isEqualTo(7);
        assertThat(threads).hasValue(before);
    }
}
