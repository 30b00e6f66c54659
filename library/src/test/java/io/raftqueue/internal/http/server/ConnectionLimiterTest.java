package io.raftqueue.internal.http.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.heap.HeapBudget;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.xnio.OptionMap;
import org.xnio.StreamConnection;
import org.xnio.Xnio;
import org.xnio.XnioWorker;

class ConnectionLimiterTest {
    @Test
    void anEvictedConnectionIsClosedOnItsOwnThread() throws IOException {
        XnioWorker worker = Xnio.getInstance().createWorker(OptionMap.EMPTY);
        try {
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
        } finally {
            worker.shutdown();
        }
    }
}
