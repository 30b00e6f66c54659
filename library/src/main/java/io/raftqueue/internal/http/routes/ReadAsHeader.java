package io.raftqueue.internal.http.routes;

import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.http.json.JsonSanitizer;
import io.raftqueue.internal.http.json.MessageJson;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The {@code Read-As} header of a send response. It reports how the body was interpreted, with a note if the client may
 * have meant something else: {@code Read-As: text; note="…"}. The body is stored either way.
 *
 * @param kind the interpretation, in one word
 * @param note null if there is none
 */
record ReadAsHeader(String kind, @Nullable String note) {
    private static final String HEADER = "Read-As";
    private static final int MAX_NOTE_LENGTH = 500;

    /** The default content type that {@code fetch} sends for any string, including JSON. */
    private static final String FETCH = "text/plain;charset=UTF-8";

    /** Describes a single payload. */
    @SuppressWarnings("ReferenceEquality")
    static ReadAsHeader payload(String contentType, byte[] body) {
        MessageJson.Form form = MessageJson.Form.of(contentType, body);
        String note = null;
        if (form == MessageJson.Form.BYTES && MessageJson.isJson(contentType)) {
            note = "delivered as payloadBase64, because " + Json.unreadableReason(body);
        } else if (form == MessageJson.Form.JSON && JsonSanitizer.sanitize(body) != body) {
            note = "it has an unpaired surrogate, as in truncated text: payload has U+FFFD in its place, and "
                    + "payloadBase64 has the body as it was sent";
        } else if (form == MessageJson.Form.TEXT && contentType.equals(FETCH) && Json.isContainer(body)) {
            note = "it is JSON: with Content-Type: application/json it is delivered as such";
        }
        return new ReadAsHeader(form.name().toLowerCase(Locale.ROOT), note);
    }

    /**
     * Describes an array of raw payloads.
     *
     * @param first the first element, or null if the array is empty
     */
    static ReadAsHeader payloads(byte @Nullable [] first) {
        boolean likeMessages = false;
        try {
            likeMessages = first != null
                    && first[0] == '{'
                    && MessageJson.members(first).containsKey("payload");
        } catch (IOException e) {
            // A duplicate name in a payload is the sender's business.
        }
        return new ReadAsHeader(
                "payloads",
                likeMessages
                        ? "each element is a payload as a whole; to add a key, group or headers, send "
                                + "{\"messages\":[...]}"
                        : null);
    }

    static ReadAsHeader messages() {
        return new ReadAsHeader("messages", null);
    }

    /**
     * @param dropped the names of unknown fields
     */
    static ReadAsHeader comment(List<String> dropped) {
        return new ReadAsHeader(
                "comment",
                dropped.isEmpty()
                        ? null
                        : "dropped " + String.join(", ", dropped)
                                + "; POST /queues/default/messages takes any message");
    }

    Response addTo(Response response) {
        return response.with(HEADER, note == null ? kind : kind + "; note=\"" + quotable(note) + "\"");
    }

    /** Escapes a note. Notes quote client input, which must not terminate the header or its quoted string. */
    private static String quotable(String text) {
        var quotable = new StringBuilder();
        for (int i = 0; i < text.length() && quotable.length() < MAX_NOTE_LENGTH; i++) {
            char c = text.charAt(i);
            if (c == '"' || c == '\\') {
                quotable.append('\\').append(c);
            } else {
                quotable.append(c >= ' ' && c < 0x7f ? c : '?');
            }
        }
        return quotable.toString();
    }
}
