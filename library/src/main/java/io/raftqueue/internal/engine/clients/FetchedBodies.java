package io.raftqueue.internal.engine.clients;

import io.raftqueue.internal.model.backend.BodyUnavailableException;
import io.raftqueue.internal.model.backend.HeaderSizes;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.protocol.ProtocolResponse.Body;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Reads the bodies for one response to a client. Not thread-safe. */
final class FetchedBodies {
    final List<Body> bodies = new ArrayList<>();
    private final List<CompletableFuture<Result>> releases = new ArrayList<>();
    private final QueueBackend backend;
    private final boolean blocking;
    private long bytes;
    /** The failure of the last read if its body is lost until a repair, otherwise null. */
    @Nullable
    RuntimeException awaitsRepair;

    /** @param blocking whether it may read from disk */
    FetchedBodies(QueueBackend backend, boolean blocking) {
        this.backend = backend;
        this.blocking = blocking;
    }

    /**
     * Reads the bodies of a result. Leased messages beyond the limit of the result or of the response are released
     * instead, as are those from the first whose body awaits a repair. The {@link FetchAllowance} cannot prevent that, because it knows only the average size of the messages.
     *
     * @return the result for the client, or null if that requires blocking
     */
    @Nullable
    Result readAll(String queue, Result result) {
        var tally = new HeaderSizes.Tally();
        List<Result> parts = result.parts();
        for (int i = 0; i < parts.size(); i++) {
            if (parts.get(i) instanceof Result.Taken taken) {
                for (int n = 0; n < taken.count(); n++) {
                    if (!tryRead(taken.bodyQueue(), taken.firstBody() + n, tally)) {
                        return null;
                    }
                }
            } else if (parts.get(i) instanceof Result.Leased leased) {
                Result.Checkpoint progress = leased.progress();
                if (progress != null && read(progress.bodyQueue(), progress.body()) == null && !blocking) {
                    return null;
                }
                boolean lacksProgress = progress != null && awaitsRepair != null;
                for (int n = 0; n < leased.count(); n++) {
                    if (lacksProgress || tally.isFull() || bytes > FetchAllowance.MAX_BYTES) {
                        if (!blocking) {
                            return null;
                        }
                        backend.headerSizes().onFetched(queue, tally);
                        return cut(queue, parts, i, n);
                    } else if (!tryRead(leased.bodyQueue(), leased.firstBody() + n, tally)) {
                        return null;
                    } else if (awaitsRepair != null) {
                        return cut(queue, parts, i, n);
                    }
                }
            }
        }
        backend.headerSizes().onFetched(queue, tally);
        return result;
    }

    /**
     * Completes when the releases are done. If one fails, its leases expire. The response must wait
     * for it: the client's next lease would find the queue empty, and only a client without a response retries if this
     * node stops first.
     */
    CompletableFuture<Void> released() {
        return CompletableFuture.allOf(releases.toArray(new CompletableFuture<?>[0]));
    }

    /** Returns false if the work must move to a thread that may block. */
    private boolean tryRead(long queue, long body, HeaderSizes.Tally tally) {
        MessageBody found = read(queue, body);
        if (found != null) {
            tally.add(found);
        }
        return blocking || (found != null && !tally.isFull());
    }

    /** Returns null if the body is unavailable. It is then omitted. */
    @Nullable
    MessageBody read(long queue, long body) {
        awaitsRepair = null;
        try {
            MessageBody found = blocking ? backend.body(queue, body) : backend.cachedBody(queue, body);
            if (found != null) {
                byte[] encoded = MessageCodec.encode(found);
                bodies.add(new Body(queue, body, encoded));
                bytes += encoded.length;
            }
            return found;
        } catch (RuntimeException gone) {
            awaitsRepair = BodyUnavailableException.caused(gone) ? gone : null;
            return null; // the client reports this when the body is accessed
        }
    }

    /** Returns the lease up to a message of one of its parts, and releases the messages from that one on. */
    private Result cut(String queue, List<Result> parts, int part, int message) {
        List<Result> kept = new ArrayList<>(parts.subList(0, part));
        Result.Leased split = (Result.Leased) parts.get(part);
        if (message > 0) {
            kept.add(split.slice(0, message));
        }
        release(queue, parts, part, message);
        // The client repeats an empty lease, because the stats of the response show the released messages.
        return kept.isEmpty() ? new Result.Leased(split.queueUid(), 0, 0, 0, 0, 0, 0, 0) : Result.Runs.of(kept);
    }

    /** Releases leased messages of one queue, from a message of one of the parts on. */
    void release(String queue, List<Result> parts, int part, int message) {
        long queueUid = ((Result.Leased) parts.get(part)).queueUid();
        List<DeliveryCommand.Delivery> excess = new ArrayList<>();
        for (int i = part; i < parts.size(); i++) {
            Result.Leased leased = (Result.Leased) parts.get(i);
            for (int n = i == part ? message : 0; n < leased.count(); n++) {
                excess.add(new DeliveryCommand.Delivery(leased.firstId() + n, leased.entry()));
            }
        }
        for (int from = 0; from < excess.size(); from += DeliveryCommand.MAX_DELIVERIES) {
            var some = excess.subList(from, Math.min(excess.size(), from + DeliveryCommand.MAX_DELIVERIES));
            var release = new DeliveryCommand.Nack(queue, queueUid, some, DeliveryCommand.NackType.RELEASE, -1, null);
            releases.add(backend.submit(release, ClientService.deadline(backend)));
        }
    }
}
