package io.raftqueue.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.MemberStatus;
import io.raftqueue.NodeListener;
import io.raftqueue.NodeStatus;
import io.raftqueue.RaftNode;
import io.raftqueue.Role;
import io.raftqueue.internal.engine.replica.status.ClusterEventLog;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.VoterFigures;
import io.raftqueue.internal.model.spi.VoterStatus;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs changes of the node's role, leader or members, and warns when there is no leader for too long. */
final class RoleLogger implements NodeListener {
    private static final Logger LOG = LoggerFactory.getLogger(RoleLogger.class);

    /** An election or a join causes several changes in a row. Only the last one is logged, after this delay. */
    private static final long SETTLE_MILLIS = 100;

    /** A removal is logged only if it lasts this long: a node that rejoins first replays its old removal. */
    private static final long REMOVED_MILLIS = 1_000;

    private static final long LEADERLESS_MILLIS = 5_000;

    private static final DateTimeFormatter TIMESTAMP = DateTimeFormatter.ofPattern(LogSetup.TIMESTAMP, Locale.ROOT);

    private final RaftNode node;
    private final ScheduledExecutorService scheduler;
    private final BooleanSupplier joining;

    @GuardedBy("this")
    private boolean scheduled;

    @GuardedBy("this")
    private boolean removed;

    @GuardedBy("this")
    private @Nullable ScheduledFuture<?> leaderless;

    @GuardedBy("this")
    private String lastLine = "";

    @GuardedBy("this")
    private @Nullable String lastLeader;

    /** The log index of the last automatic change of the members that was logged. */
    @GuardedBy("this")
    private long lastChange;

    /**
     * @param joining whether this node is currently joining, in which case an old removal is no reason to stop it
     */
    RoleLogger(RaftNode node, ScheduledExecutorService scheduler, BooleanSupplier joining) {
        this.node = node;
        this.scheduler = scheduler;
        this.joining = joining;
    }

    void start() {
        node.addListener(this);
        onChange();
    }

    @Override
    public void roleChanged(Role from, Role to, long term) {
        onChange();
    }

    @Override
    public void leaderChanged(@Nullable String leaderId, long term) {
        onChange();
    }

    @Override
    public void membersChanged(List<MemberStatus> members) {
        logAutomaticChanges();
        onChange();
    }

    /** Logs at once, because a node that hands over its vote is about to exit. */
    private synchronized void logAutomaticChanges() {
        for (VoterStatus.Change change : InternalNode.of(node).voterStatus().changes()) {
            if (change.index() > lastChange) {
                lastChange = change.index();
                LOG.info("{} {}", TIMESTAMP.format(change.time().atZone(ZoneId.systemDefault())), change.description());
            }
        }
    }

    @Override
    public void diskTrouble(String problem) {
        if (problem.startsWith(ClusterEventLog.DISK_RECOVERED)) {
            LoggerFactory.getLogger(ClusterEventLog.NOTICES).info("{}: {}", node.id(), problem);
        } else {
            LOG.warn("{}: {}", node.id(), problem);
        }
    }

    private synchronized void onChange() {
        if (!scheduled) {
            scheduled = schedule(this::logState, SETTLE_MILLIS) != null;
        }
    }

    private synchronized void logState() {
        scheduled = false;
        NodeStatus status = node.status();
        if (status.removed() && (!removed || joining.getAsBoolean())) {
            removed = true;
            scheduled = schedule(this::logState, REMOVED_MILLIS) != null;
            return;
        }
        removed = status.removed();
        String line = describe(status);
        if (line != null) {
            if (leaderless != null) {
                leaderless.cancel(false);
                leaderless = null;
            }
            logLeaderChange(status);
            if (!line.equals(lastLine)) {
                lastLine = line;
                LOG.info(line);
            }
        } else if (status.clusterId() != null && leaderless == null) {
            leaderless = schedule(this::warnIfLeaderless, LEADERLESS_MILLIS);
        }
    }

    /** Scripts match the lines about roles from their first character, so the time of a failover has a line of its own. */
    @GuardedBy("this")
    private void logLeaderChange(NodeStatus status) {
        String leader = status.leaderId();
        if (leader != null && lastLeader != null && !leader.equals(lastLeader)) {
            LOG.info(
                    "{} the leader changed from {} to {} in term {}",
                    TIMESTAMP.format(OffsetDateTime.now(ZoneId.systemDefault())),
                    lastLeader,
                    leader,
                    status.term());
        }
        lastLeader = leader;
    }

    private synchronized void warnIfLeaderless() {
        leaderless = null;
        NodeStatus status = node.status();
        if (describe(status) == null && !isNotYetAdded(status) && !status.failed()) {
            // The next leader must be logged even if it is the same node.
            lastLine = "";
            LOG.warn(
                    "{} has seen no leader of cluster {} for {} s ({}): requests wait, then fail with 503",
                    status.id(),
                    status.clusterId(),
                    LEADERLESS_MILLIS / 1_000,
                    status.summary());
        }
    }

    private @Nullable ScheduledFuture<?> schedule(Runnable task, long millis) {
        try {
            return scheduler.schedule(task, millis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            return null; // the node is stopping
        }
    }

    /** Whether this node has not yet received the entry that adds it. */
    private static boolean isNotYetAdded(NodeStatus status) {
        return !status.removed() && status.members().stream().noneMatch(MemberStatus::self);
    }

    /** Returns the line to log, or null if the node is not in a cluster yet or there is no leader. */
    static @Nullable String describe(NodeStatus status) {
        if (status.clusterId() == null) {
            return null;
        }
        if (status.removed()) {
            return "%s was removed from cluster %s: stop it".formatted(status.id(), status.clusterId());
        }
        if (isNotYetAdded(status) || status.leaderId() == null) {
            return null;
        }
        long voters = status.members().stream().filter(MemberStatus::voter).count();
        boolean hasStandbys = VoterFigures.hasOption(status);
        String members = voters + (hasStandbys ? " voter" : " member") + (voters == 1 ? "" : "s");
        return switch (status.role()) {
            case LEADER -> "%s is leader of cluster %s (%s)".formatted(status.id(), status.clusterId(), members);
            case FOLLOWER, LEARNER ->
                "%s is %s in cluster %s (leader %s, %s)"
                        .formatted(
                                status.id(),
                                status.role() == Role.FOLLOWER ? "follower" : hasStandbys ? "standby" : "learner",
                                status.clusterId(),
                                status.leaderId(),
                                members);
            case CANDIDATE, SHUTDOWN -> null;
        };
    }
}
