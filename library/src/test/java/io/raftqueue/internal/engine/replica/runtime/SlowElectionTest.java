package io.raftqueue.internal.engine.replica.runtime;

import static io.raftqueue.internal.engine.queue.TestCommands.timedSend;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.submit;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NodeListener;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.engine.replica.CoreProbe;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The time that a single node spends on its election counts only once toward delays. */
@Timeout(120)
class SlowElectionTest {
    private static final Duration PAUSE = Duration.ofMillis(1_500);
    private static final Duration DELAY = Duration.ofSeconds(5);

    /** Blocks the Raft thread where a cold JVM loads classes: after the election and before the first entry. */
    private static final NodeListener SLOW = new NodeListener() {
        @Override
        public void leaderChanged(@Nullable String leaderId, long term) {
            if (leaderId != null) {
                await().pollDelay(PAUSE).until(() -> true);
            }
        }
    };

    private final String address = ReplicasFixture.freeAddresses(1).get(0);

    @TempDir
    Path directory;

    private RunningReplica start(NodeListener... listeners) {
        return ReplicasFixture.start("node01", directory, new Begin.Standalone(), address, List.of(listeners));
    }

    @Test
    @Tag("slow")
    void restartDoesNotShortenDelay() {
        long sentAt;
        try (var replica = start()) {
            sentAt = System.nanoTime();
            submit(replica, timedSend(ReplicasFixture.QUEUE, DELAY.toMillis(), -1))
                    .join();
            await().until(() -> CoreProbe.clockNote(replica.core) != null);
        }
        try (var replica = start(SLOW)) {
            var take = new Command.Take(ReplicasFixture.QUEUE, 1);
            await().until(() -> ((Result.Taken) submit(replica, take).join()).count() == 1);

            assertThat(Duration.ofNanos(System.nanoTime() - sentAt)).isGreaterThan(DELAY.minusMillis(100));
        }
    }
}
