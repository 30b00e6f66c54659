package io.raftqueue.internal.engine.replica.offline;

import io.raftqueue.Tls;
import io.raftqueue.internal.base.text.ClusterId;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.tls.NodeTls;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.log.DataDirectory;
import io.raftqueue.internal.engine.log.LogException;
import io.raftqueue.internal.engine.log.NodeIdentity;
import io.raftqueue.internal.engine.log.StoredTransport;
import io.raftqueue.internal.engine.log.disk.NioDirectory;
import io.raftqueue.internal.engine.net.PeerMessage.HelloResponse;
import io.raftqueue.internal.engine.replica.offline.DirectorySummary.Peer;
import io.raftqueue.internal.engine.replica.offline.MemberProbe.ProbeResult;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Lets a surviving node continue alone after the permanent loss of a majority: see
 * {@link DataDirectory#beginGeneration}. It first checks that the majority really is lost.
 */
public final class Recovery {
    private final Path directory;
    private final NodeIdentity identity;
    private final Configuration members;
    private final DirectorySummary contents;

    private Recovery(Path directory, StoppedReplica replica) {
        this.directory = directory;
        this.identity = replica.stopped().identity();
        Configuration found = replica.members();
        if (found == null) {
            throw new IllegalStateException(directory + " holds no data of a cluster yet");
        }
        this.members = found;
        this.contents = contents(replica, Map.of());
    }

    /** Reads the directory of a stopped node. Throws an IllegalStateException with the cause and the remedy. */
    public static Recovery of(Path directory) {
        try (StoppedReplica replica = StoppedReplica.open(directory, false)) {
            return new Recovery(directory, replica);
        }
    }

    public DirectorySummary contents() {
        return contents;
    }

    private List<Member> others() {
        return members.members().stream()
                .filter(member -> !member.incarnation().equals(identity.incarnation()))
                .toList();
    }

    private DirectorySummary contents(StoppedReplica replica, Map<String, String> descriptions) {
        return new DirectorySummary(
                identity.name(),
                ClusterId.shortId(members.clusterId()),
                replica.lastTerm(),
                replica.lastIndex(),
                replica.allStats().stream()
                        .mapToLong(ReplicatedQueueStats::totalMessages)
                        .sum(),
                others(descriptions));
    }

    private List<Peer> others(Map<String, String> descriptions) {
        return others().stream()
                .map(peer -> new Peer(peer.id(), peer.raftAddress(), descriptions.get(peer.raftAddress())))
                .toList();
    }

    /**
     * Probes the other members, then starts a new cluster.
     *
     * @param raftAddress where the others reach this machine; null for the node's stored address
     * @param confirm called last; if it returns false, nothing is changed
     * @return the result of {@code confirm}
     * @throws IllegalStateException with the cause and the remedy
     */
    public boolean run(@Nullable String raftAddress, @Nullable Tls tls, Predicate<DirectorySummary> confirm)
            throws InterruptedException {
        if (identity.bootstrapPending() || others().isEmpty()) {
            throw new IllegalStateException(identity.name() + " is the only member of its cluster"
                    + (identity.bootstrapPending() ? " already" : "") + ": start it with its usual command line");
        }
        Map<String, ProbeResult> found = probeMembers(raftAddress, tls);
        Map<String, String> descriptions = new TreeMap<>();
        found.forEach((address, result) -> descriptions.put(address, describe(result)));
        checkMajorityLost(found);
        DirectorySummary summary = new DirectorySummary(
                contents.id(),
                contents.cluster(),
                contents.lastTerm(),
                contents.lastIndex(),
                contents.messages(),
                others(descriptions));
        if (!confirm.test(summary)) {
            return false;
        }
        try (DataDirectory local =
                DataDirectory.open(NioDirectory.open(directory), identity.name(), UUID::randomUUID)) {
            local.beginGeneration(UUID.randomUUID());
            return true;
        } catch (LogException | IOException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
    }

    private Map<String, ProbeResult> probeMembers(@Nullable String raftAddress, @Nullable Tls tls)
            throws InterruptedException {
        StoredTransport transport = transport();
        if (transport == StoredTransport.OWN_STACK) {
            throw new IllegalStateException(
                    "recover cannot look for the other members on your own JGroups stack: stop them all, start "
                            + identity.name()
                            + " once with -transport=jgroups and without that stack, stop it, and recover again");
        }
        Member self = members.member(identity.incarnation());
        String local = raftAddress != null ? raftAddress : self == null ? null : self.raftAddress();
        if (local == null) {
            throw new IllegalStateException(
                    "the directory does not record the Raft address of " + identity.name() + ": specify it");
        }
        List<String> addresses = others().stream().map(Member::raftAddress).toList();
        NodeTls certificates = tls == null ? null : NodeTls.ofMember(tls, identity.name());
        try {
            HostPort at = HostPort.parse("raftAddress", local, HostPort.Use.CONNECT);
            return MemberProbe.probe(transport, identity.name(), at, addresses, certificates);
        } catch (IOException e) {
            throw new IllegalStateException(
                    "cannot contact the other members from " + local + " (" + e.getMessage()
                            + "): do this on the machine of " + identity.name()
                            + ", or give the Raft address that it has now",
                    e);
        } finally {
            if (certificates != null) {
                certificates.close();
            }
        }
    }

    private StoredTransport transport() {
        try (NioDirectory disk = NioDirectory.open(directory)) {
            return DataDirectory.transportOf(disk);
        } catch (LogException | IOException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
    }

    /** Returns the member that responded, if it is still in this cluster. */
    private @Nullable Member member(@Nullable ProbeResult result) {
        UUID incarnation = result == null ? null : result.incarnation();
        HelloResponse response = result == null ? null : result.response();
        boolean sameCluster = response != null && members.clusterId().equals(response.clusterId());
        return sameCluster && incarnation != null ? members.member(incarnation) : null;
    }

    private void checkMajorityLost(Map<String, ProbeResult> found) {
        List<String> alive = new ArrayList<>();
        List<String> unidentified = new ArrayList<>();
        for (Member peer : others()) {
            ProbeResult result = found.get(peer.raftAddress());
            HelloResponse response = result == null ? null : result.response();
            UUID peerClusterId = response == null ? null : response.clusterId();
            if (peerClusterId != null
                    && !peerClusterId.equals(members.clusterId())
                    && NodeIdentity.isOfGeneration(peerClusterId)) {
                throw new IllegalStateException(peer.id() + " at " + peer.raftAddress()
                        + " was recovered already, and only one can be: move " + directory + " away, and start "
                        + identity.name()
                        + " with an empty directory; messages that only the old one has can be exported");
            }
            if (response != null
                    && members.clusterId().equals(peerClusterId)
                    && !response.leaderId().isEmpty()) {
                throw new IllegalStateException("cluster " + contents.cluster() + " is alive, " + response.leaderId()
                        + " leads it: start " + identity.name() + " with its usual command line");
            }
            if (result != null && response == null) {
                unidentified.add(peer.id() + " at " + peer.raftAddress()
                        + (result.problem() == null ? "" : " (" + result.problem() + ")"));
            } else if (peer.voter() && peer.equals(member(result))) {
                alive.add(peer.id());
            }
        }
        if (!unidentified.isEmpty()) {
            throw new IllegalStateException("something is listening for " + String.join(", ", unidentified)
                    + ", but does not identify itself: give the certificate of " + identity.name()
                    + " if the cluster uses TLS, or stop what runs there");
        }
        int votes = alive.size() + (members.isVoter(identity.incarnation()) ? 1 : 0);
        if (votes >= members.majority()) {
            throw new IllegalStateException(
                    "nothing is lost: " + String.join(" and ", alive) + (alive.size() == 1 ? " is" : " are")
                            + " there, and with " + identity.name() + " a majority: start " + identity.name()
                            + " with its usual command line");
        }
    }

    private String describe(ProbeResult result) {
        if (result.response() == null) {
            return "it does not identify itself";
        }
        return member(result) != null
                ? "it is running, and may have more data than this directory: stop it and compare"
                : "it is running without its old directory";
    }
}
