package io.raftqueue.internal.engine.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.simulation.Threads;
import java.io.IOException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

/** Frames that are announced but never arrive use a bounded amount of memory. */
public class FrameMemoryTest {
    private static final int MEBI = 1 << 20;
    private final FrameMemory memory = new FrameMemory(10 * MEBI, 8 * MEBI);

    @Test
    void nonMembersAndMembersHaveSeparateBudgets() throws Exception {
        for (int i = 0; i < 8; i++) {
            memory.acquire(MEBI, false);
        }
        assertThatThrownBy(() -> memory.acquire(MEBI, false)).isInstanceOf(IOException.class);
        memory.release(MEBI, false);
        memory.acquire(MEBI, false);
        memory.acquire(5 * MEBI, true);
        memory.acquire(5 * MEBI, true);
        Future<Boolean> next = awaitBlocked(MEBI);
        memory.release(5 * MEBI, true);
        assertThat(next.get()).isTrue();
    }

    @Test
    void framesBeyondTheLimitAreReadOneAtATimeAndBlockNoOthers() throws Exception {
        memory.acquire(20 * MEBI, true);
        memory.acquire(5 * MEBI, true);
        Future<Boolean> next = awaitBlocked(6 * MEBI);
        memory.release(20 * MEBI, true);
        assertThat(next.get()).isTrue();
    }

    /** Starts a member's reader that needs this much memory, and waits until it blocks. */
    private Future<Boolean> awaitBlocked(int bytes) {
        var next = new FutureTask<>(() -> {
            memory.acquire(bytes, true);
            return true;
        });
        Thread reader = Threads.startDaemon(next);
        await().until(() -> reader.getState() == Thread.State.WAITING);
        return next;
    }
}
