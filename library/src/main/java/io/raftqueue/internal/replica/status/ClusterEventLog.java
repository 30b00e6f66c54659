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
 * Logs for operators how this node sees the cluster: who leads, which voters are silent, whether this node serves, and
 * whether it refuses sends. It writes one line when a problem lasts, and one when it is over. It has its own thread,
 * because the raft thread may be blocked.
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
    /** The level at which it was logged that this node does not serve; null if it was not. */
    private @Nullable Level toldIdle;

    private @Nullable Long idleSince;
    /** Since when {@link #outside} is the reason; until it was logged once, since when there is any. */
    private @Nullable Long outsideSince;

    private String outside = "";
    private String toldOutside = "";

    /**
     * @param trouble why an address cannot be reached; null when it can
     * @param others looks at the status too, as often as this log does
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
     * A first start may wait for others for ever. Logs for whom, and again when that has changed. Reasons may take turns, as when a
     * host has two addresses that fail in different ways: then one is logged.
     */
    private void outside(NodeStatus status, long now) {
        String reason = String.join("; ", status.notReady());
        if (outsideSince == null || (!toldOutside.isEmpty() && !reason.equals(outside))) {
            outsideSince = now;
        }
        outside = reason;
        if (now - outsideSince >= LASTING_NANOS && !reason.equals(toldOutside)) {
            toldOutside = reason;
            LOG.info("{} does not serve: {}", status.id(), reason);
        }
    }

    /** The others log that they did not hear this node; this tells why. */
    private void pause(String self, long now) {
        if (looked && now - lookedAt >= LASTING_NANOS) {
            LOG.warn(
                    "{} stood still for {} s: its process or machine was suspended, or had no processor time",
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
                LOG.info("{} leads cluster {} in term {}", leader, status.clusterId(), status.term());
            } else {
                LOG.info(
                        "{} follows {}, which leads cluster {} in term {}",
                        status.id(),
                        leader,
                        status.clusterId(),
                        status.term());
            }
        }
    }

    /** Logs nothing before the node has served for the first time. */
    private void service(NodeStatus status, long now) {
        served |= status.ready();
        if (status.ready()) {
            idleSince = null;
            if (toldIdle != null) {
                LOG.atLevel(toldIdle).log("{} serves again", status.id());
                toldIdle = null;
            }
        } else if (served && toldIdle == null) {
            idleSince = idleSince == null ? now : idleSince;
            if (now - idleSince >= LASTING_NANOS) {
                // For silent voters there are warnings already.
                toldIdle = Readiness.standsStill(status) || status.leaderId() != null ? Level.WARN : Level.INFO;
                LOG.atLevel(toldIdle).log("{} does not serve: {}", status.id(), String.join("; ", status.notReady()));
            }
        }
    }

    /** Also on nodes that have room themselves: their callers are refused too. */
    private void sends(NodeStatus status, long now) {
        if (!status.sendsRefused().isEmpty()) {
            sendsRefusedAt = now;
            if (!toldSendsRefused) {
                toldSendsRefused = true;
                LOG.warn("{} refuses sends, and receives go on: {}", status.id(), status.sendsRefused());
            }
        } else if (toldSendsRefused && now - sendsRefusedAt >= LASTING_NANOS) {
            toldSendsRefused = false;
            LOG.warn("{} accepts sends again", status.id());
        }
    }

    /** A voter may reach this node and not be reached itself, as when its host name is unknown here. */
    private void voter(String self, MemberStatus member, long now) {
        String id = member.id();
        String why = trouble.apply(member.raftAddress());
        if (member.reachable() && why == null) {
            silentSince.remove(id);
            if (toldSilent.remove(id)) {
                LOG.warn("{} hears {} again", self, id);
            }
        } else if (now - silentSince.computeIfAbsent(id, i -> now) >= LASTING_NANOS && toldSilent.add(id)) {
            Duration contact = member.lastContact();
            boolean heard = contact != null && contact.toNanos() < LASTING_NANOS;
            String what = heard
                    ? "hears " + id + ", but " + (why == null ? "gets no answer from it" : "does not reach it")
                    : "does not hear " + id + (contact == null ? "" : " for " + contact.toSeconds() + " s");
            LOG.warn("{} {} at {}{}", self, what, member.raftAddress(), why == null ? "" : ": " + why);
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
