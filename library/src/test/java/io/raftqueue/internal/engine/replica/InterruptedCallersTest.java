package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The thread that starts or closes a node may be interrupted, which would close any file channel that it is using. */
class InterruptedCallersTest {
    private static final int ROUNDS = 15;

    @TempDir
    Path directory;

    private RaftNode start() {
        return RaftNode.builder().id("n").standalone().directory(directory).start();
    }

    /** Runs the work on a new thread and interrupts that thread after the given delay. */
    private static void runInterrupted(Runnable work, int afterMicros) throws InterruptedException {
        Thread caller = new Thread(work, "caller");
        caller.start();
        caller.join(afterMicros / 1_000, afterMicros % 1_000 * 1_000);
        caller.interrupt();
        caller.join();
    }

    @Test
    @Tag("slow")
    void interruptedStartAndCloseSucceedAndReleaseDirectory() throws Exception {
        Random random = new Random(7);
        int sent = 0;
        for (int round = 0; round < ROUNDS; round++) {
            RaftNode[] started = new RaftNode[1];
            runInterrupted(() -> started[0] = start(), random.nextInt(60_000));
            assertThat(started[0]).as("started in round %d", round).isNotNull();
            started[0].awaitReady(Duration.ofSeconds(60));
            RaftQueue<String> queue = started[0].queue("orders", PayloadCodec.string());
            for (int i = 0; i < 20; i++) {
                queue.send("message " + i);
                sent++;
            }
            var unused = started[0].snapshot();
            runInterrupted(started[0]::close, random.nextInt(8_000));
            assertThat(started[0].status().lastError()).as("round %d", round).isNull();
        }
        try (RaftNode last = start()) {
            last.awaitReady(Duration.ofSeconds(60));
            assertThat(last.queue("orders", PayloadCodec.string()).size()).isEqualTo(sent);
        }
    }
}
