package io.raftqueue.server.client.terminal;

import io.raftqueue.internal.text.HostPort;
import io.raftqueue.internal.text.HostPort.Use;
import io.raftqueue.internal.text.TimeText;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A value and the flag or variable that it came from, for error messages. */
public record Given<T>(String source, T value) {
    private static final String ENVIRONMENT = "RAFTQUEUE_";

    /**
     * Returns the value of the flag, or else of the variable, or else the default. An empty flag counts as missing.
     * Surrounding whitespace is stripped, because files with Windows line endings leave a carriage return.
     */
    public static Given<String> text(
            String name, @Nullable String flag, Map<String, String> environment, String otherwise) {
        Given<String> typed = asTyped(name, flag, environment, otherwise);
        String bare = typed.value().strip();
        return new Given<>(typed.source(), bare.isEmpty() ? otherwise : bare);
    }

    public static Given<String> asTyped(
            String name, @Nullable String flag, Map<String, String> environment, String otherwise) {
        if (flag != null) {
            return new Given<>("-" + name, flag.isEmpty() ? otherwise : flag);
        }
        String value = environment.getOrDefault(variable(name), "");
        return value.isEmpty() ? new Given<>("-" + name, otherwise) : new Given<>(variable(name), value);
    }

    /** Returns the name of the environment variable for a flag. */
    public static String variable(String name) {
        return ENVIRONMENT + name.toUpperCase(Locale.ROOT).replace('-', '_');
    }

    /**
     * Parses an address.
     *
     * @param source the flag or variable that the address came from, for error messages
     * @throws CommandFailure (exit code 1) if it is malformed
     */
    public static HostPort address(String source, String text, Use use) {
        try {
            return HostPort.parse(text, use);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.runtime("address " + source + "=" + text + " is malformed: " + e.getMessage());
        }
    }

    /**
     * Parses the duration of a flag.
     *
     * @throws CommandFailure (exit code 2) if it is malformed or out of range
     */
    public static Duration time(String flag, String text, Duration least, Duration most) {
        Duration time = TimeText.parse(text);
        if (time == null) {
            throw CommandFailure.usage(flag + "=" + text
                    + " is not a valid duration: use a number and a unit (ms, s, m, h, d), such as 30s");
        } else if (time.compareTo(least) < 0) {
            throw CommandFailure.usage(flag + "=" + text + " is too short: use " + TimeText.of(least) + " or more");
        } else if (time.compareTo(most) > 0) {
            throw CommandFailure.usage(flag + "=" + text + " is too long: use " + TimeText.of(most) + " or less");
        }
        return time;
    }

    /** Returns the path that the user specified, or null if there is none. */
    public static @Nullable Path file(Given<String> given) {
        try {
            return given.value().isEmpty() ? null : Path.of(atHome(given.value()));
        } catch (InvalidPathException e) {
            throw CommandFailure.runtime(given.source() + "=" + given.value() + " is not a valid path (" + e.getReason()
                    + "): use another file");
        }
    }

    /** Expands a leading tilde, which the shell does not do in {@code -dir=~/queue}. */
    public static String atHome(String path) {
        return path.startsWith("~/") ? System.getProperty("user.home") + path.substring(1) : path;
    }
}
