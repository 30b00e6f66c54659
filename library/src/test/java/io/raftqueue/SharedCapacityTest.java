package io.raftqueue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.raftqueue.codec.PayloadCodec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What callers see when one queue or tenant has taken its share of the heap or the disk. */
class SharedCapacityTest {
    private static final long MIB = 1 << 20;
    private static final Duration WAIT = Duration.ofSeconds(30);

    @TempDir
    Path directory;

    private RaftNodeBuilder node() {
        return RaftNode.builder()
                .id("shares")
                .directory(directory)
                .standalone()
                .fsync(false)
                .jmx(false)
                .timeout(WAIT);
    }

    private static RaftQueueException fill(RaftQueue<String> queue, SendOptions options) {
        RaftQueueException refusal = null;
        for (int size : List.of(500, 20, 1)) {
            refusal = catchThrowableOfType(OverloadedException.class, () -> {
                for (int i = 0; i < 1_000; i++) {
                    queue.sendAll(
                            Collections.nCopies(size, "x"),
                            each -> options.key(UUID.randomUUID().toString()));
                }
            });
        }
        return refusal;
    }

    @Test
    void storedKeyIsRecognizedInAFullHeap() {
        try (RaftNode node = node().maxHeapBytes(16 * MIB).start()) {
            RaftQueue<String> jobs = node.queue("jobs", PayloadCodec.string());
            List<String> batch =
                    IntStream.range(0, 500).mapToObj(i -> "job " + i).toList();
            List<Long> ids = jobs.sendAll(batch, SendOptions.none()::key);

            assertThat(fill(jobs, SendOptions.none()).errorCause())
                    .isEqualTo(ErrorCause.of(ErrorCode.QUEUE_HEAP_FULL, "jobs"));

            assertThat(jobs.sendAll(batch, SendOptions.none()::key)).isEqualTo(ids);
            assertThatThrownBy(() -> jobs.send("other", SendOptions.none().key("job 1")))
                    .isInstanceOf(KeyReusedException.class);
        }
    }
}
