package io.raftqueue.server.benchmark;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.benchmark.InterleavedComparison;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.server.NodeProcess;
import io.raftqueue.server.client.NodeClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures 100-byte sends over 64 connections while the leader, which has a 256 MB heap, searches a backlog of a
 * million messages for text that none contains. {@code -Dbenchmark.messages=N} sets the backlog.
 */
@Tag("benchmark")
final class SearchLoadIT {
    private static final int BACKLOG = Integer.getInteger("benchmark.messages", 1_000_000);
    private static final int BATCH_SIZE = 1_000;
    private static final Duration SAMPLE = Duration.ofSeconds(Integer.getInteger("benchmark.seconds", 5));
    private static final String SEARCH = "/queues/backlog/messages:search?text=A-17&timeout=4s";
    private static final String SEND = "POST /queues/benchmark/messages HTTP/1.1\r\nHost: localhost\r\n"
            + "Content-Type: text/plain\r\nContent-Length: 100\r\n\r\n" + "x".repeat(100);

    private final NodeClient http = new NodeClient(NodeProcess.TIMEOUT);

    /** Kept between samples, so that they cover the whole backlog rather than its cached start. */
    private String cursor = "";

    @Test
    void sendsDuringASearchVersusWithoutOne(@TempDir Path directory) throws Exception {
        try (var cluster = new ShippedCluster(directory, Map.of("JAVA_TOOL_OPTIONS", "-Xmx256m"))) {
            HostPort leader = cluster.leader();
            fill(leader);
            InterleavedComparison.warmUp(turns -> HttpLoad.perSecond(leader, 64, SEND, SAMPLE));
            InterleavedComparison.compareWith("no search", turns -> {
                var stop = new AtomicBoolean();
                var search = new FutureTask<>(() -> search(leader, stop));
                new Thread(search, "search").start();
                double searching;
                try {
                    searching = HttpLoad.perSecond(leader, 64, SEND, SAMPLE);
                } finally {
                    stop.set(true);
                }
                turns.addSample("messages searched", search.get(), Double.NaN);
                turns.addSample("sends during a search", searching, HttpLoad.perSecond(leader, 64, SEND, SAMPLE));
            });
        }
    }

    private static void fill(HostPort leader) {
        try (RaftQueueClient client =
                RaftQueueClient.builder().to("http://" + leader).open()) {
            RaftQueue<String> backlog = client.queue("backlog", PayloadCodec.string());
            for (int sent = 0; sent < BACKLOG; sent += BATCH_SIZE) {
                backlog.sendAll(Collections.nCopies(BATCH_SIZE, "y".repeat(100)));
            }
        }
    }

    /** Searches again and again, and returns the messages examined per second. */
    private double search(HostPort node, AtomicBoolean stop) throws IOException, InterruptedException {
        long start = System.nanoTime();
        long scanned = 0;
        while (!stop.get()) {
            NodeClient.Response response = http.get(node, SEARCH + cursor);
            assertThat(response.status()).as(response.body()).isEqualTo(200);
            JsonNode page = response.json();
            scanned += page.path("scanned").asLong();
            cursor = page.has("cursor") ? "&cursor=" + page.path("cursor").asText() : "";
        }
        return scanned * 1e9 / (System.nanoTime() - start);
    }
}
