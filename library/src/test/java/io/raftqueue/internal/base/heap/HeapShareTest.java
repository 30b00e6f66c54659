package io.raftqueue.internal.base.heap;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class HeapShareTest {
    private static final int ROUNDS = 3_000;

    @AutoClose("shutdown")
    private final ExecutorService thread = Executors.newSingleThreadExecutor();

    /** A leak would exhaust the budget of a long-running application that opens and closes nodes. */
    @Test
    void closeDuringConcurrentUseReleasesEverything() throws InterruptedException {
        var budget = new HeapBudget(1L << 40);
        long all = budget.free();
        for (int round = 0; round < ROUNDS; round++) {
            HeapShare share = budget.share();
            var started = new CountDownLatch(1);
            CompletableFuture<Void> user = CompletableFuture.runAsync(
                    () -> {
                        for (int i = 0; i < 500; i++) {
                            share.add(5);
                            share.add(-5);
                            started.countDown();
                        }
                    },
                    thread);
            started.await();
            share.close();
            user.join();
        }
        assertThat(budget.free()).isEqualTo(all);
    }
}
