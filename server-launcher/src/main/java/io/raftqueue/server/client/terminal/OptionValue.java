package io.raftqueue.server.client.terminal;

import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.text.HostPort.Use;
import io.raftqueue.internal.base.text.TimeText;
import java.io.File;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A value and the flag or variable that it came from, for error messages. */
public record OptionValue<T>(String source, T value) {
    private static final String VARIABLE_PREFIX = "RAFTQUEUE_";

    /**
     * Returns the value of the flag, or else of the variable, or else the default. An empty flag counts as missing.
     * Surrounding whitespace is stripped, because files with Windows line endings leave a carriage return.
     */
    public static OptionValue<String> text(
            String name, @Nullable String flag, Map<String, String> environment, String defaultValue) {
        OptionValue<String> rawValue = raw(name, flag, environment, defaultValue);
        String stripped = rawValue.value().strip();
        return new OptionValue<>(rawValue.source(), stripped.isEmpty() ? defaultValue : stripped);
    }

    public static OptionValue<String> raw(
            String name, @Nullable String flag, Map<String, String> environment, String defaultValue) {
        if (flag != null) {
            return new OptionValue<>("-" + name, flag.isEmpty() ? defaultValue : flag);
        }
        String value = environment.getOrDefault(variable(name), "");
        return value.isEmpty() ? new OptionValue<>("-" + name, defaultValue) : new OptionValue<>(variable(name), value);
    }

    /** Returns the name of the environment variable for a flag. */
    public static String variable(String name) {
        return VARIABLE_PREFIX + name.toUpperCase(Locale.ROOT).replace('-', '_');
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
    public static Duration duration(String flag, String text, Duration min, Duration max) {
        Duration duration = TimeText.parse(text);
        if (duration == null) {
            throw CommandFailure.usage(flag + "=" + text
                    + " is not a valid duration: use a number and a unit (ms, s, m, h, d), such as 30s");
        } else if (duration.compareTo(min) < 0) {
            throw CommandFailure.usage(flag + "=" + text + " is too short: use " + TimeText.of(min) + " or more");
        } else if (duration.compareTo(max) > 0) {
            throw CommandFailure.usage(flag + "=" + text + " is too long: use " + TimeText.of(max) + " or less");
        }
        return duration;
    }

    /** Returns the path that the user specified, or null if there is none. */
    public static @Nullable Path file(OptionValue<String> option) {
        try {
            return option.value().isEmpty() ? null : Path.of(expandHome(option.value()));
        } catch (InvalidPathException e) {
            throw CommandFailure.runtime(option.source() + "=" + option.value() + " is not a valid path ("
                    + e.getReason() + "): use another file");
        }
    }

    /** Expands a leading tilde, which the shell does not do in {@code -dir=~/queue}. */
    public static String expandHome(String path) {
        return path.startsWith("~/") || path.startsWith("~" + File.separator)
                ? System.getProperty("user.home") + path.substring(1)
                : path;
    }
}
