package io.raftqueue.system.chaos;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * The client threads of one process. They stop when the stop file appears, and the process exits when its parent does.
 */
final class Clients {
    private static final long POLL_NANOS = 200_000_000;
    private static final long REPORT_NANOS = 2_000_000_000;

    private final Path stopFile;
    private final HistoryWriter history;
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean stopped;

    Clients(Path stopFile, HistoryWriter history) {
        this.stopFile = stopFile;
        this.history = history;
    }

    /** One client call, including the pause before the next. */
    interface Step {
        void runOnce();
    }

    void run(String name, Step step) {
        var thread = new Thread(
                () -> {
                    while (!stopped) {
                        step.runOnce();
                    }
                },
                name);
        thread.setUncaughtExceptionHandler((t, e) -> {
            System.err.println("client \"" + t.getName() + "\" broke");
            e.printStackTrace();
            Runtime.getRuntime().halt(4);
        });
        threads.add(thread);
        thread.start();
    }

    /** Halts this process when its parent exits for any reason. */
    static void exitWithParent() {
        ProcessHandle.current()
                .parent()
                .orElseThrow()
                .onExit()
                .thenRun(() -> Runtime.getRuntime().halt(3));
    }

    static void pause(long millis) {
        LockSupport.parkNanos(millis * 1_000_000);
    }

    void awaitStop() throws InterruptedException {
        awaitStop(() -> {});
    }

    /**
     * Waits for the stop file and for all clients to stop, printing stats periodically.
     *
     * @param onStopped runs after all clients have stopped and before that is reported
     */
    void awaitStop(Runnable onStopped) throws InterruptedException {
        long reported = System.nanoTime();
        while (!Files.exists(stopFile)) {
            LockSupport.parkNanos(POLL_NANOS);
            if (System.nanoTime() - reported >= REPORT_NANOS) {
                reported = System.nanoTime();
                System.out.println(history);
            }
        }
        stopped = true;
        for (Thread thread : threads) {
            thread.join();
        }
        onStopped.run();
        System.out.println("clients stopped " + history);
    }
}
