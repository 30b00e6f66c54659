package io.raftqueue.system.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.CancelResult;
import io.raftqueue.MessageOutcome;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ThreeNodeFixture;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A job of 1,000 steps on three processes, while its worker and the leader are killed, and one that is cancelled. */
@Tag("strict")
class LongJobsIT extends ThreeNodeFixture {
    private static final int STEPS = 1_000;
    private static final int STEP_MILLIS = 15;
    private static final int STEPS_IN_TWO_SECONDS = 2_000 / STEP_MILLIS;

    record Step(int done, int total) {}

    @Test
    void aJobResumesAfterKillsAndStopsSoonAfterItsCancellation() throws Exception {
        cluster.startAll();

        try (RaftQueueClient client = cluster.connect()) {
            RaftQueue<String> exports = client.queue("exports", String.class);
            exports.changeSettings(Map.of("keepOutcomes", "1h", "lease", "3s"));
            long id = exports.send("orders");

            NodeProcess first = startWorker().awaitLine("orders 250");
            first.kill();
            NodeProcess second = startWorker().awaitLine("orders 500");
            cluster.killLeader();

            assertThat(endOf(exports, id)).isEqualTo(MessageOutcome.State.DONE);
            second.awaitLine("orders " + STEPS);
            List<Integer> before = steps(first);
            List<Integer> after = steps(second);
            int repeatedForWorker = before.size() + 1 - after.get(0);
            int repeatedForLeader = after.size() - (STEPS + 1 - after.get(0));
            assertThat(repeatedForWorker).isBetween(0, STEPS_IN_TWO_SECONDS);
            assertThat(repeatedForLeader).isBetween(0, STEPS_IN_TWO_SECONDS);

            exports.changeSettings(Map.of("lease", "1h")); // no extension may bring the news instead of the progress
            long unwanted = exports.send("customers");
            second.awaitLine("customers 10");
            long start = System.nanoTime();
            assertThat(exports.cancel(unwanted)).isEqualTo(CancelResult.MARKED);
            assertThat(endOf(exports, unwanted)).isEqualTo(MessageOutcome.State.CANCELLED);
            long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
            System.out.printf(
                    "repeated %d steps for the worker and %d for the leader; stopped after %d ms%n",
                    repeatedForWorker, repeatedForLeader, millis);
            assertThat(millis).isLessThan(3_000);
        }
    }

    private static MessageOutcome.State endOf(RaftQueue<?> queue, long id) {
        return queue.outcomeAsync(id, NodeProcess.TIMEOUT).join().state();
    }

    private NodeProcess startWorker() {
        return processes.start(
                String.join(" ", cluster.httpAddresses()), Launch.plain().running(Exporter.class));
    }

    private static List<Integer> steps(NodeProcess worker) {
        return worker.out().stream()
                .filter(line -> line.startsWith("orders "))
                .map(line -> Integer.valueOf(line.substring("orders ".length())))
                .toList();
    }

    /** Prints each step that it has done. */
    static final class Exporter {
        private Exporter() {}

        public static void main(String[] servers) throws InterruptedException {
            RaftQueue<String> exports =
                    RaftQueueClient.builder().to(servers).open().queue("exports", String.class);
            var unused = exports.subscribe(1, job -> {
                Step last = job.checkpoint(Step.class);
                for (int step = last == null ? 1 : last.done() + 1; step <= STEPS; step++) {
                    Thread.sleep(STEP_MILLIS);
                    System.out.println(job.payload() + " " + step);
                    job.progress(new Step(step, STEPS));
                }
            });
            Thread.currentThread().join();
        }
    }
}
