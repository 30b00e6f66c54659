package io.raftqueue.internal.http.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.internal.base.heap.HeapBudget;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.xnio.IoUtils;
import org.xnio.OptionMap;
import org.xnio.Options;
import org.xnio.StreamConnection;
import org.xnio.Xnio;
import org.xnio.XnioWorker;

class ConnectionLimiterTest {
    @AutoClose("shutdown")
    private final XnioWorker worker = Xnio.getInstance().createWorker(OptionMap.create(Options.WORKER_IO_THREADS, 1));

    ConnectionLimiterTest() throws IOException {}

    @Test
    void theTablesStayChargedForThePeakOfConnectionsUntilTheServerCloses() {
        var budget = new HeapBudget(128 << 20);
        long free = budget.free();
        var memory = new ConnectionMemory(budget);

        memory.onOpened(16_384);
        memory.onOpened(1);
        assertThat(free - budget.free()).isBetween(1L << 20, 2L << 20);

        memory.close();
        assertThat(budget.free()).isEqualTo(free);
    }

    /** In a burst, an I/O thread reads hundreds of new bodies before it closes the connections that they have evicted. */
    @Test
    void anEvictedConnectionStaysChargedUntilItIsClosed() throws IOException {
        var burst = new CompletableFuture<Void>();
        var pipe = worker.createFullDuplexPipeConnection();
        try (StreamConnection idle = pipe.getLeftSide();
                StreamConnection next = pipe.getRightSide()) {
            var memory = new ConnectionMemory(new HeapBudget(128 << 20));
            var limiter = new ConnectionLimiter(1, memory);
            limiter.admit(idle);
            long each = memory.used();
            long rest = memory.limitOfOthers() - each;
            idle.getIoThread().execute(burst::join);

            limiter.admit(next);

            assertThat(memory.used()).isEqualTo(2 * each);
            assertThat(limiter.accountOf(next).hasRoomFor(rest)).isFalse();
            assertThat(limiter.accountOf(idle).hasRoomFor(1)).isFalse();
            burst.complete(null);
            await().until(() -> memory.used() == each);
            assertThat(limiter.accountOf(next).hasRoomFor(rest)).isTrue();
        } finally {
            burst.complete(null);
        }
    }

    @Test
    void anEvictedConnectionIsClosedOnItsOwnThread() throws IOException {
        var pipe = worker.createFullDuplexPipeConnection();
        try (StreamConnection idle = pipe.getLeftSide();
                StreamConnection next = pipe.getRightSide()) {
            var closedBy = new CompletableFuture<Thread>();
            idle.setCloseListener(closed -> closedBy.complete(Thread.currentThread()));
            var limiter = new ConnectionLimiter(1, new ConnectionMemory(new HeapBudget(128 << 20)));

            assertThat(limiter.admit(idle)).isTrue();
            assertThat(limiter.admit(next)).isTrue();

            assertThat(closedBy).succeedsWithin(Duration.ofMinutes(1)).isSameAs(idle.getIoThread());
        }
    }

    @Test
    void aBurstOfConnectionsClosesThoseThatItEvictsBeforeItEnds() throws IOException {
        var burst = new ArrayList<StreamConnection>();
        try {
            while (burst.size() < 20) {
                var pipe = worker.createFullDuplexPipeConnection();
                burst.addAll(List.of(pipe.getLeftSide(), pipe.getRightSide()));
            }
            var limiter = new ConnectionLimiter(1, new ConnectionMemory(new HeapBudget(128 << 20)));

            CompletableFuture<Long> openAtItsEnd = CompletableFuture.supplyAsync(
                    () -> {
                        burst.forEach(limiter::admit);
                        return burst.stream().filter(StreamConnection::isOpen).count();
                    },
                    worker.getIoThread());

            assertThat(openAtItsEnd.join()).isEqualTo(2);
        } finally {
            burst.forEach(IoUtils::safeClose);
        }
    }
}
