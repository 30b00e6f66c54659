package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.MemberStatus;
import io.raftqueue.RaftNode;
import io.raftqueue.Tls;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.text.HostPort;
import io.raftqueue.server.client.Login;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.TestAuthority;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A member restarts with its -paddr flag and is removed before the launcher processes that flag. */
@Timeout(60)
class JoinThroughTest {
    private static final Duration PATIENCE = Duration.ofSeconds(20);

    @TempDir
    Path directory;

    private static long voters(RaftNode node) {
        return node.status().members().stream().filter(MemberStatus::voter).count();
    }

    private static void run(RaftNode node, HostPort own, HostPort through, boolean startedAsVoter) {
        var settings =
                new Settings("node02", false, "node02", own, null, own, through, List.of(), List.of(), Protection.NONE);
        new JoinThrough(settings, through, node, startedAsVoter, refusal -> {
                    throw new AssertionError(refusal);
                })
                .run();
    }

    @Test
    @Tag("slow")
    void staysOutAndComesInWhenItIsStartedOnceMore() throws Exception {
        String raft = "localhost:" + FreePorts.one();
        var own = new HostPort("localhost", FreePorts.one());
        var through = new HostPort("localhost", FreePorts.one());
        try (RaftNode first = RaftNode.builder()
                        .id("node01")
                        .directory(directory.resolve("node01"))
                        .raftAddress(raft)
                        .bootstrap()
                        .start();
                HttpAdapter http =
                        HttpAdapter.builder(first).address(through.toString()).start();
                RaftNode second = RaftNode.builder()
                        .id("node02")
                        .directory(directory.resolve("node02"))
                        .raftAddress(own.toString())
                        .awaitJoin()
                        .start()) {
            assertThat(http.address()).isEqualTo(through.toString());
            first.awaitReady(PATIENCE);
            run(second, own, through, false);
            assertThat(voters(first)).isEqualTo(2);
            first.remove("node02", false, PATIENCE).join();
            await().atMost(PATIENCE).until(() -> second.status().removed());

            run(second, own, through, true);
            assertThat(voters(first)).isEqualTo(1);

            run(second, own, through, false);
            assertThat(voters(first)).isEqualTo(2);

            second.close();
            await().atMost(PATIENCE).until(() -> first.status().leaderId() == null);
            try (RaftNode recovered = RaftNode.temporary()) {
                recovered.awaitReady(PATIENCE);
                run(recovered, own, through, true); // must not be told to discard its data for a leaderless cluster
            }
        }
    }

    /** While migrating to TLS, a node tries both protocols. Here the peer was only late, and already requires TLS. */
    @Test
    @Tag("slow")
    void isNotTurnedAwayBecauseItAlsoTriedWithoutTls() throws Exception {
        var shop = new TestAuthority("shop");
        var own = new HostPort("localhost", FreePorts.one());
        var through = new HostPort("localhost", FreePorts.one());
        Path certificate = shop.member("node02").writeTo(directory.resolve("node02.pem"));
        Tls both = Tls.pem(certificate).prefer();
        var settings = new Settings(
                "node02",
                false,
                "node02",
                own,
                null,
                own,
                through,
                List.of(),
                List.of(),
                new Protection(both, null, 0, new Login(certificate, null)));
        var refusals = new LinkedBlockingQueue<String>();
        try (RaftNode first = RaftNode.builder()
                        .id("node01")
                        .directory(directory.resolve("node01"))
                        .raftAddress("localhost:" + FreePorts.one())
                        .bootstrap()
                        .tls(Tls.pem(shop.member("node01").writeTo(directory.resolve("node01.pem"))))
                        .start();
                RaftNode second = RaftNode.builder()
                        .id("node02")
                        .directory(directory.resolve("node02"))
                        .raftAddress(own.toString())
                        .tls(both)
                        .awaitJoin()
                        .start()) {
            first.awaitReady(PATIENCE);
            var join = new Thread(new JoinThrough(settings, through, second, false, refusals::add));
            join.start();
            try (var late = new ServerSocket(through.port(), 8, InetAddress.getByName("localhost"))) {
                late.accept().close(); // drops the first attempt, which uses TLS
            }
            try (HttpAdapter http =
                    HttpAdapter.builder(first).address(through.toString()).start()) {
                join.join();
                assertThat(refusals).isEmpty();
                assertThat(voters(first)).isEqualTo(2);
                assertThat(http.address()).isEqualTo(through.toString());
            }
        }
    }
}
