package io.raftqueue.server.client.messages;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.raftqueue.QueueSettings;
import io.raftqueue.internal.http.json.SettingsJson;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Applies the queue settings of an export, each before or after the messages. */
final class ImportedSettings {
    /**
     * These would reject, delay or expire messages that the original queue had already accepted, or keep an
     * interrupted import from being resumed.
     */
    private static final List<String> APPLIED_LAST =
            List.of("maxMessages", "maxBytes", "delay", "timeToLive", "deduplicationWindow");

    private final ClusterClient cluster;
    private final Map<String, JsonNode> byQueue = new LinkedHashMap<>();

    ImportedSettings(ClusterClient cluster) {
        this.cluster = cluster.retryingFor(QueueClient.RETRY_TIMEOUT);
    }

    /**
     * Applies the settings that messages need from the start, such as {@code paused}.
     *
     * @throws IOException if the settings are invalid, or conflict with earlier ones
     */
    void begin(String queue, byte[] json) throws IOException, InterruptedException {
        try {
            var unused = SettingsJson.read(json).apply(QueueSettings.DEFAULTS);
        } catch (IllegalArgumentException e) {
            throw new IOException(e.getMessage(), e);
        }
        JsonNode settings = new ObjectMapper().readTree(json);
        if (!(settings instanceof ObjectNode all)) {
            throw new IOException("its settings are not an object");
        }
        JsonNode earlier = byQueue.putIfAbsent(queue, all);
        if (earlier != null && !earlier.equals(all)) {
            throw new IOException("an earlier line has different settings for queue " + queue);
        }
        put(queue, all.deepCopy().remove(APPLIED_LAST));
    }

    /** Applies all settings, and returns the number of their queues. */
    int finish() throws InterruptedException {
        for (Map.Entry<String, JsonNode> entry : byQueue.entrySet()) {
            put(entry.getKey(), entry.getValue());
        }
        return byQueue.size();
    }

    private void put(String queue, JsonNode settings) throws InterruptedException {
        try {
            var unused = cluster.put(ClusterClient.queue(queue))
                    .body(settings.toString())
                    .json();
        } catch (CommandFailure e) {
            throw CommandFailure.runtime(
                    "the settings of queue " + queue + " cannot be applied: " + CommandFailure.oneLine(e));
        }
    }
}
