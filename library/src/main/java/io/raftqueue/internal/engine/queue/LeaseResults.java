package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.Result;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Builds the results of leases, and finds what is still valid of one that a retry asks for again. */
final class LeaseResults {
    private LeaseResults() {}

    /** Returns an empty lease result. */
    static Result.Leased empty(long queueUid) {
        return new Result.Leased(queueUid, 0, 0, 0, 0, 0, 0, 0);
    }

    /**
     * @param run messages with consecutive ids and bodies, and equal delivery counts
     * @param withTime whether to report their first delivery
     */
    static Result.Leased of(QueueData queue, List<TrackedMessage> run, long entry, long millis, boolean withTime) {
        if (run.isEmpty()) {
            return empty(queue.uid());
        }
        TrackedMessage head = run.get(0);
        return new Result.Leased(
                queue.uid(),
                head.id,
                run.size(),
                head.bodyQueue,
                head.body,
                head.deliveries,
                entry,
                millis,
                withTime ? head.firstDeliveredAtMillis : 0,
                Result.Leased.NOT_REPORTED,
                0,
                head.progressBody == 0 ? null : new Result.Checkpoint(queue.bodies.secondary.uid(), head.progressBody));
    }

    /** Returns the first run of these deliveries that can still be settled. */
    private static Result.Leased stillOpen(QueueData queue, Result.Leased leased) {
        List<TrackedMessage> run = new ArrayList<>();
        for (long id = leased.firstId(); id < leased.firstId() + leased.count(); id++) {
            TrackedMessage message = DeliveryRules.find(queue, new Delivery(id, leased.entry()));
            TrackedMessage head = run.isEmpty() ? message : run.get(0);
            boolean follows = message != null
                    && head != null
                    && message.bodyQueue == head.bodyQueue
                    && message.progressBody == head.progressBody
                    && message.body == head.body + run.size();
            if (follows) {
                run.add(message);
            } else if (!run.isEmpty()) {
                break;
            }
        }
        Result.Leased open = of(queue, run, leased.entry(), leased.leaseMillis(), leased.firstDeliveredAtMillis() > 0);
        return run.isEmpty() ? open : open.withOrder(leased.expirations(), leased.runEnd());
    }

    /** A {@linkplain LeasedRuns run} ends at its first gap, because another consumer may hold the missing message. */
    static List<Result> openParts(QueueData queue, List<Result> parts) {
        List<Result> open = new ArrayList<>();
        Set<Long> brokenRuns = new TreeSet<>();
        for (Result part : parts) {
            if (part instanceof Result.Leased leased) {
                Result.Leased valid = stillOpen(queue, leased);
                boolean followsGap = valid.firstId() != leased.firstId() || brokenRuns.contains(leased.runEnd());
                if (valid.count() > 0 && !(followsGap && leased.runEnd() != 0)) {
                    open.add(valid);
                }
                if (valid.count() < leased.count()) {
                    brokenRuns.add(leased.runEnd());
                }
            }
        }
        return open;
    }
}
