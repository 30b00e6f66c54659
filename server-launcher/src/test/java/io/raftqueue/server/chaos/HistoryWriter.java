package io.raftqueue.server.chaos;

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
    private final AtomicLong answered = new AtomicLong();
    private final AtomicLong acknowledged = new AtomicLong();

    HistoryWriter(Path path) throws IOException {
        file = FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.APPEND);
    }

    void sendBegins(long value) {
        calls.incrementAndGet();
        line("S " + value + " " + System.nanoTime());
    }

    void sendEnded(long value, Outcome outcome) {
        line("s " + value + " " + outcome.letter + " " + System.nanoTime());
        if (outcome == Outcome.DONE) {
            answered.incrementAndGet();
            acknowledged.incrementAndGet();
        }
    }

    /** Records the start of a take and returns its number. */
    long takeBegins() {
        calls.incrementAndGet();
        long number = takes.incrementAndGet();
        line("T " + number + " " + System.nanoTime());
        return number;
    }

    void took(long number, long value) {
        line("t " + number + " m" + value + " " + System.nanoTime());
        answered.incrementAndGet();
    }

    /** Records the messages that a take returned after its first. */
    void tookBesides(long called, List<Long> values) {
        for (long value : values) {
            long number = takes.incrementAndGet();
            line("T " + number + " " + called);
            took(number, value);
        }
    }

    void foundEmpty(long number) {
        line("t " + number + " e " + System.nanoTime());
        answered.incrementAndGet();
    }

    void takeFailed(long number, Outcome outcome) {
        line("t " + number + " " + outcome.letter + " " + System.nanoTime());
    }

    /** Records a violation that a client detected itself. */
    void wrong(String what) {
        line("! " + System.nanoTime() + " " + what.replaceAll("[^\\x20-\\x7e]", "?"));
    }

    void figure(String what, long number) {
        line("# " + number + " " + what);
    }

    enum Outcome {
        DONE('a'),
        NOT_APPLIED('n'),
        UNKNOWN('u'),
        CUT('c'),
        NOT_ASKED('x');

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

    long acknowledged() {
        return acknowledged.get();
    }

    @Override
    public String toString() {
        return "calls=" + calls + " answered=" + answered + " acknowledged=" + acknowledged;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
