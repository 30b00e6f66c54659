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
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final int NODES = 3;

    private final TestAuthority shop = new TestAuthority("shop");
    private final List<Integer> ports = FreePorts.of(NODES);
    private final RaftNode[] nodes = new RaftNode[NODES];
    /** Callers use another node while one is being restarted, as behind a load balancer. */
    private final ReadWriteLock use = new ReentrantReadWriteLock();

    private volatile int used;
    private final AtomicInteger sent = new AtomicInteger();
    private volatile boolean enough;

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

    private void start(int i, @Nullable UnaryOperator<Tls> how) {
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
        if (how != null) {
            builder.tls(how.apply(Tls.pem(shop.member(id).writeTo(directory.resolve(id + ".pem")))));
        }
        nodes[i] = builder.start();
    }

    private void restartAll(@Nullable UnaryOperator<Tls> how) throws Exception {
        for (int i = 0; i < NODES; i++) {
            use.writeLock().lock();
            used = (i + 1) % NODES;
            use.writeLock().unlock();
            nodes[i].close();
            start(i, how);
            nodes[i].awaitReady(PATIENCE);
        }
    }

    private void send() {
        while (!enough) {
            use.readLock().lock();
            try {
                RaftQueue<String> queue = nodes[used].queue("orders", PayloadCodec.string());
                queue.send("order " + sent.get());
                sent.incrementAndGet();
            } finally {
                use.readLock().unlock();
            }
        }
    }

    private void nobodyIsPlain() {
        await().atMost(PATIENCE).until(() -> {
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
        nodes[0].awaitReady(PATIENCE);
        List<CompletableFuture<Void>> senders = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            senders.add(CompletableFuture.runAsync(this::send));
        }
        restartAll(Tls::prefer);
        nobodyIsPlain();
        restartAll(tls -> tls);
        nobodyIsPlain();
        restartAll(Tls::prefer);
        restartAll(null);
        enough = true;
        senders.forEach(CompletableFuture::join); // fails if a send did

        await().atMost(PATIENCE).untilAsserted(() -> assertThat(states()).hasSize(1));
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
