package io.raftqueue.internal.replica.offline;

import io.raftqueue.Tls;
import io.raftqueue.internal.consensus.Configuration;
import io.raftqueue.internal.consensus.Member;
import io.raftqueue.internal.log.DataDirectory;
import io.raftqueue.internal.log.LogException;
import io.raftqueue.internal.log.NodeIdentity;
import io.raftqueue.internal.log.disk.NioDirectory;
import io.raftqueue.internal.membership.ClusterIdentity;
import io.raftqueue.internal.net.PeerMessage.HelloAnswer;
import io.raftqueue.internal.queue.QueueFigures;
import io.raftqueue.internal.replica.offline.DirectorySummary.Peer;
import io.raftqueue.internal.replica.offline.OldMembers.Found;
import io.raftqueue.internal.text.HostPort;
import io.raftqueue.internal.tls.NodeTls;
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

    private DirectorySummary contents(StoppedReplica replica, Map<String, String> answers) {
        return new DirectorySummary(
                identity.name(),
                ClusterIdentity.brief(members.clusterId()),
                replica.lastTerm(),
                replica.lastIndex(),
                replica.state().allFigures().stream()
                        .mapToLong(QueueFigures::there)
                        .sum(),
                others(answers));
    }

    private List<Peer> others(Map<String, String> answers) {
        return others().stream()
                .map(each -> new Peer(each.id(), each.raftAddress(), answers.get(each.raftAddress())))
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
    public boolean run(@Nullable String raftAddress, @Nullable Tls tls, Predicate<DirectorySummary> sure)
            throws InterruptedException {
        if (identity.begins() || others().isEmpty()) {
            throw new IllegalStateException(identity.name() + " is the only member of its cluster"
                    + (identity.begins() ? " already" : "") + ": start it with its usual command line");
        }
        Map<String, Found> found = ask(raftAddress, tls);
        Map<String, String> answers = new TreeMap<>();
        found.forEach((address, who) -> answers.put(address, describe(who)));
        refuseIfAlive(found);
        DirectorySummary asked = new DirectorySummary(
                contents.id(),
                contents.cluster(),
                contents.lastTerm(),
                contents.lastIndex(),
                contents.messages(),
                others(answers));
        if (!sure.test(asked)) {
            return false;
        }
        try (DataDirectory own = DataDirectory.open(NioDirectory.open(directory), identity.name(), UUID::randomUUID)) {
            own.beginGeneration(UUID.randomUUID());
            return true;
        } catch (LogException | IOException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
    }

    private Map<String, Found> ask(@Nullable String raftAddress, @Nullable Tls tls) throws InterruptedException {
        Member self = members.member(identity.incarnation());
        String own = raftAddress != null ? raftAddress : self == null ? null : self.raftAddress();
        if (own == null) {
            throw new IllegalStateException(
                    "the directory does not record the Raft address of " + identity.name() + ": specify it");
        }
        List<String> addresses = others().stream().map(Member::raftAddress).toList();
        NodeTls certificates = tls == null ? null : NodeTls.ofMember(tls, identity.name());
        try {
            HostPort at = HostPort.parse("raftAddress", own, HostPort.Use.TO_REACH);
            return OldMembers.ask(identity.name(), at, addresses, certificates);
        } catch (IOException e) {
            throw new IllegalStateException(
                    "cannot contact the other members from " + own + " (" + e.getMessage()
                            + "): do this on the machine of " + identity.name()
                            + ", or give the Raft address that it has now",
                    e);
        } finally {
            if (certificates != null) {
                certificates.close();
            }
        }
    }

    /** Returns the member that responded, if it is still in this cluster. */
    private @Nullable Member member(@Nullable Found who) {
        UUID incarnation = who == null ? null : who.incarnation();
        HelloAnswer answer = who == null ? null : who.answer();
        boolean here = answer != null && members.clusterId().equals(answer.clusterId());
        return here && incarnation != null ? members.member(incarnation) : null;
    }

    private void refuseIfAlive(Map<String, Found> found) {
        List<String> alive = new ArrayList<>();
        List<String> unclear = new ArrayList<>();
        for (Member each : others()) {
            Found who = found.get(each.raftAddress());
            HelloAnswer answer = who == null ? null : who.answer();
            UUID its = answer == null ? null : answer.clusterId();
            if (its != null && !its.equals(members.clusterId()) && NodeIdentity.isOfGeneration(its)) {
                throw new IllegalStateException(each.id() + " at " + each.raftAddress()
                        + " was recovered already, and only one can be: move " + directory + " away, and start "
                        + identity.name()
                        + " with an empty directory; messages that only the old one has can be exported");
            }
            if (answer != null
                    && members.clusterId().equals(its)
                    && !answer.leaderId().isEmpty()) {
                throw new IllegalStateException("cluster " + contents.cluster() + " is alive, " + answer.leaderId()
                        + " leads it: start " + identity.name() + " with its usual command line");
            }
            if (who != null && answer == null) {
                unclear.add(each.id() + " at " + each.raftAddress()
                        + (who.trouble() == null ? "" : " (" + who.trouble() + ")"));
            } else if (each.voter() && each.equals(member(who))) {
                alive.add(each.id());
            }
        }
        if (!unclear.isEmpty()) {
            throw new IllegalStateException("something is listening for " + String.join(", ", unclear)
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

    private String describe(Found who) {
        if (who.answer() == null) {
            return "it does not identify itself";
        }
        return member(who) != null
                ? "it is running, and may have more data than this directory: stop it and compare"
                : "it is running without its old directory";
    }
}
