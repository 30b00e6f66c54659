package io.raftqueue.internal.replica.status;

import io.raftqueue.MemberStatus;
import io.raftqueue.NodeStatus;
import io.raftqueue.Role;
import io.raftqueue.internal.lifecycle.DaemonThreads;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Logs this node's view of the cluster for operators: the leader, unresponsive voters, readiness, and whether sends are
 * rejected. It writes one line when a problem persists, and one when it is resolved. It has its own thread, because the
 * Raft thread may be blocked.
 */
public final class ClusterEventLog implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterEventLog.class);
    private static final long LOOK_MILLIS = 500;
    private static final long LASTING_NANOS = TimeUnit.SECONDS.toNanos(4);

    private final Supplier<NodeStatus> node;
    private final Consumer<NodeStatus> others;
    private final Function<String, @Nullable String> trouble;
    private final LongSupplier nanoTime;
    private final ScheduledThreadPoolExecutor timer;
    private final Map<String, Long> silentSince = new HashMap<>();
    private final Set<String> toldSilent = new HashSet<>();
    private String toldLeader = "";
    private boolean looked;
    private long lookedAt;
    private boolean served;
    private boolean toldSendsRefused;
    private long sendsRefusedAt;
    /** The level at which "not ready" was logged; null if it was not. */
    private @Nullable Level toldIdle;

    private @Nullable Long idleSince;
    /**
     * Since when {@link #joinProblem} has been the reason; before the first log line, since when there has been any
     * reason.
     */
    private @Nullable Long outsideSince;

    private String outside = "";
    private String toldOutside = "";

    /**
     * @param connectionProblem returns why an address is unreachable, or null
     * @param monitors also receives the status at each check
     */
    public ClusterEventLog(
            String id,
            Supplier<NodeStatus> node,
            Function<String, @Nullable String> trouble,
            Consumer<NodeStatus> others,
            LongSupplier nanoTime) {
        this.node = node;
        this.others = others;
        this.trouble = trouble;
        this.nanoTime = nanoTime;
        this.timer = new ScheduledThreadPoolExecutor(1, DaemonThreads.named("raftqueue-watch-" + id));
    }

    public void start() {
        var unused = timer.scheduleWithFixedDelay(
                DaemonThreads.repeatable(this::look), LOOK_MILLIS, LOOK_MILLIS, TimeUnit.MILLISECONDS);
    }

    public void look() {
        long now = nanoTime.getAsLong();
        NodeStatus status = node.get();
        pause(status.id(), now);
        if (status.role() == Role.SHUTDOWN || status.removed()) {
            return;
        }
        if (status.clusterId() == null) {
            outside(status, now);
            return;
        }
        leader(status);
        service(status, now);
        sends(status, now);
        others.accept(status);
        for (MemberStatus member : status.members()) {
            if (member.voter() && !member.self()) {
                voter(status.id(), member, now);
            }
        }
    }

    /**
     * Logs what a node without a cluster is waiting for, which may take indefinitely, and logs again when that changes.
     * If reasons alternate, as when two addresses of a host fail differently, only one is logged.
     */
    private void outside(NodeStatus status, long now) {
        String reason = String.join("; ", status.notReady());
        if (outsideSince == null || (!toldOutside.isEmpty() && !reason.equals(outside))) {
            outsideSince = now;
        }
        outside = reason;
        if (now - outsideSince >= LASTING_NANOS && !reason.equals(toldOutside)) {
            toldOutside = reason;
            LOG.info("{} is not ready: {}", status.id(), reason);
        }
    }

    /** Logs a pause of this process, which explains why the other members report it as unresponsive. */
    private void pause(String self, long now) {
        if (looked && now - lookedAt >= LASTING_NANOS) {
            LOG.warn(
                    "{} stalled for {} s: its process or machine was suspended, or had no processor time",
                    self,
                    TimeUnit.NANOSECONDS.toSeconds(now - lookedAt));
        }
        looked = true;
        lookedAt = now;
    }

    private void leader(NodeStatus status) {
        String leader = status.leaderId();
        if (leader != null && !leader.equals(toldLeader)) {
            toldLeader = leader;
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
    private void service(NodeStatus status, long now) {
        served |= status.ready();
        if (status.ready()) {
            idleSince = null;
            if (toldIdle != null) {
                LOG.atLevel(toldIdle).log("{} is ready again", status.id());
                toldIdle = null;
            }
        } else if (served && toldIdle == null) {
            idleSince = idleSince == null ? now : idleSince;
            if (now - idleSince >= LASTING_NANOS) {
                // Unresponsive voters have their own warnings.
                toldIdle = Readiness.standsStill(status) || status.leaderId() != null ? Level.WARN : Level.INFO;
                LOG.atLevel(toldIdle).log("{} is not ready: {}", status.id(), String.join("; ", status.notReady()));
            }
        }
    }

    /** Also logs on nodes that have disk space themselves, because their callers are rejected too. */
    private void sends(NodeStatus status, long now) {
        if (!status.sendsRefused().isEmpty()) {
            sendsRefusedAt = now;
            if (!toldSendsRefused) {
                toldSendsRefused = true;
                LOG.warn("{} refuses sends, but receives still work: {}", status.id(), status.sendsRefused());
            }
        } else if (toldSendsRefused && now - sendsRefusedAt >= LASTING_NANOS) {
            toldSendsRefused = false;
            LOG.warn("{} accepts sends again", status.id());
        }
    }

    /** Connectivity may be one-way, for example if the voter's host name does not resolve here. */
    private void voter(String self, MemberStatus member, long now) {
        String id = member.id();
        String why = trouble.apply(member.raftAddress());
        if (member.reachable() && why == null) {
            silentSince.remove(id);
            if (toldSilent.remove(id)) {
                LOG.warn("{} has contact with {} again", self, id);
            }
        } else if (now - silentSince.computeIfAbsent(id, i -> now) >= LASTING_NANOS && toldSilent.add(id)) {
            Duration contact = member.lastContact();
            boolean heard = contact != null && contact.toNanos() < LASTING_NANOS;
            String what = heard
                    ? "receives from " + id + ", but " + (why == null ? "gets no response from it" : "cannot reach it")
                    : "has no contact with " + id + (contact == null ? "" : " for " + contact.toSeconds() + " s");
            LOG.warn("{} {} at {}{}", self, what, member.raftAddress(), why == null ? "" : ": " + why);
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
