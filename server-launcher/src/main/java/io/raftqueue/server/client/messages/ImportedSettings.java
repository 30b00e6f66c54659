package io.raftqueue.server.client.messages;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.raftqueue.Subscription;
import io.raftqueue.internal.http.json.JsonText;
import io.raftqueue.internal.http.json.SettingsJson;
import io.raftqueue.internal.http.json.SubscriptionJson;
import io.raftqueue.internal.model.settings.QueueSetting;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Applies the queue settings and subscriptions of an export, each before or after the messages.
 *
 * <p>With {@code --settings}, the export starts with one line for each queue: {@code {"queue":"orders","queueSettings":{…}}}.
 * The import applies {@code maxMessages}, {@code maxBytes}, {@code delay}, {@code timeToLive}, {@code deduplicationWindow},
 * {@code maxMessageBytes} and {@code tenantMaxMessages} after the messages, so that they do not reject, delay or expire them,
 * and all other settings before. The token needs the role that {@code queue set} needs.
 *
 * <p>{@code deadLetterQueue} is set last, when every queue exists; a target that is not in the input is created if necessary.
 * The line of an SQS queue also has its {@code fifo} flag and labels. The import fails if a FIFO queue already exists as a
 * standard queue.
 *
 * <p>{@code --settings} also carries the subscriptions of a topic, in a second line:
 * {@code {"queue":"orders","queueSettings":{"subscriptions":[…]}}}. The import adds them last, so each queue gets exactly the
 * messages that it held. It skips them with {@code --to}, and fails for a queue that is in use. The topic does not learn the
 * keys of the messages that it had forwarded.
 */
final class ImportedSettings {
    /** Its target must exist, and may come later in the input. */
    private static final String DEAD_LETTER_QUEUE = QueueSetting.DEAD_LETTER_QUEUE.name();

    private static final List<String> APPLIED_LAST = QueueSetting.ALL.stream()
            .filter(QueueSetting::importedLast)
            .map(QueueSetting::name)
            .toList();

    private final ClusterClient cluster;
    private final Map<String, ObjectNode> byQueue = new LinkedHashMap<>();
    private final Map<String, List<Subscription>> subscriptions = new LinkedHashMap<>();

    ImportedSettings(ClusterClient cluster) {
        this.cluster = cluster.retryingFor(QueueClient.RETRY_TIMEOUT);
    }

    /** Whether this part of a settings line lists the subscriptions of a topic. */
    static boolean hasSubscriptions(byte[] json) throws IOException {
        return new ObjectMapper().readTree(json).has(SubscriptionJson.LIST);
    }

    /**
     * Keeps subscriptions until the end, because the topic would otherwise forward the messages that it held.
     *
     * @throws IOException if they are invalid
     */
    void subscribeLater(String topic, byte[] json) throws IOException {
        try {
            subscriptions.computeIfAbsent(topic, name -> new ArrayList<>()).addAll(SubscriptionJson.readAll(json));
        } catch (IllegalArgumentException e) {
            throw new IOException(e.getMessage(), e);
        }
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
        for (Map.Entry<String, List<Subscription>> topic : subscriptions.entrySet()) {
            for (Subscription subscription : topic.getValue()) {
                subscribe(topic.getKey(), subscription);
            }
        }
        return byQueue.isEmpty() ? subscriptions.size() : byQueue.size();
    }

    private void subscribe(String topic, Subscription subscription) throws InterruptedException {
        try {
            var unused = cluster.put(ClusterClient.queue(topic) + "/subscriptions/" + subscription.queue())
                    .body(JsonText.object(json -> SubscriptionJson.write(json, subscription)))
                    .json();
        } catch (CommandFailure e) {
            throw CommandFailure.runtime("queue " + subscription.queue() + " cannot subscribe to " + topic + ": "
                    + CommandFailure.oneLine(e));
        }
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
