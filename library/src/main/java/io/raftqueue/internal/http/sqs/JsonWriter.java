package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.http.ResponseBuffer;
import io.raftqueue.internal.http.json.Json;
import java.util.List;
import java.util.Map;

/** Writes responses of the JSON protocol. */
enum JsonWriter implements WireFormat {
    INSTANCE;

    @Override
    public String contentType() {
        return "application/x-amz-json-1.0";
    }

    @Override
    public String noSuchQueue() {
        return "The specified queue does not exist.";
    }

    @Override
    public void writeResult(Action action, Struct result, String requestId, ResponseBuffer out) {
        write(result, out);
    }

    @Override
    public void writeError(SqsError error, String message, String requestId, ResponseBuffer out) {
        out.write("{\"__type\":\"com.amazonaws.sqs#" + error.jsonName + "\",\"message\":" + Json.quote(message) + "}");
    }

    static void write(Object value, ResponseBuffer out) {
        if (value instanceof String text) {
            out.write(Json.quote(text));
        } else if (value instanceof byte[] utf8) {
            Json.quote(utf8, out);
        } else if (value instanceof Struct struct) {
            writeObject(struct.values(), out);
        } else if (value instanceof Map<?, ?> map) {
            writeObject(map, out);
        } else if (value instanceof List<?> list) {
            out.write('[');
            for (int i = 0; i < list.size(); i++) {
                if (i > 0) {
                    out.write(',');
                }
                write(list.get(i), out);
            }
            out.write(']');
        } else {
            out.write(value.toString());
        }
    }

    private static void writeObject(Map<?, ?> members, ResponseBuffer out) {
        out.write('{');
        boolean first = true;
        for (Map.Entry<?, ?> member : members.entrySet()) {
            if (!first) {
                out.write(',');
            }
            first = false;
            if (member.getKey() instanceof Field field) {
                out.write('"');
                out.write(field.jsonName);
                out.write('"');
            } else {
                write(member.getKey(), out);
            }
            out.write(':');
            write(member.getValue(), out);
        }
        out.write('}');
    }
}
