package io.raftqueue.internal.client.http;

import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Classifies error responses. */
public final class ErrorResponses {
    private static final int SERVER_ERROR = 500;

    /** A server that does not implement the method, such as a static file server, has forwarded nothing. */
    private static final int NOT_IMPLEMENTED = 501;

    private static final int MAX_LOCATION_LENGTH = 300;
    private static final String NOT_APPLIED = "urn:raftqueue:not-applied:";
    private static final String MAY_HAVE_BEEN_APPLIED = "urn:raftqueue:may-have-been-applied:";

    private ErrorResponses() {}

    /**
     * Whether the request may have been applied. Only a node can rule that out: a proxy also returns 503 when it
     * forwarded the request and lost the response.
     *
     * @param type the problem type in the body; empty if there is none
     */
    public static boolean isOutcomeUnknown(int status, String type) {
        return type.startsWith(MAY_HAVE_BEEN_APPLIED)
                || (status >= SERVER_ERROR && status != NOT_IMPLEMENTED && !type.startsWith(NOT_APPLIED));
    }

    /** Whether the status is 3xx. Nodes never redirect, so it comes from a proxy, and retrying it is pointless. */
    public static boolean isRedirect(int status) {
        return status / 100 == 3;
    }

    /**
     * Explains a redirect. Redirects are not followed, because that would send the token to another address.
     *
     * @param location the Location header; null if there is none
     */
    public static String redirect(int status, @Nullable String location) {
        if (location == null || location.isBlank()) {
            return "HTTP " + status + ", a redirect without a Location: use the address of a node, or of a proxy "
                    + "that forwards to one";
        }
        // The query of a login page is long and may contain secrets.
        String target = location.replaceFirst("(?s)[?#].*", "").replaceAll("[^!-~]", "?");
        return "HTTP " + status + " redirects to " + target.substring(0, Math.min(target.length(), MAX_LOCATION_LENGTH))
                + ", and redirects are not followed: use the scheme, host and path prefix of that address if it is "
                + "the queue's, or exempt the queue from the proxy's redirect";
    }

    /**
     * Returns the delay that a Retry-After header asks for, in seconds or as an HTTP date. Callers must bound it by
     * their own deadline.
     *
     * @return 0 if the header is null, malformed or in the past
     */
    public static long retryAfterMillis(@Nullable String header, Instant now) {
        if (header == null) {
            return 0;
        }
        String value = header.strip();
        if (value.matches("[0-9]+")) {
            return TimeUnit.SECONDS.toMillis(value.length() > 9 ? Integer.MAX_VALUE : Integer.parseInt(value));
        }
        try {
            Instant date = DateTimeFormatter.RFC_1123_DATE_TIME.parse(value, Instant::from);
            return Math.max(0, Duration.between(now, date).toMillis());
        } catch (DateTimeParseException malformed) {
            return 0;
        }
    }
}
