package io.raftqueue.server.client.messages;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.raftqueue.internal.http.json.SettingsJson;
import io.raftqueue.internal.settings.QueueSetting;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Applies the queue settings of an export, each before or after the messages. */
final class ImportedSettings {
    /** Its target must exist, and may come later in the input. */
    private static final String DEAD_LETTER_QUEUE = QueueSetting.DEAD_LETTER_QUEUE.name();

    private static final List<String> APPLIED_LAST = QueueSetting.ALL.stream()
            .filter(QueueSetting::importedLast)
            .map(QueueSetting::name)
            .toList();

    private final ClusterClient cluster;
    private final Map<String, ObjectNode> byQueue = new LinkedHashMap<>();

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
            var unused = SettingsJson.read(json);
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
        for (Map.Entry<String, ObjectNode> entry : byQueue.entrySet()) {
            put(entry.getKey(), entry.getValue().deepCopy().without(DEAD_LETTER_QUEUE));
        }
        // Separately, so that a missing target does not keep any other setting from being applied.
        for (Map.Entry<String, ObjectNode> entry : byQueue.entrySet()) {
            JsonNode target = entry.getValue().path(DEAD_LETTER_QUEUE);
            if (target.isTextual() && !target.asText().isEmpty() && !byQueue.containsKey(target.asText())) {
                // The export left it out. This creates it, and changes nothing if it exists.
                put(target.asText(), entry.getValue().deepCopy().retain("fifo"));
            }
            if (!target.isMissingNode()) {
                put(entry.getKey(), entry.getValue().deepCopy().retain(DEAD_LETTER_QUEUE));
            }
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
