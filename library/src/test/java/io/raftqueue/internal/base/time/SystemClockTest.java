package io.raftqueue.internal.base.time;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SystemClockTest {
    /** Nobody reads the future of a timer task, and the server can exit only for an error that it sees. */
    @Test
    void taskThatCannotLoadAClassIsReportedAndLaterOnesRun() {
        var reported = new CompletableFuture<Throwable>();
        ScheduledExecutorService timer = Clock.SYSTEM.newScheduler(task -> {
            var thread = new Thread(task);
            thread.setUncaughtExceptionHandler((ended, failure) -> reported.complete(failure));
            return thread;
        });
        var missing = new NoClassDefFoundError("io/raftqueue/Missing");
        Runnable failing = () -> {
            throw missing;
        };
        try {
            var unused = timer.schedule(failing, 1, TimeUnit.MILLISECONDS);

            assertThat(reported).succeedsWithin(Duration.ofSeconds(10)).isSameAs(missing);
            assertThat(timer.submit(() -> "ran")).succeedsWithin(Duration.ofSeconds(10));
        } finally {
            timer.shutdownNow();
        }
    }
}
