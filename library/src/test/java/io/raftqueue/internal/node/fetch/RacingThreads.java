package io.raftqueue.internal.node.fetch;

import io.raftqueue.simulation.Racing;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The background work of one schedule. Its threads exist only while they have tasks, so that the schedule can come to rest. If it
 * is stepped, it has no threads, and the scenario runs each task.
 */
final class RacingThreads {
    final boolean stepped;
    private final SplittableRandom random;
    private final List<Serial> executors = new ArrayList<>();
    private final Queue<Thread> started = new ArrayDeque<>();

    RacingThreads(boolean stepped, SplittableRandom random) {
        this.stepped = stepped;
        this.random = random;
    }

    private final class Serial implements Executor {
        final String name;
        final Queue<Runnable> tasks = new ArrayDeque<>();
        boolean running;

        Serial(String name) {
            this.name = name;
        }

        @Override
        public void execute(Runnable task) {
            tasks.add(task);
            if (!stepped && !running) {
                running = true;
                started.add(Racing.start(name, this::drain));
            }
        }

        @SuppressWarnings("ThreadPriorityCheck") // a point at which Fray may switch threads
        private void drain() {
            while (!tasks.isEmpty()) {
                Thread.yield();
                tasks.remove().run();
            }
            running = false;
        }
    }

    /** Returns an executor that runs its tasks in order, one at a time. */
    Executor newSerialExecutor(String name) {
        var executor = new Serial(name);
        executors.add(executor);
        return executor;
    }

    /** Runs the next task of any executor that is not running one. Returns false if there is none. */
    boolean step() {
        return stepExcept(null);
    }

    boolean stepExcept(@Nullable Executor busy) {
        List<Serial> ready = executors.stream()
                .filter(executor -> executor != busy && !executor.running && !executor.tasks.isEmpty())
                .toList();
        if (ready.isEmpty()) {
            return false;
        }
        Serial next = ready.get(random.nextInt(ready.size()));
        next.running = true;
        next.tasks.remove().run();
        next.running = false;
        return true;
    }

    /** Returns when no task is left. Other threads must have stopped adding tasks. */
    void awaitRest() throws InterruptedException {
        while (!started.isEmpty()) {
            started.remove().join();
        }
        while (step()) {}
    }
}
