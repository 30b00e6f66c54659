package io.raftqueue.server;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.Engine;
import io.raftqueue.ErrorCode;
import io.raftqueue.MemberStatus;
import io.raftqueue.NodeListener;
import io.raftqueue.NodeStatus;
import io.raftqueue.RaftNode;
import io.raftqueue.Tls;
import io.raftqueue.Transport;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.server.client.ClientCredentials;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.server.client.NodeClient.Response;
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
 * Joins the cluster of the node at -paddr, retrying until this node is a voter or a standby. Waits indefinitely for that node to be
 * up and have a leader; only a rejection ends the attempt.
 */
final class JoinTask implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(JoinTask.class);

    /** Longer than the ten seconds that a node waits for a leader before it responds. */
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    private static final long INITIAL_BACKOFF_MILLIS = 100;
    private static final long MAX_BACKOFF_MILLIS = 2_000;
    private static final long FIRST_LOG_SECONDS = 3;
    private static final long WATCH_ROUND_MILLIS = 10_000;
    private static final Duration WATCH_TIMEOUT = Duration.ofSeconds(3);

    private final Settings settings;
    private final HostPort peer;
    private final RaftNode node;
    private final boolean startedAsVoter;
    private final Consumer<String> onRejected;
    private NodeClient client;
    /** The fallback during a TLS migration, when only some nodes use TLS. */
    private @Nullable NodeClient fallbackClient;

    private final long startNanos = System.nanoTime();
    private long nextLogSeconds = FIRST_LOG_SECONDS;

    /**
     * @param startedAsVoter whether the node was already a voter at startup. If so, it does not join, because it may
     *     have been removed since. With -voters it does, because all the members that it knows may have been replaced
     * @param onRejected called once with a one-line reason if the node can never join
     */
    JoinTask(Settings settings, HostPort peer, RaftNode node, boolean startedAsVoter, Consumer<String> onRejected) {
        this.settings = settings;
        this.peer = peer;
        this.node = node;
        this.startedAsVoter = startedAsVoter;
        this.onRejected = onRejected;
        ClientCredentials login = settings.protection().login();
        this.client = new NodeClient(TIMEOUT, login);
        Tls tls = settings.protection().tls();
        // No token: it would be sent in plaintext.
        this.fallbackClient = tls != null && tls.prefers() ? new NodeClient(TIMEOUT) : null;
    }

    @Override
    public void run() {
        try {
            if (startedAsVoter && settings.voters() == 0) {
                checkSameCluster();
            } else {
                join();
            }
        } catch (CommandFailure rejection) {
            onRejected.accept(CommandFailure.oneLine(rejection));
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }

    private void join() throws InterruptedException {
        if (!startedAsVoter && peer.equals(settings.advertisedHttp())) {
            throw rejection("that is this node itself: give -paddr the HTTP address of another node, or use -leader to"
                    + " start a new cluster");
        }
        // Stop as soon as the node has been a voter. It may be removed right afterwards, and must not rejoin.
        var joined = new CountDownLatch(1);
        var membership = new NodeListener() {
            @Override
            public void membersChanged(List<MemberStatus> members) {
                if (!startedAsVoter && isVoter(members)) {
                    joined.countDown();
                }
            }
        };
        node.addListener(membership);
        try {
            long backoff = 0;
            while (!hasJoined(node.status())
                    && !node.status().failed()
                    && !joined.await(backoff, TimeUnit.MILLISECONDS)) {
                String waitsFor = requestJoin();
                if (!hasJoined(node.status())) {
                    logWaiting(waitsFor);
                }
                if (settings.voters() > 0) { // the host may stand for all nodes, including this one
                    client.failOver(peer);
                }
                backoff = Math.min(Math.max(2 * backoff, INITIAL_BACKOFF_MILLIS), MAX_BACKOFF_MILLIS);
            }
        } finally {
            node.removeListener(membership);
        }
    }

    /** Makes one join attempt. Returns what this node is waiting for, for the log. */
    private String requestJoin() throws InterruptedException {
        Response response;
        try {
            if (settings.protection().tls() != null) {
                Optional<String> member = client.header(peer, "/readyz", "Raft-Address");
                if (member.isPresent()) {
                    return requestJoinOverRaft(member.get());
                } else if (fallbackClient == null) {
                    return "it is not in a cluster yet";
                }
            }
            if (settings.voters() > 0) {
                Optional<String> member = otherMember(client);
                if (member.isEmpty()) {
                    return "it is this node, or not in a cluster yet"; // it would hold the request until its deadline
                }
                // POST /join reports a rejection, but needs a leader, whose election may need this node.
                if (node.status().clusterId() != null
                        && client.get(peer, "/readyz").status() != 200) {
                    return requestJoinOverRaft(member.get());
                }
            }
            checkSameTransport();
            response = client.post(peer, "/join", settings.joinBody());
        } catch (IOException e) {
            switchProtocol();
            return NodeClient.reason(e);
        }
        if (response.requiresHttps()) {
            if (switchProtocol()) {
                return "it accepts only https";
            }
            throw rejection("it requires https: start this node with -tls and a certificate from the same CA");
        }
        return switch (response.status()) {
            case 201, 202 -> "accepted, catching up with the log";
            case 409 -> {
                if (response.code() == ErrorCode.CHANGE_IN_PROGRESS) {
                    yield response.detail();
                }
                throw rejection(response.detail());
            }
            case 400, 404, 405 ->
                throw rejection("it responded to POST /join with HTTP " + response.status()
                        + ": -paddr must be the HTTP address of a RaftQueue node");
            case 401, 403 ->
                throw rejection(
                        response.detail() + "; pass the token with -token-file=FILE or in " + ClientCredentials.TOKEN);
            default -> response.detail();
        };
    }

    private Optional<String> otherMember(NodeClient through) throws IOException, InterruptedException {
        return through.header(peer, "/readyz", "Raft-Address")
                .filter(address -> !address.equals(settings.raft().toString()));
    }

    /** Keeps introducing the node to those at -paddr, one address at a time, so that it notices a second cluster there. */
    void watch() {
        var anonymous = new NodeClient(
                WATCH_TIMEOUT,
                new ClientCredentials(settings.protection().login().ca(), null));
        try {
            while (settings.voters() > 0 || node.status().members().stream().allMatch(MemberStatus::self)) {
                int addresses = 1;
                try {
                    addresses = peer.resolveAll(0).size();
                    otherMember(anonymous).ifPresent(((MemberNode) node)::requestJoin);
                } catch (IOException | IllegalArgumentException e) {
                    LOG.debug("{} named no member", peer, e);
                }
                anonymous.failOver(peer);
                Thread.sleep(WATCH_ROUND_MILLIS / addresses);
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }

    /** Fails early, and also on a user's JGroups stack, where a node on the other transport only seems unreachable. */
    private void checkSameTransport() throws IOException, InterruptedException {
        Response response = client.get(peer, "/stats");
        if (response.status() != 200 || !response.json().has("cluster")) {
            return; // the response to the join says what is wrong
        }
        // Release 0.4.0 reports only the older name, and earlier ones have only the direct transport.
        Transport used = response.json().path("engine").asText().equals(Engine.JGROUPS_RAFT.toString())
                ? Transport.JGROUPS
                : Transport.DIRECT;
        if (!used.toString().equals(node.status().stats().get("transport"))) {
            throw rejection("that cluster uses the " + used + " transport: start this node with -transport=" + used);
        }
    }

    /** Switches between TLS and plaintext for the next attempt. Returns false if only one of them is allowed. */
    private boolean switchProtocol() {
        if (fallbackClient == null) {
            return false;
        }
        NodeClient tried = client;
        client = fallbackClient;
        fallbackClient = tried;
        return true;
    }

    /**
     * Requests the join over the Raft transport, where the node's certificate authenticates it and no token is needed.
     */
    private String requestJoinOverRaft(String member) {
        ((MemberNode) node).requestJoin(member);
        List<String> reasons = node.status().notReady();
        return reasons.isEmpty() ? "sent a join request to the member at " + member : String.join("; ", reasons);
    }

    private CommandFailure rejection(String reason) {
        return CommandFailure.runtime(settings.id() + " cannot join through " + peer + ": " + reason);
    }

    /** Logs a line after three seconds, then each time the wait has doubled. */
    private void logWaiting(String reason) {
        long waited = Duration.ofNanos(System.nanoTime() - startNanos).toSeconds();
        if (waited >= nextLogSeconds) {
            nextLogSeconds = 2 * waited;
            LOG.info("{} waits to join through {} for {} s: {}", settings.id(), peer, waited, reason);
        }
    }

    /** A node without a vote is ready only once the leader has accepted it as a standby. */
    private boolean hasJoined(NodeStatus status) {
        return status.ready() || (isVoter(status) && (!startedAsVoter || status.leaderId() != null));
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
    private void checkSameCluster() throws InterruptedException {
        JsonNode stats;
        try {
            stats = client.get(peer, "/stats").json();
        } catch (IOException e) {
            return;
        }
        if (stats.path("leader").asText("").isEmpty()) {
            return; // that node may be stale: this one may have been recovered, and hold the only remaining data
        }
        String peerCluster = stats.path("cluster").asText("");
        String localCluster = node.status().clusterId();
        if (localCluster != null && !peerCluster.isEmpty() && !peerCluster.equals(localCluster)) {
            throw CommandFailure.runtime(settings.directory() + " holds data of cluster "
                    + node.status().clusterId()
                    + ", but " + peer + " belongs to another cluster (" + peerCluster
                    + "): use an empty -dir to join that cluster, or remove -paddr to stay in this one");
        }
    }
}
