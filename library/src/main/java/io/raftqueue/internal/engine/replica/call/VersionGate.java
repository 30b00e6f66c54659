package io.raftqueue.internal.engine.replica.call;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.NoLeaderException;
import io.raftqueue.internal.engine.membership.FormatLevels;
import io.raftqueue.internal.engine.replica.call.ClientSession.Submission;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Feature;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Decides whether the command at the head of the session's queue may be sent. A member stops at a command that it
 * cannot read, so the command
 *
 * <ul>
 * <li>is sent if every member is known to read its format level;
 * <li>is rejected if a connected member reports a lower level;
 * <li>waits otherwise: a member has not reported yet, or is down and may come back upgraded.
 * </ul>
 *
 * <p>Nothing overtakes a waiting command. Since a member may stay down for hours, the command is rejected if it blocks
 * a sendable one: after a grace period if the member has never reported, and at once if it last ran an older release.
 * Owned by the Raft thread, except for {@link #isSupported}.
 */
public final class VersionGate {
    /** A running member reports its level well within this time. */
    public static final long MAX_BLOCKING_NANOS = TimeUnit.SECONDS.toNanos(3);

    enum Decision {
        SEND,
        WAIT,
        REJECT
    }

    private final FormatLevels levels;

    /** The used part of the grace period. It starts again only after every member has reported. */
    private long blockedNanos;

    private long tickedAt;
    private boolean wasBlocked;

    VersionGate(FormatLevels levels) {
        this.levels = levels;
    }

    /** Whether every member is known to read this command. Thread-safe. */
    boolean isSupported(Submission call) {
        return call.level <= levels.common();
    }

    Decision decide(Submission head) {
        if (isSupported(head)) {
            return Decision.SEND;
        }
        return head.level > levels.ceiling() || head.blocksOthers ? Decision.REJECT : Decision.WAIT;
    }

    /**
     * Marks for rejection the commands that have blocked a sendable one for {@link #MAX_BLOCKING_NANOS} or half of its
     * remaining time.
     *
     * @param serving whether this member has a leader and has replayed its log. Other time does not count: nothing
     *     could complete, and the log may yet show that the cluster has reached the level
     */
    void tick(Collection<Submission> queue, boolean serving, long now) {
        boolean blocked = serving && !queue.isEmpty() && decide(queue.iterator().next()) == Decision.WAIT;
        if (levels.expected() == levels.common()) {
            blockedNanos = 0;
        } else if (blocked && wasBlocked) {
            blockedNanos += now - tickedAt;
        }
        wasBlocked = blocked;
        tickedAt = now;
        if (!blocked) {
            return;
        }
        List<Submission> ahead = new ArrayList<>();
        List<Submission> needUpgrade = new ArrayList<>();
        for (Submission call : queue) {
            if (!isSupported(call)) {
                (call.level > levels.expected() ? needUpgrade : ahead).add(call);
            } else {
                markForRejection(needUpgrade);
                if (hasWaitedEnough(call, now)) {
                    markForRejection(ahead);
                }
            }
        }
    }

    private static void markForRejection(List<Submission> blockers) {
        blockers.forEach(blocker -> blocker.blocksOthers = true);
        blockers.clear();
    }

    private boolean hasWaitedEnough(Submission call, long now) {
        return blockedNanos >= MAX_BLOCKING_NANOS || Math.min(blockedNanos, now - call.since) >= call.deadline - now;
    }

    /** Whether the error message for this command mentions leases, as in released versions. */
    static boolean namesLeases(Command command) {
        return command instanceof DeliveryCommand.Lease
                || (command instanceof Command.Configure && !Feature.CONFIGURE_OPTIONS.isIn(command.level()));
    }

    /** The exception for a command that was not sent because of its level. */
    static NoLeaderException rejection(Submission call, String nodeState) {
        String prefix = "not applied: not every member of the cluster is known to run a release that ";
        String advice = "; upgrade the others, or retry when they are up";
        return new NoLeaderException(
                ErrorCause.of(ErrorCode.UPGRADE_REQUIRED),
                call.namesLeases
                        ? prefix + "has leases" + advice + ": " + nodeState
                        : prefix + call.capability + advice + " (" + nodeState + ")");
    }
}
