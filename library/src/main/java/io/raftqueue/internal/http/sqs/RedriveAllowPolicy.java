package io.raftqueue.internal.http.sqs;

import com.fasterxml.jackson.core.JsonToken;
import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.http.json.JsonText;
import io.raftqueue.internal.model.command.QueueMetadata;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The attribute {@code RedriveAllowPolicy}: which queues may name this one in their {@link RedrivePolicy}. */
record RedriveAllowPolicy(String permission, List<String> sourceArns) {
    private static final String PERMISSION = "redrivePermission";
    private static final String SOURCES = "sourceQueueArns";
    private static final String ALLOW_ALL = "allowAll";
    private static final String DENY_ALL = "denyAll";
    private static final String BY_QUEUE = "byQueue";
    private static final int MAX_SOURCES = 10;

    /** The labels that hold the JSON in pieces, because one is too short for ten ARNs. */
    static final List<String> LABELS = IntStream.rangeClosed(1, 4)
            .mapToObj(piece -> QueueAttribute.REDRIVE_ALLOW_POLICY.labelName + (piece == 1 ? "" : "." + piece))
            .toList();

    /** Returns the JSON that is stored for the queue, or null if it has no policy. */
    static @Nullable String stored(ReplicatedQueueStats queue) {
        String json = LABELS.stream()
                .map(label -> queue.metadata().labels().getOrDefault(label, ""))
                .collect(Collectors.joining());
        return json.isEmpty() ? null : json;
    }

    /** Rejects the request unless the target allows this source. */
    static void check(ReplicatedQueueStats target, String source) {
        String json = stored(target);
        if (json != null && !parse(json).allows(source)) {
            throw SqsError.INVALID_PARAMETER_VALUE.exception("the RedriveAllowPolicy of queue " + target.name()
                    + " does not allow queue " + source + " to use it as a dead-letter queue");
        }
    }

    private boolean allows(String source) {
        return permission.equals(ALLOW_ALL)
                || sourceArns.stream().map(Identifiers::queueName).anyMatch(source::equals);
    }

    static RedriveAllowPolicy parse(String json) {
        var members = new HashMap<String, String>();
        var sources = new ArrayList<String>();
        try {
            Json.object(json.getBytes(StandardCharsets.UTF_8), (name, value) -> {
                if (name.equals(PERMISSION) && value.currentToken() == JsonToken.VALUE_STRING) {
                    members.put(name, value.getText());
                } else if (name.equals(SOURCES) && value.currentToken() == JsonToken.START_ARRAY) {
                    while (value.nextToken() != JsonToken.END_ARRAY) {
                        if (sources.size() == MAX_SOURCES
                                || value.currentToken() != JsonToken.VALUE_STRING
                                || !RedrivePolicy.isQueueArn(value.getText())) {
                            throw new IOException(
                                    SOURCES + " must be the QueueArns of up to " + MAX_SOURCES + " queues");
                        }
                        sources.add(value.getText());
                    }
                } else {
                    throw new IOException("it takes only the string " + PERMISSION + " and the array " + SOURCES);
                }
            });
        } catch (IOException e) {
            throw invalid(Json.errorMessage(e));
        }
        String permission = members.getOrDefault(PERMISSION, ALLOW_ALL);
        if (!List.of(ALLOW_ALL, DENY_ALL, BY_QUEUE).contains(permission)) {
            throw invalid(PERMISSION + " must be " + ALLOW_ALL + ", " + DENY_ALL + " or " + BY_QUEUE);
        } else if (permission.equals(BY_QUEUE) == sources.isEmpty()) {
            throw invalid(SOURCES + " must be given with " + BY_QUEUE + ", and only then");
        }
        return new RedriveAllowPolicy(permission, sources);
    }

    private static SqsException invalid(String reason) {
        return SqsError.INVALID_ATTRIBUTE_VALUE.exception("RedriveAllowPolicy is invalid: " + reason);
    }

    String toJson() {
        return JsonText.object(json -> {
            json.writeStringField(PERMISSION, permission);
            if (!sourceArns.isEmpty()) {
                json.writeFieldName(SOURCES);
                json.writeArray(sourceArns.toArray(String[]::new), 0, sourceArns.size());
            }
        });
    }

    /** Returns as many of {@link #LABELS} as the policy needs. */
    Map<String, String> toLabels() {
        String json = toJson();
        int size = QueueMetadata.MAX_VALUE_LENGTH;
        if (json.length() > size * LABELS.size()) {
            throw invalid("it has more than " + size * LABELS.size() + " characters");
        }
        var labels = new HashMap<String, String>();
        for (int from = 0; from < json.length(); from += size) {
            labels.put(LABELS.get(from / size), json.substring(from, Math.min(json.length(), from + size)));
        }
        return labels;
    }
}
