package io.raftqueue.system.chaos;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;

/** A timestamped event log that can be read during the run. */
final class ChaosLog {
    private final Path file;
    private final long start = System.nanoTime();

    ChaosLog(Path file) {
        this.file = file;
    }

    Path file() {
        return file;
    }

    void info(String text) {
        Duration elapsed = Duration.ofNanos(System.nanoTime() - start);
        append(
                file,
                "%3d:%02d.%03d %s%n"
                        .formatted(elapsed.toMinutes(), elapsed.toSecondsPart(), elapsed.toMillisPart(), text));
    }

    /** Appends text that is too long for the log to a file next to it. */
    void attach(String name, String text) {
        append(file.resolveSibling(name), text + System.lineSeparator());
    }

    private static synchronized void append(Path file, String text) {
        try {
            Files.write(
                    file, text.getBytes(StandardCharsets.UTF_8), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
