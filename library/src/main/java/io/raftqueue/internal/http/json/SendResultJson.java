package io.raftqueue.internal.http.json;

import io.raftqueue.Cancellation;
import io.raftqueue.SendResult;
import java.util.Locale;

/** Formats what a send did. */
public final class SendResultJson {
    private SendResultJson() {}

    public static String of(SendResult result) {
        return "{\"id\":\"" + result.id() + "\",\"status\":\"" + word(result.status()) + "\""
                + optionalId("replacedId", result.replacedId()) + optionalId("leasedId", result.leasedId()) + "}";
    }

    public static String of(Cancellation result) {
        return "{\"cancelled\":" + result.cancelled() + optionalId("id", result.cancelledId())
                + optionalId("leasedId", result.leasedId()) + "}";
    }

    public static String word(SendResult.Status status) {
        return status.name().toLowerCase(Locale.ROOT);
    }

    private static String optionalId(String field, long id) {
        return id == 0 ? "" : ",\"" + field + "\":\"" + id + "\"";
    }
}
