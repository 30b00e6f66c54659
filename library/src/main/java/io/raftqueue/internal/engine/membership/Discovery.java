package io.raftqueue.internal.engine.membership;

import io.raftqueue.ErrorCode;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.base.text.ClusterId;
import io.raftqueue.internal.base.text.NodeOption;
import io.raftqueue.internal.base.text.RecoveryAdvice;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.consensus.InternalEntryCodec;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.net.PeerMessage.Hello;
import io.raftqueue.internal.engine.net.PeerMessage.HelloResponse;
import io.raftqueue.internal.engine.net.PeerMessage.InitialConfiguration;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Gets a node with an empty directory into a cluster: it bootstraps one, asks a member to add it, or waits. With a
 * static membership, the member whose name sorts first bootstraps the cluster, once all others have reported empty
 * directories and no older cluster has contacted it (that cluster may have grown, and may run without any node of this
 * membership). So members that lost their disks do not bootstrap a second cluster. Owned by the Raft thread.
 */
final class Discovery {
    private static final long INITIAL_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long MAX_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(1);
    /**
     * For this long, a node without data follows only its startup settings. After that it also joins a cluster that
     * knows it: a cluster contacts its members every second.
     */
    private static final long CONFIGURED_ONLY_NANOS = TimeUnit.SECONDS.toNanos(3);
    /** Bootstrapping needs responses newer than this. A cluster without a leader is reported after this time. */
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long NON_MEMBER_PROBE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private record Contact(UUID incarnation, HelloResponse response, long at) {}

    private final LocalNode self;
    private final Consensus consensus;
    private final ClusterIdentity cluster;
    private final Peers peers;
    private final Supplier<UUID> uuids;
    private final BiConsumer<Configuration, Long> bootstrap;
    /** The names of the other members of a static membership, by address. */
    private final Map<String, String> others = new TreeMap<>();

    /** Whether the static membership includes this node. Otherwise it only says where to find the cluster. */
    private final boolean listed;

    private final Map<String, Contact> contacts = new TreeMap<>();
    /** The incarnation that last responded at each probed address. */
    private final Map<String, UUID> responders = Peers.mostRecent();
    /** Descriptions of unexpected nodes, by address. */
    private final Map<String, JoinProblem> unexpectedNodes = new TreeMap<>();

    /** Whether a node of the static membership is in a cluster, and was asked to add this one. */
    private boolean joining;

    /** The Raft address of the member through which this node joins; null if none was given. */
    private @Nullable String joinAddress;

    /** The addresses of the host through which this node joins, as of the last {@link #resolve}. */
    private List<String> resolved = List.of();

    /** Whether this attempt has asked one of {@link #resolved} to add this node. All of them would ask the same leader. */
    private boolean requested;

    /** A cluster of which this node has heard while it had none. It forbids bootstrapping, even if it goes silent. */
    private @Nullable UUID found;
    /** The sum of the backoffs, which unlike the clock does not grow while this node is stalled. */
    private long searchedNanos;

    private long backoffNanos = INITIAL_BACKOFF_NANOS;
    private long triedAt;
    private boolean tried;
    private @Nullable Long nonMembersProbedAt;
    /** When discovery started. */
    private long since;
    /** When this node last knew a leader, or started. */
    private long leaderSeenAt;

    /**
     * @param bootstrap bootstraps a cluster with the given configuration, at the given time
     */
    Discovery(
            LocalNode self,
            Consensus consensus,
            ClusterIdentity cluster,
            Peers peers,
            Supplier<UUID> uuids,
            BiConsumer<Configuration, Long> bootstrap) {
        this.self = self;
        this.consensus = consensus;
        this.cluster = cluster;
        this.peers = peers;
        this.uuids = uuids;
        this.bootstrap = bootstrap;
        this.joinAddress = self.begin() instanceof Begin.Join join ? join.raftAddress() : null;
        others.putAll(new MembersList(self.begin()).names());
        this.listed = others.values().removeIf(self.name()::equals);
    }

    void tick(long now) {
        boolean leaderless =
                isMemberWithoutLeader() || cluster.leaving(); // a removed node is not notified of new leaders
        leaderSeenAt = leaderless && tried ? leaderSeenAt : now;
        if (cluster.isSettled(now) && !leaderless) {
            unexpectedNodes.clear();
            probeNonMembers(now);
            return;
        }
        if (tried && now - triedAt < backoffNanos) {
            tryStaticBootstrap(now);
            return;
        }
        searchedNanos += tried ? backoffNanos : 0;
        backoffNanos = tried ? Math.min(MAX_BACKOFF_NANOS, backoffNanos * 2) : INITIAL_BACKOFF_NANOS;
        since = tried ? since : now;
        tried = true;
        triedAt = now;
        resolve();
        if (leaderless) {
            probeMembers();
        }
        if (!cluster.isSettled(now)) {
            bootstrapOrJoin(now);
        }
    }

    private void resolve() {
        if ((self.voters() > 0 || self.mayBootstrapAlone()) && self.begin() instanceof Begin.Join join) {
            resolved = peers.resolve(join.raftAddress());
            requested = false;
        }
    }

    /** Reveals a second cluster among the instances to both sides, see {@link MembershipProblems}. */
    private void probeNonMembers(long now) {
        Configuration configuration = consensus.configuration();
        boolean due = nonMembersProbedAt == null || now - nonMembersProbedAt >= NON_MEMBER_PROBE_NANOS;
        if (due && self.voters() > 0 && configuration != null) {
            nonMembersProbedAt = now;
            resolve();
            Set<String> addresses = new TreeSet<>(resolved.isEmpty() ? others.keySet() : resolved);
            // With TLS, a connection to another address of a member would replace the one that is in use.
            responders.keySet().retainAll(addresses);
            responders.values().removeIf(responder -> configuration.member(responder) == null);
            addresses.removeAll(responders.keySet());
            configuration.members().forEach(member -> addresses.remove(member.raftAddress()));
            addresses.forEach(this::sendHello);
        }
    }

    void onClusterFound(UUID clusterId) {
        found = clusterId;
    }

    private boolean isMemberWithoutLeader() {
        return consensus.member(self.incarnation()) != null && consensus.leader() == null;
    }

    /**
     * Searches for the other members when there is no leader, because they may all have new addresses. Tries the
     * addresses from the startup settings and from the latest configuration. A member that receives the message learns
     * this node's address, and responds.
     */
    private void probeMembers() {
        Set<String> addresses = new TreeSet<>(others.keySet());
        if (self.begin() instanceof Begin.Join join) {
            addresses.addAll(resolved.isEmpty() ? List.of(join.raftAddress()) : resolved);
        }
        Configuration configuration = consensus.configuration();
        if (configuration != null) {
            configuration.members().forEach(member -> addresses.add(member.raftAddress()));
        }
        addresses.remove(self.raftAddress());
        addresses.forEach(this::sendHello);
    }

    private void sendHello(String raftAddress) {
        peers.send(raftAddress, null, new Hello(raftAddress));
    }

    private void bootstrapOrJoin(long now) {
        Begin begin = self.begin();
        contacts.values().removeIf(h -> now - h.at() >= TIMEOUT_NANOS); // it may have another disk by now
        Duration search = found == null && cluster.id() == null ? self.bootstrapAfter() : null;
        if (begin instanceof Begin.Standalone
                || begin instanceof Begin.Bootstrap
                || (search != null && searchedNanos >= search.toNanos())) {
            if (cluster.id() == null) {
                bootstrap.accept(new Configuration(uuids.get(), List.of(self.asVoter())), now);
            }
        } else if (!resolved.isEmpty()) {
            resolved.forEach(this::sendHello);
        } else if (begin instanceof Begin.Join join) {
            if (!cluster.wasRemovedWhileJoining()) {
                requestJoin(join.raftAddress());
            }
        } else if (begin instanceof Begin.Members) {
            others.keySet().forEach(this::sendHello);
            tryStaticBootstrap(now);
        }
    }

    /** Requests to join through the given member, on an operator's command. Also works for a removed node. */
    void requestJoin(String raftAddress, long now) {
        if (!cluster.isSettled(now) || cluster.leaving()) {
            joinAddress = raftAddress;
            requestJoin(raftAddress);
        }
        sendHello(raftAddress); // the response names its cluster, and the leader, which may have removed this node
    }

    /** Returns the addresses through which this node tries to get into a cluster. */
    Collection<String> contactAddresses() {
        if (!resolved.isEmpty()) {
            return resolved;
        }
        return joinAddress == null ? others.keySet() : List.of(joinAddress);
    }

    /** Asks the node at this address to add this one. */
    private void requestJoin(String raftAddress) {
        peers.send(raftAddress, null, MembershipRequests.selfJoin(self));
    }

    /** Handles another node's name and cluster. */
    void onHelloResponse(UUID incarnation, HelloResponse response, long now) {
        responders.put(response.probedAddress(), incarnation);
        if (isMemberWithoutLeader()) {
            checkMemberIdentity(incarnation, response, now);
        }
        if (cluster.isSettled(now)) {
            return;
        }
        if (resolved.contains(response.probedAddress())) {
            // Other instances may be joining too, so only one that knows a leader can help.
            if (!requested && !response.leaderId().isEmpty() && !cluster.wasRemovedWhileJoining()) {
                requested = true;
                requestJoin(response.raftAddress());
            }
            return;
        }
        String expected = others.get(response.raftAddress());
        boolean asListed = response.id().equals(expected);
        // The listed members may have been replaced since, or have moved. Their cluster still knows this node.
        boolean knows = response.knowsRequester()
                && (self.begin() instanceof Begin.Members || now - since >= CONFIGURED_ONLY_NANOS);
        if (response.clusterId() != null && (asListed || knows)) {
            contacts.put(response.raftAddress(), new Contact(incarnation, response, now));
            joinExistingCluster(response, now);
        } else if (expected != null && !asListed) {
            unexpectedNodes.put(
                    response.raftAddress(),
                    new JoinProblem(ErrorCode.CONFLICT, describeUnexpected(expected, response)));
            cluster.setJoinProblem(JoinProblem.of(unexpectedNodes.values()), now);
        } else if (asListed && cluster.id() == null) { // otherwise the other node will join this node's cluster
            contacts.put(response.raftAddress(), new Contact(incarnation, response, now));
            tryStaticBootstrap(now);
        }
    }

    private boolean isBootstrapNode() {
        return listed && others.values().stream().allMatch(other -> self.name().compareTo(other) < 0);
    }

    private void joinExistingCluster(HelloResponse response, long now) {
        joining = true;
        requestJoin(response.raftAddress());
        // The advice below is for a node without data. The readiness of a standby names the missing voters instead.
        boolean standsBy = self.voters() > 0 && consensus.member(self.incarnation()) != null;
        if (response.leaderId().isEmpty() && now - since >= TIMEOUT_NANOS && !standsBy) {
            cluster.setJoinProblem(
                    new JoinProblem(
                            ErrorCode.NO_LEADER,
                            "cluster " + ClusterId.shortId(response.clusterId())
                                    + ", to which this node belongs, has no leader: start its members, each with "
                                    + "its own directory; if a majority of the directories is lost, "
                                    + RecoveryAdvice.STOP_ALL_NODES
                                    + " and run \"queue recover\" on a surviving one; to start a new cluster, stop them all"),
                    now);
        }
    }

    /** Detects a different disk or cluster at a member's address, while this member is searching for a leader. */
    private void checkMemberIdentity(UUID incarnation, HelloResponse response, long now) {
        Configuration configuration = consensus.configuration();
        Member missing = configuration == null
                ? null
                : configuration.members().stream()
                        .filter(m -> m.raftAddress().equals(response.raftAddress()))
                        .findFirst()
                        .orElse(null);
        String problem = missing == null ? null : wrongDirectory(missing, incarnation, response, now);
        if (problem == null) {
            unexpectedNodes.remove(response.raftAddress());
            return;
        }
        unexpectedNodes.put(
                response.raftAddress(),
                new JoinProblem(
                        ErrorCode.CONFLICT,
                        response.id() + " at " + response.raftAddress() + problem,
                        response.clusterId() == null ? List.of(response.id()) : List.of()));
        cluster.setJoinProblem(JoinProblem.of(unexpectedNodes.values()), now);
    }

    private @Nullable String wrongDirectory(Member missing, UUID incarnation, HelloResponse response, long now) {
        UUID peerClusterId = response.clusterId();
        boolean same = missing.incarnation().equals(incarnation);
        String remedy = "start " + missing.id() + " with its own directory, or with a copy of it";
        if (peerClusterId == null) {
            return same
                    ? null
                    : " has no data, and waits for a majority of the others: start them, or " + remedy
                            + " (if a majority of the directories is lost, see \"queue recover\")";
        }
        if (!peerClusterId.equals(cluster.id())) {
            return " is in cluster " + ClusterId.shortId(peerClusterId) + ", not in "
                    + ClusterId.shortId(cluster.id())
                    + ", whose data this node has: " + remedy
                    + "; only if the other cluster replaced it, start this node with an empty one";
        }
        // This node may be the one that is behind: then the other one soon becomes leader.
        boolean persistent = now - leaderSeenAt >= TIMEOUT_NANOS;
        return same
                        || !persistent
                        || consensus.member(incarnation) != null
                        || !missing.id().equals(response.id())
                ? null
                : " has no vote, because this is not the directory that it had as a member: start the "
                        + "others, or restore a newer backup of " + missing.id() + ", or one of another member";
    }

    /** Describes the nodes that this one is waiting for to get into a cluster; null if none is known. */
    @Nullable
    String describeAwaited() {
        if (found != null
                && joinAddress != null
                && cluster.id() == null
                && (self.voters() > 0 || !resolved.isEmpty())) {
            return "the leader of cluster " + ClusterId.shortId(found) + " to add this node through " + joinAddress
                    + "; if it has no leader, start its voters, each with its own directory; if a majority of the"
                    + " directories is lost, " + RecoveryAdvice.STOP_ALL_NODES
                    + " and run \"queue recover\" on a surviving one";
        }
        if (!resolved.isEmpty() && cluster.id() == null) {
            return "a member at " + joinAddress + " to add this node; tried "
                    + resolved.stream()
                            .map(address -> address + problemSuffix(address))
                            .collect(Collectors.joining(", "))
                    + (self.mayBootstrapAlone()
                            ? "; this node bootstraps a cluster if it finds none"
                            : "; if the cluster is new, start one separate instance that bootstraps it");
        }
        if (joinAddress != null && cluster.id() == null) {
            return "a member at " + joinAddress + problemSuffix(joinAddress)
                    + " to add this node; if it no longer exists, join through another one";
        }
        if (joining || !(self.begin() instanceof Begin.Members) || consensus.configuration() != null) {
            return null;
        }
        Map<String, String> missing = new TreeMap<>(others);
        missing.keySet().removeAll(contacts.keySet());
        if (!missing.isEmpty()) {
            return describeNodes(missing);
        }
        if (isBootstrapNode()) {
            return "contact from an older cluster, for a second";
        }
        Map<String, String> bootstrapNode = new TreeMap<>(others);
        bootstrapNode.values().removeIf(name -> !name.equals(Collections.min(others.values())));
        return describeNodes(bootstrapNode) + " to bootstrap it, which needs a response from each node";
    }

    /** Describes why the address is unreachable: an unknown host, a refused connection, or no response. */
    private String problemSuffix(String raftAddress) {
        String problem = peers.connectionProblem(raftAddress);
        return problem == null ? "" : " (" + problem + ")";
    }

    private String describeNodes(Map<String, String> nodes) {
        return nodes.entrySet().stream()
                .map(node -> node.getValue() + " at " + node.getKey() + problemSuffix(node.getKey()))
                .sorted()
                .collect(Collectors.joining(", "));
    }

    private static String describeUnexpected(String expected, HelloResponse response) {
        String mismatch = NodeOption.MEMBERS + " has " + expected + " at " + response.raftAddress() + ", but "
                + response.id() + " is there";
        return response.clusterId() == null
                ? mismatch + ": correct " + NodeOption.MEMBERS + ", or the id of that node"
                : mismatch + ", in cluster " + ClusterId.shortId(response.clusterId())
                        + ", which does not know this node: correct " + NodeOption.MEMBERS
                        + ", or join that cluster with "
                        + NodeOption.joinThrough(response.raftAddress(), response.httpAddress());
    }

    /** Bootstraps the cluster if all conditions are met. */
    private void tryStaticBootstrap(long now) {
        boolean allEmpty = contacts.keySet().equals(others.keySet())
                && contacts.values().stream().allMatch(h -> h.response().clusterId() == null);
        if (!allEmpty) {
            cluster.restartListening(); // an older cluster may come up together with the last of them
        }
        boolean mayBootstrap = self.begin() instanceof Begin.Members && isBootstrapNode() && cluster.id() == null;
        if (!mayBootstrap || !cluster.listenedLongEnough()) {
            return;
        }
        List<Member> members = new ArrayList<>();
        members.add(self.asVoter());
        contacts.forEach((address, h) -> members.add(new Member(
                h.response().id(), h.incarnation(), address, h.response().httpAddress(), true)));
        Configuration first = new Configuration(uuids.get(), members);
        bootstrap.accept(first, now);
        // If this message is lost, the consensus module still replicates the entry to every member.
        others.keySet()
                .forEach(address ->
                        peers.send(address, null, new InitialConfiguration(InternalEntryCodec.encode(first))));
    }

    /** Handles the initial configuration from the member that bootstrapped the static membership. */
    void onInitialConfiguration(Configuration first, long now) {
        Member me = first.member(self.incarnation());
        if (cluster.id() == null
                && self.begin() instanceof Begin.Members
                && self.asVoter().equals(me)) {
            bootstrap.accept(first, now);
        }
    }
}
