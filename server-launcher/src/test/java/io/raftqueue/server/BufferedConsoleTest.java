package io.raftqueue.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class BufferedConsoleTest {
    private final ByteArrayOutputStream written = new ByteArrayOutputStream();
    private final PrintStream terminal = new PrintStream(written, true, UTF_8);
    private final BufferedConsole console = new BufferedConsole(terminal);

    /** Until now nothing was taken from the buffer, as if the reader had stalled. */
    private List<String> resumeReader() throws InterruptedException {
        Thread writer = console.start();
        console.flush(Duration.ofMinutes(1), Duration.ofMinutes(1));
        writer.interrupt();
        return written.toString(UTF_8).lines().toList();
    }

    @Test
    void streamsKeepTheirOrder() throws Exception {
        PrintStream out = console.buffer(terminal);
        PrintStream err = console.buffer(terminal);
        out.println("one");
        err.println("two");
        out.println("three");

        assertThat(resumeReader()).containsExactly("one", "two", "three");
    }

    @Test
    void linesBeyondTheBufferAreCounted() throws Exception {
        PrintStream err = console.buffer(terminal);
        for (int i = 0; i < 3_000; i++) {
            err.writeBytes(("x".repeat(999) + "\n").getBytes(UTF_8));
        }

        List<String> lines = resumeReader();

        int kept = lines.size() - 1;
        assertThat(kept * 1_000).isBetween(BufferedConsole.MAX_BYTES * 9 / 10, BufferedConsole.MAX_BYTES);
        assertThat(lines.get(kept)).startsWith("WARN " + (3_000 - kept) + " log lines were dropped");
    }

    @Test
    @Tag("gate")
    void slowReaderGetsTheLastLine() throws Exception {
        PrintStream err = console.buffer(new PrintStream(terminal) {
            @Override
            public void flush() {
                LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
            }
        });
        for (int i = 1; i <= 30; i++) {
            err.writeBytes((i + "\n").getBytes(UTF_8));
        }

        Thread writer = console.start();
        console.flush(Duration.ofSeconds(2), Duration.ofMinutes(1));
        writer.interrupt();

        assertThat(written.toString(UTF_8)).endsWith("30\n");
    }
}
