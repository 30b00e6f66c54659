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
 * The header {@code Read-As} of an answer to a send. It says how the body was understood, and with a note if the client
 * may have meant something else: {@code Read-As: text; note="…"}. Such a body is stored all the same.
 *
 * @param what one word
 * @param note null when there is nothing to say
 */
record ReadAsHeader(String what, @Nullable String note) {
    private static final String HEADER = "Read-As";
    private static final int LONGEST = 500;

    /** What {@code fetch} says of each string, also of JSON. */
    private static final String FETCH = "text/plain;charset=UTF-8";

    /** One payload. */
    static ReadAsHeader payload(String contentType, byte[] body) {
        MessageJson.Form form = MessageJson.Form.of(contentType, body);
        String note = null;
        if (form == MessageJson.Form.BYTES && MessageJson.isJson(contentType)) {
            note = "delivered as payloadBase64, because " + Json.oddity(body);
        } else if (form == MessageJson.Form.JSON && JsonSanitizer.mended(body) != body) {
            note = "it has half a surrogate pair, as in a text that was cut within an emoji: in payload that is U+FFFD,"
                    + " payloadBase64 has the body as it was sent";
        } else if (form == MessageJson.Form.TEXT && contentType.equals(FETCH) && Json.isContainer(body)) {
            note = "it is JSON: with Content-Type: application/json it is delivered as such";
        }
        return new ReadAsHeader(form.name().toLowerCase(Locale.ROOT), note);
    }

    /**
     * An array of payloads, each as it stands.
     *
     * @param first null if it is empty
     */
    static ReadAsHeader payloads(byte @Nullable [] first) {
        boolean likeMessages = false;
        try {
            likeMessages = first != null
                    && first[0] == '{'
                    && MessageJson.members(first).containsKey("payload");
        } catch (IOException e) {
            // A name is there twice: that is up to whoever sent it.
        }
        return new ReadAsHeader(
                "payloads",
                likeMessages
                        ? "each element is a payload as a whole; to give a payload with key, group or headers,"
                                + " send {\"messages\":[...]}"
                        : null);
    }

    static ReadAsHeader messages() {
        return new ReadAsHeader("messages", null);
    }

    /** @param dropped names of fields that no comment has */
    static ReadAsHeader comment(List<String> dropped) {
        return new ReadAsHeader(
                "comment",
                dropped.isEmpty()
                        ? null
                        : "dropped " + String.join(", ", dropped)
                                + "; POST /queues/default/messages takes any message");
    }

    Response on(Response answer) {
        return answer.with(HEADER, note == null ? what : what + "; note=\"" + quotable(note) + "\"");
    }

    /** Notes name what a client sent, so they must not end the header or its quotes. */
    private static String quotable(String text) {
        var quotable = new StringBuilder();
        for (int i = 0; i < text.length() && quotable.length() < LONGEST; i++) {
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
