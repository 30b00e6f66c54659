package io.raftqueue.internal.http.routes;

import io.raftqueue.QueueStats;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.model.spi.InternalNode;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Builds the responses whose size grows with the number of queues. With many queues, they are built on one thread of
 * their own: on an I/O thread they would delay other requests, and the blocking threads may be waiting for the disk.
 */
final class QueueReports {
    /** The number of queues that are rendered at once. Up to as many need no other thread. */
    private static final int BATCH_SIZE = 200;

    /** A longer text is streamed in chunks of about this many characters. */
    private static final int CHUNK_LENGTH = 128 << 10;

    /** The heap bytes of a queue's stats, without its settings, which are mostly shared. */
    private static final int STATS_BYTES = 200;

    private final InternalNode node;

    /** Its thread ends when it is idle, so it needs no closing. */
    private final Executor reporter;

    QueueReports(InternalNode node) {
        this.node = node;
        this.reporter = new ThreadPoolExecutor(
                0, 1, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), DaemonThreads.named("raftqueue-http-reports"));
    }

    /** Builds a response that is held in memory as a whole. */
    CompletableFuture<Response> build(Supplier<Response> response) {
        return isSmall()
                ? CompletableFuture.completedFuture(response.get())
                : CompletableFuture.supplyAsync(response, reporter);
    }

    private boolean isSmall() {
        return node.queueCount() <= BATCH_SIZE;
    }

    /**
     * Responds with a text about the queues, and holds only their stats and one chunk of it in memory.
     *
     * @param gzip compresses the text, unless it is null
     * @param pieces receives the queues in batches, and returns the parts of the text
     */
    CompletableFuture<Response> stream(
            Call call,
            String contentType,
            @Nullable Gzip gzip,
            Supplier<List<QueueStats>> queues,
            Function<List<List<QueueStats>>, List<Supplier<String>>> pieces) {
        return build(() -> {
            List<QueueStats> all = queues.get();
            Iterator<Supplier<String>> rest = pieces.apply(batches(all)).iterator();
            boolean whole = all.size() <= BATCH_SIZE;
            if (!whole) {
                call.responseMemory().take((long) STATS_BYTES * all.size() + 2L * CHUNK_LENGTH);
            }
            Response first = Response.of(200, contentType, chunk(rest, whole ? Integer.MAX_VALUE : CHUNK_LENGTH, gzip));
            Response response = gzip == null ? first : first.with("Content-Encoding", "gzip");
            return rest.hasNext()
                    ? response.followedBy(() -> CompletableFuture.supplyAsync(
                            () -> rest.hasNext() ? chunk(rest, CHUNK_LENGTH, gzip) : new byte[0], reporter))
                    : response;
        });
    }

    private static List<List<QueueStats>> batches(List<QueueStats> queues) {
        var batches = new ArrayList<List<QueueStats>>();
        for (int from = 0; from < queues.size(); from += BATCH_SIZE) {
            batches.add(queues.subList(from, Math.min(queues.size(), from + BATCH_SIZE)));
        }
        return batches;
    }

    private static byte[] chunk(Iterator<Supplier<String>> pieces, int length, @Nullable Gzip gzip) {
        var text = new StringBuilder();
        while (pieces.hasNext() && text.length() < length) {
            text.append(pieces.next().get());
        }
        byte[] bytes = text.toString().getBytes(StandardCharsets.UTF_8);
        return gzip == null ? bytes : gzip.compress(bytes, !pieces.hasNext());
    }
}
