package io.raftqueue.internal.node.worker;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.WorkerOptions;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A client's requests that wait travel separately, so a later one can get messages first. Time is simulated. */
@Tag("deterministic")
class OvertakenRequestTest {
    private static final Duration SECOND = Duration.ofSeconds(1);

    /** How many requests wait, and for how many messages, depends on the earlier jobs. */
    @ParameterizedTest
    @CsvSource({"2, 2", "2, 3"})
    void aBusyWorkerWithAFixedPrefetchLeavesANewJobToAFreeHandler(int concurrency, int prefetch) {
        for (int earlierJobs = 0; earlierJobs < 10; earlierJobs++) {
            var queue = new SimulatedQueue();
            queue.servesNewestRequestFirst = true;
            var busy = new SimulatedWorker(queue, WorkerOptions.of(concurrency).prefetch(prefetch), 1, Duration.ZERO);
            busy.latency = () -> Duration.ofMillis(20).toNanos();
            busy.handlingNanos = message -> Duration.ofMillis(100).toNanos();
            for (int i = 0; i < earlierJobs; i++) {
                queue.send(1, 100);
                queue.runFor(SECOND);
            }
            queue.runFor(SECOND);
            busy.handlingNanos = message -> Duration.ofMinutes(1).toNanos();
            queue.send(concurrency, 100);
            queue.runFor(SECOND);
            assertThat(busy.running()).isEqualTo(concurrency);

            queue.send(1, 100);
            queue.runFor(Duration.ofMillis(1));

            assertThat(queue.hasReady()).as("after %d jobs", earlierJobs).isTrue();
        }
    }
}
