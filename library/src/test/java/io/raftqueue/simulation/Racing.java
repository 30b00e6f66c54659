package io.raftqueue.simulation;

import com.google.errorprone.annotations.FormatMethod;
import java.util.ArrayList;
import java.util.List;

/** The threads and checks of a {@link Race}. AssertJ would cost seconds there, because each loaded class is rewritten. */
public final class Racing {
    /** The work of one thread. */
    public interface Actor {
        void run() throws Exception;
    }

    private Racing() {}

    /** Runs each actor in its own thread, and waits for all. */
    public static void together(Actor... actors) throws InterruptedException {
        List<Thread> threads = new ArrayList<>();
        for (Actor actor : actors) {
            threads.add(start("actor-" + threads.size(), actor));
        }
        for (Thread thread : threads) {
            thread.join();
        }
    }

    /** Starts a thread whose exception fails the schedule. */
    public static Thread start(String name, Actor actor) {
        var thread = new Thread(
                () -> {
                    try {
                        actor.run();
                    } catch (Exception e) {
                        throw new AssertionError(e);
                    }
                },
                name);
        thread.start();
        return thread;
    }

    /** Fails the schedule unless the condition holds, even if the code under test catches the error. */
    @FormatMethod
    public static void check(boolean holds, String otherwise, Object... arguments) {
        if (!holds) {
            fail(new AssertionError(otherwise.formatted(arguments)));
        }
    }

    /** Fails the schedule, even if the code under test catches the error. */
    public static void fail(Throwable cause) {
        // The explorer installs the default handler. The library's threads have their own, which only logs.
        Thread.getDefaultUncaughtExceptionHandler().uncaughtException(Thread.currentThread(), cause);
        throw new AssertionError(cause);
    }
}
