package io.raftqueue.internal.replica.call;

import io.raftqueue.NoLeaderException;
import io.raftqueue.internal.membership.FormatLevels;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.DeliveryCommand;
import io.raftqueue.internal.replica.call.ClientSession.Submission;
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
 * <p>Nothing overtakes a waiting command. Since a member may stay down for hours, the command is rejected once it has
 * blocked sendable commands for too long. Owned by the Raft thread, except for {@link #isSupported}.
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

    /** The common level at which the queue was first blocked, and when. Each level gets one grace period. */
    private int blockedAtLevel;

    private long blockedSince;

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
     * remaining time. Call it only while a leader is known: without one, nothing is sendable.
     */
    void tick(Collection<Submission> queue, long now) {
        if (queue.isEmpty() || decide(queue.iterator().next()) != Decision.WAIT) {
            return;
        }
        if (blockedAtLevel != levels.common()) {
            blockedAtLevel = levels.common();
            blockedSince = now;
        }
        List<Submission> ahead = new ArrayList<>();
        for (Submission call : queue) {
            if (!isSupported(call)) {
                ahead.add(call);
            } else if (hasWaitedEnough(call, now)) {
                ahead.forEach(blocker -> blocker.blocksOthers = true);
                ahead.clear();
            }
        }
    }

    private boolean hasWaitedEnough(Submission call, long now) {
        long blocked = now - blockedSince;
        return blocked >= MAX_BLOCKING_NANOS || Math.min(blocked, now - call.since) >= call.deadline - now;
    }

    /** Whether the error message for this command mentions leases, as in released versions. */
    static boolean namesLeases(Command command) {
        return command instanceof DeliveryCommand.Lease || command instanceof Command.Configure;
    }

    /** The exception for a command that was not sent because of its level. */
    static NoLeaderException rejection(Submission call, String nodeState) {
        String prefix = "not applied: not every member of the cluster is known to run a release that ";
        String advice = "; upgrade the others, or retry when they are up";
        return new NoLeaderException(
                call.namesLeases
                        ? prefix + "has leases" + advice + ": " + nodeState
                        : prefix + "can do this" + advice + " (" + nodeState + ")");
    }
}
