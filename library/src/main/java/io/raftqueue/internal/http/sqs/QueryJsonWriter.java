package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.ResponseBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Writes responses of the Query protocol as JSON. They have the structure of its XML, not that of the JSON protocol. */
enum QueryJsonWriter implements WireFormat {
    INSTANCE;

    @Override
    public String contentType() {
        return Response.JSON;
    }

    @Override
    public String noSuchQueue() {
        return XmlWriter.INSTANCE.noSuchQueue();
    }

    @Override
    public void writeResult(Action action, Struct result, String requestId, ResponseBuffer out) {
        var response = new LinkedHashMap<String, Object>();
        if (action.hasResult()) {
            response.put(action.wireName + "Result", members(result));
        }
        response.put("ResponseMetadata", Map.of("RequestId", requestId));
        JsonWriter.write(Map.of(action.wireName + "Response", response), out);
    }

    @Override
    public void writeError(SqsError error, String message, String requestId, ResponseBuffer out) {
        var details = Map.of("Code", error.code, "Message", message, "Type", error.fault());
        JsonWriter.write(Map.of("Error", details, "RequestId", requestId), out);
    }

    private static Map<String, Object> members(Struct struct) {
        var members = new LinkedHashMap<String, Object>();
        struct.values().forEach((field, value) -> members.put(name(field), convert(field, value)));
        return members;
    }

    private static String name(Field field) {
        return switch (field) {
            case MESSAGES -> "messages";
            case QUEUE_URLS -> "queueUrls";
            default -> field.jsonName;
        };
    }

    private static Object convert(Field field, Object value) {
        if (value instanceof List<?> list) {
            return list.stream().map(item -> convert(field, item)).toList();
        } else if (value instanceof Map<?, ?> map) {
            return map.entrySet().stream().map(entry -> pair(field, entry)).toList();
        }
        return value instanceof Struct struct ? members(struct) : value;
    }

    private static Map<String, Object> pair(Field field, Map.Entry<?, ?> entry) {
        var pair = new LinkedHashMap<String, Object>();
        pair.put(field.keyName(), entry.getKey());
        pair.put("Value", convert(field, entry.getValue()));
        return pair;
    }
}
