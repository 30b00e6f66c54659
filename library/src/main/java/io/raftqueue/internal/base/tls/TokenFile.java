package io.raftqueue.internal.base.tls;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.function.Supplier;

/** Reads a client's bearer token from a file that may be replaced at any time. */
public final class TokenFile {
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

    private TokenFile() {}

    /**
     * Reads the file now, and returns a supplier of its latest valid token.
     *
     * @throws IllegalStateException with the cause and the remedy, if the file has no token
     */
    public static Supplier<String> watch(Path file) {
        var files = new ReloadableFiles<String>(
                () -> Map.of(file, PemFiles.bytes(file)),
                contents -> parse(file, contents.values().iterator().next()));
        String token = files.load();
        if (!Files.isRegularFile(file)) {
            return () -> token; // reading a pipe again would block
        }
        return new Reloading<>("token", token, files::reloadIfChanged, CHECK_INTERVAL);
    }

    /** Strips white space, and the quotes that environment files put around a value. */
    public static String unquote(String text) {
        return text.replace('\u00a0', ' ').strip().replaceFirst("^([\"'])(.*)\\1$", "$2");
    }

    private static String parse(Path file, byte[] bytes) {
        String token = unquote(PemFiles.text(file, bytes));
        if (!token.matches("[!-~]+")) {
            throw new IllegalStateException(file + (token.isEmpty() ? " is empty" : " contains more than a token")
                    + ": expected one line without spaces, as printed by \"queue token NAME ROLES\"");
        }
        return token;
    }
}
