package io.raftqueue.internal.membership;

import io.raftqueue.JoinOutcome;
import io.raftqueue.MembershipException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.internal.consensus.Configuration;
import io.raftqueue.internal.consensus.Consensus;
import io.raftqueue.internal.consensus.InternalEntryCodec;
import io.raftqueue.internal.consensus.Member;
import io.raftqueue.internal.consensus.RaftRole;
import io.raftqueue.internal.log.SegmentedLog;
import io.raftqueue.internal.net.PeerMessage;
import io.raftqueue.internal.net.PeerMessage.Admin;
import io.raftqueue.internal.net.PeerMessage.AdminAnswer;
import io.raftqueue.internal.net.PeerMessage.Envelope;
import io.raftqueue.internal.net.PeerMessage.Hello;
import io.raftqueue.internal.net.PeerMessage.HelloAnswer;
import io.raftqueue.internal.net.PeerMessage.InitialConfiguration;
import io.raftqueue.internal.net.PeerMessage.Presence;
import io.raftqueue.internal.net.PeerNetwork;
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
        void founded();

        void membersChanged();

        /** Reports a fatal error, whose message is meant for operators: the node must stop. */
        void fatal(RuntimeException cause);

        long appliedIndex();

        boolean storesNothing();
    }

    private final LocalNode self;
    private final Consensus consensus;
    private final SegmentedLog log;
    private final Replica replica;
    private final ClusterIdentity cluster;
    private final Peers peers;
    private final PeerHealth health;
    private final Reach reach;
    private final MessageFilter filter;
    private final Discovery discovery;
    private final MembershipRequests requests;
    private final MembershipChanges changes;
    private final FormatLevels formats;
    private final Refusals refusals;
    /** A request that this node relays to the leader on behalf of a non-member. */
    private record PassedOn(UUID from, long requestId, String raftAddress) {}

    private final Set<PassedOn> passedOn = new HashSet<>();

    /**
     * The ids of the members of the latest configuration and of the leader (empty if it is not among them); null until
     * there is a configuration.
     */
    private volatile @Nullable Map<UUID, String> known;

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
        this.reach = new Reach(consensus, health, peers);
        this.filter = new MessageFilter(self, cluster, peers);
        this.discovery = new Discovery(self, consensus, cluster, peers, uuids, this::found);
        this.requests =
                new MembershipRequests(firstRequestId, consensus, () -> leader() != null, this::toLeader, state);
        this.changes = new MembershipChanges(self, consensus, this::hello, this::answer, reach);
        this.formats = new FormatLevels(self.incarnation());
        this.refusals = new Refusals(consensus, peers);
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
    public @Nullable String obstacle() {
        String refusal = cluster.refusal();
        String awaited = discovery.awaited();
        return refusal != null || awaited == null ? refusal : "in no cluster yet: waiting for " + awaited;
    }

    public Refusals refusals() {
        return refusals;
    }

    public PeerHealth health() {
        return health;
    }

    public Reach reach() {
        return reach;
    }

    /** Returns the joins and removals requested through this node. */
    public MembershipRequests requests() {
        return requests;
    }

    /** Runs discovery, and advances joins and removals. Call it regularly. */
    public void tick(long now) {
        cluster.tick(now);
        cluster.left().forEach(member -> hello(member.raftAddress(), now));
        reach.tick(now);
        discovery.tick(now);
        requests.tick(now);
        changes.tick(now);
    }

    /** Asks the member at this Raft address to add this node, unless it is a voter. */
    public void askToJoin(String raftAddress, long now) {
        discovery.askToJoin(raftAddress, now);
    }

    /** Periodically announces to the other members that this node is up, and whether its disk is nearly full. */
    public void tell(boolean storageFull, long now) {
        health.tick(consensus.configuration(), storageFull, now);
        announceMove(now);
        formats.update(consensus.configuration(), peers::formatLevel);
    }

    /** Handles a message. The sender is not necessarily a member. */
    public void receive(Envelope e, long now) {
        if (e.sender().equals(self.incarnation())) {
            return;
        }
        peers.heard(e.sender(), e.senderAddress());
        PeerMessage message = e.message();
        if (message instanceof Hello hello) {
            peers.send(e.senderAddress(), e.sender(), introduction(knows(e), hello.asked()));
        } else if (message instanceof HelloAnswer answer) {
            introduced(e, answer, now);
        } else if (message instanceof Admin request && filter.isForSelf(e)) {
            asked(e.sender(), e.senderId(), e.senderAddress(), request, now);
        } else if (message instanceof AdminAnswer answer && filter.isForSelf(e)) {
            answered(e.sender(), answer, now);
        } else if (message instanceof InitialConfiguration initial && filter.isForSelf(e)) {
            Configuration first = InternalEntryCodec.decode(initial.configuration());
            if (first != null) {
                discovery.founded(first, now);
            }
        } else if (message instanceof Presence presence && e.clusterId() != null) {
            if (filter.isOfOwnCluster(e, e.clusterId(), now)) {
                health.heard(e.sender(), presence.storageFull(), now);
                refusals.removed(e);
            }
        } else if (e.clusterId() != null && filter.passes(e, e.clusterId(), now)) {
            health.heard(e.sender(), now);
            replica.received(e.sender(), message);
        }
    }

    public void lost(UUID peer) {
        health.lost(peer);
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

    private HelloAnswer introduction(boolean knowsAsker, String asked) {
        UUID leader = consensus.leader();
        Member leading = leader == null ? null : consensus.member(leader);
        return new HelloAnswer(
                self.name(),
                self.raftAddress(),
                self.httpAddress(),
                cluster.id(),
                knowsAsker,
                leading == null ? "" : leading.id(),
                leading == null ? "" : leading.raftAddress(),
                asked);
    }

    private void introduced(Envelope e, HelloAnswer answer, long now) {
        String objection = filter.objection(e, answer);
        if (objection != null) {
            replica.fatal(new IllegalStateException(objection));
            return;
        }
        if (filter.isClaim(e, answer)) {
            MembershipException mistake = filter.claimed(e, answer);
            if (mistake != null) {
                replica.fatal(mistake);
            }
            return;
        }
        String leftBehind = filter.leftBehind(consensus.configuration(), e, answer);
        if (leftBehind != null && consensus.leader() == null) {
            replica.fatal(new IllegalStateException(leftBehind));
            return;
        }
        if ((consensus.leader() == null || cluster.leaving())
                && !answer.leaderRaftAddress().isEmpty()
                && Objects.equals(answer.clusterId(), cluster.id())) {
            // The leader may be newer than all members that this node knows, and may not know this node's address. If
            // it has removed this node, it responds with that.
            peers.send(answer.leaderRaftAddress(), null, new Presence(health.full(self.incarnation(), now)));
        }
        discovery.heard(e.sender(), answer, now);
        changes.heard(e.sender(), answer, now);
    }

    /** Bootstraps a cluster with the configuration {@code first}. Durable when this returns. */
    private void found(Configuration first, long now) {
        Consensus.bootstrap(log, first, 0);
        log.sync();
        cluster.founded(first.clusterId());
        consensus.restart(now);
        replica.founded();
    }

    private boolean leads() {
        return consensus.role() == RaftRole.LEADER;
    }

    /** Handles a join or removal request. Members send theirs to the leader; this node relays those of non-members. */
    private void asked(UUID from, String id, String replyTo, Admin request, long now) {
        boolean joinsItself = request.kind() == Admin.Kind.JOIN && request.id().equals(id);
        if (peers.areVerified() && consensus.member(from) == null && !joinsItself) {
            String refusal = id + " is not a member, and so can only join itself: send other requests through a member";
            peers.send(replyTo, from, new AdminAnswer(request.requestId(), AdminAnswer.Outcome.CONFLICT, refusal));
            return;
        }
        if (leads() || consensus.member(from) != null) {
            changes.requested(from, replyTo, request, now);
            return;
        }
        var one = new PassedOn(from, request.requestId(), request.raftAddress());
        if (!passedOn.add(one)) {
            return; // a retry: the response is sent when the first attempt completes
        }
        CompletableFuture<JoinOutcome> outcome = new CompletableFuture<>();
        long deadline = now + TimeUnit.MILLISECONDS.toNanos(request.timeoutMillis());
        var unused = outcome.whenComplete((done, failure) -> {
            passedOn.remove(one);
            peers.send(replyTo, from, MembershipRequests.answer(request.requestId(), done, failure));
        });
        requests.add(request.kind(), request.id(), request.raftAddress(), request.force(), outcome, deadline, now);
    }

    private void answered(UUID from, AdminAnswer answer, long now) {
        if (answer.requestId() == MembershipRequests.BY_NEWCOMER) {
            removedBy = answer.outcome() == AdminAnswer.Outcome.UNKNOWN_MEMBER ? from : removedBy;
            cluster.joinAnswered(answer, now);
        } else {
            requests.answered(answer);
        }
    }

    /** Returns the leader. A removed node no longer learns it from the consensus module. */
    private @Nullable UUID leader() {
        UUID leader = consensus.leader();
        return removedBy != null && (leader == null || cluster.leaving()) ? removedBy : leader;
    }

    private void toLeader(Admin request, long now) {
        UUID leader = leader();
        if (self.incarnation().equals(leader)) {
            changes.requested(self.incarnation(), self.raftAddress(), request, now);
        } else if (leader != null) {
            peers.send(leader, request);
        }
    }

    private void hello(String raftAddress, long now) {
        if (raftAddress.equals(self.raftAddress())) {
            changes.heard(self.incarnation(), introduction(false, raftAddress), now);
        } else {
            peers.send(raftAddress, null, new Hello(raftAddress));
        }
    }

    private void answer(UUID requester, String raftAddress, AdminAnswer answer) {
        if (self.incarnation().equals(requester)) {
            requests.answered(answer);
        } else {
            peers.send(raftAddress, requester, answer);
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
        formats.update(newest, peers::formatLevel);
        notePeers();
        replica.membersChanged();
    }

    /** Called when the known leader has changed, possibly to none. */
    public void leaderChanged() {
        notePeers();
    }

    public void deposed() {
        changes.deposed();
    }

    private void notePeers() {
        Configuration configuration = consensus.configuration();
        if (configuration != null) {
            Map<UUID, String> peersNow = new HashMap<>();
            UUID leader = consensus.leader();
            if (leader != null) {
                peersNow.put(leader, "");
            }
            configuration.members().forEach(m -> peersNow.put(m.incarnation(), m.id()));
            known = peersNow;
        }
    }

    /** Whether that server is a member or the leader; true while no members are known. Thread-safe. */
    public boolean isPeer(UUID server) {
        Map<UUID, String> members = known;
        return members == null || members.containsKey(server);
    }

    /** Returns the id of a member, or null if it is unknown. Thread-safe. */
    public @Nullable String idOf(UUID server) {
        Map<UUID, String> members = known;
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
        formats.applied(level);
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

    /**
     * Returns the exception for calls to a removed node. They fail immediately, because the node does not rejoin
     * automatically.
     */
    public static NoLeaderException removal(String node, Configuration members, @Nullable UUID leaderId) {
        Member leader = leaderId == null ? null : members.member(leaderId);
        String successors = (leader == null ? members.voters() : List.of(leader))
                .stream()
                        .map(m -> m.id() + " (" + (m.httpAddress().isEmpty() ? m.raftAddress() : m.httpAddress()) + ")")
                        .collect(Collectors.joining(" or "));
        return new NoLeaderException(
                "not applied: " + node + " was removed from its cluster; try " + successors + ", or join it again");
    }
}
