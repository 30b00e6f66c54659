package io.raftqueue.internal.base.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class SupervisorTest {
    @AutoClose
    private final Supervisor supervisor = new Supervisor("test");

    /** A class whose initializer ran out of memory throws this error ever after. */
    @Test
    void stepThatCannotLoadAClassEndsNeitherThisRecoveryNorTheNext() throws Exception {
        var recoveries = new Semaphore(0);
        supervisor.onRecovery(() -> {
            throw new NoClassDefFoundError("injected");
        });
        supervisor.onRecovery(recoveries::release);
        supervisor.start();

        for (int round = 1; round <= 2; round++) {
            supervisor.report(new OutOfMemoryError("injected"));
            assertThat(recoveries.tryAcquire(20, TimeUnit.SECONDS))
                    .as("recovery " + round)
                    .isTrue();
        }
    }

    /** Containers interrupt whole thread groups, and a thread cannot park while its flag is set. */
    @Test
    void interruptDoesNotKeepItsThreadBusy() throws Exception {
        var supervising = new CompletableFuture<Thread>();
        supervisor.onRecovery(() -> supervising.complete(Thread.currentThread()));
        supervisor.start();
        supervisor.report(new OutOfMemoryError("injected"));
        Thread thread = supervising.get();

        thread.interrupt();

        await().until(() -> !thread.isInterrupted() && thread.getState() == Thread.State.WAITING);
    }
}
