package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.net.PeerMessage;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Judges a {@link NodeSchedule} by its own ledgers of what was injected, delivered and written. {@link SimulatedNodes} reports
 * to it, and it decides whether a stop or an unreadable body has an injected cause.
 */
final class NodeOracle {
    /** A repair that follows a passing error has ended by then. */
    private static final long REPAIR_NANOS = 45_000 * SimulatedNodes.MILLI;

    final NodePlan plan;
    final LiveBodies live;
    final CustodyLedger custody;
    final MemberLedger members;
    final FaultBudget budget;

    /** The member on which an activity has just begun, or null. */
    @Nullable
    SimulatedMember busy;

    private final SimulatedNodes nodes;
    private final Map<SimulatedMember, Set<Activity>> activities = new HashMap<>();
    private final Map<SimulatedMember, Long> readFaultAt = new HashMap<>();
    private final Map<SimulatedMember, Long> damagedAt = new HashMap<>();
    private final Map<SimulatedMember, Long> writeFaultAt = new HashMap<>();
    private final Map<SimulatedMember, String> newestCompactedFile = new HashMap<>();
    private final Map<SimulatedMember, Long> compactedAt = new HashMap<>();

    NodeOracle(SimulatedNodes nodes, NodePlan plan) {
        this.nodes = nodes;
        this.plan = plan;
        this.live = nodes.committed.checkInvariants();
        this.custody = new CustodyLedger(nodes, live);
        this.members = new MemberLedger(nodes, plan, custody, live);
        this.budget = new FaultBudget(nodes, plan, custody, members);
    }

    /** Called whenever the member has run, started or stopped. */
    void observe(SimulatedMember m) {
        custody.observe(m);
        members.observe(m);
        if (custody.view(m).hasDamage()) {
            damagedAt.put(m, nodes.now);
        }
        Set<Activity> now = activitiesOf(m);
        Set<Activity> before = activities.put(m, now);
        if (before != null && !before.containsAll(now)) {
            busy = m;
            nodes.coverage.addAll(now);
        }
    }

    private Set<Activity> activitiesOf(SimulatedMember m) {
        Set<Activity> found = EnumSet.noneOf(Activity.class);
        DiskView view = custody.view(m);
        if (view.rejoining()) {
            found.add(Activity.REJOIN);
        }
        if (!m.up) {
            return found;
        }
        if (DiskView.isReceivingSnapshot(m.disk)) {
            found.add(Activity.INSTALLATION);
        }
        if (view.recordsDamage()) {
            found.add(Activity.REPAIR);
        }
        if (m.leads() && isChangingVoters(m)) {
            found.add(Activity.SWAP);
        }
        if (isCompacting(m, view, found)) {
            found.add(Activity.COMPACTION);
        }
        return found;
    }

    private boolean isChangingVoters(SimulatedMember leader) {
        List<Member> voters = leader.core.consensus.configuration().voters();
        return nodes.committed.configuration != null
                && (voters.size() != nodes.committed.configuration.voters().size()
                        || (plan.voters() > 0 && voters.size() != plan.voters()));
    }

    /** A compaction lasts from its new file to the deletion of the old ones, three seconds later. */
    private boolean isCompacting(SimulatedMember m, DiskView view, Set<Activity> others) {
        boolean wrote = !view.newestCompactedFile().equals(newestCompactedFile.put(m, view.newestCompactedFile()));
        if (wrote && !view.newestCompactedFile().isEmpty() && others.isEmpty() && m.installedAt != nodes.now) {
            compactedAt.put(m, nodes.now);
        }
        return compactedAt.containsKey(m) && nodes.now - compactedAt.get(m) < 3_000 * SimulatedNodes.MILLI;
    }

    /** Returns the action that records a fault, together with the activities that are under way now. */
    Runnable prepareRecord(NodeFault fault) {
        List<Activity.Interruption> interrupted = activities.values().stream()
                .flatMap(Set::stream)
                .map(activity -> new Activity.Interruption(activity, fault))
                .toList();
        return () -> {
            nodes.coverage.add(fault);
            nodes.coverage.addAll(interrupted);
        };
    }

    void onReadFault(SimulatedMember m) {
        nodes.log(() -> "a read of " + m.name + " goes wrong");
        readFaultAt.put(m, nodes.now);
        custody.onReadFault(m);
        prepareRecord(NodeFault.READ_ERROR).run();
    }

    void onWriteFault(SimulatedMember m) {
        writeFaultAt.put(m, nodes.now);
        prepareRecord(NodeFault.WRITE_ERROR).run();
    }

    /** Whether a full disk may have failed an fsync of this member. What that leaves on the disk is unknown, so it is fatal. */
    boolean mayHaveFailedFsync(SimulatedMember m) {
        return writeFaultAt.getOrDefault(m, -1L) == nodes.now || (plan.allocatesInFsync() && !members.hasRoom(m));
    }

    void onSend(SimulatedMember m, PeerMessage message) {
        custody.onSend(m, message);
        members.onSend(message);
    }

    void onReceive(SimulatedMember m, PeerMessage.Envelope envelope) {
        custody.onReceive(m, envelope);
        members.onReceive(m, envelope);
    }

    void excuse(Excuse excuse) {
        nodes.log(() -> "excused: " + excuse);
        nodes.coverage.add(excuse);
    }

    boolean hadReadFault(SimulatedMember m) {
        return isRecent(readFaultAt.get(m));
    }

    /** Whether the member may lack a body, or have lacked one lately: by damage, a read error, or the leader's permission. */
    boolean hadDiskFault(SimulatedMember m) {
        return custody.view(m).hasDamage() || hadReadFault(m);
    }

    /** Whether its damage may have ended unnoticed. After an interrupted step, only the repair's next attempt finds out. */
    boolean wasDamagedLately(SimulatedMember m) {
        return isRecent(writeFaultAt.get(m)) && isRecent(damagedAt.get(m));
    }

    private boolean isRecent(@Nullable Long time) {
        return time != null && nodes.now - time < REPAIR_NANOS;
    }

    /**
     * Judges a take whose body was unreadable. If the damage was recorded earlier, the take should have waited.
     *
     * @param recordedAt the result of {@link CustodyLedger#damageRecordedSince} when the take was submitted
     */
    void onTakeLost(SimulatedMember m, @Nullable Long recordedAt) {
        if (recordedAt != null && recordedAt.equals(custody.damageRecordedSince(m)) && !hadReadFault(m)) {
            nodes.reportViolation("loss: a take at " + m.name + " has removed a message that it knew to be damaged");
        }
        excuse(Excuse.TAKE_FINDS_DAMAGE);
    }

    /** Whether an injected fault explains why the member has stopped, or has not started, on bytes that it cannot read. */
    boolean explainsStop(SimulatedMember m) {
        DiskView view = custody.view(m);
        boolean alone = m.core == null
                || m.core.consensus.configuration() == null
                || m.core.consensus
                        .configuration()
                        .without(m.incarnation())
                        .voters()
                        .isEmpty();
        return hadReadFault(m) || view.mayNotStart() || (view.hasDamage() && (alone || !m.up));
    }
}
