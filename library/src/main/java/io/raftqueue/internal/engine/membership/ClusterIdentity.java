package io.raftqueue.internal.engine.membership;

import io.raftqueue.ErrorCode;
import io.raftqueue.internal.base.text.ClusterId;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.consensus.InternalEntryCodec;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.net.PeerMessage.AdminResponse;
import io.raftqueue.internal.model.backend.LimitedWarnings;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks which cluster this node belongs to, and whether it still has to join. Owned by the Raft thread. */
public final class ClusterIdentity {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterIdentity.class);
    private static final long LEADER_TIMEOUT_MILLIS = TimeUnit.SECONDS.toMillis(3);
    /** Members send to each other at least once a second, so an older cluster would have reached this node by then. */
    private static final long OLDER_CLUSTER_NANOS = TimeUnit.MILLISECONDS.toNanos(1_200);
    /** The most listening time counted between two ticks: a node that stalled for longer received nothing meanwhile. */
    private static final long MAX_TICK_GAP_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final LocalNode self;
    private final Consensus consensus;
    private final SegmentedLog log;
    private final Membership.Replica replica;
    private @Nullable UUID adopted;
    private @Nullable JoinProblem joinProblem;
    private long joinProblemIndex;

    private final LimitedWarnings warnings = new LimitedWarnings(5, LOG::warn);
    /** Whether this node created its cluster with {@code bootstrap()}, and had stored nothing in it at startup. */
    private boolean bootstrappedAlone;
    /** Whether the directory had no queue entry at startup. */
    private boolean startedEmpty;

    /**
     * The old configuration that this node leaves by starting a new generation, until its members have had time to
     * object; otherwise null.
     */
    private @Nullable Configuration formerConfiguration;

    private long listenedNanos;
    private long tickedAt;
    private boolean wasMember;
    private boolean removalConfirmed;
    /** Whether this node was removed while it was joining. It then waits to be added explicitly. */
    private boolean removedWhileJoining;

    ClusterIdentity(LocalNode self, Consensus consensus, SegmentedLog log, Membership.Replica replica) {
        this.self = self;
        this.consensus = consensus;
        this.log = log;
        this.replica = replica;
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
    void onBootstrapped(UUID clusterId) {
        self.adoptCluster().accept(clusterId);
        bootstrappedAlone = self.mayBootstrapAlone();
        restartListening();
    }

    void tick(long now) {
        listenedNanos += Math.min(now - tickedAt, MAX_TICK_GAP_NANOS);
        tickedAt = now;
        UUID next = self.identity().clusterId();
        if (formerConfiguration != null && next != null && listenedLongEnough()) {
            formerConfiguration = null;
            self.adoptCluster().accept(next);
        }
    }

    void restartListening() {
        listenedNanos = 0;
    }

    /** Whether an older cluster that has this node as a member would have contacted it by now. */
    boolean listenedLongEnough() {
        return listenedNanos >= OLDER_CLUSTER_NANOS;
    }

    /**
     * Whether this node is in the wrong cluster if an older one also has it as a member. True as long as nothing was
     * ever stored in its cluster, regardless of restarts. A node that joined a cluster stays in it while there is a
     * leader.
     */
    boolean mayBeInWrongCluster() {
        return startedEmpty
                && (bootstrappedAlone || (adopted != null && consensus.leader() == null))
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
        return (bootstrappedAlone || formerConfiguration != null) && !listenedLongEnough();
    }

    /** Returns the former members that may object to this node's new generation. */
    List<Member> formerPeers() {
        return formerConfiguration == null
                ? List.of()
                : formerConfiguration.without(self.incarnation()).members();
    }

    /** Reads from the log and its snapshot whether this node was a member before. */
    void start(@Nullable Configuration snapshot, long now) {
        beginGeneration();
        List<Entry> internal = log.internalEntries(log.firstIndex(), log.lastIndex());
        startedEmpty = log.snapshotIndex() == 0 && internal.size() == log.lastIndex();
        bootstrappedAlone = startedEmpty && !internal.isEmpty() && self.mayBootstrapAlone();
        tickedAt = now;
        wasMember = snapshot != null && snapshot.member(self.incarnation()) != null;
        for (Entry entry : internal) {
            Configuration configuration = InternalEntryCodec.decode(entry.payload());
            wasMember |= configuration != null && configuration.member(self.incarnation()) != null;
        }
    }

    /**
     * See {@link io.raftqueue.internal.engine.log.DataDirectory#beginGeneration}. Repeated after a crash. A member of the old
     * cluster checks with the others first, because an operator may have recovered two of them. A restored backup has
     * no such peers.
     */
    private void beginGeneration() {
        UUID next = self.identity().clusterId();
        if (next != null && self.identity().bootstrapPending()) {
            Configuration old = StoredConfiguration.newest(log, 2); // this may not be the first attempt
            formerConfiguration = old != null && old.member(self.incarnation()) != null ? old : null;
            Consensus.forceNewCluster(log, new Configuration(next, List.of(self.asVoter())), log.lastTime());
            log.sync();
            if (formerConfiguration == null) {
                self.adoptCluster().accept(next);
            }
            LOG.info(
                    "{} is the only member of the new cluster {}: others join it with empty directories",
                    self.name(),
                    ClusterId.shortId(next));
        }
    }

    void configurationChanged(Configuration newest) {
        boolean member = newest.member(self.incarnation()) != null;
        wasMember |= member;
        removalConfirmed &= !member;
        removedWhileJoining &= !member;
    }

    /**
     * Whether this node need not request to join: it is a voter, is in contact with a leader, or was removed. A single
     * message from an earlier leader is not enough, because the entry that added this node may have been lost with that
     * leader.
     */
    boolean isSettled(long now) {
        Configuration configuration = consensus.configuration();
        if (configuration == null) {
            return hasRecentLeaderContact(now);
        }
        return configuration.isVoter(self.incarnation()) || leaving() || hasRecentLeaderContact(now);
    }

    /**
     * Whether this node was removed, and knows from its commit index or a leader that the removal is committed. Before
     * that, the others may still need its vote, or need it as their leader (thesis 4.2.2). A node with the
     * {@code voters} option never counts as removed: it joins again by itself, and its calls wait for that.
     */
    public boolean removed() {
        return self.voters() == 0 && leaving() && (consensus.configurationCommitted() || removalConfirmed);
    }

    /**
     * Whether this node was a member but is not in the latest configuration, committed or not. False for a new node
     * that is still replaying old configurations.
     */
    public boolean leaving() {
        Configuration configuration = consensus.configuration();
        return wasMember && configuration != null && configuration.member(self.incarnation()) == null;
    }

    private boolean hasRecentLeaderContact(long now) {
        long silent = consensus.millisSinceLeaderContact(now);
        return silent >= 0 && silent < LEADER_TIMEOUT_MILLIS;
    }

    /** Handles a member's response to this node's join request. */
    void onJoinResponse(AdminResponse response, long now) {
        if (response.outcome() == AdminResponse.Status.UNKNOWN_MEMBER && leaving()) {
            confirmRemoved();
            return;
        }
        removedWhileJoining |= response.outcome() == AdminResponse.Status.JOIN_CANCELLED;
        switch (response.outcome()) {
            case CONFLICT, CHANGE_IN_PROGRESS, JOIN_CANCELLED, UNREACHABLE, UNKNOWN_MEMBER ->
                setJoinProblem(
                        new JoinProblem(ErrorCode.CONFLICT, "the cluster rejected this node: " + response.text()), now);
            case DONE, CATCHING_UP -> setJoinProblem(null, now);
            case TRY_AGAIN -> {}
        }
    }

    boolean wasRemovedWhileJoining() {
        return removedWhileJoining;
    }

    /**
     * @param reason why this node cannot join a cluster; null if there is no problem
     */
    void setJoinProblem(@Nullable JoinProblem reason, long now) {
        if (reason != null && !reason.equals(joinProblem)) {
            warnings.add(reason.text(), now);
        }
        joinProblem = reason;
        joinProblemIndex = replica.appliedIndex();
    }

    private void confirmRemoved() {
        if (!removalConfirmed) {
            removalConfirmed = true;
            replica.membersChanged();
        }
    }

    /** Returns why the cluster rejected this node, or null. The reason expires once this node applies new entries. */
    public @Nullable JoinProblem joinProblem() {
        return replica.appliedIndex() == joinProblemIndex ? joinProblem : null;
    }
}
