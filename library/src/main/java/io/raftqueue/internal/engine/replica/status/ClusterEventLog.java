package io.raftqueue.internal.engine.replica.status;

import io.raftqueue.MemberStatus;
import io.raftqueue.NodeStatus;
import io.raftqueue.Role;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.model.spi.VoterStatus;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs this node's view of the cluster for operators: the leader, unresponsive voters, readiness, and whether sends are
 * rejected. It writes one line when a problem persists, and one when it is resolved. It has its own thread, because the
 * Raft thread may be blocked.
 */
public final class ClusterEventLog implements AutoCloseable {
    /** The logger for the ends of problems and for planned changes, at INFO. The server writes them beside the warnings. */
    public static final String NOTICES = "io.raftqueue.internal.engine.replica.status.ClusterEventLog.notices";

    /** Begins the report of a recovered disk, which listeners receive by the same method as the problem. */
    public static final String DISK_RECOVERED = "the disk has enough space again";

    private static final Logger LOG = LoggerFactory.getLogger(ClusterEventLog.class);
    private static final Logger NOTICE_LOG = LoggerFactory.getLogger(NOTICES);

    private static final long CHECK_INTERVAL_MILLIS = 500;
    private static final long REPORT_AFTER_NANOS = TimeUnit.SECONDS.toNanos(4);

    /** How long a voter that has announced its shutdown may stay away without a warning. */
    private static final long RESTART_NANOS = TimeUnit.SECONDS.toNanos(25);

    private final String nodeId;
    private final Supplier<NodeStatus> node;
    private final Supplier<VoterStatus> voters;
    private final Consumer<NodeStatus> monitors;
    private final Function<String, @Nullable String> connectionProblem;
    private final Clock clock;
    private final ScheduledExecutorService timer;
    private final Map<String, Long> silentSince = new HashMap<>();
    private final Set<String> loggedSilent = new HashSet<>();
    private final Set<String> loggedShutDown = new HashSet<>();
    private final Set<String> loggedStandbys = new HashSet<>();
    private String loggedLeader = "";
    private boolean checked;
    private long checkedAt;
    private boolean wasReady;
    private boolean loggedSendsRejected;
    private long sendsRejectedAt;
    private boolean loggedNotReady;

    private @Nullable Long notReadySince;
    /**
     * Since when {@link #joinProblem} has been the reason; before the first log line, since when there has been any
     * reason.
     */
    private @Nullable Long joinProblemSince;

    private String joinProblem = "";
    private String loggedJoinProblem = "";

    /**
     * @param connectionProblem returns why an address is unreachable, or null
     * @param monitors also receives the status at each check
     */
    public ClusterEventLog(
            String id,
            Supplier<NodeStatus> node,
            Supplier<VoterStatus> voters,
            Function<String, @Nullable String> connectionProblem,
            Consumer<NodeStatus> monitors,
            Clock clock) {
        this.nodeId = id;
        this.node = node;
        this.voters = voters;
        this.monitors = monitors;
        this.connectionProblem = connectionProblem;
        this.clock = clock;
        this.timer = clock.newScheduler(DaemonThreads.named("raftqueue-watch-" + id));
    }

    /**
     * Starts the periodic checks. They skip a status that is unchanged, because building it is much of an idle node's work.
     *
     * @param unchanged whether the status is the same as at the previous call
     */
    public void start(BooleanSupplier unchanged) {
        var unused = timer.scheduleWithFixedDelay(
                DaemonThreads.repeatable(() -> {
                    if (unchanged.getAsBoolean()) {
                        checkPause(nodeId, clock.nanoTime());
                    } else {
                        check(clock.nanoTime());
                    }
                }),
                CHECK_INTERVAL_MILLIS,
                CHECK_INTERVAL_MILLIS,
                TimeUnit.MILLISECONDS);
    }

    /** Logs at once, on the caller's thread, because a node that hands over its vote closes before the next check. */
    public static void logChange(String self, VoterStatus.Change change) {
        LOG.info("{} sees a change of the members: {}", self, change.description());
    }

    public void check(long now) {
        NodeStatus status = node.get();
        checkPause(status.id(), now);
        if (status.role() == Role.SHUTDOWN || status.removed()) {
            return;
        }
        if (status.clusterId() == null) {
            checkJoining(status, now);
            return;
        }
        checkLeader(status);
        checkReadiness(status, now);
        checkSends(status, now);
        monitors.accept(status);
        for (MemberStatus member : status.members()) {
            if (member.voter() && !member.self()) {
                checkVoter(status.id(), member, now);
            }
        }
        checkStandbys(status.id(), voters.get());
    }

    private void checkStandbys(String self, VoterStatus status) {
        loggedStandbys.removeIf(id -> status.member(id) == null);
        for (VoterStatus.Member member : status.members()) {
            if (member.duty() == VoterStatus.Duty.STANDBY && !member.closing() && loggedStandbys.add(member.id())) {
                NOTICE_LOG.info("{} sees a new standby: {}", self, member.id().equals(self) ? "itself" : member.id());
            }
        }
    }

    /**
     * Logs what a node without a cluster is waiting for, which may take indefinitely, and logs again when that changes.
     * If reasons alternate, as when two addresses of a host fail differently, only one is logged.
     */
    private void checkJoining(NodeStatus status, long now) {
        String reason = String.join("; ", status.notReady());
        if (joinProblemSince == null || (!loggedJoinProblem.isEmpty() && !reason.equals(joinProblem))) {
            joinProblemSince = now;
        }
        joinProblem = reason;
        if (now - joinProblemSince >= REPORT_AFTER_NANOS && !reason.equals(loggedJoinProblem)) {
            loggedJoinProblem = reason;
            LOG.info("{} is not ready: {}", status.id(), reason);
        }
    }

    /** Logs a pause of this process, which explains why the other members report it as unresponsive. */
    private void checkPause(String self, long now) {
        if (checked && now - checkedAt >= REPORT_AFTER_NANOS) {
            LOG.warn(
                    "{} stalled for {} s: its process or machine was suspended, or had no processor time",
                    self,
                    TimeUnit.NANOSECONDS.toSeconds(now - checkedAt));
        }
        checked = true;
        checkedAt = now;
    }

    private void checkLeader(NodeStatus status) {
        String leader = status.leaderId();
        if (leader != null && !leader.equals(loggedLeader)) {
            loggedLeader = leader;
            if (leader.equals(status.id())) {
                LOG.info("{} is the leader of cluster {} in term {}", leader, status.clusterId(), status.term());
            } else {
                LOG.info(
                        "{} follows {}, the leader of cluster {} in term {}",
                        status.id(),
                        leader,
                        status.clusterId(),
                        status.term());
            }
        }
    }

    /** Logs changes of readiness, once the node has been ready for the first time. */
    private void checkReadiness(NodeStatus status, long now) {
        wasReady |= status.ready();
        if (status.ready()) {
            notReadySince = null;
            if (loggedNotReady) {
                NOTICE_LOG.info("{} is ready again", status.id());
                loggedNotReady = false;
            }
        } else if (wasReady && !loggedNotReady) {
            notReadySince = notReadySince == null ? now : notReadySince;
            if (now - notReadySince >= REPORT_AFTER_NANOS) {
                loggedNotReady = true;
                LOG.warn("{} is not ready: {}", status.id(), String.join("; ", status.notReady()));
            }
        }
    }

    /** Also logs on nodes that have disk space themselves, because their callers are rejected too. */
    private void checkSends(NodeStatus status, long now) {
        if (!status.sendsRefused().isEmpty()) {
            sendsRejectedAt = now;
            if (!loggedSendsRejected) {
                loggedSendsRejected = true;
                LOG.warn("{} refuses sends, but receives still work: {}", status.id(), status.sendsRefused());
            }
        } else if (loggedSendsRejected && now - sendsRejectedAt >= REPORT_AFTER_NANOS) {
            loggedSendsRejected = false;
            NOTICE_LOG.info("{} accepts sends again", status.id());
        }
    }

    /** Connectivity may be one-way, for example if the voter's host name does not resolve here. */
    private void checkVoter(String self, MemberStatus member, long now) {
        String id = member.id();
        String problem = connectionProblem.apply(member.raftAddress());
        if (member.reachable() && problem == null) {
            silentSince.remove(id);
            boolean restarted = loggedShutDown.remove(id);
            if (loggedSilent.remove(id) || restarted) {
                NOTICE_LOG.info("{} has contact with {} again", self, id);
            }
            return;
        }
        long silentNanos = now - silentSince.computeIfAbsent(id, i -> now);
        if (silentNanos < REPORT_AFTER_NANOS) {
            return;
        }
        VoterStatus.Member voter = voters.get().member(id);
        // A restarted member is no longer closing a moment before it is reachable.
        if (silentNanos < RESTART_NANOS && (loggedShutDown.contains(id) || (voter != null && voter.closing()))) {
            if (loggedShutDown.add(id)) {
                NOTICE_LOG.info("{} has no contact with {}, which has shut down", self, id);
            }
        } else if (loggedSilent.add(id)) {
            Duration contact = member.lastContact();
            // A running member sends every second, and the last message of a stopped one is about as old as its
            // silence.
            boolean recentContact = contact != null && contact.toNanos() < REPORT_AFTER_NANOS / 2;
            String symptom = recentContact
                    ? "receives from " + id + ", but "
                            + (problem == null ? "gets no response from it" : "cannot reach it")
                    : "has no contact with " + id + (contact == null ? "" : " for " + contact.toSeconds() + " s");
            LOG.warn("{} {} at {}{}", self, symptom, member.raftAddress(), problem == null ? "" : ": " + problem);
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
