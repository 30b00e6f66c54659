package io.raftqueue.internal.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.Message;
import io.raftqueue.RaftQueueException;
import io.raftqueue.Sends;
import io.raftqueue.Settlement;
import io.raftqueue.StaleDeliveryException;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.spi.FailureScope;
import io.raftqueue.internal.model.spi.JobTransactions;
import io.raftqueue.internal.node.async.Calls;
import io.raftqueue.internal.node.fetch.FetchedMessage;
import io.raftqueue.internal.node.worker.HeldMessage;
import io.raftqueue.internal.node.worker.LeasedDelivery;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A message that this node leased, for a worker or for a caller of {@code lease}.
 *
 * @param <T> the payload type
 */
final class LeasedMessage<T> implements LeasedDelivery<T>, FailureScope {
    private static final Logger LOG = LoggerFactory.getLogger(LeasedMessage.class);

    /** While progress is deferred, how often the cluster is asked for a cancellation, which a write would have found. */
    private static final long CANCELLATION_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How far its consumer has come with settling it. An extension is no settlement. */
    private enum Settling {
        NOT_BEGUN,
        /** A settlement was submitted or deferred, so closing adds none. */
        BEGUN,
        /** Its batch has submitted a settlement and has seen no response, so {@code ackAll} includes it again. */
        IN_DOUBT
    }

    /** Whether its handler has outlasted the drain of its worker, and what a failure then costs. */
    private enum Drain {
        NOT_OUTLASTED,
        /** A nack becomes a release, because the shutdown has made the handler fail. */
        FAILURE_UNCOUNTED,
        /** The handler was overdue, or the message must not run again. */
        FAILURE_COUNTED
    }

    private final Leases<T> leases;
    final FetchedMessage fetched;
    final FetchedMessage.Lease lease;

    // What its consumer has done

    private volatile Settling settling = Settling.NOT_BEGUN;

    /** The last attempt to settle it through this object, excluding an ack with sends. */
    private volatile @Nullable Attempt<T> lastAttempt;

    /** See {@link #isReturned}. */
    private volatile boolean returned;

    private volatile boolean payloadAccessed;

    /** See {@link #isLeftToWorker}. */
    private volatile boolean managedByHandler;

    /** Whether {@link #progress} has told the handler to stop. */
    private volatile boolean stopped;

    /** What its ack stores, or null. */
    volatile @Nullable MessageBody result;

    // What the cluster has answered. Responses arrive on any thread and in any order, so these facts are independent
    // and only grow

    /** The time until which the lease is guaranteed to last. */
    private final AtomicLong leaseDeadline;

    /** See {@link #hasEnded}. */
    private volatile boolean ended;

    /** See {@link #isCancelled}. */
    private volatile boolean cancelled;

    // What its worker has decided

    private volatile Drain drain = Drain.NOT_OUTLASTED;

    /** See {@link #onLateSuccess}. */
    private volatile boolean succeededLate;

    @GuardedBy("this")
    private @Nullable ProgressWriter progressWriter;

    /** The latest progress, and when it was first reported. */
    private record ProgressChange(MessageBody value, long at) {}

    private volatile @Nullable ProgressChange progressChange;

    /**
     * The transactions that defer its progress. They are followed only from the first read of the checkpoint, because a handler that
     * never resumes cannot skip work that was rolled back.
     */
    private volatile JobTransactions transactions = JobTransactions.NONE;

    private volatile long cancellationCheckedAt;

    @GuardedBy("this")
    private @Nullable Message<T> message;

    /** Opens the scope for the report of a failure; null for the message's trace. Only the handler's thread uses it. */
    private @Nullable Supplier<@Nullable AutoCloseable> failureScope;

    LeasedMessage(Leases<T> leases, FetchedMessage fetched) {
        this.leases = leases;
        this.fetched = fetched;
        this.lease = Objects.requireNonNull(fetched.lease(), "it was taken, not leased");
        this.leaseDeadline = new AtomicLong(lease.endsNanos() + leases.clock().skippedNanos());
    }

    @Override
    public int size() {
        return fetched.size();
    }

    @Override
    public long queueUid() {
        return fetched.queueUid();
    }

    @Override
    public long leaseNanos() {
        return lease.nanos();
    }

    @Override
    public long leaseDeadline() {
        return leaseDeadline.get();
    }

    @Override
    public boolean isSettled() {
        return settling != Settling.NOT_BEGUN;
    }

    /** Whether a settlement is submitted or deferred that its batch need not repeat. */
    boolean isSettledWithoutDoubt() {
        return settling == Settling.BEGUN;
    }

    boolean wasPayloadAccessed() {
        return payloadAccessed;
    }

    boolean hasSucceededLate() {
        return succeededLate;
    }

    @Override
    public boolean hasEnded() {
        return ended;
    }

    @Override
    public boolean isAckUrgent() {
        return hasGroup() || leases.isBounded();
    }

    @Override
    public @Nullable String tenant() {
        return fetched.body() == null ? null : fetched.body().headers().get(ReservedHeaders.TENANT);
    }

    @Override
    public boolean hasGroup() {
        return fetched.body() != null && fetched.body().group() != null;
    }

    @Override
    public boolean isReturned() {
        return returned;
    }

    @Override
    public void onReturning(Collection<String> receipts) {
        // Unless it is managed by its handler, nobody has its receipt.
        if (runEnd() != 0 && managedByHandler && receipts.contains(receipt())) {
            onReturning();
        }
    }

    /** Records a nack or release. Call it before the command is submitted: it does not count once a settlement has ended the delivery. */
    void onReturning() {
        // It counts even if an extension has found the delivery stale, because the handler has skipped the rest of the
        // run.
        if (!(ended && isSettled())) {
            returned = true;
        }
    }

    /** Whether the settlement returns its message to the queue. */
    static boolean isReturn(Settlement settlement) {
        return settlement.kind() == Settlement.Kind.NACK || settlement.kind() == Settlement.Kind.RELEASE;
    }

    @Override
    public boolean isLeftToWorker() {
        return !managedByHandler && !isSettled();
    }

    @Override
    public void onLateSuccess() {
        // In a group, the next message would start beside the later delivery.
        succeededLate = isLeftToWorker() && !hasGroup();
    }

    @Override
    public @Nullable Attempt<T> lastAttempt() {
        return lastAttempt;
    }

    @Override
    public <R> R handleInTrace(Supplier<R> handler) {
        failureScope = () -> null; // the trace is still open then
        return leases.node.traces.within(this::openTrace, handler);
    }

    @Override
    public void reportFailureIn(Supplier<@Nullable AutoCloseable> scope) {
        failureScope = scope;
    }

    @Override
    public void reportInTrace(Runnable report) {
        Supplier<@Nullable AutoCloseable> scope = failureScope;
        if (scope == null) {
            scope = this::openTrace;
        }
        boolean unused = leases.node.traces.within(scope, () -> {
            report.run();
            return true;
        });
    }

    private @Nullable AutoCloseable openTrace() {
        MessageBody body = fetched.body(); // avoids decoding, which the handler may not want
        return body == null ? null : leases.node.traces.open(body.headers());
    }

    /** Returns the identifier of this delivery in the state machine. */
    DeliveryCommand.Delivery deliveryId() {
        return new DeliveryCommand.Delivery(fetched.id(), lease.entry());
    }

    @Override
    public long id() {
        return fetched.id();
    }

    @Override
    public T payload() {
        return message().payload();
    }

    @Override
    public synchronized Message<T> message() {
        payloadAccessed = true;
        Message<T> decoded = message;
        if (decoded == null) {
            decoded = leases.decoded(fetched);
            message = decoded;
        }
        return decoded;
    }

    @Override
    public int deliveryCount() {
        return lease.deliveryCount();
    }

    @Override
    public int expirations() {
        // An older cluster does not say how the earlier deliveries ended.
        return lease.expirations() == Result.Leased.NOT_REPORTED
                ? Math.min(1, deliveryCount() - 1)
                : lease.expirations();
    }

    @Override
    public boolean canBeDeferred() {
        return leases.node.backend.supports(Feature.DELAYED_RELEASES);
    }

    @Override
    public long runEnd() {
        return lease.runEnd();
    }

    @Override
    public String receipt() {
        managedByHandler = true;
        return leases.receipt(fetched.queueUid(), deliveryId());
    }

    @Override
    public Duration leaseRemaining() {
        long nanos = leaseDeadline() - leases.clock().leaseNanoTime();
        if (nanos <= 0) {
            managedByHandler = true;
        }
        return Duration.ofNanos(Math.max(0, nanos));
    }

    /** Returns the settlement that takes effect when the consumer asks for this one. */
    Settlement effective(Settlement requested) {
        return drain == Drain.FAILURE_UNCOUNTED && requested.kind() == Settlement.Kind.NACK
                ? new Settlement(Settlement.Kind.RELEASE, requested.time(), null)
                : requested;
    }

    private void settle(Settlement requested) {
        if (isReturn(requested) && !isSettled() && transactions.deferReturn(() -> settleNow(requested))) {
            onReturning();
            markSettled(); // the next delivery needs the progress, which waits for its commit
        } else {
            settleNow(requested);
        }
    }

    private void settleNow(Settlement requested) {
        Settlement settlement = effective(requested);
        Calls.await(settleAsync(settlement));
        leases.logIfDeadLettered(this, settlement);
    }

    /** Fails with a {@link io.raftqueue.StaleDeliveryException} if the delivery is stale. Completes on the backend's threads. */
    CompletableFuture<@Nullable Void> settleAsync(Settlement settlement) {
        return Calls.completeOn(
                leases.settleLeased(List.of(this), settlement),
                stale -> {
                    if (!stale.isEmpty()) {
                        throw leases.stale(id());
                    }
                    return null;
                },
                Runnable::run);
    }

    /** Records a settlement in flight, so that a later close does not undo it. */
    void onSettling(Attempt<T> attempt) {
        if (attempt.settlement().kind() != Settlement.Kind.EXTEND) {
            lastAttempt = attempt; // first, because a worker that finds it settled takes over that attempt
            settling = Settling.BEGUN;
        }
    }

    /** Records whether the outcome of the settlement that its batch has submitted is unknown. */
    void setInDoubt(boolean inDoubt) {
        settling = inDoubt ? Settling.IN_DOUBT : Settling.BEGUN;
    }

    /** Records a settlement that is no {@link Attempt}. */
    private void markSettled() {
        if (settling == Settling.NOT_BEGUN) {
            settling = Settling.BEGUN;
        }
    }

    /** Records that an extension or a write of progress has found it stale. Its handler may still have the payload. */
    void onStale() {
        ended = true;
    }

    /** Records that a response has reported its message as cancelled. */
    void onCancelled() {
        cancelled = true;
    }

    /**
     * @param submittedAt the time at which the settlement was submitted
     */
    void onSettled(Settlement settlement, boolean stale, long submittedAt) {
        boolean extended = settlement.kind() == Settlement.Kind.EXTEND;
        if (stale || !extended) {
            end();
        } else if (settlement.time() != null) {
            onExtended(submittedAt + settlement.time().toNanos());
        }
    }

    /** Records the response to a settlement, after which no worker holds the message. */
    private void end() {
        ended = true;
        leases.node.consumers.unsettled.release(fetched);
    }

    /** Records an extension, which never shortens the lease. */
    void onExtended(long deadline) {
        leases.node.consumers.unsettled.onExtended(fetched);
        leaseDeadline.accumulateAndGet(deadline, (known, next) -> next - known > 0 ? next : known);
    }

    @Override
    public void setResult(Object value) {
        setResult(value, leases.resultCodecs().forWriting(Objects.requireNonNull(value, "result")));
    }

    @Override
    public <R> void setResult(R value, PayloadCodec<R> codec) {
        if (isSettledOrSettling()) {
            throw new IllegalStateException(this + " is already settled: set its result before the ack");
        }
        result = leases.node.results.encode(fetched.queue(), value, codec);
    }

    private boolean isSettledOrSettling() {
        Attempt<T> attempt = lastAttempt;
        return isSettled() && (attempt == null || !attempt.done().isCompletedExceptionally());
    }

    @Override
    public void progress(Object value) {
        progress(value, leases.resultCodecs().forWriting(Objects.requireNonNull(value, "value")));
    }

    @Override
    public <R> void progress(R value, PayloadCodec<R> codec) {
        if (isSettledOrSettling()) {
            throw new IllegalStateException(this + " is already settled, so it takes no more progress");
        } else if (cancelled || ended) {
            stopped = true;
            managedByHandler = true;
            throw cancelled
                    ? new StaleDeliveryException(
                            ErrorCause.of(ErrorCode.CANCELLED, fetched.queue()),
                            "message " + id() + " of queue " + fetched.queue() + " was cancelled: stop processing it")
                    : leases.stale(id());
        } else if (drain != Drain.NOT_OUTLASTED) { // the interrupt may have cut short the step that this value reports
            stopped = true;
            throw new StaleDeliveryException(
                    ErrorCause.of(ErrorCode.STALE_DELIVERY, fetched.queue()),
                    "the progress of message " + id() + " of queue " + fetched.queue()
                            + " was not stored, because its worker is shutting down: stop processing it");
        }
        leases.node.checkRunning();
        MessageBody body = new LongJobs(leases.queue).encodeProgress(value, codec);
        ProgressChange last = progressChange;
        if (last == null || !Arrays.equals(last.value().payload(), body.payload())) {
            progressChange = new ProgressChange(body, leases.clock().leaseNanoTime());
        }
        ProgressWriter writer = progressWriter();
        if (transactions.deferProgress(() -> writer.report(body))) {
            checkForCancellation();
        } else {
            writer.report(body);
        }
    }

    /** The response to an extension reports a cancellation or a lost lease, and an extension never shortens the lease. */
    private void checkForCancellation() {
        long now = leases.clock().nanoTime();
        if (now - cancellationCheckedAt >= CANCELLATION_CHECK_NANOS) {
            cancellationCheckedAt = now;
            var unused = settleAsync(Settlement.extend(Duration.ofMillis(1)));
        }
    }

    @SuppressWarnings("ReferenceEquality") // NONE is a singleton
    private synchronized JobTransactions followTransactions() {
        if (transactions == JobTransactions.NONE) {
            cancellationCheckedAt = leases.clock().nanoTime();
            transactions = leases.node.jobTransactions.get();
        }
        return transactions;
    }

    @Override
    public long nanosSinceProgressChanged() {
        ProgressChange last = progressChange;
        return last == null ? Long.MAX_VALUE : leases.clock().leaseNanoTime() - last.at();
    }

    private synchronized ProgressWriter progressWriter() {
        if (progressWriter == null) {
            progressWriter = leases.node.progressWriters.create(leases.queue, this);
        }
        return progressWriter;
    }

    @Override
    public void onDrainTimeout(boolean uncounted) {
        drain = uncounted ? Drain.FAILURE_UNCOUNTED : Drain.FAILURE_COUNTED;
        leases.node.progressWriters.flush(fetched.queue(), List.of(deliveryId()));
    }

    @Override
    public <R> @Nullable R checkpoint(Class<R> type) {
        return checkpoint(leases.resultCodecs().forReading(type, fetched.progress()));
    }

    @Override
    public <R> @Nullable R checkpoint(PayloadCodec<R> codec) {
        var unused = fetched.readBody(); // throws if the progress may not have been read
        followTransactions().onCheckpointRead();
        MessageBody stored = fetched.progress();
        return stored == null
                ? null
                : AckResults.decode("progress", fetched.queue(), FetchedMessage.encoded(id(), stored), codec);
    }

    @Override
    public boolean isCancelled() {
        return cancelled;
    }

    @Override
    public boolean isStoppedBy(Throwable failure) {
        return drain == Drain.FAILURE_UNCOUNTED || (stopped && Causes.includes(failure, StaleDeliveryException.class));
    }

    @Override
    public boolean isLastAttempt(int maxDeliveries) {
        return !cancelled && LeasedDelivery.super.isLastAttempt(maxDeliveries);
    }

    @Override
    public long resultBytes() {
        MessageBody body = result;
        return body == null ? 0 : body.size() + body.metadataLength();
    }

    @Override
    public void adoptResultOf(HeldMessage earlier) {
        result = ((LeasedMessage<?>) earlier).result;
    }

    @Override
    public void ack() {
        settle(Settlement.ack());
    }

    @Override
    public List<Long> ack(Consumer<Sends> sends) {
        managedByHandler = true;
        return Calls.await(
                leases.ack(fetched.queueUid(), deliveryId(), result, sends).thenApply(ids -> {
                    markSettled(); // only on success: if a queue is full, the lease continues
                    end();
                    return ids;
                }));
    }

    @Override
    public CompletableFuture<Void> ackAsync() {
        return Calls.completeOn(settleAsync(Settlement.ack()), leases.node.threads);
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

    @Override
    public void release(Duration delay) {
        settle(new LongJobs(leases.queue).postponement(delay));
    }

    @Override
    public void extend(Duration time) {
        managedByHandler = true;
        settle(Settlement.extend(time));
    }

    @Override
    public void reject(String reason) {
        settle(Settlement.reject(reason));
    }

    @Override
    public void close() {
        if (isSettled()) {
            return;
        } else if (stopped && ended) {
            onReturning(); // the nack would be stale, but it still ends the run
            return;
        }
        try {
            nack();
        } catch (RaftQueueException e) {
            LOG.warn(
                    "message {} of queue {} was not settled: it will be redelivered when its lease expires",
                    id(),
                    fetched.queue(),
                    e);
        }
    }

    @Override
    public String toString() {
        return "delivery " + deliveryCount() + " of message " + id() + " of queue " + fetched.queue();
    }
}
