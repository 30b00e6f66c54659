package io.raftqueue.internal.node.fetch;

import io.raftqueue.simulation.Racing;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;

/** The background threads of one schedule. They exist only while they have work, so that the schedule can come to rest. */
final class RacingThreads {
    private final Queue<Thread> started = new ArrayDeque<>();

    /** Returns an executor that runs its tasks in order, on a thread of its own. */
    Executor newSerialExecutor(String name) {
        Queue<Runnable> tasks = new ArrayDeque<>();
        return task -> {
            tasks.add(task);
            if (tasks.size() == 1) {
                started.add(Racing.start(name, () -> {
                    while (!tasks.isEmpty()) {
                        Thread.yield();
                        tasks.element().run();
                        tasks.remove();
                    }
                }));
            }
        };
    }

    /** Waits until no task is left. Other threads must have stopped adding tasks. */
    void awaitRest() throws InterruptedException {
        while (!started.isEmpty()) {
            started.remove().join();
        }
    }
}
