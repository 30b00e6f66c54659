package io.raftqueue.internal.http.routes;

import io.raftqueue.Message;
import io.raftqueue.MessageStatus;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.http.monitoring.ErrorPattern;
import java.nio.charset.StandardCharsets;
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
        @Nullable String header,
        @Nullable String text,
        @Nullable String error) {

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
                uri.parameter("header"),
                text == null ? null : text.toLowerCase(Locale.ROOT),
                error);
    }

    boolean matches(MessageStatus<EncodedMessage> status) {
        Message<EncodedMessage> message = status.message();
        return (key == null || key.equals(message.key()))
                && (group == null || group.equals(message.group()))
                && (header == null || hasHeader(message.headers(), header))
                && (error == null || hasError(status.error(), error))
                && (text == null || hasText(status, text));
    }

    private static boolean hasHeader(Map<String, String> headers, String header) {
        int equals = header.indexOf('=');
        return equals < 0
                ? headers.containsKey(header)
                : header.substring(equals + 1).equals(headers.get(header.substring(0, equals)));
    }

    private static boolean hasError(@Nullable String error, String patternId) {
        return error != null && ErrorPattern.of(error).id().equals(patternId);
    }

    /** Looks everywhere, because whoever searches for an order number rarely knows where the sender put it. */
    private static boolean hasText(MessageStatus<EncodedMessage> status, String text) {
        Message<EncodedMessage> message = status.message();
        for (String value : message.headers().values()) { // includes the group
            if (contains(value, text)) {
                return true;
            }
        }
        return contains(message.key(), text)
                || contains(status.error(), text)
                || contains(new String(message.payload().payload(), StandardCharsets.UTF_8), text);
    }

    private static boolean contains(@Nullable String value, String text) {
        return value != null && value.toLowerCase(Locale.ROOT).contains(text);
    }
}
