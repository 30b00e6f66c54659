package io.raftqueue.server.client.work;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;

/** The start and the end of a command's output: enough for a whole stack trace with its causes. Thread-safe. */
final class CapturedOutput {
    private static final int PART_BYTES = 32 << 10;

    @GuardedBy("this")
    private final ByteArrayOutputStream head = new ByteArrayOutputStream();

    /** What follows the head. Its older half is dropped whenever it has grown to two parts. */
    @GuardedBy("this")
    private final ByteArrayOutputStream tail = new ByteArrayOutputStream();

    @GuardedBy("this")
    private boolean hasGap;

    synchronized void append(byte[] bytes, int count) {
        int toHead = Math.min(count, PART_BYTES - head.size());
        head.write(bytes, 0, toHead);
        tail.write(bytes, toHead, count - toHead);
        if (tail.size() > 2 * PART_BYTES) {
            byte[] all = tail.toByteArray();
            tail.reset();
            tail.write(all, all.length - PART_BYTES, PART_BYTES);
            hasGap = true;
        }
    }

    synchronized String text() {
        if (!hasGap) {
            var all = new ByteArrayOutputStream();
            all.writeBytes(head.toByteArray());
            all.writeBytes(tail.toByteArray());
            return all.toString(StandardCharsets.UTF_8).strip();
        }
        // Partial lines would split one error into many groups.
        String start = head.toString(StandardCharsets.UTF_8).strip();
        String end = tail.toString(StandardCharsets.UTF_8).strip();
        int lastBreak = start.lastIndexOf('\n');
        return (lastBreak < 0 ? start : start.substring(0, lastBreak)) + "\n...\n"
                + end.substring(end.indexOf('\n') + 1);
    }
}
