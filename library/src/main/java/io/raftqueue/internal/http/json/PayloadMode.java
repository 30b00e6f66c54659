package io.raftqueue.internal.http.json;

import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.http.json.MessageJson.Form;

/**
 * How a request wants payloads represented in its response: the parameter {@value #PARAMETER}.
 *
 * <p>Common parsers reject JSON that is more than 61 levels deep, or has a number above 1.8e308 or longer than 1,000
 * characters. Valid JSON is embedded up to 10,000 levels deep.
 */
public enum PayloadMode {
    /** Embeds text, and JSON that common parsers accept. */
    AUTO,
    /** Embeds text, and all valid JSON. */
    EMBEDDED,
    /** Embeds nothing: Base64 keeps every byte, including the whitespace in JSON. */
    EXACT;

    public static final String PARAMETER = "payload";

    /** Parses the parameter, or rejects the request. */
    public static PayloadMode of(Uri uri) {
        String value = uri.parameter(PARAMETER);
        return switch (value == null ? "auto" : value) {
            case "auto" -> AUTO;
            case "embedded" -> EMBEDDED;
            case "exact" -> EXACT;
            default ->
                throw Problem.MALFORMED.reject(
                        "payload is " + Uri.abbreviate(String.valueOf(value))
                                + ": it must be auto, exact (the stored bytes, as payloadBase64) or embedded (all valid JSON as payload)");
        };
    }

    public Form form(String contentType, byte[] payload) {
        return switch (this) {
            case AUTO -> Form.of(contentType, payload);
            case EMBEDDED ->
                MessageJson.isJson(contentType) && Json.isJson(payload) ? Form.JSON : Form.of(contentType, payload);
            case EXACT -> Form.BYTES;
        };
    }

    /** Returns the JSON to embed for a payload of {@link Form#JSON}: the same array unless something was replaced. */
    public byte[] embeddable(byte[] json) {
        return this == AUTO ? JsonSanitizer.sanitize(json) : json;
    }
}
