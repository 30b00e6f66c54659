package io.raftqueue.server.client.messages;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.server.client.terminal.Progress;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Follows the cursor of a scan on the server, and shows its progress. */
final class Scan {
    private static final int PAGE_SIZE = 100;

    private final ClusterClient client;
    private final String path;
    private final Progress progress = new Progress("messages scanned");
    private @Nullable String cursor;
    private boolean started;
    private long scanned;

    /** The path must have a query. */
    Scan(ClusterClient client, String path) {
        this.client = client;
        this.path = path;
    }

    boolean hasNext() {
        return !started || cursor != null;
    }

    long scanned() {
        return scanned;
    }

    /** Reads the next part. Later parts are retried, because one lost response would otherwise discard all earlier ones. */
    NodeClient.Response get(String parameters) throws InterruptedException {
        ClusterClient reader = started ? client.retryingFor(QueueClient.RETRY_TIMEOUT) : client;
        return execute(reader.get(nextPath() + parameters));
    }

    /** Passes up to {@code max} matches of a search to the action, in pages that are not empty. Returns their number. */
    int forEachPage(int max, Consumer<List<ReceivedMessage>> action) throws InterruptedException {
        int found = 0;
        try {
            while (hasNext() && found < max) {
                List<ReceivedMessage> page = ReceivedMessage.of(get("&limit=" + Math.min(PAGE_SIZE, max - found)));
                if (!page.isEmpty()) {
                    clearProgress();
                    action.accept(page);
                    found += page.size();
                }
            }
        } finally {
            clearProgress();
        }
        return found;
    }

    /** Applies the change to the next part. */
    JsonNode post() throws InterruptedException {
        return execute(client.post(nextPath())).json();
    }

    /** Clears the progress line, which must happen before other output. */
    void clearProgress() {
        progress.clear();
    }

    private String nextPath() {
        return path + (cursor == null ? "" : "&cursor=" + ClusterClient.encoded(cursor));
    }

    private NodeClient.Response execute(ClusterClient.Request request) throws InterruptedException {
        NodeClient.Response response = successful(request);
        JsonNode page = response.json();
        started = true;
        cursor = page.path("cursor").textValue();
        scanned += page.path("scanned").asLong();
        progress.update(scanned);
        return response;
    }

    /** Returns the response, or throws. An older node's 404 must not pass for "nothing matches". */
    static NodeClient.Response successful(ClusterClient.Request request) throws InterruptedException {
        return request.executeSince("0.3.0");
    }
}
