package io.raftqueue.internal.membership;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.consensus.Configuration;
import io.raftqueue.internal.consensus.Consensus;
import io.raftqueue.internal.consensus.InternalEntryCodec;
import io.raftqueue.internal.consensus.Member;
import io.raftqueue.internal.net.PeerMessage.Admin;
import io.raftqueue.internal.net.PeerMessage.Hello;
import io.raftqueue.internal.net.PeerMessage.HelloAnswer;
import io.raftqueue.internal.net.PeerMessage.InitialConfiguration;
import java.util.ArrayList;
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
    private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long JOIN_MILLIS = TimeUnit.SECONDS.toMillis(10);
    /**
     * For this long, a node without data follows only its startup settings. After that it also joins a cluster that
     * knows it: a cluster contacts its members every second.
     */
    private static final long AS_TOLD_NANOS = TimeUnit.SECONDS.toNanos(3);
    /** Bootstrapping needs responses newer than this. A cluster without a leader is reported after this time. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private record Heard(UUID incarnation, HelloAnswer answer, long at) {}

    private final LocalNode self;
    private final Consensus consensus;
    private final ClusterIdentity cluster;
    private final Peers peers;
    private final Supplier<UUID> uuids;
    private final BiConsumer<Configuration, Long> found;
    /** The names of the other members of a static membership, by address. */
    private final Map<String, String> others = new TreeMap<>();

    private final Map<String, Heard> heard = new TreeMap<>();
    /** Descriptions of unexpected nodes, by address. */
    private final Map<String, String> strangers = new TreeMap<>();

    /** Whether a node of the static membership is in a cluster, and was asked to add this one. */
    private boolean joining;

    /** The Raft address of the member through which this node joins; null if none was given. */
    private @Nullable String through;

    private long pause = FIRST_PAUSE_NANOS;
    private long triedAt;
    private boolean tried;
    /** When discovery started. */
    private long since;
    /** When this node last knew a leader, or started. */
    private long ledAt;

    /**
     * @param bootstrap bootstraps a cluster with the given configuration, at the given time
     */
    Discovery(
            LocalNode self,
            Consensus consensus,
            ClusterIdentity cluster,
            Peers peers,
            Supplier<UUID> uuids,
            BiConsumer<Configuration, Long> found) {
        this.self = self;
        this.consensus = consensus;
        this.cluster = cluster;
        this.peers = peers;
        this.uuids = uuids;
        this.found = found;
        this.through = self.begin() instanceof Begin.Join join ? join.raftAddress() : null;
        if (self.begin() instanceof Begin.Members fixed) {
            for (String member : fixed.members()) {
                int equals = member.indexOf('=');
                if (!member.substring(0, equals).equals(self.name())) {
                    others.put(member.substring(equals + 1), member.substring(0, equals));
                }
            }
        }
    }

    void tick(long now) {
        boolean leaderless =
                isMemberWithoutLeader() || cluster.leaving(); // a removed node is not notified of new leaders
        ledAt = leaderless && tried ? ledAt : now;
        if (cluster.settled(now) && !leaderless) {
            strangers.clear();
            return;
        }
        if (tried && now - triedAt < pause) {
            foundWithOthers(now);
            return;
        }
        pause = tried ? Math.min(MAX_PAUSE_NANOS, pause * 2) : FIRST_PAUSE_NANOS;
        since = tried ? since : now;
        tried = true;
        triedAt = now;
        if (leaderless) {
            lookForMembers();
        }
        if (!cluster.settled(now)) {
            foundOrJoin(now);
        }
    }

    private boolean isMemberWithoutLeader() {
        return consensus.member(self.incarnation()) != null && consensus.leader() == null;
    }

    /**
     * Searches for the other members when there is no leader, because they may all have new addresses. Tries the
     * addresses from the startup settings and from the latest configuration. A member that receives the message learns
     * this node's address, and responds.
     */
    private void lookForMembers() {
        Set<String> addresses = new TreeSet<>(others.keySet());
        if (self.begin() instanceof Begin.Join join) {
            addresses.add(join.raftAddress());
        }
        Configuration configuration = consensus.configuration();
        if (configuration != null) {
            configuration.members().forEach(member -> addresses.add(member.raftAddress()));
        }
        addresses.remove(self.raftAddress());
        addresses.forEach(this::hello);
    }

    private void hello(String raftAddress) {
        peers.send(raftAddress, null, new Hello(raftAddress));
    }

    private void foundOrJoin(long now) {
        Begin begin = self.begin();
        heard.values().removeIf(h -> now - h.at() >= PATIENCE_NANOS); // it may have another disk by now
        if (begin instanceof Begin.Standalone || begin instanceof Begin.Bootstrap) {
            if (cluster.id() == null) {
                found.accept(new Configuration(uuids.get(), List.of(self.asVoter())), now);
            }
        } else if (begin instanceof Begin.Join join) {
            if (!cluster.turnedAway()) {
                askToJoin(join.raftAddress());
            }
        } else if (begin instanceof Begin.Members) {
            others.keySet().forEach(this::hello);
            foundWithOthers(now);
        }
    }

    /** Requests to join through the given member, on an operator's command. Also works for a removed node. */
    void askToJoin(String raftAddress, long now) {
        if (!cluster.settled(now) || cluster.leaving()) {
            through = raftAddress;
            askToJoin(raftAddress);
        }
    }

    /** Asks the node at this address to add this one. */
    private void askToJoin(String raftAddress) {
        peers.send(
                raftAddress,
                null,
                new Admin(
                        MembershipRequests.BY_NEWCOMER,
                        Admin.Kind.JOIN,
                        self.name(),
                        self.raftAddress(),
                        false,
                        JOIN_MILLIS));
    }

    /** Handles another node's name and cluster. */
    void heard(UUID who, HelloAnswer answer, long now) {
        if (isMemberWithoutLeader()) {
            heardInsteadOfMember(who, answer, now);
        }
        if (cluster.settled(now)) {
            return;
        }
        String expected = others.get(answer.raftAddress());
        boolean asListed = answer.id().equals(expected);
        // The listed members may have been replaced since, or have moved. Their cluster still knows this node.
        boolean knows = answer.knowsAsker() && (self.begin() instanceof Begin.Members || now - since >= AS_TOLD_NANOS);
        if (answer.clusterId() != null && (asListed || knows)) {
            heard.put(answer.raftAddress(), new Heard(who, answer, now));
            goHome(answer, now);
        } else if (expected != null && !asListed) {
            strangers.put(answer.raftAddress(), stranger(expected, answer));
            cluster.stayOutside(String.join("; ", strangers.values()), now);
        } else if (asListed && cluster.id() == null) { // otherwise the other node will join this node's cluster
            heard.put(answer.raftAddress(), new Heard(who, answer, now));
            foundWithOthers(now);
        }
    }

    private boolean isFounder() {
        return others.values().stream().allMatch(other -> self.name().compareTo(other) < 0);
    }

    private void goHome(HelloAnswer answer, long now) {
        joining = true;
        askToJoin(answer.raftAddress());
        if (answer.leaderId().isEmpty() && now - since >= PATIENCE_NANOS) {
            cluster.stayOutside(
                    "cluster " + ClusterIdentity.brief(answer.clusterId())
                            + ", to which this node belongs, has no leader: start its members, each with "
                            + "its own directory; to start a new cluster, stop them all",
                    now);
        }
    }

    /** Detects a different disk or cluster at a member's address, while this member is searching for a leader. */
    private void heardInsteadOfMember(UUID who, HelloAnswer answer, long now) {
        Configuration configuration = consensus.configuration();
        Member missing = configuration == null
                ? null
                : configuration.members().stream()
                        .filter(m -> m.raftAddress().equals(answer.raftAddress()))
                        .findFirst()
                        .orElse(null);
        String wrong = missing == null ? null : wrongDirectory(missing, who, answer, now);
        if (wrong == null) {
            strangers.remove(answer.raftAddress());
            return;
        }
        strangers.put(answer.raftAddress(), answer.id() + " at " + answer.raftAddress() + wrong);
        cluster.stayOutside(String.join("; ", strangers.values()), now);
    }

    private @Nullable String wrongDirectory(Member missing, UUID who, HelloAnswer answer, long now) {
        UUID its = answer.clusterId();
        boolean same = missing.incarnation().equals(who);
        String remedy = "start " + missing.id() + " with its own directory, or with a copy of it";
        if (its == null) {
            return same ? null : " has no data, and waits for a majority of the others: start them, or " + remedy;
        }
        if (!its.equals(cluster.id())) {
            return " is in cluster " + ClusterIdentity.brief(its) + ", not in " + ClusterIdentity.brief(cluster.id())
                    + ", whose data this node has: " + remedy
                    + "; only if the other cluster replaced it, start this node with an empty one";
        }
        // This node may be the one that is behind: then the other one soon becomes leader.
        boolean lasts = now - ledAt >= PATIENCE_NANOS;
        return same || !lasts || consensus.member(who) != null || !missing.id().equals(answer.id())
                ? null
                : " has no vote, because this is not the directory that it had as a member: start the "
                        + "others, or restore a newer backup of " + missing.id() + ", or one of another member";
    }

    /** Describes the nodes that this one is waiting for to get into a cluster; null if none is known. */
    @Nullable
    String awaited() {
        if (through != null && cluster.id() == null) {
            return "a member at " + through + trouble(through)
                    + " to add this node; if it no longer exists, join through another one";
        }
        if (joining || !(self.begin() instanceof Begin.Members) || consensus.configuration() != null) {
            return null;
        }
        Map<String, String> missing = new TreeMap<>(others);
        missing.keySet().removeAll(heard.keySet());
        if (!missing.isEmpty()) {
            return named(missing);
        }
        if (isFounder()) {
            return "contact from an older cluster, for a second";
        }
        Map<String, String> founder = new TreeMap<>(others);
        founder.values().removeIf(name -> !name.equals(Collections.min(others.values())));
        return named(founder) + " to bootstrap it, which needs a response from each node";
    }

    /** Describes why the address is unreachable: an unknown host, a refused connection, or no response. */
    private String trouble(String raftAddress) {
        String trouble = peers.trouble(raftAddress);
        return trouble == null ? "" : " (" + trouble + ")";
    }

    private String named(Map<String, String> nodes) {
        return nodes.entrySet().stream()
                .map(node -> node.getValue() + " at " + node.getKey() + trouble(node.getKey()))
                .sorted()
                .collect(Collectors.joining(", "));
    }

    private static String stranger(String expected, HelloAnswer answer) {
        String mismatch =
                "-members has " + expected + " at " + answer.raftAddress() + ", but " + answer.id() + " is there";
        return answer.clusterId() == null
                ? mismatch + ": correct -members, or the id of that node"
                : mismatch + ", in cluster " + ClusterIdentity.brief(answer.clusterId())
                        + ", which does not know this node: correct -members, or join that cluster with -paddr="
                        + (answer.httpAddress().isEmpty() ? answer.raftAddress() : answer.httpAddress());
    }

    /** Bootstraps the cluster if all conditions are met. */
    private void foundWithOthers(long now) {
        boolean allEmpty = heard.keySet().equals(others.keySet())
                && heard.values().stream().allMatch(h -> h.answer().clusterId() == null);
        if (!allEmpty) {
            cluster.listenAnew(); // an older cluster may come up together with the last of them
        }
        boolean mayFound = self.begin() instanceof Begin.Members && isFounder() && cluster.id() == null;
        if (!mayFound || !cluster.listenedLongEnough()) {
            return;
        }
        List<Member> members = new ArrayList<>();
        members.add(self.asVoter());
        heard.forEach((address, h) -> members.add(
                new Member(h.answer().id(), h.incarnation(), address, h.answer().httpAddress(), true)));
        Configuration first = new Configuration(uuids.get(), members);
        found.accept(first, now);
        // If this message is lost, the consensus module still replicates the entry to every member.
        others.keySet()
                .forEach(address ->
                        peers.send(address, null, new InitialConfiguration(InternalEntryCodec.encode(first))));
    }

    /** Handles the initial configuration from the member that bootstrapped the static membership. */
    void founded(Configuration first, long now) {
        Member me = first.member(self.incarnation());
        if (cluster.id() == null
                && self.begin() instanceof Begin.Members
                && self.asVoter().equals(me)) {
            found.accept(first, now);
        }
    }
}
