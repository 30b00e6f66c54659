package io.raftqueue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.codec.PayloadCodec;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Delays and TTLs that expired while all nodes were down take effect before the first call after a restart. */
@Tag("slow")
class ExpiryAfterRestartTest {
    private static final Duration TIME = Duration.ofSeconds(1);

    /** Several runs, because the first call may come before or after the leader's first tick. */
    private static final int NODES = 10;

    @TempDir
    Path directory;

    private RaftNode start(int number) {
        return RaftNode.builder()
                .directory(directory.resolve("node" + number))
                .standalone()
                .fsync(false)
                .jmx(false)
                .diskWatermarkBytes(0)
                .start();
    }

    /** Returns the result of the first call on each node, after it was down for longer than {@link #TIME}. */
    private <T> List<T> firstCalls(SendOptions options, Function<RaftQueue<String>, T> call) {
        for (int i = 0; i < NODES; i++) {
            try (RaftNode node = start(i)) {
                node.queue("jobs", PayloadCodec.string()).send("job", options);
            }
        }
        Instant wellAfterExpiry = Instant.now().plus(TIME.multipliedBy(2));
        await().until(() -> Instant.now().isAfter(wellAfterExpiry));
        List<T> answers = new ArrayList<>();
        for (int i = 0; i < NODES; i++) {
            try (RaftNode node = start(i)) {
                answers.add(call.apply(node.queue("jobs", PayloadCodec.string())));
            }
        }
        return answers;
    }

    /** The case of a batch job that starts, drains the queue and exits. */
    @Test
    void firstPollReturnsMessageWhoseDelayExpired() {
        assertThat(firstCalls(SendOptions.none().delay(TIME), RaftQueue::poll)).containsOnly("job");
    }

    @Test
    void firstSizeExcludesExpiredMessage() {
        assertThat(firstCalls(SendOptions.none().timeToLive(TIME), RaftQueue::size))
                .containsOnly(0L);
    }
}
