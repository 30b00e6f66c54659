package io.raftqueue.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.OutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Writes a server's stdout and stderr on a thread of its own, so that a stalled reader, such as a hung log collector,
 * blocks no other thread. Output beyond the buffer is dropped and counted. It works below the logging framework, so that
 * it also covers an operator's own logging configuration and the JDK's messages. Both streams share one queue, which
 * keeps their order. Thread-safe.
 *
 * <p>The buffer holds 1 MiB.
 */
final class BufferedConsole {
    static final int MAX_BYTES = 1 << 20;

    /** What a queued write costs beside its bytes. */
    private static final int OVERHEAD_BYTES = 64;

    /** At exit, a reader that takes nothing for this long counts as stalled. */
    private static final Duration EXIT_PATIENCE = Duration.ofMillis(500);

    private static volatile @Nullable BufferedConsole installed;

    /** @param droppedBefore the number of lines that were dropped since the previous write */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Write(PrintStream target, byte[] bytes, long droppedBefore) {}

    private final PrintStream warnings;

    /** The head stays in the queue until it is written. */
    @GuardedBy("this")
    private final Queue<Write> pending = new ArrayDeque<>();

    @GuardedBy("this")
    private long pendingBytes;

    @GuardedBy("this")
    private long droppedLines;

    @GuardedBy("this")
    private long completedWrites;

    /** @param warnings receives the number of dropped lines, in their place */
    BufferedConsole(PrintStream warnings) {
        this.warnings = warnings;
    }

    /** Replaces {@code System.out} and {@code System.err} for the rest of this process. */
    static synchronized void install() {
        if (installed == null) {
            var console = new BufferedConsole(System.err);
            console.start();
            System.setOut(console.buffer(System.out));
            System.setErr(console.buffer(System.err));
            installed = console;
        }
    }

    /** Waits for the reader to take the last lines, unless it has stalled, and at most for this long. */
    static void flushBeforeExit(Duration limit) throws InterruptedException {
        BufferedConsole console = installed;
        if (console != null) {
            console.flush(EXIT_PATIENCE, limit);
        }
    }

    Thread start() {
        var thread = new Thread(this::writeAll, "console");
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    /** Returns a stream that never blocks, and whose output reaches the target in the background. */
    PrintStream buffer(PrintStream target) {
        return new PrintStream(new OutputStream() {
            @Override
            public void write(int oneByte) {
                add(target, new byte[] {(byte) oneByte});
            }

            @Override
            public void write(byte[] bytes, int offset, int length) {
                add(target, Arrays.copyOfRange(bytes, offset, offset + length));
            }
        });
    }

    private synchronized void add(PrintStream target, byte[] bytes) {
        if (pendingBytes >= MAX_BYTES) {
            for (byte each : bytes) {
                droppedLines += each == '\n' ? 1 : 0;
            }
        } else {
            pending.add(new Write(target, bytes, droppedLines));
            pendingBytes += bytes.length + OVERHEAD_BYTES;
            droppedLines = 0;
            notifyAll();
        }
    }

    private void writeAll() {
        try {
            while (true) {
                Write next = awaitHead();
                try {
                    if (next.droppedBefore > 0) {
                        warnings.println("WARN " + next.droppedBefore
                                + " log lines were dropped, because the reader of stdout or stderr did not keep up");
                    }
                    next.target.write(next.bytes, 0, next.bytes.length);
                    next.target.flush();
                    removeHead();
                } catch (OutOfMemoryError e) {
                    Thread.sleep(100); // and try again: this is the only thread that can report anything
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized Write awaitHead() throws InterruptedException {
        while (pending.isEmpty()) {
            wait();
        }
        return pending.element();
    }

    private synchronized void removeHead() {
        completedWrites++;
        pendingBytes -= pending.remove().bytes.length + OVERHEAD_BYTES;
        if (pending.isEmpty() && droppedLines > 0) {
            add(warnings, new byte[0]); // a quiet node may write nothing for hours
        }
        notifyAll();
    }

    /** Waits until everything is written, one write takes longer than {@code patience}, or the limit is reached. */
    synchronized void flush(Duration patience, Duration limit) throws InterruptedException {
        long end = System.nanoTime() + limit.toNanos();
        while (!pending.isEmpty()) {
            long before = completedWrites;
            long deadline = System.nanoTime() + Math.min(patience.toNanos(), end - System.nanoTime());
            while (completedWrites == before) {
                long left = deadline - System.nanoTime();
                if (left <= 0) {
                    return;
                }
                TimeUnit.NANOSECONDS.timedWait(this, left);
            }
        }
    }
}
