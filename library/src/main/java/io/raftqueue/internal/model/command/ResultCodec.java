package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.text.TenantName;
import io.raftqueue.internal.base.wire.MalformedBytesException;
import io.raftqueue.internal.base.wire.RecordTable;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The wire format of one batch's results, as cached in sessions:
 *
 * <pre>
 * version   byte     1
 * results   varint   count
 * runs      until that many results are read:
 *             tag    byte, followed by the result's fields: see the table
 *             varint number of further results in the run: Sent, Taken and Leased continue with the next ids,
 *             all others repeat
 * </pre>
 *
 * Runs are maximal, so the results of 64 consecutive sends take a few bytes.
 */
public final class ResultCodec {
    public static final int VERSION = 1;

    private static final RecordTable<Result> RESULTS = new RecordTable<Result>()
            .add(
                    Result.Sent.class,
                    (sent, out) -> out.putVarint(sent.firstId()).putVarint(sent.count()),
                    in -> new Result.Sent(in.getNumber("id"), in.getSmallNumber("count")))
            .add(
                    Result.Taken.class,
                    (taken, out) -> out.putVarint(taken.queueUid())
                            .putVarint(taken.firstId())
                            .putVarint(taken.count()),
                    in -> new Result.Taken(in.getNumber("queue uid"), in.getNumber("id"), in.getSmallNumber("count")))
            .add(
                    Result.Purged.class,
                    (purged, out) -> out.putVarint(purged.count()),
                    in -> new Result.Purged(in.getNumber("count")))
            .add(Result.Configured.class, (configured, out) -> {}, in -> new Result.Configured())
            .add(
                    Result.Deleted.class,
                    (deleted, out) -> out.putFlag(deleted.existed()),
                    in -> new Result.Deleted(in.getFlag()))
            .add(
                    Result.Refused.class,
                    (refused, out) -> out.putByte(refused.reason().number()),
                    in -> new Result.Refused(Result.Refusal.read(in)))
            .add(
                    Result.Taken.class,
                    (taken, out) -> out.putVarint(taken.queueUid())
                            .putVarint(taken.firstId())
                            .putVarint(taken.count())
                            .putVarint(taken.bodyQueue())
                            .putVarint(taken.firstBody()),
                    in -> new Result.Taken(
                            in.getNumber("queue uid"),
                            in.getNumber("id"),
                            in.getSmallNumber("count"),
                            in.getNumber("body queue"),
                            in.getNumber("id of a body")))
            .add(
                    Result.PutBack.class,
                    (putBack, out) -> out.putVarint(putBack.count()),
                    in -> new Result.PutBack(in.getSmallNumber("count")))
            .add(Result.Leased.class, ResultCodec::writeLeased, in -> readLeased(in, 0))
            .add(
                    Result.Settled.class,
                    (settled, out) -> writePositions(settled.stale(), out),
                    in -> new Result.Settled(readPositions(in)))
            .add(
                    Result.Requeued.class,
                    (requeued, out) -> out.putVarint(requeued.count()),
                    in -> new Result.Requeued(in.getSmallNumber("count")))
            .add(Result.Done.class, (done, out) -> {}, in -> new Result.Done())
            .add(Result.SentEach.class, ResultCodec::writeSentEach, ResultCodec::readSentEach)
            .add(
                    Result.Refused.class,
                    (refused, out) -> out.putByte(refused.reason().number()).putVarint(refused.at()),
                    in -> new Result.Refused(Result.Refusal.read(in), in.getSmallNumber("position of a message")))
            .add(
                    Result.Leased.class,
                    (leased, out) -> writeLeased(leased, out.putVarint(leased.firstDeliveredAtMillis())),
                    in -> readLeased(in, in.getNumber("time of the first delivery")))
            .add(Result.Runs.class, ResultCodec::writeRuns, ResultCodec::readRuns)
            .add(Result.SentWithStatus.class, ResultCodec::writeOutcomes, ResultCodec::readOutcomes)
            .add(
                    Result.Cancelled.class,
                    (cancelled, out) -> out.putVarint(cancelled.id()).putVarint(cancelled.leasedId()),
                    in -> new Result.Cancelled(in.getNumber("id"), in.getNumber("id of a leased message")))
            .add(
                    Result.Progress.class,
                    (progress, out) -> out.putVarint(progress.nextId()).putFlag(progress.finished()),
                    in -> new Result.Progress(in.getNumber("id"), in.getFlag()))
            .add(Result.Leased.class, ResultCodec::writeLeasedWithOrder, ResultCodec::readLeasedWithOrder)
            .add(
                    Result.Redrives.class,
                    (result, out) -> RedriveProgress.writeAll(result.redrives(), out),
                    in -> new Result.Redrives(RedriveProgress.readAll(in)))
            .add(
                    Result.Tenants.class,
                    (result, out) -> TenantStats.writeAll(result.tenants(), out),
                    in -> new Result.Tenants(TenantStats.readAll(in)))
            .add(
                    Result.Refused.class,
                    (refused, out) -> out.putByte(refused.reason().number())
                            .putVarint(refused.at())
                            .putString(Objects.requireNonNull(refused.tenant())),
                    in -> new Result.Refused(
                            Result.Refusal.read(in),
                            in.getSmallNumber("position of a message"),
                            in.getString(TenantName.MAX_BYTES, "name of a tenant")))
            .add(
                    Result.Subscribers.class,
                    (result, out) -> SubscriberReport.writeAll(result.subscribers(), out),
                    in -> new Result.Subscribers(SubscriberReport.readAll(in)))
            .add(Result.Refused.class, ResultCodec::writeRefusedByQueue, ResultCodec::readRefusedByQueue)
            .add(
                    Result.LookedUp.class,
                    (result, out) -> StoredOutcome.writeAll(result.outcomes(), out),
                    in -> new Result.LookedUp(StoredOutcome.readAll(in)))
            .add(Result.Leased.class, ResultCodec::writeLeasedWithProgress, ResultCodec::readLeasedWithProgress)
            .add(
                    Result.Settled.class,
                    (settled, out) -> {
                        writePositions(settled.stale(), out);
                        writePositions(settled.cancelled(), out);
                    },
                    in -> new Result.Settled(readPositions(in), readPositions(in)))
            .add(
                    Result.LookedUp.class,
                    (result, out) -> StoredOutcome.writeAllWithAttempts(result.outcomes(), out),
                    in -> new Result.LookedUp(StoredOutcome.readAllWithAttempts(in)))
            .add(
                    Result.LookedUp.class,
                    (result, out) -> StoredOutcome.writeAllWithCancellations(result.outcomes(), out),
                    in -> new Result.LookedUp(StoredOutcome.readAllWithCancellations(in)));

    /** The tag of a {@link Result.Taken} whose messages were returned earlier. */
    private static final int TAKEN_AGAIN = 7;

    /** The tag of a {@link Result.Refused} that identifies a message. */
    private static final int REFUSED_MESSAGE = 14;

    /** The tag of a {@link Result.Leased} with the time of its first delivery. */
    private static final int LEASED_WITH_TIME = 15;

    private static final int RUNS = 16;

    /** The tag of a {@link Result.Leased} with what only leases of level 8 report. */
    private static final int LEASED_WITH_ORDER = 20;

    /** The tag of a {@link Result.Refused} that names a tenant. */
    private static final int REFUSED_TENANT = 23;

    /** The tag of a {@link Result.Refused} that names a queue. */
    private static final int REFUSED_BY_QUEUE = 25;

    // The tags of level 10.
    private static final int LEASED_WITH_PROGRESS = 27;
    private static final int SETTLED_WITH_CANCELLED = 28;
    private static final int LOOKED_UP_WITH_ATTEMPTS = 29;

    // The tags of level 11.
    private static final int LOOKED_UP_WITH_CANCELLATIONS = 30;

    private static final List<Result.SendOutcome.Kind> OUTCOME_KINDS = List.of(Result.SendOutcome.Kind.values());

    private ResultCodec() {}

    public static byte[] encode(List<Result> results) {
        WireWriter out = new WireWriter(32);
        out.putByte(VERSION);
        out.putVarint(results.size());
        for (int next = 0; next < results.size(); ) {
            Result last = results.get(next++);
            write(last, out);
            int more = 0;
            while (next < results.size() && results.get(next).equals(ResultRuns.following(last, 1))) {
                last = results.get(next++);
                more++;
            }
            out.putVarint(more);
        }
        return out.toByteArray();
    }

    /**
     * Reads all of {@code bytes}, or throws {@link MalformedBytesException}. A few bytes may encode
     * {@value CommandCodec#MAX_COMMANDS} results, so the list creates each one only on access.
     */
    public static List<Result> decode(byte[] bytes) {
        WireReader in = new WireReader("results", bytes);
        int version = in.getByte();
        if (version != VERSION) {
            throw in.malformed("version " + version + " is not read by this release");
        }
        int count = (int) in.getVarint(1, CommandCodec.MAX_COMMANDS, "number of results");
        ResultRuns results = new ResultRuns();
        @Nullable Result previous = null;
        while (results.size() < count) {
            Result first = read(in);
            if (previous != null && first.equals(ResultRuns.following(previous, 1))) {
                throw in.malformed("a run of results that is not maximal");
            }
            int more = (int) in.getVarint(0, count - results.size() - 1, "length of a run of results");
            previous = ResultRuns.following(first, more);
            if (previous == null) {
                throw in.malformed("a run of results past the last id");
            }
            results.addRun(first, more + 1);
        }
        in.end();
        return results;
    }

    private static int tag(Result result) {
        if (result instanceof Result.Refused refused && refused.queue() != null) {
            return REFUSED_BY_QUEUE;
        } else if (result instanceof Result.Refused refused && refused.at() >= 0) {
            return refused.tenant() == null ? REFUSED_MESSAGE : REFUSED_TENANT;
        } else if (result instanceof Result.Settled settled
                && !settled.cancelled().isEmpty()) {
            return SETTLED_WITH_CANCELLED;
        } else if (result instanceof Result.LookedUp found
                && found.outcomes().stream().anyMatch(StoredOutcome::hasCancelledLease)) {
            return LOOKED_UP_WITH_CANCELLATIONS;
        } else if (result instanceof Result.LookedUp found
                && found.outcomes().stream().anyMatch(each -> each.attempts() != null)) {
            return LOOKED_UP_WITH_ATTEMPTS;
        } else if (result instanceof Result.Leased leased && leased.progress() != null) {
            return LEASED_WITH_PROGRESS;
        } else if (result instanceof Result.Leased leased
                && (leased.expirations() != Result.Leased.NOT_REPORTED || leased.runEnd() > 0)) {
            return LEASED_WITH_ORDER;
        } else if (result instanceof Result.Leased leased && leased.firstDeliveredAtMillis() > 0) {
            return LEASED_WITH_TIME;
        }
        return result instanceof Result.Taken taken && !taken.hasOriginalBodies() ? TAKEN_AGAIN : RESULTS.tag(result);
    }

    /** Writes a single result. */
    public static void write(Result result, WireWriter out) {
        int tag = tag(result);
        out.putByte(tag);
        RESULTS.write(tag, result, out);
    }

    public static Result read(WireReader in) {
        return read(in.getByte(), in);
    }

    private static Result read(int tag, WireReader in) {
        Result result = RESULTS.read(tag, in);
        if (tag(result) != tag) {
            throw in.malformed("a result of tag " + tag(result) + " encoded with tag " + tag);
        }
        return result;
    }

    private static void writeRefusedByQueue(Result.Refused refused, WireWriter out) {
        out.putByte(refused.reason().number())
                .putVarint(refused.at() + 1L)
                .putString(Objects.requireNonNullElse(refused.tenant(), ""))
                .putString(Objects.requireNonNull(refused.queue()));
    }

    private static Result.Refused readRefusedByQueue(WireReader in) {
        Result.Refusal reason = Result.Refusal.read(in);
        int at = in.getSmallNumber("number of a message") - 1;
        String tenant = in.getString(TenantName.MAX_BYTES, "name of a tenant");
        return new Result.Refused(
                reason, at, tenant.isEmpty() ? null : tenant, in.getString(Name.MAX_LENGTH, "queue name"));
    }

    private static void writeLeased(Result.Leased leased, WireWriter out) {
        out.putVarint(leased.queueUid())
                .putVarint(leased.firstId())
                .putVarint(leased.count())
                .putVarint(leased.bodyQueue())
                .putVarint(leased.firstBody())
                .putVarint(leased.deliveryCount())
                .putVarint(leased.entry())
                .putVarint(leased.leaseMillis());
    }

    private static Result.Leased readLeased(WireReader in, long firstDeliveredAtMillis) {
        return new Result.Leased(
                in.getNumber("queue uid"),
                in.getNumber("id"),
                in.getSmallNumber("count"),
                in.getNumber("body queue"),
                in.getNumber("id of a body"),
                in.getSmallNumber("number of deliveries"),
                in.getNumber("entry of a delivery"),
                in.getVarint(0, Setting.LEASE.max(), "lease"),
                firstDeliveredAtMillis);
    }

    private static void writeLeasedWithOrder(Result.Leased leased, WireWriter out) {
        writeLeased(
                leased,
                out.putVarint(leased.expirations() + 1)
                        .putVarint(leased.runEnd())
                        .putVarint(leased.firstDeliveredAtMillis()));
    }

    private static Result.Leased readLeasedWithOrder(WireReader in) {
        int expirations = (int) in.getVarint(0, Result.Leased.MAX_EXPIRATIONS + 1, "number of expired leases") - 1;
        long runEnd = in.getNumber("end of a run");
        return readLeased(in, in.getNumber("time of the first delivery")).withOrder(expirations, runEnd);
    }

    private static void writeLeasedWithProgress(Result.Leased leased, WireWriter out) {
        Result.Checkpoint progress = Objects.requireNonNull(leased.progress());
        writeLeasedWithOrder(leased, out);
        out.putVarint(progress.bodyQueue()).putVarint(progress.body());
    }

    private static Result.Leased readLeasedWithProgress(WireReader in) {
        return readLeasedWithOrder(in)
                .withProgress(new Result.Checkpoint(in.getNumber("body queue"), in.getNumber("id of a body")));
    }

    private static void writeRuns(Result.Runs runs, WireWriter out) {
        out.putVarint(runs.parts().size());
        runs.parts().forEach(part -> write(part, out));
    }

    private static Result.Runs readRuns(WireReader in) {
        int count = in.getCount(2, Result.Runs.MAX_PARTS, 4, "number of runs");
        List<Result> parts = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            int tag = in.getByte();
            Result part = tag == RUNS ? null : read(tag, in); // deep nesting would overflow the stack
            if (!(part instanceof Result.Taken || part instanceof Result.Leased)) {
                throw in.malformed("a result of tag " + tag + " among runs");
            }
            parts.add(part);
        }
        return new Result.Runs(parts);
    }

    private static void writeOutcomes(Result.SentWithStatus sent, WireWriter out) {
        out.putVarint(sent.outcomes().size());
        for (Result.SendOutcome outcome : sent.outcomes()) {
            out.putVarint(outcome.id())
                    .putByte(OUTCOME_KINDS.indexOf(outcome.kind()))
                    .putVarint(outcome.replacedId())
                    .putVarint(outcome.leasedId());
        }
    }

    private static Result.SentWithStatus readOutcomes(WireReader in) {
        int count = in.getCount(1, Integer.MAX_VALUE, 4, "number of outcomes");
        List<Result.SendOutcome> outcomes = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            outcomes.add(new Result.SendOutcome(
                    in.getNumber("id"),
                    OUTCOME_KINDS.get((int) in.getVarint(0, OUTCOME_KINDS.size() - 1, "outcome of a send")),
                    in.getNumber("id of a replaced message"),
                    in.getNumber("id of a leased message")));
        }
        return new Result.SentWithStatus(outcomes);
    }

    private static void writeSentEach(Result.SentEach sent, WireWriter out) {
        out.putVarint(sent.ids().size());
        long previous = 0;
        for (long id : sent.ids()) {
            out.putSigned(id - previous - 1);
            previous = id;
        }
    }

    private static Result.SentEach readSentEach(WireReader in) {
        int count = in.getCount(1, Integer.MAX_VALUE, 1, "number of ids");
        List<Long> ids = new ArrayList<>(count);
        long previous = 0;
        for (int i = 0; i < count; i++) {
            previous += in.getSigned() + 1;
            ids.add(previous);
        }
        return new Result.SentEach(ids);
    }

    private static void writePositions(List<Integer> positions, WireWriter out) {
        out.putVarint(positions.size());
        int previous = -1;
        for (int position : positions) {
            out.putVarint(position - previous - 1);
            previous = position;
        }
    }

    private static List<Integer> readPositions(WireReader in) {
        int count = in.getCount(0, DeliveryCommand.MAX_DELIVERIES, 1, "number of deliveries");
        List<Integer> positions = new ArrayList<>(count);
        int previous = -1;
        for (int i = 0; i < count; i++) {
            previous += 1 + (int) in.getVarint(0, DeliveryCommand.MAX_DELIVERIES - 2L - previous, "position delta");
            positions.add(previous);
        }
        return positions;
    }
}
