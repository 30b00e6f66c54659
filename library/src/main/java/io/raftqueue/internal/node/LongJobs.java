package io.raftqueue.internal.node;

import io.raftqueue.CancelResult;
import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.Settlement;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.backend.UpgradeRequired;
import io.raftqueue.internal.model.command.CancelMessage;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.StoreProgress;
import io.raftqueue.internal.model.spi.JobReceipts;
import io.raftqueue.internal.node.async.Calls;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Builds the commands for the long jobs of one queue handle, and interprets their results. */
record LongJobs(ReplicatedQueue<?> queue) implements JobReceipts {

    CancelResult cancel(long id) {
        queue.checkOpen();
        Result result =
                id < 1 ? new Result.Cancelled(0, 0) : Calls.await(queue.propose(new CancelMessage(queue.name(), id)));
        if (result instanceof Result.Cancelled cancelled) {
            return cancelled.id() != 0
                    ? CancelResult.REMOVED
                    : cancelled.leasedId() != 0 ? CancelResult.MARKED : CancelResult.GONE;
        } else if (result instanceof Result.Refused refused && refused.reason() == Result.Refusal.IS_DEAD_LETTER) {
            return CancelResult.DEAD;
        }
        throw queue.node.refusals.of(queue.name(), result);
    }

    <R> MessageBody encodeProgress(R value, PayloadCodec<R> codec) {
        MessageBody body = queue.node.results.encode(
                "a progress value in queue " + queue.name(),
                "it was not stored",
                Objects.requireNonNull(value, "value"),
                codec);
        if (!StoreProgress.fits(body)) {
            throw new MessageTooLargeException(
                    ErrorCause.of(ErrorCode.TOO_LARGE, queue.name()),
                    "a progress value in queue " + queue.name() + " has "
                            + (body.size() > StoreProgress.MAX_BYTES
                                    ? body.size() + " bytes"
                                    : body.metadataLength() + " characters of headers")
                            + ", more than the limit of " + StoreProgress.MAX_BYTES
                            + "; it was not stored: keep the data elsewhere, and report a position in it");
        }
        return body;
    }

    /** An older member would ignore the delay, so no command's level guards it. */
    Settlement postponement(Duration delay) {
        var settlement = new Settlement(Settlement.Kind.RELEASE, Objects.requireNonNull(delay, "delay"), null);
        QueueBackend backend = queue.node.backend;
        if (!delay.isZero() && !backend.assumesSupport(Feature.DELAYED_RELEASES)) {
            throw UpgradeRequired.of("can postpone messages (0.5.0)", backend.describeState());
        }
        return settlement;
    }

    @Override
    public CompletableFuture<Status> storeProgress(String receipt, EncodedMessage value) {
        return call(
                receipt,
                parsed -> queue.propose(new StoreProgress(
                        queue.name(),
                        parsed.queueUid(),
                        parsed.delivery(),
                        encodeProgress(value, PayloadCodec.raw()))));
    }

    @Override
    public CompletableFuture<Status> extend(String receipt, Settlement extension) {
        return call(receipt, parsed -> queue.leases.submit(parsed.queueUid(), List.of(parsed.delivery()), extension));
    }

    @Override
    public CompletableFuture<Status> postpone(String receipt, Duration delay) {
        return call(
                receipt,
                parsed -> queue.leases.submit(parsed.queueUid(), List.of(parsed.delivery()), postponement(delay)));
    }

    private CompletableFuture<Status> call(
            String receipt, Function<Receipts.ParsedReceipt, CompletableFuture<Result>> submit) {
        return Calls.orFailed(() -> queue.leases.withReceiptSecret(() -> Calls.completeOn(
                submit.apply(queue.leases.readReceipt(receipt)), LongJobs::status, queue.node.threads)));
    }

    /** Interprets the result of a command for one delivery. */
    static Status status(Result result) {
        if (result instanceof Result.Settled settled && settled.stale().isEmpty()) {
            return settled.cancelled().isEmpty() ? Status.VALID : Status.CANCELLED;
        }
        return Status.STALE;
    }
}
