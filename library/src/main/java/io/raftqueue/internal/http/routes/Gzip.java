package io.raftqueue.internal.http.routes;

import io.raftqueue.internal.http.server.Call;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/** Compresses the chunks of one response into a single gzip stream. Used by one thread at a time. */
final class Gzip {
    private static final Pattern OFFER = Pattern.compile("(?i)(x-)?gzip(\\s*;\\s*q=(1|0\\.0*[1-9])[.0-9]*)?");

    private final ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    private @Nullable GZIPOutputStream stream;

    static boolean isAcceptedBy(Call call) {
        return call.headers("Accept-Encoding").stream()
                .flatMap(header -> Stream.of(header.split(",", -1)))
                .anyMatch(coding -> OFFER.matcher(coding.strip()).matches());
    }

    /** Returns the next part of the stream. It is not empty, provided that only the last chunk is. */
    byte[] compress(byte[] chunk, boolean last) {
        try {
            if (stream == null) {
                stream = new GZIPOutputStream(compressed, true);
            }
            stream.write(chunk);
            if (last) {
                stream.close();
            } else {
                stream.flush();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        byte[] part = compressed.toByteArray();
        compressed.reset();
        return part;
    }
}
