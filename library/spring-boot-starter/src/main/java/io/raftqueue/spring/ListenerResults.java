package io.raftqueue.spring;

import io.raftqueue.Delivery;
import io.raftqueue.Settlement;
import io.raftqueue.internal.node.worker.LeasedDelivery;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ReactiveAdapterRegistry;

/** Makes the value that a listener returns the result of its message. */
final class ListenerResults {
    private ListenerResults() {}

    /** @throws IllegalArgumentException if a value of this type stands for work that may not have ended */
    static void checkType(Class<?> type) {
        if (Stream.of(Future.class, CompletionStage.class, Flow.Publisher.class)
                        .anyMatch(deferred -> deferred.isAssignableFrom(type))
                || ReactiveAdapterRegistry.getSharedInstance().getAdapter(type) != null) {
            throw new IllegalArgumentException("it returns " + type.getSimpleName()
                    + ", so a message would be acknowledged before it is handled: wait for the value, and return that");
        }
    }

    /** Throws if the value cannot be stored, so that the message fails instead of succeeding without its result. */
    static void store(Delivery<?> delivery, @Nullable Object returned) {
        Object result = returned instanceof Optional<?> optional ? optional.orElse(null) : returned;
        if (result != null && !wasGivenUp(delivery)) {
            checkType(result.getClass()); // the declared type may be Object
            delivery.setResult(result);
        }
    }

    /** A listener that has nacked, released or rejected its message still has to return something. */
    private static boolean wasGivenUp(Delivery<?> delivery) {
        LeasedDelivery.Attempt<?> attempt = delivery instanceof LeasedDelivery<?> leased ? leased.lastAttempt() : null;
        return attempt != null && attempt.settlement().kind() != Settlement.Kind.ACK;
    }
}
