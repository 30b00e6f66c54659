package io.raftqueue.server.client;

import java.util.Locale;

/** Classifies content types. */
public final class MediaTypes {
    private MediaTypes() {}

    public static boolean isJson(String contentType) {
        String type = contentType.replaceFirst(";.*", "").strip().toLowerCase(Locale.ROOT);
        return type.equals("application/json") || type.endsWith("+json");
    }
}
