package io.raftqueue.testing;

import io.raftqueue.Delivery;
import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.Message;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Sends;
import io.raftqueue.Settlement;
import io.raftqueue.StaleDeliveryException;
import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Delivery} for unit tests of handlers. It needs no node, and records how the handler settled it. Thread-safe.
 *
 * <pre>{@code
 * TestDelivery<Order> delivery = TestDelivery.of(order).withDeliveryCount(3);
 * delivery.reject("unknown product");               // by the handler under test
 * System.out.println(delivery.settlement());
 * }</pre>
 *
 * <p>As with a real delivery, repeating a settlement has no effect, and a different one throws
 * {@link StaleDeliveryException}.
 *
 * @param <T> the payload type
 * @since 0.3.0
 */
public final class TestDelivery<T> implements Delivery<T> {
    /**
     * A message that the handler sent with its ack. It is only recorded.
     *
     * @param queue the name of the target queue
     */
    public record Sent(String queue, Object payload, SendOptions options) {}

    private final Message<T> message;
    private final int deliveryCount;

    // The mutable fields are guarded by this. With the annotation, javac would warn every user of this public class.
    private @Nullable Settlement settlement;

    private List<Sent> sent = List.of();

    private Duration lease = Duration.ofSeconds(30);

    private @Nullable Object result;

    private final @Nullable Object checkpoint;

    private final List<Object> progress = new ArrayList<>();

    /** The number of progress values after which the message is cancelled. */
    private int cancelledAfter = Integer.MAX_VALUE;

    private TestDelivery(Message<T> message, int deliveryCount, @Nullable Object checkpoint) {
        this.checkpoint = checkpoint;
        this.message = message;
        this.deliveryCount = deliveryCount;
    }

    /** Returns the first delivery of a JSON message with id 1 and no headers. */
    public static <T> TestDelivery<T> of(T payload) {
        return ofMessage(new Message<>(1, payload, "application/json", Map.of(), Instant.now(), null));
    }

    /** Returns the first delivery of this message. */
    public static <T> TestDelivery<T> ofMessage(Message<T> message) {
        return new TestDelivery<>(message, 1, null);
    }

    /** Returns a new, unsettled delivery of the same message with this delivery count, which is 1 or more. */
    public TestDelivery<T> withDeliveryCount(int count) {
        if (count < 1) {
            throw new IllegalArgumentException("the delivery count is " + count + ": it must be 1 or more");
        }
        return new TestDelivery<>(message, count, checkpoint);
    }

    /**
     * Returns a new, unsettled delivery of the same message, for which an earlier one has stored this progress.
     *
     * @since 0.6.0
     */
    public TestDelivery<T> withCheckpoint(Object value) {
        return new TestDelivery<>(message, deliveryCount, Objects.requireNonNull(value, "value"));
    }

    /**
     * Cancels the message once the handler has reported this many progress values, or now for 0. Returns this delivery.
     *
     * @since 0.6.0
     */
    public synchronized TestDelivery<T> cancelAfter(int reports) {
        if (reports < 0) {
            throw new IllegalArgumentException("the number of reports is " + reports + ": it must be 0 or more");
        }
        cancelledAfter = reports;
        return this;
    }

    /**
     * Returns all progress values that the handler has reported, as they were passed.
     *
     * @since 0.6.0
     */
    public synchronized List<Object> reportedProgress() {
        return List.copyOf(progress);
    }

    /** Records the value without encoding it. */
    @Override
    public synchronized <R> void progress(R value, PayloadCodec<R> codec) {
        if (settlement != null) {
            throw new IllegalStateException("message " + id() + " is already settled, so it takes no more progress");
        } else if (isCancelled()) {
            throw new StaleDeliveryException(
                    ErrorCause.of(ErrorCode.CANCELLED), "message " + id() + " was cancelled: stop processing it");
        }
        progress.add(Objects.requireNonNull(value, "value"));
    }

    /** Returns the value of {@link #withCheckpoint} without decoding it. */
    @Override
    @SuppressWarnings("unchecked") // the test has chosen the type that its handler asks for
    public <R> @Nullable R checkpoint(PayloadCodec<R> codec) {
        return (R) checkpoint;
    }

    @Override
    public synchronized boolean isCancelled() {
        return progress.size() >= cancelledAfter;
    }

    /** Returns how the handler settled this delivery, or null if it did not. A worker would then ack it. */
    public synchronized @Nullable Settlement settlement() {
        return settlement;
    }

    /** Returns the messages that the handler sent with its ack. */
    public synchronized List<Sent> sent() {
        return sent;
    }

    /**
     * Returns the result that the handler has set, as it was passed, or null. Only an ack would store it.
     *
     * @since 0.5.0
     */
    public synchronized @Nullable Object result() {
        return result;
    }

    /** Records the result without encoding it. */
    @Override
    public synchronized <R> void setResult(R value, PayloadCodec<R> codec) {
        if (settlement != null) {
            throw new IllegalStateException("message " + id() + " is already settled: set its result before the ack");
        }
        result = Objects.requireNonNull(value, "result");
    }

    @Override
    public long id() {
        return message.id();
    }

    @Override
    public T payload() {
        return message.payload();
    }

    @Override
    public Message<T> message() {
        return message;
    }

    @Override
    public int deliveryCount() {
        return deliveryCount;
    }

    @Override
    public String receipt() {
        return "test-" + id() + "-" + deliveryCount;
    }

    /** Returns 30 s, or the longest extension. No time passes. */
    @Override
    public synchronized Duration leaseRemaining() {
        return lease;
    }

    private synchronized void settle(Settlement next) {
        if (settlement == null) {
            settlement = next;
        } else if (settlement.kind() != next.kind()) {
            throw stale();
        }
    }

    private StaleDeliveryException stale() {
        return new StaleDeliveryException("nothing was done for message " + id() + ": it was already settled");
    }

    @Override
    public void ack() {
        settle(Settlement.ack());
    }

    /** Records the sends, and returns the ids 1, 2 and so on. */
    @Override
    public synchronized List<Long> ack(Consumer<Sends> sends) {
        List<Sent> all = new ArrayList<>();
        sends.accept(new Sends() {
            @Override
            public <U> Sends send(RaftQueue<U> to, U payload) {
                return send(to, payload, SendOptions.none());
            }

            @Override
            public <U> Sends send(RaftQueue<U> to, U payload, SendOptions options) {
                all.add(new Sent(to.name(), payload, options));
                return this;
            }
        });
        if (settlement == null) {
            sent = List.copyOf(all);
        }
        ack();
        return LongStream.rangeClosed(1, sent.size()).boxed().toList();
    }

    @Override
    public CompletableFuture<Void> ackAsync() {
        return CompletableFuture.runAsync(this::ack, Runnable::run);
    }

    @Override
    public void nack() {
        settle(Settlement.nack(null));
    }

    @Override
    public void nack(Duration delay) {
        settle(Settlement.nack(delay, null));
    }

    @Override
    public void nack(String error) {
        settle(Settlement.nack(error));
    }

    @Override
    public void nack(Duration delay, String error) {
        settle(Settlement.nack(delay, error));
    }

    @Override
    public void release() {
        settle(Settlement.release());
    }

    /** Records a {@link #settlement} of the kind release, whose time is the delay. */
    @Override
    public void release(Duration delay) {
        settle(new Settlement(Settlement.Kind.RELEASE, Objects.requireNonNull(delay, "delay"), null));
    }

    @Override
    public synchronized void extend(Duration time) {
        if (settlement != null) {
            throw stale();
        }
        lease = time.compareTo(lease) > 0 ? time : lease;
    }

    @Override
    public void reject(String reason) {
        settle(Settlement.reject(reason));
    }

    @Override
    public synchronized void close() {
        if (settlement == null) {
            nack();
        }
    }
}
