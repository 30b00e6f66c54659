package io.raftqueue.simulation;

import io.raftqueue.internal.base.lifecycle.Supervisor;
import org.slf4j.LoggerFactory;

/**
 * Tests the harness: {@code .ci/races} fails unless each of these scenarios fails with its own name as the cause. They use
 * the library's threads, whose uncaught exception handler replaces Fray's.
 */
class MustFailRaces {
    @Race(schedules = 1)
    void uncaughtException() throws InterruptedException {
        onSupervisedThread(() -> {
            throw new IllegalStateException("planted uncaughtException");
        });
    }

    @Race(schedules = 1)
    void failedCheck() throws InterruptedException {
        onSupervisedThread(() -> Racing.check(false, "planted failedCheck"));
    }

    @Race(schedules = 1)
    void loggedError() throws InterruptedException {
        onSupervisedThread(() -> LoggerFactory.getLogger(MustFailRaces.class).error("planted loggedError"));
    }

    private static void onSupervisedThread(Runnable failing) throws InterruptedException {
        Racing.together(Thread::yield, Thread::yield); // a scenario without any choice would fail for that reason
        Thread thread = new Supervisor("node").threads("supervised").newThread(failing);
        thread.start();
        thread.join();
    }
}
