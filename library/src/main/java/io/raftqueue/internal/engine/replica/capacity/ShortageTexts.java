package io.raftqueue.internal.engine.replica.capacity;

import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.base.text.ByteText;
import io.raftqueue.internal.base.text.LargestUser;
import io.raftqueue.internal.base.text.Shortage;
import io.raftqueue.internal.base.text.UsagePart;
import io.raftqueue.internal.engine.replica.capacity.Shares.Holding;
import io.raftqueue.internal.engine.replica.capacity.Shares.User;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Writes the refusals and the alert of one resource. Each says who takes how much and for what, gives the limit that applied,
 * and has the remedy for the largest part. Owned by the Raft thread.
 */
final class ShortageTexts {
    private final Shares shares;
    private final String more;

    /** @param more how to enlarge the resource: {@link UsagePart#MORE_HEAP} or {@link UsagePart#MORE_DISK} */
    ShortageTexts(Shares shares, String more) {
        this.shares = shares;
        this.more = more;
    }

    /**
     * The state of the whole resource.
     *
     * @param name such as {@code this node's heap}
     * @param limit what all queues may take before the largest are refused
     * @param overhead the largest part that belongs to no user
     */
    record Totals(String name, long used, long limit, Usage overhead) {
        String describe() {
            return "All queues take " + ByteText.of(used) + ", and the limit for large ones is " + ByteText.of(limit);
        }
    }

    /**
     * Returns a refusal with one remedy: that of the overhead if it exceeds the content of all queues, that of the request
     * if it exceeds what is held, and otherwise that of the user's largest part.
     *
     * @param own what counts against the refused user, or null if another user is to blame
     * @param requestBytes what the caller could reduce by sending less at once
     */
    RaftQueueException refusal(
            CapacityRefusal kind, Holding refused, @Nullable Usage own, long requestBytes, Totals totals) {
        Holding larger = shares.largerThan(refused);
        long ofOwn = own == null ? 0 : own.bytes();
        long ofLarger = larger == null ? 0 : shares.usageOf(larger).bytes();
        String figures = (own == null ? "" : "It takes " + own.describe() + ". ") + totals.describe();
        UsagePart cause = own == null ? null : own.part();
        if (totals.overhead.bytes() > Math.max(requestBytes, shares.heldByAll())) {
            cause = totals.overhead.part();
            figures += ". " + describeOverhead(totals);
            larger = null;
        } else if (requestBytes > (own == null ? ofLarger : ofOwn)) {
            cause = UsagePart.REQUESTS;
            figures += ". This request and those in flight need " + ByteText.of(requestBytes);
        }
        return refusal(kind, refused, totals.name, figures, cause, larger);
    }

    /**
     * Returns a refusal with the given figures.
     *
     * @param cause null if only the remedy of the largest user helps, or a larger resource
     */
    RaftQueueException refusal(
            CapacityRefusal kind,
            @Nullable Holding refused,
            String resource,
            String figures,
            @Nullable UsagePart cause,
            @Nullable Holding largest) {
        String remedy = cause == null
                ? more.substring(0, 1).toUpperCase(Locale.ROOT) + more.substring(1)
                : cause.remedyOr(more);
        return kind.exception(
                refused == null ? null : refused.user(),
                kind.start(refused == null ? "" : refused.name(), resource) + ". " + figures + ". " + kind.stillWorks()
                        + ". " + remedy + "." + (largest == null ? "" : describeLargest(largest)));
    }

    private static String describeOverhead(Totals totals) {
        long bytes = totals.overhead.bytes();
        return "The largest part is " + totals.overhead.part().noun()
                + (bytes > totals.used ? "" : ", with " + ByteText.of(bytes));
    }

    private String describeLargest(Holding largest) {
        User user = largest.user();
        Usage usage = shares.usageOf(largest);
        String who = user.tenant() == null ? "which" : "where " + user.tenantName();
        return LargestUser.describe(
                user.queue(),
                who + largest.withOthers() + " takes " + usage.describe() + ". "
                        + usage.part().remedy() + ".");
    }

    /**
     * Describes the resource for operators, or returns null while enough of it is left.
     *
     * @param kind {@code heap} or {@code disk}
     * @param where the text after the limit, which names the voter that sets it; may be empty
     */
    @Nullable
    Shortage shortage(String kind, Totals totals, String where) {
        if (!Shortage.isNear(totals.used, totals.limit)
                && (totals.used < totals.limit / 2 || !shares.isRefusalCurrent())) {
            return null;
        }
        List<Holding> named = shares.largest().stream()
                .filter(each -> Shortage.standsOut(each.bytes(), totals.used))
                .toList();
        boolean refusing = shares.isRefusalCurrent() || shares.refusesLargest();
        String users = named.isEmpty()
                ? "no queue stands out"
                : named.stream()
                        .map(each ->
                                each.name() + " takes " + shares.usageOf(each).describe())
                        .collect(Collectors.joining("; "));
        Usage largest = shares.largest().isEmpty()
                ? null
                : shares.usageOf(shares.largest().get(0));
        Usage cause = largest == null || totals.overhead.bytes() > shares.heldByAll() ? totals.overhead : largest;
        return new Shortage(
                kind + "-short",
                refusing,
                "The " + kind + (refusing ? " is short: " : " is filling up: ") + users + ". "
                        + (cause.equals(largest) ? "" : describeOverhead(totals) + ". ") + totals.describe() + where
                        + (refusing ? "; sends of the largest are refused" : ""),
                cause.part().remedyOr(more) + ".",
                named.stream().map(each -> each.user().queue()).toList());
    }
}
