package io.raftqueue.internal.base.text;

import java.util.Locale;

/** Tells from a content type whether a payload or result can be shown as JSON or as text. */
public final class ContentTypes {
    private ContentTypes() {}

    public static boolean isJson(String contentType) {
        String type = withoutParameters(contentType);
        return type.equals("application/json") || type.endsWith("+json");
    }

    /** Text in other charsets is shown as Base64. */
    public static boolean isUtf8Text(String contentType) {
        String lower = contentType.toLowerCase(Locale.ROOT);
        return lower.startsWith("text/")
                && (!lower.contains("charset=") || lower.contains("utf-8") || lower.contains("us-ascii"));
    }

    /** Returns the type and subtype, in lower case. */
    public static String withoutParameters(String contentType) {
        int semicolon = contentType.indexOf(';');
        return (semicolon < 0 ? contentType : contentType.substring(0, semicolon))
                .trim()
                .toLowerCase(Locale.ROOT);
    }
}
