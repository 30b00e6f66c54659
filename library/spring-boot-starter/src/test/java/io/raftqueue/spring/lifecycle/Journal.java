package io.raftqueue.spring.lifecycle;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The file to which all processes of a run append. Each line is one write, so the order of the lines is their order in time,
 * and a killed process loses none.
 */
final class Journal {
    enum Kind {
        /** The platform begins the event that is the subject. */
        EVENT,
        /** The platform starts a process. The value is its {@link Version}. */
        STARTED,
        READY,
        /** The platform sends SIGTERM. */
        STOPPING,
        /** The platform sends SIGKILL. */
        KILLED,
        EXITED,
        /** The subject is an aspect of the cluster, and the value is what the process now sees. */
        STATUS,
        SENDING,
        SENT,
        SEND_FAILED,
        /** A handler begins. The value is the delivery count. */
        RUNNING,
        /** The value is the step that a long job has read from its checkpoint. */
        RESUMED,
        /** The value is the step that a long job has reported as its progress. */
        PROGRESS,
        FINISHED,
        /** A handler ends with an exception. */
        ABORTED,
        DEAD
    }

    /** @param subject for the kinds from {@code SENDING} on, the payload of a message */
    record Line(long millis, String process, Kind kind, String subject, String value) {
        static Line parse(String text) {
            String[] fields = text.split("\t", -1);
            return new Line(Long.parseLong(fields[0]), fields[1], Kind.valueOf(fields[2]), fields[3], fields[4]);
        }

        int number() {
            return Integer.parseInt(value);
        }
    }

    private final Path file;
    private final List<Line> lines = new ArrayList<>();
    private final Map<List<Object>, String> latest = new HashMap<>();
    private long position;

    Journal(Path file) {
        this.file = file;
    }

    /** Thread-safe. Unlike a channel, a stream also writes for a thread that was interrupted. */
    void write(String process, Kind kind, String subject, Object value) {
        String text = value.toString().replaceAll("\\s", " ");
        String line = String.join("\t", Long.toString(System.currentTimeMillis()), process, kind.name(), subject, text);
        try (var out = new FileOutputStream(file.toFile(), true)) {
            out.write((line + "\n").getBytes(UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void add(Line line) {
        lines.add(line);
        if (line.kind() == Kind.READY || line.kind() == Kind.STATUS) {
            latest.put(List.of(line.process(), line.kind(), line.subject()), line.value());
        }
    }

    /** Returns the value of a process's last {@code READY} or {@code STATUS} line that was read, or null. */
    @Nullable
    String latest(String process, Kind kind, String subject) {
        return latest.get(List.of(process, kind, subject));
    }

    /** Returns all complete lines. Not thread-safe. */
    List<Line> read() {
        try (var in = new RandomAccessFile(file.toFile(), "r")) {
            byte[] added = new byte[(int) (in.length() - position)];
            in.seek(position);
            in.readFully(added);
            int end = added.length;
            while (end > 0 && added[end - 1] != '\n') {
                end--;
            }
            new String(added, 0, end, UTF_8).lines().map(Line::parse).forEach(this::add);
            position += end;
            return Collections.unmodifiableList(lines);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
