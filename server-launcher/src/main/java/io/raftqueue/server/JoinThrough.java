package io.raftqueue.server;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.MemberStatus;
import io.raftqueue.NodeListener;
import io.raftqueue.NodeStatus;
import io.raftqueue.RaftNode;
import io.raftqueue.Tls;
import io.raftqueue.internal.node.ReplicatedNode;
import io.raftqueue.internal.text.HostPort;
import io.raftqueue.server.client.Login;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.server.client.NodeClient.Answer;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Joins the cluster of the node at -paddr, retrying until this node is a voter. Waits indefinitely for that node to be
 * up and have a leader; only a rejection ends the attempt.
 */
final class JoinThrough implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(JoinThrough.class);

    /** Longer than the ten seconds that a node waits for a leader before it responds. */
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    private static final long FIRST_PAUSE_MILLIS = 100;
    private static final long LONGEST_PAUSE_MILLIS = 2_000;
    private static final long FIRST_LINE_SECONDS = 3;

    private final Settings settings;
    private final HostPort through;
    private final RaftNode node;
    private final boolean startedAsVoter;
    private final Consumer<String> refused;
    private NodeClient client;
    /** The fallback during a TLS migration, when only some nodes use TLS. */
    private @Nullable NodeClient other;

    private final long began = System.nanoTime();
    private long nextLineSeconds = FIRST_LINE_SECONDS;

    /**
     * @param startedAsVoter whether the node was already a voter at startup. If so, it does not join, because it may
     *     have been removed since
     * @param onRejected called once with a one-line reason if the node can never join
     */
    JoinThrough(Settings settings, HostPort through, RaftNode node, boolean startedAsVoter, Consumer<String> refused) {
        this.settings = settings;
        this.through = through;
        this.node = node;
        this.startedAsVoter = startedAsVoter;
        this.refused = refused;
        Login login = settings.protection().login();
        this.client = new NodeClient(TIMEOUT, login);
        Tls tls = settings.protection().tls();
        // No token: it would be sent in plaintext.
        this.other = tls != null && tls.prefers() ? new NodeClient(TIMEOUT) : null;
    }

    @Override
    public void run() {
        try {
            if (startedAsVoter) {
                refuseAnotherCluster();
            } else {
                join();
            }
        } catch (CommandFailure refusal) {
            refused.accept(CommandFailure.oneLine(refusal));
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }

    private void join() throws InterruptedException {
        if (through.equals(settings.advertisedHttp())) {
            throw refusal("that is this node itself: give -paddr the HTTP address of another node, or use -leader to"
                    + " start a new cluster");
        }
        // Stop as soon as the node has been a voter. It may be removed right afterwards, and must not rejoin.
        var in = new CountDownLatch(1);
        var membership = new NodeListener() {
            @Override
            public void membersChanged(List<MemberStatus> members) {
                if (isVoter(members)) {
                    in.countDown();
                }
            }
        };
        node.addListener(membership);
        try {
            long pause = 0;
            while (!isVoter(node.status()) && !node.status().failed() && !in.await(pause, TimeUnit.MILLISECONDS)) {
                String waitsFor = ask();
                if (!isVoter(node.status())) {
                    tell(waitsFor);
                }
                pause = Math.min(Math.max(2 * pause, FIRST_PAUSE_MILLIS), LONGEST_PAUSE_MILLIS);
            }
        } finally {
            node.removeListener(membership);
        }
    }

    /** Makes one join attempt. Returns what this node is waiting for, for the log. */
    private String ask() throws InterruptedException {
        Answer answer;
        try {
            if (settings.protection().tls() != null) {
                Optional<String> member = client.header(through, "/readyz", "Raft-Address");
                if (member.isPresent()) {
                    return askByRaft(member.get());
                } else if (other == null) {
                    return "it is not in a cluster yet";
                }
            }
            answer = client.post(through, "/join", settings.joinBody());
        } catch (IOException e) {
            speakOtherwise();
            return NodeClient.reason(e);
        }
        if (answer.wantsHttps()) {
            if (speakOtherwise()) {
                return "it accepts only https";
            }
            throw refusal("it requires https: start this node with -tls and a certificate from the same CA");
        }
        return switch (answer.status()) {
            case 201, 202 -> "accepted, catching up with the log";
            case 409 -> {
                if (anotherChangeRuns(answer)) {
                    yield answer.detail();
                }
                throw refusal(answer.detail());
            }
            case 400, 404, 405 ->
                throw refusal("it responded to POST /join with HTTP " + answer.status()
                        + ": -paddr must be the HTTP address of a RaftQueue node");
            case 401, 403 ->
                throw refusal(answer.detail() + "; pass the token with -token-file=FILE or in " + Login.TOKEN);
            default -> answer.detail();
        };
    }

    /** Switches between TLS and plaintext for the next attempt. Returns false if only one of them is allowed. */
    private boolean speakOtherwise() {
        if (other == null) {
            return false;
        }
        NodeClient tried = client;
        client = other;
        other = tried;
        return true;
    }

    /**
     * Requests the join over the Raft transport, where the node's certificate authenticates it and no token is needed.
     */
    private String askByRaft(String member) {
        ((ReplicatedNode) node).askToJoin(member);
        List<String> reasons = node.status().notReady();
        return reasons.isEmpty() ? "sent a join request to the member at " + member : String.join("; ", reasons);
    }

    private CommandFailure refusal(String why) {
        return CommandFailure.runtime(settings.id() + " cannot join through " + through + ": " + why);
    }

    /** Whether the request was rejected only because another membership change is in progress, and can be retried. */
    private static boolean anotherChangeRuns(Answer answer) {
        return answer.detail().contains("change is still running");
    }

    /** Logs a line after three seconds, then each time the wait has doubled. */
    private void tell(String reason) {
        long waited = Duration.ofNanos(System.nanoTime() - began).toSeconds();
        if (waited >= nextLineSeconds) {
            nextLineSeconds = 2 * waited;
            LOG.info("{} has been waiting to join through {} for {} s: {}", settings.id(), through, waited, reason);
        }
    }

    static boolean isVoter(NodeStatus status) {
        return status.clusterId() != null && isVoter(status.members());
    }

    private static boolean isVoter(List<MemberStatus> members) {
        return members.stream().anyMatch(member -> member.self() && member.voter());
    }

    /**
     * Fails if the node at -paddr belongs to another cluster, which means that the directory or the address is wrong. A
     * member does not need -paddr, so it is not an error if that node does not respond.
     */
    private void refuseAnotherCluster() throws InterruptedException {
        JsonNode stats;
        try {
            stats = client.get(through, "/stats").json();
        } catch (IOException e) {
            return;
        }
        if (stats.path("leader").asText("").isEmpty()) {
            return; // that node may be stale: this one may have been recovered, and hold the only remaining data
        }
        String theirs = stats.path("cluster").asText("");
        String ours = node.status().clusterId();
        if (ours != null && !theirs.isEmpty() && !theirs.equals(ours)) {
            throw CommandFailure.runtime(settings.directory() + " holds data of cluster "
                    + node.status().clusterId()
                    + ", but " + through + " belongs to another cluster (" + theirs
                    + "): use an empty -dir to join that cluster, or remove -paddr to stay in this one");
        }
    }
}
