package io.raftqueue.internal.membership;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.consensus.Configuration;
import io.raftqueue.internal.consensus.Consensus;
import io.raftqueue.internal.consensus.Entry;
import io.raftqueue.internal.consensus.InternalEntryCodec;
import io.raftqueue.internal.consensus.Member;
import io.raftqueue.internal.log.SegmentedLog;
import io.raftqueue.internal.net.LimitedWarnings;
import io.raftqueue.internal.net.PeerMessage.AdminAnswer;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks which cluster this node belongs to, and whether it still has to join. Owned by the Raft thread. */
public final class ClusterIdentity {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterIdentity.class);
    private static final long SILENT_MILLIS = TimeUnit.SECONDS.toMillis(3);
    /** Members send to each other at least once a second, so an older cluster would have reached this node by then. */
    private static final long OLDER_CLUSTER_NANOS = TimeUnit.MILLISECONDS.toNanos(1_200);
    /** The most listening time counted between two ticks: a node that stalled for longer received nothing meanwhile. */
    private static final long LISTENS_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final LocalNode self;
    private final Consensus consensus;
    private final SegmentedLog log;
    private final Membership.Replica replica;
    private @Nullable UUID adopted;
    private @Nullable String refusal;
    private long refusedAt;

    private final LimitedWarnings refusals = new LimitedWarnings(5, LOG::warn);
    /** Whether this node created its cluster with {@code bootstrap()}, and had stored nothing in it at startup. */
    private boolean foundedAlone;
    /** Whether the directory had no queue entry at startup. */
    private boolean startedEmpty;

    /**
     * The old configuration that this node leaves by starting a new generation, until its members have had time to
     * object; otherwise null.
     */
    private @Nullable Configuration left;

    private long listened;
    private long tickedAt;
    private boolean wasMember;
    private boolean removalConfirmed;
    /** Whether this node was removed while it was joining. It then waits to be added explicitly. */
    private boolean turnedAway;

    ClusterIdentity(LocalNode self, Consensus consensus, SegmentedLog log, Membership.Replica replica) {
        this.self = self;
        this.consensus = consensus;
        this.log = log;
        this.replica = replica;
    }

    /** Returns the first four hex digits of a cluster id, for display. */
    public static String brief(@Nullable UUID clusterId) {
        return clusterId == null ? "none" : clusterId.toString().substring(0, 4);
    }

    /** The cluster id, or null if this node does not belong to a cluster yet. */
    public @Nullable UUID id() {
        Configuration configuration = consensus.configuration();
        if (configuration != null) {
            return configuration.clusterId();
        }
        return adopted != null ? adopted : self.identity().clusterId();
    }

    /** Adopts the cluster whose leader sent a message. Durable when this returns. */
    void adopt(UUID clusterId) {
        self.adoptCluster().accept(clusterId);
        adopted = clusterId;
    }

    /** Records that this node has bootstrapped a cluster. Durable when this returns. */
    void founded(UUID clusterId) {
        self.adoptCluster().accept(clusterId);
        foundedAlone = self.begin() instanceof Begin.Bootstrap;
        listenAnew();
    }

    void tick(long now) {
        listened += Math.min(now - tickedAt, LISTENS_NANOS);
        tickedAt = now;
        UUID next = self.identity().clusterId();
        if (left != null && next != null && listenedLongEnough()) {
            left = null;
            self.adoptCluster().accept(next);
        }
    }

    void listenAnew() {
        listened = 0;
    }

    /** Whether an older cluster that has this node as a member would have contacted it by now. */
    boolean listenedLongEnough() {
        return listened >= OLDER_CLUSTER_NANOS;
    }

    /**
     * Whether this node is in the wrong cluster if an older one also has it as a member. True as long as nothing was
     * ever stored in its cluster, regardless of restarts. A node that joined a cluster stays in it while there is a
     * leader.
     */
    boolean mayBeInWrongCluster() {
        return startedEmpty
                && (foundedAlone || (adopted != null && consensus.leader() == null))
                && replica.storesNothing();
    }

    /** Whether the whole log is applied. Otherwise it may hold a first message that is not applied yet. */
    boolean everythingApplied() {
        return replica.appliedIndex() == log.lastIndex();
    }

    /**
     * Whether a new cluster must not store anything yet. An older cluster with this node as a member may still make
     * contact, in which case the new cluster is abandoned.
     */
    public boolean awaitsOlderCluster() {
        return (foundedAlone || left != null) && !listenedLongEnough();
    }

    /** Returns the former members that may object to this node's new generation. */
    List<Member> left() {
        return left == null
                ? List.of()
                : left.members().stream()
                        .filter(member -> !member.incarnation().equals(self.incarnation()))
                        .toList();
    }

    /** Reads from the log and its snapshot whether this node was a member before. */
    void start(@Nullable Configuration snapshot, long now) {
        beginGeneration();
        List<Entry> internal = log.internalEntries(log.firstIndex(), log.lastIndex());
        startedEmpty = log.snapshotIndex() == 0 && internal.size() == log.lastIndex();
        foundedAlone = startedEmpty && !internal.isEmpty() && self.begin() instanceof Begin.Bootstrap;
        tickedAt = now;
        wasMember = snapshot != null && snapshot.member(self.incarnation()) != null;
        for (Entry entry : internal) {
            Configuration configuration = InternalEntryCodec.decode(entry.payload());
            wasMember |= configuration != null && configuration.member(self.incarnation()) != null;
        }
    }

    /**
     * See {@link io.raftqueue.internal.log.DataDirectory#beginGeneration}. Repeated after a crash. A member of the old
     * cluster checks with the others first, because an operator may have recovered two of them. A restored backup has
     * no such peers.
     */
    private void beginGeneration() {
        UUID next = self.identity().clusterId();
        if (next != null && self.identity().begins()) {
            Configuration old = StoredConfiguration.newest(log, 2); // this may not be the first attempt
            left = old != null && old.member(self.incarnation()) != null ? old : null;
            Consensus.goOnAlone(log, new Configuration(next, List.of(self.asVoter())), log.lastTime());
            log.sync();
            if (left == null) {
                self.adoptCluster().accept(next);
            }
            LOG.info(
                    "{} is the only member of the new cluster {}: others join it with empty directories",
                    self.name(),
                    brief(next));
        }
    }

    void configurationChanged(Configuration newest) {
        boolean member = newest.member(self.incarnation()) != null;
        wasMember |= member;
        removalConfirmed &= !member;
        turnedAway &= !member;
    }

    /**
     * Whether this node need not request to join: it is a voter, is in contact with a leader, or was removed. A single
     * message from an earlier leader is not enough, because the entry that added this node may have been lost with that
     * leader.
     */
    boolean settled(long now) {
        Configuration configuration = consensus.configuration();
        if (configuration == null) {
            return heardLately(now);
        }
        return configuration.isVoter(self.incarnation()) || leaving() || heardLately(now);
    }

    /**
     * Whether this node was removed, and knows from its commit index or a leader that the removal is committed. Before
     * that, the others may still need its vote, or need it as their leader (thesis 4.2.2).
     */
    public boolean removed() {
        return leaving() && (consensus.configurationCommitted() || removalConfirmed);
    }

    /**
     * Whether this node was a member but is not in the latest configuration, committed or not. False for a new node
     * that is still replaying old configurations.
     */
    public boolean leaving() {
        Configuration configuration = consensus.configuration();
        return wasMember && configuration != null && configuration.member(self.incarnation()) == null;
    }

    private boolean heardLately(long now) {
        long silent = consensus.leaderSilentMillis(now);
        return silent >= 0 && silent < SILENT_MILLIS;
    }

    /** Handles a member's response to this node's join request. */
    void joinAnswered(AdminAnswer answer, long now) {
        if (answer.outcome() == AdminAnswer.Outcome.UNKNOWN_MEMBER && leaving()) {
            confirmRemoved();
            return;
        }
        turnedAway |= answer.text().contains(MembershipChanges.REMOVED);
        switch (answer.outcome()) {
            case CONFLICT, UNREACHABLE, UNKNOWN_MEMBER ->
                stayOutside("the cluster rejected this node: " + answer.text(), now);
            case DONE, CATCHING_UP -> stayOutside(null, now);
            case TRY_AGAIN -> {}
        }
    }

    boolean turnedAway() {
        return turnedAway;
    }

    /**
     * @param reason why this node cannot join a cluster; null if there is no problem
     */
    void stayOutside(@Nullable String reason, long now) {
        if (reason != null && !reason.equals(refusal)) {
            refusals.add(reason, now);
        }
        refusal = reason;
        refusedAt = replica.appliedIndex();
    }

    private void confirmRemoved() {
        if (!removalConfirmed) {
            removalConfirmed = true;
            replica.membersChanged();
        }
    }

    /** Returns why the cluster rejected this node, or null. The reason expires once this node applies new entries. */
    public @Nullable String refusal() {
        return replica.appliedIndex() == refusedAt ? refusal : null;
    }
}
