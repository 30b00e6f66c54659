package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Delivery;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A Kotlin coroutine that is cancelled in {@code await} cancels the future, ignores whether that succeeded, and drops
 * any result. These tests do the same, at each moment of a request.
 */
class LateCancelTest extends SingleNodeTestBase {
    enum Moment {
        WAITING,
        IN_FLIGHT,
        COMPLETED
    }

    /** What the manual's {@code awaitLease} does when it is cancelled. */
    private static void cancel(CompletableFuture<Delivery<String>> lease) {
        lease.cancel(false);
        var unused = lease.thenAcceptAsync(Delivery::release);
    }

    @ParameterizedTest
    @EnumSource
    void aCancelledLeaseReturnsItsMessageUncounted(Moment moment) throws Exception {
        queue.configure(settings -> settings.lease(LONG).maxDeliveries(1));
        if (moment == Moment.WAITING) {
            cancel(queue.leaseAsync(LONG));
            queue.send("order");
        } else {
            queue.send("order");
            CompletableFuture<Delivery<String>> lease = inFlight(() -> queue.leaseAsync(LONG));
            if (moment == Moment.COMPLETED) {
                replica.release();
                lease.join();
                cancel(lease);
            } else {
                cancel(lease);
                replica.release();
            }
            assertThat(lease.isCancelled()).isEqualTo(moment == Moment.IN_FLIGHT);
        }
        Delivery<String> next = queue.lease();
        assertThat(next.payload()).isEqualTo("order");
        assertThat(next.deliveryCount()).isEqualTo(1);
    }

    /** A cancel in a {@code finally} block looks like that of a coroutine, and must not repeat a processed message. */
    @Test
    void aCompletedPollKeepsItsMessageWhenItIsCancelled() {
        queue.send("order");
        CompletableFuture<String> poll = longPoll();
        assertThat(poll.handle((message, failure) -> message).join()).isEqualTo("order");
        assertThat(poll.cancel(false)).isFalse();
        assertThat(poll.join()).isEqualTo("order");
        assertThat(queue.poll()).isNull();
    }
}
