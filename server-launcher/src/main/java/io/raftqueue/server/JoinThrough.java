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
 * Joins the cluster of the node at -paddr: repeats the request until this node is a voter. It waits without a limit
 * until that node runs and has a leader. Only a refusal ends it.
 */
final class JoinThrough implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(JoinThrough.class);

    /** More than the ten seconds for which a node waits for a leader before it answers. */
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
    /** For the time when some nodes speak TLS, and others do not yet. */
    private @Nullable NodeClient other;

    private final long began = System.nanoTime();
    private long nextLineSeconds = FIRST_LINE_SECONDS;

    /**
     * @param startedAsVoter whether the node was a voter at its start. Then it does not join, because it may have been
     *     removed since
     * @param refused called once with the reason, in one line, if the node can never join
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
        // Without the token: anybody could read it there.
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
        // Stops once the node was a voter. It may be removed right after that, and must not join again.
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

    /** @return what this node waits for, for the log */
    private String ask() throws InterruptedException {
        Answer answer;
        try {
            if (settings.protection().tls() != null) {
                Optional<String> member = client.header(through, "/readyz", "Raft-Address");
                if (member.isPresent()) {
                    return askByRaft(member.get());
                } else if (other == null) {
                    return "it is in no cluster yet";
                }
            }
            answer = client.post(through, "/join", settings.joinBody());
        } catch (IOException e) {
            speakOtherwise();
            return NodeClient.reason(e);
        }
        if (answer.wantsHttps()) {
            if (speakOtherwise()) {
                return "it speaks https only";
            }
            throw refusal("it speaks https: start this node with -tls, too, and with a certificate of the same CA");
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
                throw refusal("it answers POST /join with HTTP " + answer.status()
                        + ": -paddr must be the HTTP address of a RaftQueue node");
            case 401, 403 ->
                throw refusal(answer.detail() + "; give this node the token by -token-file=FILE or in " + Login.TOKEN);
            default -> answer.detail();
        };
    }

    /** Changes between TLS and plain connections for the next try. False if only one of them is possible. */
    private boolean speakOtherwise() {
        if (other == null) {
            return false;
        }
        NodeClient tried = client;
        client = other;
        other = tried;
        return true;
    }

    /** The certificate of this node says who it is, so it needs no token. */
    private String askByRaft(String member) {
        ((ReplicatedNode) node).askToJoin(member);
        List<String> reasons = node.status().notReady();
        return reasons.isEmpty() ? "asked the member at " + member : String.join("; ", reasons);
    }

    private CommandFailure refusal(String why) {
        return CommandFailure.runtime(settings.id() + " cannot join through " + through + ": " + why);
    }

    /** Whether the request was refused only because another change of members runs. Then it is repeated. */
    private static boolean anotherChangeRuns(Answer answer) {
        return answer.detail().contains("change is still running");
    }

    /** Logs a line after three seconds, then each time the wait has doubled. */
    private void tell(String reason) {
        long waited = Duration.ofNanos(System.nanoTime() - began).toSeconds();
        if (waited >= nextLineSeconds) {
            nextLineSeconds = 2 * waited;
            LOG.info("{} waits to join through {} for {} s: {}", settings.id(), through, waited, reason);
        }
    }

    static boolean isVoter(NodeStatus status) {
        return status.clusterId() != null && isVoter(status.members());
    }

    private static boolean isVoter(List<MemberStatus> members) {
        return members.stream().anyMatch(member -> member.self() && member.voter());
    }

    /**
     * Fails if the node at -paddr belongs to another cluster: then the directory or the address is wrong. A member
     * needs no -paddr, so it is no error if nobody answers there.
     */
    private void refuseAnotherCluster() throws InterruptedException {
        JsonNode stats;
        try {
            stats = client.get(through, "/stats").json();
        } catch (IOException e) {
            return;
        }
        if (stats.path("leader").asText("").isEmpty()) {
            return; // it may itself be of the past: this node may have been recovered, and have all that is left
        }
        String theirs = stats.path("cluster").asText("");
        String ours = node.status().clusterId();
        if (ours != null && !theirs.isEmpty() && !theirs.equals(ours)) {
            throw CommandFailure.runtime(settings.directory() + " holds data of cluster "
                    + node.status().clusterId()
                    + ", but " + through + " belongs to another cluster (" + theirs + "): give -dir an empty directory"
                    + " to join that one, or leave -paddr out to stay in this one");
        }
    }
}
