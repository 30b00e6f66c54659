package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NoLeaderException;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.TestNodes;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.access.AccessFile;
import io.raftqueue.testing.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A client retries some refusals until its timeout. The exception then still has their code. */
@Tag("gate")
class RetriedRefusalsTest {
    private static final Duration TIMEOUT = Duration.ofMillis(200);
    private static final Duration WAIT = Duration.ofSeconds(20);

    /** A slow machine may let the first calls time out before any response has arrived. */
    private static void awaitCode(String expected, RaftQueueClient client) {
        RaftQueue<String> queue = client.queue("orders", PayloadCodec.string()).withTimeout(TIMEOUT);
        await().atMost(WAIT)
                .untilAsserted(() -> assertThat(Stream.<ThrowingCallable>of(
                                        () -> queue.send("1"), queue::size, queue::poll, client::queues)
                                .map(RetriedRefusalsTest::codeOf))
                        .containsOnly(expected));
    }

    private static String codeOf(ThrowingCallable call) {
        NoLeaderException failure = catchThrowableOfType(NoLeaderException.class, call);
        return failure == null ? "success" : failure.errorCause().code().text();
    }

    @Test
    void aRateLimitDiffersFromAnOutage(@TempDir Path directory) throws Exception {
        Path access = directory.resolve("access.txt");
        String token = AccessFile.addToken(access, "shop", List.of("admin", "rate=1/m"));
        try (RaftNode node = TestNodes.temporary();
                HttpAdapter http = Loopback.serve(node, access);
                RaftQueueClient client = RaftQueueClient.builder()
                        .to(http.address())
                        .token(token)
                        .timeout(TIMEOUT)
                        .open()) {
            awaitCode("too-often", client);
        }
    }

    @Test
    void aRemovedServerSaysSoUntilItIsGone() throws Exception {
        try (TestCluster cluster = TestCluster.start(2)) {
            int leader = cluster.leader();
            RaftNode removed = cluster.node(leader % 2 + 1);
            cluster.node(leader).remove(removed.id(), false, WAIT).join();
            HttpAdapter http = Loopback.serve(removed);
            try (RaftQueueClient client = RaftQueueClient.builder()
                    .to(http.address())
                    .timeout(TIMEOUT)
                    .open()) {
                try (http) {
                    awaitCode("removed", client);
                }
                awaitCode("no-leader", client);
            }
        }
    }
}
