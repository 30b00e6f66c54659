package io.raftqueue.internal.base.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import org.junit.jupiter.api.Test;

class LifecycleTest {
    private final Lifecycle lifecycle = new Lifecycle();

    @Test
    void callsSucceedWhileDrainingAndAreRejectedOnceStopped() {
        assertThat(lifecycle.beginClose()).isTrue();
        lifecycle.checkRunning();
        lifecycle.stop(() -> new IllegalStateException("closed"));
        assertThatThrownBy(lifecycle::checkRunning).hasMessage("closed");
        assertThat(lifecycle.isClosed()).isFalse();
    }

    @Test
    void aSecondCloseWaitsForTheFirstExceptOnItsThread() throws InterruptedException {
        lifecycle.beginClose();
        assertThat(lifecycle.beginClose()).isFalse();
        lifecycle.awaitClosed();

        var second = new Thread(lifecycle::awaitClosed);
        second.start();
        await().until(() -> second.getState() == Thread.State.WAITING);
        lifecycle.finishClose();
        second.join();
    }

    @Test
    void theFirstFailureIsKept() {
        var first = new Error("first");
        assertThat(lifecycle.fail(first)).isTrue();
        assertThat(lifecycle.fail(new Error("second"))).isFalse();
        assertThat(lifecycle.failure()).isSameAs(first);
    }
}
