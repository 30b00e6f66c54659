package io.raftqueue.internal.http.routes;

import io.raftqueue.Message;
import io.raftqueue.MessageStatus;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.base.text.ErrorPattern;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.model.deadletter.ErrorGroups;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The criteria of a search. A message must meet all that are not null.
 *
 * @param header {@code NAME=VALUE}, or only a name
 * @param text in lower case
 * @param error the id of an {@link ErrorPattern}
 */
record MessageFilter(
        @Nullable String key,
        @Nullable String group,
        @Nullable String name,
        @Nullable String tenant,
        @Nullable String header,
        @Nullable String text,
        @Nullable String error) {
    private static final String ESCAPES = "\"\\/bfnrt";
    private static final String ESCAPED = "\"\\/\b\f\n\r\t";

    static MessageFilter of(Uri uri) {
        String text = uri.parameter("text");
        String error = uri.parameter("error");
        if (error != null && !ErrorPattern.ID.matcher(error).matches()) {
            throw Problem.MALFORMED.reject("error is " + Uri.abbreviate(error)
                    + ": it must be the id of an error, as listed by \"queue errors\" and GET /queues/NAME/errors");
        }
        return new MessageFilter(
                uri.parameter("key"),
                uri.parameter("group"),
                uri.parameter("name"),
                uri.parameter("tenant"),
                uri.parameter("header"),
                text == null ? null : text.toLowerCase(Locale.ROOT),
                error);
    }

    boolean matches(MessageStatus<EncodedMessage> status) {
        Message<EncodedMessage> message = status.message();
        return (key == null || key.equals(message.key()))
                && (group == null || group.equals(message.group()))
                && (name == null || name.equals(message.name()))
                && (tenant == null || tenant.equals(message.tenant()))
                && (header == null || hasHeader(message.headers(), header))
                && (error == null || hasError(ErrorGroups.lastError(status), error))
                && (text == null || hasText(status, text));
    }

    private static boolean hasHeader(Map<String, String> headers, String header) {
        int equals = header.indexOf('=');
        return equals < 0
                ? headers.containsKey(header)
                : header.substring(equals + 1).equals(headers.get(header.substring(0, equals)));
    }

    private static boolean hasError(@Nullable String error, String patternId) {
        return error != null && ErrorPattern.of(error).isSelectedBy(patternId);
    }

    /** Looks everywhere, because whoever searches for an order number rarely knows where the sender put it. */
    private static boolean hasText(MessageStatus<EncodedMessage> status, String text) {
        Message<EncodedMessage> message = status.message();
        for (String value : message.headers().values()) { // includes the group, the name and the tenant
            if (contains(value, text)) {
                return true;
            }
        }
        String payload = new String(message.payload().payload(), StandardCharsets.UTF_8);
        return contains(message.key(), text)
                || contains(status.error(), text)
                || contains(payload, text)
                || (payload.indexOf('\\') >= 0 && contains(unescape(payload), text));
    }

    /**
     * Resolves JSON escapes, because Python, PHP and .NET escape letters such as umlauts by default. It ignores the
     * content type, which many senders omit, and keeps whatever is not a valid escape.
     */
    private static String unescape(String payload) {
        var plain = new StringBuilder(payload.length());
        int at = 0;
        while (at < payload.length()) {
            char c = payload.charAt(at++);
            int simple = c == '\\' && at < payload.length() ? ESCAPES.indexOf(payload.charAt(at)) : -1;
            if (simple >= 0) {
                plain.append(ESCAPED.charAt(simple));
                at++;
            } else if (c == '\\' && isUnicodeEscape(payload, at)) {
                plain.append((char) HexFormat.fromHexDigits(payload, at + 1, at + 5));
                at += 5;
            } else {
                plain.append(c);
            }
        }
        return plain.toString();
    }

    private static boolean isUnicodeEscape(String payload, int at) {
        boolean valid = at + 5 <= payload.length() && payload.charAt(at) == 'u';
        for (int digit = at + 1; valid && digit < at + 5; digit++) {
            valid = HexFormat.isHexDigit(payload.charAt(digit));
        }
        return valid;
    }

    private static boolean contains(@Nullable String value, String text) {
        return value != null && value.toLowerCase(Locale.ROOT).contains(text);
    }
}
