package io.raftqueue.internal.engine.consensus;

import java.util.List;
import java.util.UUID;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The state of one server, and its term, role and configuration transitions. */
final class Server {
    final ConsensusOptions options;
    final UUID self;
    final RaftStorage storage;
    final ConsensusListener listener;
    final RandomGenerator random;
    final Configurations configurations = new Configurations();
    final ClusterTime time = new ClusterTime();
    final Election election;
    final FollowerLog followerLog;
    final Reads reads;
    final Inbox inbox;
    final RaftEngine engine;
    private final RaftEngine.Factory engines;
    private final RaftOutbox outbox;
    private @Nullable SnapshotPoint snapshot;

    long now;
    long commitIndex;
    RaftRole role = RaftRole.LEARNER;

    @Nullable
    UUID leader;
    /** When the leader's last message arrived, if there is a leader. */
    long lastLeaderContactAt;
    /** Non-null if and only if this server is the leader. */
    @Nullable
    Leadership leadership;

    Server(
            ConsensusOptions options,
            UUID self,
            RaftStorage storage,
            RaftOutbox outbox,
            ConsensusListener listener,
            RandomGenerator random,
            RaftEngine.Factory engines) {
        this.options = options;
        this.self = self;
        this.storage = storage;
        this.outbox = outbox;
        this.listener = listener;
        this.random = random;
        this.election = new Election(this);
        this.followerLog = new FollowerLog(this);
        this.reads = new Reads(this);
        this.inbox = new Inbox(this);
        this.engines = engines;
        this.engine = engines.create(new RaftHost(this));
    }

    /** Returns a new, unstarted server with the same dependencies. */
    Server recreate() {
        return new Server(options, self, storage, outbox, listener, random, engines);
    }

    long term() {
        return storage.term();
    }

    /** Returns the configuration in effect: the newest in the log, committed or not (thesis 4.1). */
    @Nullable
    Configuration configuration() {
        return configurations.newest();
    }

    @Nullable
    UUID clusterId() {
        Configuration c = configurations.newest();
        return c == null ? null : c.clusterId();
    }

    boolean countsTowardsQuorum(UUID incarnation) {
        Configuration c = configuration();
        return c != null && c.isVoter(incarnation);
    }

    int majority() {
        Configuration c = configuration();
        return c == null ? Integer.MAX_VALUE : c.majority();
    }

    boolean isVoter() {
        return countsTowardsQuorum(self);
    }

    /**
     * Whether this server may campaign. Voters may, and so may removed voters until they know that their removal is
     * committed: until then this may be the only server with that entry, so no other could be elected (thesis 4.2.2).
     */
    private boolean isPromotable() {
        if (isVoter()) {
            return true;
        }
        Configuration before = configurations.beforeNewest();
        return configurations.newestIndex() > commitIndex && before != null && before.isVoter(self);
    }

    void send(UUID to, RaftMessage message) {
        Configuration c = configurations.newest();
        outbox.send(new Envelope(clusterId(), self, to, message), c == null ? null : c.member(to));
    }

    /** Whether the server is a member of the newest configuration or the previous one. */
    boolean isKnownMember(UUID server) {
        Configuration now = configurations.newest();
        Configuration before = configurations.beforeNewest();
        return now == null || now.member(server) != null || (before != null && before.member(server) != null);
    }

    /** See {@link Consensus#leavingMembers}. */
    List<Member> leavingMembers() {
        Configuration newest = configurations.newest();
        Configuration before = configurations.newestIndex() <= commitIndex ? null : configurations.beforeNewest();
        return newest == null || before == null
                ? List.of()
                : before.without(self).members().stream()
                        .filter(former -> newest.member(former.incarnation()) == null)
                        .toList();
    }

    /** Returns the current time plus a random duration within the bounds. */
    long randomDeadline(long minNanos, long maxNanos) {
        return now + minNanos + random.nextLong(Math.max(1, maxNanos - minNanos));
    }

    /**
     * Enters a newer term (paper, 5.1). The term and vote are durable when this returns, before any message depends on
     * them.
     */
    void advanceTerm(long term, @Nullable UUID vote) {
        engine.enterTerm(term, vote);
        onNewTerm();
    }

    void onNewTerm() {
        followerLog.resetForNewTerm();
        become(passiveRole());
        setLeader(null);
    }

    /** Handles contact from this term's leader (paper, 5.2): abandons any campaign and resets the election timer. */
    void follow(UUID from) {
        if (leader != null
                && !leader.equals(from)
                && !isKnownMember(leader)
                && storage.termAt(storage.lastIndex()) < term()) {
            // The earlier sender was not a member, and this log has none of its entries: it was not the real leader.
            followerLog.resetForNewTerm();
            setLeader(null);
        }
        if (role == RaftRole.LEADER || (leader != null && !leader.equals(from))) {
            throw new IllegalStateException("two leaders in term " + term() + ": " + from + " and "
                    + (leader == null ? self : leader) + ". Stop this server and compare the members' logs.");
        }
        lastLeaderContactAt = now;
        if (role == RaftRole.CANDIDATE || role == RaftRole.PRE_CANDIDATE) {
            become(passiveRole());
        }
        election.onLeaderContact();
        setLeader(from);
    }

    /** Whether this server has a live leader or is the leader. If so, it grants no votes (thesis 4.2.3, 6.2). */
    boolean hasLiveLeader() {
        return role == RaftRole.LEADER
                || (leader != null
                        && now - lastLeaderContactAt
                                < options.electionTimeoutMin().toNanos());
    }

    void setLeader(@Nullable UUID next) {
        if (next == null ? leader != null : !next.equals(leader)) {
            leader = next;
            engine.onClusterChanged();
            reads.leaderChanged();
            listener.leaderChanged(next, term());
        }
    }

    RaftRole passiveRole() {
        return isPromotable() ? RaftRole.FOLLOWER : RaftRole.LEARNER;
    }

    void become(RaftRole next) {
        RaftRole from = role;
        if (from == next) {
            return;
        }
        role = next;
        Leadership ended = leadership;
        leadership = null;
        if (ended != null) {
            ended.stop();
            engine.onClusterChanged(); // before the listeners, which may ask it who leads
        }
        if (next == RaftRole.FOLLOWER) {
            election.restartTimer();
        }
        listener.roleChanged(from, next, term());
    }

    void becomeLeader() {
        become(RaftRole.LEADER);
        setLeader(self);
        leadership = new Leadership(this);
        leadership.start();
    }

    /** Gives up leadership, but stays in the term. */
    void stepDown() {
        become(passiveRole());
        setLeader(null);
    }

    /** Must be called after every append, in any role, because a new configuration takes effect immediately. */
    void appended(Iterable<Entry> entries) {
        for (Entry e : entries) {
            time.onNewestEntry(e.term(), e.time());
            if (e.internal()) {
                Configuration c = InternalEntryCodec.decode(e.payload());
                if (c != null) {
                    configurations.put(e.index(), c);
                    configurationChanged();
                }
            }
        }
    }

    void truncateFrom(long index) {
        storage.truncateFrom(index);
        readTime();
        if (configurations.truncateFrom(index)) {
            configurationChanged();
        }
    }

    void configurationChanged() {
        engine.onClusterChanged();
        if (role == RaftRole.LEADER) {
            if (leadership != null) {
                leadership.membersChanged();
            }
        } else if ((role == RaftRole.LEARNER) == isPromotable()) {
            become(passiveRole());
        }
        Configuration newest = configurations.newest();
        if (newest != null) {
            long index = configurations.newestIndex();
            listener.configurationChanged(newest, index, index <= commitIndex);
        }
    }

    void commitTo(long index) {
        if (index <= commitIndex) {
            return;
        }
        long newestIndex = configurations.newestIndex();
        boolean commitsConfiguration = newestIndex > commitIndex && newestIndex <= index;
        commitIndex = index;
        if (commitsConfiguration) {
            configurationChanged();
        }
    }

    void start(@Nullable SnapshotPoint newest) {
        if (newest != null) {
            snapshot = newest;
            configurations.put(newest.index(), newest.configuration());
            commitIndex = newest.index();
        }
        readTime();
        readConfigurations(Math.max(storage.firstIndex(), commitIndex + 1), storage.lastIndex());
        engine.onLogLoaded();
        followerLog.resetForNewTerm();
        configurationChanged();
        election.start();
    }

    /** Prefers the snapshot to its last entry, which no start has verified, and whose damage can be repaired later. */
    private void readTime() {
        long last = storage.lastIndex();
        if (snapshot != null && last <= snapshot.index()) {
            time.onNewestEntry(snapshot.term(), snapshot.time());
        } else if (last >= storage.firstIndex()) {
            storage.entries(last, last, 1).forEach(e -> time.onNewestEntry(e.term(), e.time()));
        }
    }

    private void readConfigurations(long from, long to) {
        for (Entry e : storage.internalEntries(from, to)) {
            Configuration c = InternalEntryCodec.decode(e.payload());
            if (c != null) {
                configurations.put(e.index(), c);
            }
        }
    }

    void tick() {
        if (leadership != null) {
            leadership.tick();
        }
        election.tick();
    }

    /**
     * Handles an installed snapshot (paper, section 7). One ahead of the commit index replaces the log and
     * configuration; a local one only compacts the log.
     */
    void snapshotInstalled(SnapshotPoint s) {
        boolean isLocal = s.index() <= commitIndex;
        if (!isLocal && role == RaftRole.LEADER) {
            throw new IllegalStateException(
                    "a leader was given a snapshot up to " + s.index() + ", beyond its commit index " + commitIndex);
        }
        if (snapshot == null || s.index() >= snapshot.index()) {
            snapshot = s;
        }
        if (isLocal) {
            configurations.compactBefore(s.index());
            return;
        }
        readTime();
        configurations.clear();
        configurations.put(s.index(), s.configuration());
        readConfigurations(s.index() + 1, storage.lastIndex());
        commitIndex = s.index();
        engine.onLogLoaded();
        configurationChanged();
        followerLog.snapshotInstalled(s.index());
    }

    SnapshotPoint snapshotPoint(long index) {
        SnapshotPoint newest = snapshot;
        if (newest != null && newest.index() == index) {
            return newest;
        }
        Configuration c = configurations.at(index);
        if (c == null || index > commitIndex || index < storage.firstIndex()) {
            throw new IllegalArgumentException("no snapshot can be taken at " + index + ": committed up to "
                    + commitIndex + ", log from " + storage.firstIndex() + ", configuration " + c);
        }
        long at = storage.entries(index, index, 1).get(0).time();
        return new SnapshotPoint(index, storage.termAt(index), at, c);
    }
}
