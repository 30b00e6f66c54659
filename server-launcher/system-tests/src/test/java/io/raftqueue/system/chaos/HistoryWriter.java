package io.raftqueue.system.chaos;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Records the calls of one process's clients in a file. One line is written before each call and one after it, each
 * with a single unbuffered write, so that no observation is lost when the process is killed.
 *
 * <pre>
 * S value time            send started
 * s value outcome time    send ended: a acknowledged, n not applied, u unknown
 * T number time           take started
 * t number outcome time   take ended: m and the value, e empty, n, u, c connection lost, x not connected
 * ! time text             a client received an impossible response
 * # number name           a statistic for the report
 * </pre>
 *
 * Each line ends with a dot; a line without one was torn when the process was killed. Times are
 * {@link System#nanoTime()}, which on Linux is the same clock for all processes.
 */
final class HistoryWriter implements AutoCloseable {
    private final FileChannel file;
    private final AtomicLong takes = new AtomicLong();
    private final AtomicLong calls = new AtomicLong();
    private final AtomicLong succeeded = new AtomicLong();
    private final AtomicLong acknowledged = new AtomicLong();

    HistoryWriter(Path path) throws IOException {
        file = FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.APPEND);
    }

    void sendStarted(long value) {
        calls.incrementAndGet();
        line("S " + value + " " + System.nanoTime());
    }

    void sendEnded(long value, Outcome outcome) {
        line("s " + value + " " + outcome.letter + " " + System.nanoTime());
        if (outcome == Outcome.DONE) {
            succeeded.incrementAndGet();
            acknowledged.incrementAndGet();
        }
    }

    /** Records the start of a take and returns its number. */
    long takeStarted() {
        calls.incrementAndGet();
        long number = takes.incrementAndGet();
        line("T " + number + " " + System.nanoTime());
        return number;
    }

    void took(long number, long value) {
        line("t " + number + " m" + value + " " + System.nanoTime());
        succeeded.incrementAndGet();
    }

    /** Records the messages that a take returned after its first. */
    void tookAdditional(long called, List<Long> values) {
        for (long value : values) {
            long number = takes.incrementAndGet();
            line("T " + number + " " + called);
            took(number, value);
        }
    }

    void foundEmpty(long number) {
        line("t " + number + " e " + System.nanoTime());
        succeeded.incrementAndGet();
    }

    void takeFailed(long number, Outcome outcome) {
        line("t " + number + " " + outcome.letter + " " + System.nanoTime());
    }

    /** Records a violation that a client detected itself. */
    void violation(String text) {
        line("! " + System.nanoTime() + " " + text.replaceAll("[^\\x20-\\x7e]", "?"));
    }

    void stat(String text, long number) {
        line("# " + number + " " + text);
    }

    enum Outcome {
        DONE('a'),
        NOT_APPLIED('n'),
        UNKNOWN('u'),
        INTERRUPTED('c'),
        NOT_SENT('x');

        private final char letter;

        Outcome(char letter) {
            this.letter = letter;
        }
    }

    private void line(String text) {
        try {
            file.write(ByteBuffer.wrap((text + " .\n").getBytes(StandardCharsets.US_ASCII)));
        } catch (IOException e) {
            throw new UncheckedIOException("the history cannot be written", e);
        }
    }

    @Override
    public String toString() {
        return "calls=" + calls + " answered=" + succeeded + " acknowledged=" + acknowledged;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
