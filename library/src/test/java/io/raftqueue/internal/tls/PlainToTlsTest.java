package io.raftqueue.internal.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NodeFigure;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.RaftQueue;
import io.raftqueue.Tls;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.TestAuthority;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A cluster under load migrates to TLS and back by rolling restarts. */
@Timeout(300)
class PlainToTlsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int NODES = 3;

    private final TestAuthority shop = new TestAuthority("shop");
    private final List<Integer> ports = FreePorts.of(NODES);
    private final RaftNode[] nodes = new RaftNode[NODES];
    /** Callers use another node while one is being restarted, as behind a load balancer. */
    private final ReadWriteLock routingLock = new ReentrantReadWriteLock();

    private volatile int targetNode;
    private final AtomicInteger sent = new AtomicInteger();
    private volatile boolean stopped;

    @TempDir
    Path directory;

    @BeforeEach
    void open() {
        for (int i = 0; i < NODES; i++) {
            start(i, null);
        }
    }

    @AfterEach
    void close() {
        for (RaftNode node : nodes) {
            node.close();
        }
    }

    private void start(int i, @Nullable UnaryOperator<Tls> configureTls) {
        String id = "node0" + (i + 1);
        String[] members = new String[NODES];
        for (int m = 0; m < NODES; m++) {
            members[m] = "node0" + (m + 1) + "=localhost:" + ports.get(m);
        }
        RaftNodeBuilder builder = RaftNode.builder()
                .id(id)
                .directory(directory.resolve(id))
                .members(members)
                .jmx(false);
        if (configureTls != null) {
            builder.tls(configureTls.apply(Tls.pem(shop.member(id).writeTo(directory.resolve(id + ".pem")))));
        }
        nodes[i] = builder.start();
    }

    private void restartAll(@Nullable UnaryOperator<Tls> configureTls) throws Exception {
        for (int i = 0; i < NODES; i++) {
            routingLock.writeLock().lock();
            targetNode = (i + 1) % NODES;
            routingLock.writeLock().unlock();
            nodes[i].close();
            start(i, configureTls);
            nodes[i].awaitReady(TIMEOUT);
        }
    }

    private void send() {
        while (!stopped) {
            routingLock.readLock().lock();
            try {
                RaftQueue<String> queue = nodes[targetNode].queue("orders", PayloadCodec.string());
                queue.send("order " + sent.get());
                sent.incrementAndGet();
            } finally {
                routingLock.readLock().unlock();
            }
        }
    }

    private void awaitNoPlaintextConnections() {
        await().atMost(TIMEOUT).until(() -> {
            double plain = 0;
            for (RaftNode node : nodes) {
                plain += node.status().figures().get(NodeFigure.PLAIN_CONNECTIONS.key());
            }
            return plain == 0;
        });
    }

    @Test
    @Tag("slow")
    void twoRollingRestartsLeadToTlsAndTwoLeadBackWithoutAFailedSend() throws Exception {
        nodes[0].awaitReady(TIMEOUT);
        List<CompletableFuture<Void>> senders = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            senders.add(CompletableFuture.runAsync(this::send));
        }
        restartAll(Tls::prefer);
        awaitNoPlaintextConnections();
        restartAll(tls -> tls);
        awaitNoPlaintextConnections();
        restartAll(Tls::prefer);
        restartAll(null);
        stopped = true;
        senders.forEach(CompletableFuture::join); // fails if a send did

        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(states()).hasSize(1));
        assertThat(nodes[0].queue("orders", PayloadCodec.string()).size()).isEqualTo(sent.get());
    }

    private Set<String> states() {
        Set<String> states = new HashSet<>();
        for (RaftNode node : nodes) {
            Map<String, String> stats = node.status().stats();
            states.add(
                    stats.get("last_log_index") + " " + stats.get("state_hash_index") + " " + stats.get("state_hash"));
        }
        return states;
    }
}
