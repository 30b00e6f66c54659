package io.raftqueue.server;

import static io.raftqueue.internal.node.ClusterFixture.voters;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.Role;
import io.raftqueue.Tls;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.VoterStatus;
import io.raftqueue.server.client.ClientCredentials;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.TestAuthority;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member restarts with its -paddr flag and is removed before the launcher processes that flag. */
class JoinThroughTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    @TempDir
    Path directory;

    private static Settings settings(HostPort address, HostPort peer, SecuritySettings security) {
        var transport = new TransportSettings(null, null, null);
        return new Settings(
                "node02", false, "node02", address, null, address, peer, List.of(), List.of(), 0, null, transport,
                security);
    }

    private static void run(RaftNode node, HostPort address, HostPort peer, boolean startedAsVoter) {
        Settings settings = settings(address, peer, SecuritySettings.NONE);
        new JoinTask(settings, peer, node, startedAsVoter, Assertions::fail).run();
    }

    @Test
    @Tag("slow")
    void removedMemberRejoinsOnlyAfterRestart() throws Exception {
        String raft = "localhost:" + FreePorts.one();
        var address = new HostPort("localhost", FreePorts.one());
        var peer = new HostPort("localhost", FreePorts.one());
        try (RaftNode first = builder("node01", raft).bootstrap().start();
                HttpAdapter http =
                        HttpAdapter.builder(first).address(peer.toString()).start();
                RaftNode second =
                        builder("node02", address.toString()).awaitJoin().start()) {
            assertThat(http.address()).isEqualTo(peer.toString());
            first.awaitReady(TIMEOUT);
            run(second, address, peer, false);
            await().atMost(TIMEOUT).until(() -> voters(first) == 2);
            first.remove("node02", false, TIMEOUT).join();
            await().atMost(TIMEOUT).until(() -> second.status().removed() && voters(first) == 1);

            run(second, address, peer, true);
            assertThat(voters(first)).isEqualTo(1);

            run(second, address, peer, false);
            await().atMost(TIMEOUT).until(() -> voters(first) == 2);

            second.close();
            await().atMost(TIMEOUT).until(() -> first.status().leaderId() == null);
            try (RaftNode recovered = RaftNode.temporary()) {
                recovered.awaitReady(TIMEOUT);
                run(recovered, address, peer, true); // must not be told to discard its data for a leaderless cluster
            }
        }
    }

    @Test
    @Tag("slow")
    void aStandbyStopsRetrying() throws Exception {
        var peer = new HostPort("localhost", FreePorts.one());
        List<HostPort> raft = Stream.generate(() -> new HostPort("localhost", FreePorts.one()))
                .limit(4)
                .toList();
        List<RaftNode> nodes = new ArrayList<>();
        try {
            for (int i = 0; i < raft.size(); i++) {
                var builder = builder("node" + i, raft.get(i).toString()).voters(3);
                nodes.add((i == 0 ? builder.bootstrap() : builder.awaitJoin()).start());
            }
            try (HttpAdapter http =
                    HttpAdapter.builder(nodes.get(0)).address(peer.toString()).start()) {
                for (int i = 1; i < raft.size(); i++) {
                    var settings = SettingsTest.settings(
                            "-voters=3", "-id=node" + i, "-raddr=" + raft.get(i), "-paddr=" + http.address());
                    new JoinTask(settings, peer, nodes.get(i), false, Assertions::fail).run();
                }
            }
            assertThat(nodes.get(3).status().role()).isEqualTo(Role.LEARNER);
            assertThat(voters(nodes.get(0))).isEqualTo(3);
        } finally {
            nodes.forEach(RaftNode::close);
        }
    }

    private RaftNodeBuilder builder(String id, String raftAddress) {
        return RaftNode.builder().id(id).directory(directory.resolve(id)).raftAddress(raftAddress);
    }

    private static JoinTask afterRestart(RaftNode node, String raftAddress, HttpAdapter peer, String... more) {
        var arguments = new ArrayList<>(List.of("-id=b", "-raddr=" + raftAddress, "-paddr=" + peer.address()));
        arguments.addAll(List.of(more));
        Settings settings = SettingsTest.settings(arguments.toArray(String[]::new));
        return new JoinTask(settings, settings.httpJoin(), node, true, Assertions::fail);
    }

    @Test
    @Tag("slow")
    void votersThatHaveAllMovedFindEachOther() throws Exception {
        List<String> raft =
                Stream.generate(() -> "localhost:" + FreePorts.one()).limit(4).toList();
        try (RaftNode a = builder("a", raft.get(0)).bootstrap().start();
                RaftNode b = builder("b", raft.get(1)).join(raft.get(0)).start()) {
            await().atMost(TIMEOUT).until(() -> voters(a) == 2 && voters(b) == 2);
        }
        try (RaftNode a = builder("a", raft.get(2)).voters(3).awaitJoin().start();
                RaftNode b = builder("b", raft.get(3)).voters(3).awaitJoin().start();
                HttpAdapter http = Loopback.serve(a)) {
            afterRestart(b, raft.get(3), http, "-voters=3").run();
            b.awaitReady(TIMEOUT);
        }
    }

    @Test
    @Tag("slow")
    void aServerThatRanAloneNoticesTheClusterAtItsPeerAddress() throws Exception {
        String raft = "localhost:" + FreePorts.one();
        try (RaftNode a = RaftNode.temporary();
                RaftNode b = builder("b", raft).bootstrap().start();
                HttpAdapter http = Loopback.serve(a)) {
            b.awaitReady(TIMEOUT);
            var watch = new Thread(afterRestart(b, raft, http)::watch);
            watch.start();
            try {
                await().atMost(TIMEOUT.multipliedBy(2))
                        .untilAsserted(() -> assertThat(List.of(a, b))
                                .flatMap(node ->
                                        InternalNode.of(node).voterStatus().problems())
                                .map(VoterStatus.Problem::kind)
                                .containsExactly("two-clusters", "two-clusters"));
            } finally {
                watch.interrupt();
                watch.join();
            }
        }
    }

    /** While migrating to TLS, a node tries both protocols. Here the peer was only late, and already requires TLS. */
    @Test
    @Tag("slow")
    void plaintextFallbackDoesNotFailTheJoin() throws Exception {
        var shop = new TestAuthority("shop");
        var address = new HostPort("localhost", FreePorts.one());
        var peer = new HostPort("localhost", FreePorts.one());
        Path certificate = shop.member("node02").writeTo(directory.resolve("node02.pem"));
        Tls both = Tls.pem(certificate).prefer();
        Settings settings =
                settings(address, peer, new SecuritySettings(both, null, 0, new ClientCredentials(certificate, null)));
        var rejections = new LinkedBlockingQueue<String>();
        try (RaftNode first = builder("node01", "localhost:" + FreePorts.one())
                        .bootstrap()
                        .tls(Tls.pem(shop.member("node01").writeTo(directory.resolve("node01.pem"))))
                        .start();
                RaftNode second = builder("node02", address.toString())
                        .tls(both)
                        .awaitJoin()
                        .start()) {
            first.awaitReady(TIMEOUT);
            var join = new Thread(new JoinTask(settings, peer, second, false, rejections::add));
            join.start();
            try (var late = new ServerSocket(peer.port(), 8, InetAddress.getByName("localhost"))) {
                late.accept().close(); // drops the first attempt, which uses TLS
            }
            try (HttpAdapter http =
                    HttpAdapter.builder(first).address(peer.toString()).start()) {
                join.join();
                assertThat(rejections).isEmpty();
                await().atMost(TIMEOUT).until(() -> voters(first) == 2);
                assertThat(http.address()).isEqualTo(peer.toString());
            }
        }
    }
}
