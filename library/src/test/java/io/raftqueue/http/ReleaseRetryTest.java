package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.Settlement;
import io.raftqueue.StorageFullException;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.Proxies;
import io.raftqueue.simulation.Resources;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Leased messages whose response was not delivered are released, even if the first attempts fail. Uses a real node,
 * with injected failures for the first releases.
 */
class ReleaseRetryTest {
    private final Queue<RuntimeException> failures = new ArrayDeque<>(
            List.of(new StorageFullException("the disk is full"), new OutcomeUnknownException("the answer is lost")));

    @AutoClose
    private final Resources resources = new Resources();

    private final RaftNode node = resources.add(RaftNode.temporary());
    private final HttpAdapter http = resources.add(Loopback.serve(failing(RaftNode.class, node)));

    private <V> V failing(Class<V> type, V real) {
        return Proxies.of(type, (proxy, method, arguments) -> {
            if (method.getName().equals("settleAsync")
                    && Arrays.asList(arguments).contains(Settlement.release())
                    && !failures.isEmpty()) {
                return CompletableFuture.failedFuture(failures.remove());
            }
            Object result = Proxies.forward(real, method, arguments);
            return result instanceof RaftQueue<?> queue ? failing(RaftQueue.class, queue) : result;
        });
    }

    @Test
    void failedReleasesAreRetried() throws IOException {
        node.queue("q", PayloadCodec.string()).sendAll(Collections.nCopies(4, "x".repeat(900_000)));
        try (var unused = RawHttp.begin(http.address(), "POST /queues/q/lease?max=4&lease=12h")) {
            await().until(() -> node.queueStats("q").leased() == 4);
        }
        await().until(() -> node.queueStats("q").depth() == 4);
        assertThat(failures).isEmpty();
    }
}
