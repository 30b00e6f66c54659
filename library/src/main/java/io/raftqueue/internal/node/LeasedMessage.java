package io.raftqueue.internal.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.Message;
import io.raftqueue.RaftQueueException;
import io.raftqueue.Sends;
import io.raftqueue.Settlement;
import io.raftqueue.internal.node.async.Calls;
import io.raftqueue.internal.node.fetch.FetchedMessage;
import io.raftqueue.internal.node.worker.LeasedDelivery;
import io.raftqueue.internal.queue.DeliveryCommand;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A message that this node leased for a worker.
 *
 * @param <T> the payload type
 */
final class LeasedMessage<T> implements LeasedDelivery<T> {
    private static final Logger LOG = LoggerFactory.getLogger(LeasedMessage.class);

    private final Leases<T> leases;
    final FetchedMessage taken;
    final FetchedMessage.Lease lease;
    /** The {@link System#nanoTime()} until which the lease is guaranteed to last. */
    volatile long ends;

    /** Whether the consumer has settled it. */
    volatile boolean settled;

    /** The last attempt to settle it through this object, excluding an ack with sends. */
    volatile @Nullable Attempt<T> ending;

    /** Whether its batch attempted to settle it and the outcome is unknown. */
    volatile boolean tried;

    /** Whether the payload has been accessed. */
    volatile boolean begun;

    /** Whether this delivery is known to be settled or stale, so that no further command for it has any effect. */
    volatile boolean ended;

    @GuardedBy("this")
    private @Nullable Message<T> message;

    LeasedMessage(Leases<T> leases, FetchedMessage taken) {
        this.leases = leases;
        this.taken = taken;
        this.lease = Objects.requireNonNull(taken.lease(), "it was taken, not leased");
        this.ends = lease.endsNanos();
    }

    @Override
    public int size() {
        return taken.size();
    }

    @Override
    public long queueUid() {
        return taken.queueUid();
    }

    @Override
    public long leaseNanos() {
        return lease.nanos();
    }

    @Override
    public boolean isSettled() {
        return settled;
    }

    @Override
    public boolean hasEnded() {
        return ended;
    }

    @Override
    public @Nullable Attempt<T> lastAttempt() {
        return ending;
    }

    /** Returns the identifier of this delivery in the state machine. */
    DeliveryCommand.Delivery named() {
        return new DeliveryCommand.Delivery(taken.id(), lease.entry());
    }

    @Override
    public long id() {
        return taken.id();
    }

    @Override
    public T payload() {
        return message().payload();
    }

    @Override
    public synchronized Message<T> message() {
        begun = true;
        Message<T> decoded = message;
        if (decoded == null) {
            decoded = leases.decoded(taken);
            message = decoded;
        }
        return decoded;
    }

    @Override
    public int deliveryCount() {
        return lease.deliveryCount();
    }

    @Override
    public String receipt() {
        return leases.receipt(taken.queueUid(), named());
    }

    @Override
    public Duration leaseRemaining() {
        return Duration.ofNanos(Math.max(0, ends - System.nanoTime()));
    }

    private void settle(Settlement how) {
        Calls.await(settleAsync(how));
        leases.tellIfDead(this, how);
    }

    /** Fails with a {@link StaleDeliveryException} if the delivery is stale. Completes on the backend's threads. */
    CompletableFuture<@Nullable Void> settleAsync(Settlement how) {
        return Calls.offEngine(
                leases.settleOwn(List.of(this), how),
                stale -> {
                    if (!stale.isEmpty()) {
                        throw leases.stale(id());
                    }
                    return null;
                },
                Runnable::run);
    }

    /** Records a settlement in flight, so that a later close does not undo it. */
    void settling(Attempt<T> by) {
        if (by.how().kind() != Settlement.Kind.EXTEND) {
            settled = true;
            tried = false;
            ending = by;
        }
    }

    /**
     * @param submittedAt the {@link System#nanoTime()} at which the settlement was submitted
     */
    void wasSettled(Settlement how, boolean stale, long since) {
        boolean extended = how.kind() == Settlement.Kind.EXTEND;
        if (stale || !extended) {
            ended = true;
        } else if (how.time() != null) {
            ends = Math.max(ends, since + how.time().toNanos());
        }
    }

    @Override
    public void ack() {
        settle(Settlement.ack());
    }

    @Override
    public List<Long> ack(Consumer<Sends> sends) {
        return Calls.await(leases.ack(taken.queueUid(), named(), sends).thenApply(ids -> {
            settled = true; // only on success: if a queue is full, the lease continues
            ended = true;
            return ids;
        }));
    }

    @Override
    public CompletableFuture<Void> ackAsync() {
        return Calls.offEngine(settleAsync(Settlement.ack()), leases.node.threads);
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
    public void release() {
        settle(Settlement.release());
    }

    @Override
    public void extend(Duration time) {
        settle(Settlement.extend(time));
    }

    @Override
    public void reject(String reason) {
        settle(Settlement.reject(reason));
    }

    @Override
    public void close() {
        if (settled) {
            return;
        }
        try {
            nack();
        } catch (RaftQueueException e) {
            LOG.warn(
                    "message {} of queue {} was not settled: it will be redelivered when its lease " + "expires",
                    id(),
                    taken.queue(),
                    e);
        }
    }

    @Override
    public String toString() {
        return "delivery " + deliveryCount() + " of message " + id() + " of queue " + taken.queue();
    }
}
