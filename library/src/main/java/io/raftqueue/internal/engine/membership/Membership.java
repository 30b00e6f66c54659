package io.raftqueue.internal.engine.membership;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.JoinOutcome;
import io.raftqueue.MembershipException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.consensus.InternalEntryCodec;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.consensus.RaftRole;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.engine.net.PeerMessage.AdminResponse;
import io.raftqueue.internal.engine.net.PeerMessage.Envelope;
import io.raftqueue.internal.engine.net.PeerMessage.Hello;
import io.raftqueue.internal.engine.net.PeerMessage.HelloResponse;
import io.raftqueue.internal.engine.net.PeerMessage.InitialConfiguration;
import io.raftqueue.internal.engine.net.PeerMessage.LeaderReport;
import io.raftqueue.internal.engine.net.PeerMessage.MemberReport;
import io.raftqueue.internal.engine.net.PeerMessage.MemberState;
import io.raftqueue.internal.engine.net.PeerMessage.Presence;
import io.raftqueue.internal.engine.net.PeerMessage.VoterReport;
import io.raftqueue.internal.engine.net.PeerNetwork;
import io.raftqueue.internal.model.backend.WorkerActivity;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.spi.VoterStatus;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Manages cluster membership; the entry point of this package. Every message from another node arrives here; messages
 * about the log and the queues are passed on to the {@link Replica}. Owned by the Raft thread, except for
 * {@link #isPeer}, {@link #idOf} and {@link #formatLevel}.
 */
public final class Membership {
    private static final long MOVE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** What this package needs of the replica above it. */
    public interface Replica {
        /** Handles a message for this incarnation from a server of its cluster. */
        void received(UUID from, PeerMessage message);

        /** Called when this node has bootstrapped its cluster and restarted its consensus module. */
        void onBootstrapped();

        void membersChanged();

        /** Called when a change that the leader made by itself is committed. */
        void changedAutomatically(VoterStatus.Change change);

        long wallMillis();

        /** Reports a fatal error, whose message is meant for operators: the node must stop. */
        void fatal(RuntimeException cause);

        long appliedIndex();

        /** Returns the size of the heap that this node may use. */
        long heapBytes();

        /** Returns the smallest heap that can hold the current state. */
        long neededHeapBytes();

        /** Returns this node's free bytes above its disk watermark. */
        long diskSpace();

        boolean storesNothing();

        /** Whether this node lacks bodies. */
        boolean isDamaged();

        WorkerActivity workerActivity();
    }

    private final LocalNode self;
    private final Consensus consensus;
    private final SegmentedLog log;
    private final Replica replica;
    private final ClusterIdentity cluster;
    private final Peers peers;
    private final PeerHealth health;
    private final Reachability reachability;
    private final MessageFilter filter;
    private final Discovery discovery;
    private final TransportConflicts transports;
    private final MembershipRequests requests;
    private final ListedJoins listedJoins;
    private final MembershipChanges changes;
    private final FormatLevels formats;
    private final MemberLevels levels;
    private final MemberReports reports;
    private final MemberHeaps heaps;
    private final MemberDamage damage;
    private final Rejections rejections;
    private final Departure departure;
    private final Voters voters;

    /** A request that this node relays to the leader on behalf of a non-member. */
    private record RelayedRequest(UUID from, long requestId, String raftAddress) {}

    private final Set<RelayedRequest> relayed = new HashSet<>();

    /**
     * The ids of the members of the latest configuration, of those that it removes until it is committed, and of the leader (empty if it
     * is not among them); null until there is a configuration.
     */
    private volatile @Nullable Map<UUID, String> peerIds;

    /** The last leader that reported that this node is no longer a member. */
    private @Nullable UUID removedBy;

    private long announcedAt;
    private boolean announced;
    private volatile boolean moving;

    /**
     * Uses the consensus only once {@link #start} is called.
     *
     * @param firstRequestId an id that no earlier start of this node used
     * @param uuids random ids for new clusters
     * @param state describes the node in error messages
     */
    public Membership(
            LocalNode self,
            PeerNetwork network,
            Consensus consensus,
            SegmentedLog log,
            long firstRequestId,
            Supplier<UUID> uuids,
            Supplier<String> state,
            Replica replica) {
        this.self = self;
        this.consensus = consensus;
        this.log = log;
        this.replica = replica;
        this.cluster = new ClusterIdentity(self, consensus, log, replica);
        this.peers = new Peers(self, network, consensus, cluster);
        this.health = new PeerHealth(
                self.incarnation(), (member, message) -> peers.send(member.incarnation(), member, message));
        this.reachability = new Reachability(consensus, health, peers);
        this.filter = new MessageFilter(self, cluster, peers);
        this.discovery = new Discovery(self, consensus, cluster, peers, uuids, this::bootstrap);
        this.transports = new TransportConflicts(self, network, cluster, discovery);
        this.requests =
                new MembershipRequests(firstRequestId, consensus, () -> leader() != null, this::sendToLeader, state);
        this.listedJoins = new ListedJoins(self, consensus, cluster, requests);
        this.formats = new FormatLevels(self.incarnation());
        this.levels = new MemberLevels(peers);
        this.reports = new MemberReports(self.incarnation(), consensus, peers, replica);
        this.heaps = new MemberHeaps(self.name(), replica);
        this.voters = new Voters(self, consensus, log, peers, formats, reachability, replica::changedAutomatically);
        this.damage = new MemberDamage(self.incarnation(), consensus, formats, levels);
        this.changes = new MembershipChanges(
                self,
                consensus,
                this::greetJoiner,
                this::respond,
                reachability,
                peers,
                formats,
                heaps,
                this::isDamaged,
                voters,
                new VoterChanges(self, consensus, voters, health, reachability, this::sendReport, replica::wallMillis));
        this.rejections = new Rejections(consensus, peers);
        this.departure = new Departure(self.incarnation(), new DepartureSurroundings());
    }

    private boolean isDamaged(Member member) {
        return member.incarnation().equals(self.incarnation())
                ? replica.isDamaged()
                : damage.isDamaged(member.incarnation());
    }

    private final class DepartureSurroundings implements Departure.Surroundings {
        @Override
        public boolean isUp(Member member, long now) {
            return health.isUp(member.incarnation(), now);
        }

        @Override
        public boolean isOlder(Member member) {
            return formats.lacks(member.incarnation(), Feature.MEMBER_STATES);
        }

        @Override
        public void send(UUID member, MemberState state) {
            peers.send(member, state);
        }

        @Override
        public WorkerActivity workers() {
            return replica.workerActivity();
        }
    }

    /**
     * Reads the membership from the log. Call it once, first.
     *
     * @param snapshot the configuration in the newest snapshot; null if there is none
     */
    public void start(@Nullable Configuration snapshot, long now) {
        cluster.start(snapshot, now);
    }

    public ClusterIdentity cluster() {
        return cluster;
    }

    /** Returns why this node is in no cluster or cannot participate in its own; null if no problem is known. */
    public @Nullable JoinProblem joinProblem() {
        JoinProblem rejection = cluster.joinProblem();
        String awaited = discovery.describeAwaited();
        return rejection != null || awaited == null
                ? rejection
                : new JoinProblem(
                        ErrorCode.NO_CLUSTER, "in no cluster yet: waiting for " + awaited + self.loopbackAdvice());
    }

    public Rejections rejections() {
        return rejections;
    }

    public Departure departure() {
        return departure;
    }

    public Voters voters() {
        return voters;
    }

    public MemberDamage damage() {
        return damage;
    }

    public MemberHeaps heaps() {
        return heaps;
    }

    public PeerHealth health() {
        return health;
    }

    public Reachability reachability() {
        return reachability;
    }

    /** Returns the joins and removals requested through this node. */
    public MembershipRequests requests() {
        return requests;
    }

    /** Runs discovery, and advances joins and removals. Call it regularly. */
    public void tick(long now) {
        MembershipException conflict = transports.check();
        if (conflict != null) {
            replica.fatal(conflict);
            return;
        }
        cluster.tick(now);
        cluster.formerPeers().forEach(member -> sendHello(member.raftAddress(), now));
        reachability.tick(now);
        voters.problems.tick(consensus.configuration(), now);
        discovery.tick(now);
        listedJoins.tick(now);
        requests.tick(now);
        voters.tick(now);
        changes.tick(now);
    }

    /** Whether this node is starting, joining, moving or leaving, or has a join or removal in progress. */
    public boolean isChanging() {
        return !cluster.listenedLongEnough()
                || cluster.leaving()
                || moving
                || requests.hasPending()
                || changes.hasTasks();
    }

    /** Asks the member at this Raft address to add this node, unless it is a voter. */
    public void requestJoin(String raftAddress, long now) {
        peers.allow(raftAddress);
        discovery.requestJoin(raftAddress, now);
    }

    /** Periodically announces to the other members that this node is up, and whether its disk is nearly full. */
    public void announce(boolean storageFull, long now) {
        reports.tick(now);
        health.tick(consensus.configuration(), consensus.leavingMembers(), storageFull, now);
        announceMove(now);
        updateFormatLevels(consensus.configuration());
    }

    private void updateFormatLevels(@Nullable Configuration configuration) {
        formats.update(configuration, member -> levels.poll(member, formats.lastKnown(member)));
    }

    /** Handles a message. The sender is not necessarily a member. */
    public void receive(Envelope e, long now) {
        if (e.sender().equals(self.incarnation())) {
            return;
        }
        peers.recordAddress(e.sender(), e.senderAddress());
        levels.onMessage(e.sender(), e.senderAddress());
        if (e.clusterId() != null && cluster.id() == null) {
            discovery.onClusterFound(e.clusterId());
        } else if (filter.revealsSecondCluster(e)) {
            voters.problems.onOtherCluster(e, now);
        }
        PeerMessage message = e.message();
        if (message instanceof Hello hello) {
            // A member may be probing for the level, or a leader may be about to add this node.
            if (e.clusterId() != null && (cluster.id() == null || e.clusterId().equals(cluster.id()))) {
                peers.send(e.senderAddress(), e.sender(), reports.current());
            }
            peers.send(e.senderAddress(), e.sender(), helloResponse(knows(e), hello.probedAddress()));
        } else if (message instanceof MemberReport report) {
            onReport(e, report, now);
        } else if (message instanceof PeerMessage.Damaged) {
            if (isFromMember(e)) {
                damage.onDamaged(e.sender(), now);
            }
        } else if (message instanceof MemberState state) {
            if (isFromMember(e)) {
                departure.onState(e.sender(), state);
                if (state.leaving()) {
                    health.recordLeaving(e.sender(), now);
                }
            }
        } else if (message instanceof VoterReport report) {
            if (isFromMember(e)) {
                voters.reports.onReport(e.sender(), report);
            }
        } else if (message instanceof LeaderReport report) {
            if (isFromMember(e) && filter.isForSelf(e) && report.term() >= consensus.term()) {
                voters.onLeaderReport(report);
            }
        } else if (message instanceof HelloResponse response) {
            onHelloResponse(e, response, now);
        } else if (message instanceof Admin request && filter.isForSelf(e)) {
            onAdminRequest(e.sender(), e.senderId(), e.senderAddress(), request, now);
        } else if (message instanceof AdminResponse response && filter.isForSelf(e)) {
            onAdminResponse(e.sender(), response, now);
        } else if (message instanceof InitialConfiguration initial && filter.isForSelf(e)) {
            Configuration first = InternalEntryCodec.decode(initial.configuration());
            if (first != null) {
                discovery.onInitialConfiguration(first, now);
            }
        } else if (message instanceof Presence presence && e.clusterId() != null) {
            if (filter.isOfOwnCluster(e, e.clusterId(), now)) {
                health.recordContact(e.sender(), presence.storageFull(), now);
                rejections.rejectIfRemoved(e);
            }
        } else if (e.clusterId() != null && filter.accepts(e, e.clusterId(), now)) {
            health.recordContact(e.sender(), now);
            replica.received(e.sender(), message);
        }
    }

    private boolean isFromMember(Envelope e) {
        return Objects.equals(e.clusterId(), cluster.id()) && consensus.member(e.sender()) != null;
    }

    private boolean isFromLeavingMember(Envelope e) {
        return Objects.equals(e.clusterId(), cluster.id())
                && consensus.leavingMembers().stream()
                        .anyMatch(m -> m.incarnation().equals(e.sender()));
    }

    private void onReport(Envelope e, MemberReport report, long now) {
        heaps.onReport(e.sender(), report.heapBytes());
        if (isFromMember(e)) {
            levels.onStated(e.sender(), report.formatLevel());
            damage.onReport(e.sender(), now);
            updateFormatLevels(consensus.configuration());
            changes.onReport(e.sender(), report.appliedIndex(), now);
            replica.received(e.sender(), report);
        } else if (isFromLeavingMember(e)) {
            levels.onStated(e.sender(), report.formatLevel());
        }
    }

    public void onPeerLost(UUID peer) {
        health.lost(peer);
        levels.onLost(peer);
        changes.onPeerLost(peer);
    }

    /** Whether this cluster has a member with the sender's name and address. */
    private boolean knows(Envelope e) {
        Configuration configuration = consensus.configuration();
        return configuration != null
                && configuration.members().stream()
                        .anyMatch(m -> !m.incarnation().equals(self.incarnation())
                                && m.id().equals(e.senderId())
                                && m.raftAddress().equals(e.senderAddress()));
    }

    private HelloResponse helloResponse(boolean knowsRequester, String probedAddress) {
        UUID leader = consensus.leader();
        Member leading = leader == null ? null : consensus.member(leader);
        return new HelloResponse(
                self.name(),
                self.raftAddress(),
                self.httpAddress(),
                cluster.id(),
                knowsRequester,
                leading == null ? "" : leading.id(),
                leading == null ? "" : leading.raftAddress(),
                probedAddress);
    }

    private void onHelloResponse(Envelope e, HelloResponse response, long now) {
        String objection = filter.checkRecoveryConflict(e, response);
        if (objection != null) {
            replica.fatal(new IllegalStateException(objection));
            return;
        }
        if (filter.isClaim(e, response)) {
            MembershipException conflict = filter.resolveClaim(e, response);
            if (conflict != null) {
                replica.fatal(conflict);
            }
            return;
        }
        String leftBehind = filter.checkLeftBehind(consensus.configuration(), e, response);
        if (leftBehind != null && consensus.leader() == null) {
            replica.fatal(new IllegalStateException(leftBehind));
            return;
        }
        if ((consensus.leader() == null || cluster.leaving())
                && !response.leaderRaftAddress().isEmpty()
                && Objects.equals(response.clusterId(), cluster.id())) {
            // The leader may be newer than all members that this node knows, and may not know this node's address. If
            // it has removed this node, it responds with that.
            peers.send(response.leaderRaftAddress(), null, new Presence(health.isDiskFull(self.incarnation(), now)));
        }
        discovery.onHelloResponse(e.sender(), response, now);
        changes.onHelloResponse(e.sender(), response, now);
    }

    /** Bootstraps a cluster with the configuration {@code first}. Durable when this returns. */
    private void bootstrap(Configuration first, long now) {
        Consensus.bootstrap(log, first, 0);
        log.sync();
        cluster.onBootstrapped(first.clusterId());
        consensus.restart(now);
        replica.onBootstrapped();
    }

    private boolean isLeader() {
        return consensus.role() == RaftRole.LEADER;
    }

    /** Handles a join or removal request. Members send theirs to the leader; this node relays those of non-members. */
    private void onAdminRequest(UUID from, String id, String replyTo, Admin request, long now) {
        boolean joinsItself = request.kind() == Admin.Kind.JOIN && request.id().equals(id);
        if (peers.areAuthenticated() && consensus.member(from) == null && !joinsItself) {
            String rejection =
                    id + " is not a member, and so can only join itself: send other requests through a member";
            peers.send(replyTo, from, new AdminResponse(request.requestId(), AdminResponse.Status.CONFLICT, rejection));
            return;
        }
        if (isLeader() || consensus.member(from) != null) {
            changes.onRequest(from, replyTo, request, now);
            return;
        }
        var key = new RelayedRequest(from, request.requestId(), request.raftAddress());
        if (!relayed.add(key)) {
            return; // a retry: the response is sent when the first attempt completes
        }
        CompletableFuture<JoinOutcome> outcome = new CompletableFuture<>();
        long deadline = now + TimeUnit.MILLISECONDS.toNanos(request.timeoutMillis());
        var unused = outcome.whenComplete((done, failure) -> {
            relayed.remove(key);
            peers.send(replyTo, from, MembershipRequests.toResponse(request.requestId(), done, failure));
        });
        requests.add(request.kind(), request.id(), request.raftAddress(), request.force(), outcome, deadline, now);
    }

    private void onAdminResponse(UUID from, AdminResponse response, long now) {
        if (response.requestId() == MembershipRequests.SELF_JOIN_REQUEST_ID) {
            if (response.outcome() == AdminResponse.Status.UNKNOWN_MEMBER) {
                removedBy = from;
                consensus.postponeElection(now);
                if (voters.isEnabled()) { // the leader repeats its notice every second, until this node is back
                    peers.send(from, MembershipRequests.selfJoin(self));
                    return;
                }
            }
            cluster.onJoinResponse(response, now);
        } else {
            requests.onResponse(response);
        }
    }

    /** Returns the leader. A removed node no longer learns it from the consensus module. */
    private @Nullable UUID leader() {
        UUID leader = consensus.leader();
        return removedBy != null && (leader == null || cluster.leaving()) ? removedBy : leader;
    }

    private void sendToLeader(Admin request, long now) {
        UUID leader = leader();
        if (self.incarnation().equals(leader)) {
            changes.onRequest(self.incarnation(), self.raftAddress(), request, now);
        } else if (leader != null) {
            peers.send(leader, request);
        }
    }

    private void greetJoiner(String raftAddress, long now) {
        peers.allow(raftAddress);
        sendHello(raftAddress, now);
    }

    private void sendHello(String raftAddress, long now) {
        if (raftAddress.equals(self.raftAddress())) {
            changes.onHelloResponse(self.incarnation(), helloResponse(false, raftAddress), now);
        } else {
            peers.send(raftAddress, null, new Hello(raftAddress));
        }
    }

    private void respond(UUID requester, String raftAddress, AdminResponse response) {
        if (self.incarnation().equals(requester)) {
            requests.onResponse(response);
        } else {
            peers.send(raftAddress, requester, response);
        }
    }

    private void sendReport(Member member, LeaderReport report) {
        if (member.incarnation().equals(self.incarnation())) {
            voters.onLeaderReport(report);
        } else {
            peers.send(member.incarnation(), member, report);
        }
    }

    /** If this member has a new address, announces it to the leader until the configuration contains it. */
    private void announceMove(long now) {
        Member me = consensus.member(self.incarnation());
        boolean moved = me != null
                && !(me.raftAddress().equals(self.raftAddress())
                        && me.httpAddress().equals(self.httpAddress()));
        moving = moved || (moving && !consensus.configurationCommitted());
        if (moved && consensus.leader() != null && (!announced || now - announcedAt >= MOVE_NANOS)) {
            announced = true;
            announcedAt = now;
            requests.add(
                    Admin.Kind.JOIN,
                    self.name(),
                    self.raftAddress(),
                    false,
                    new CompletableFuture<>(),
                    now + MOVE_NANOS,
                    now);
        }
    }

    /**
     * Whether this member has a new address that the cluster has not recorded. If another member moved now, the two
     * would not find each other. Thread-safe.
     */
    public boolean isMoving() {
        return moving;
    }

    /** Called when the latest configuration has changed or was committed. */
    public void configurationChanged(Configuration newest) {
        removedBy = newest.member(self.incarnation()) == null ? removedBy : null;
        cluster.configurationChanged(newest);
        updateFormatLevels(newest);
        updatePeerIds();
        replica.membersChanged();
    }

    /** Called when the known leader has changed, possibly to none. */
    public void leaderChanged() {
        updatePeerIds();
    }

    public void onLeadershipLost() {
        changes.onLeadershipLost();
    }

    private void updatePeerIds() {
        Configuration configuration = consensus.configuration();
        if (configuration != null) {
            Map<UUID, String> peersNow = new HashMap<>();
            UUID leader = consensus.leader();
            if (leader != null) {
                peersNow.put(leader, "");
            }
            consensus.leavingMembers().forEach(m -> peersNow.put(m.incarnation(), m.id()));
            configuration.members().forEach(m -> peersNow.put(m.incarnation(), m.id()));
            peerIds = peersNow;
        }
    }

    /**
     * Whether that server is the leader or a member, even one whose removal is not committed yet; true while no members are known.
     * Thread-safe.
     */
    public boolean isPeer(UUID server) {
        Map<UUID, String> members = peerIds;
        return members == null || members.containsKey(server);
    }

    /** Returns the id of a member, or null if it is unknown. Thread-safe. */
    public @Nullable String idOf(UUID server) {
        Map<UUID, String> members = peerIds;
        String id = members == null ? null : members.get(server);
        return id == null || id.isEmpty() ? null : id;
    }

    /** Returns the highest level that may be proposed, because every member can read it. Thread-safe. */
    public int formatLevel() {
        return formats.common();
    }

    public FormatLevels formatLevels() {
        return formats;
    }

    public void appliedLevel(int level) {
        formats.onApplied(level);
    }

    public void send(UUID to, PeerMessage message) {
        peers.send(to, message);
    }

    /**
     * Sends to a server that may not be a member yet.
     *
     * @param record its record, for its address; used if no message from it arrived yet
     */
    public void send(UUID to, @Nullable Member record, PeerMessage message) {
        peers.send(to, record, message);
    }

    /** The name of a member, or the incarnation if it is not a member. */
    public String nameOf(UUID incarnation) {
        Member member = consensus.member(incarnation);
        return member == null ? incarnation.toString() : member.id();
    }

    /** Returns the exception for calls to this member after its removal. */
    public NoLeaderException removedException() {
        return removedException(self.name(), Objects.requireNonNull(consensus.configuration()), consensus.leader());
    }

    /**
     * Returns the exception for calls to a removed node. They fail immediately, because the node does not rejoin
     * automatically.
     */
    public static NoLeaderException removedException(String node, Configuration members, @Nullable UUID leaderId) {
        Member leader = leaderId == null ? null : members.member(leaderId);
        String successors = (leader == null ? members.voters() : List.of(leader))
                .stream()
                        .map(m -> m.id() + " (" + (m.httpAddress().isEmpty() ? m.raftAddress() : m.httpAddress()) + ")")
                        .collect(Collectors.joining(" or "));
        return new NoLeaderException(
                ErrorCause.of(ErrorCode.REMOVED),
                "not applied: " + node + " was removed from its cluster; try " + successors + ", or join it again");
    }
}
