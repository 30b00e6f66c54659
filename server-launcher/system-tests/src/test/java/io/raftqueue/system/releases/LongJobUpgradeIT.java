package io.raftqueue.system.releases;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.CancelResult;
import io.raftqueue.Delivery;
import io.raftqueue.MessageOutcome;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.server.client.CommandRun;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.ProcessFixture;
import io.raftqueue.system.harness.ReleasedJars;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Long jobs beside a node of an earlier release, and with the client of the last release without them. */
@Tag("slow")
class LongJobUpgradeIT extends ProcessFixture {

    private final ProcessCluster cluster = new ProcessCluster(processes, 2, Launch.plain());

    @Test
    void eachFeatureIsRefusedByNameUntilTheUpgradeAndAReleasedClientIgnoresThem() throws Exception {
        Path released = ReleasedJars.of("c93a9305");

        cluster.startAllWith(ReleasedJars.of("2b8e069f"), 1);
        assertPostponingIsRefused();

        cluster.stop(1);
        cluster.start(1, released);
        cluster.awaitFormed();
        assertProgressAndCancellingAreRefused(0);
        assertProgressAndCancellingAreRefused(1);

        assertThat(cluster.node(1).terminate()).as("it could read every entry").isZero();
        cluster.rejoin(1);
        assertClientIsUnaffected(released);
    }

    private void assertPostponingIsRefused() throws Exception {
        try (RaftQueueClient client = ProcessCluster.connect(cluster.httpAddress(0))) {
            RaftQueue<String> jobs = client.queue("early", String.class);
            jobs.send("job");
            Delivery<String> job = jobs.lease();
            assertThatThrownBy(() -> job.release(Duration.ofHours(1))).hasMessageContaining("can postpone");
            assertThat(post(job, "release?delay=1h", "")).contains("upgrade-required", "can postpone");
            job.ack();
        }
    }

    private String post(Delivery<?> job, String action, String body) throws Exception {
        return cluster.node(0)
                .post("/queues/early/deliveries/" + job.receipt() + "/" + action, body)
                .body();
    }

    private void assertProgressAndCancellingAreRefused(int node) throws Exception {
        try (RaftQueueClient client = ProcessCluster.connect(cluster.httpAddress(node))) {
            RaftQueue<String> jobs = client.queue("early", String.class);
            assertThatThrownBy(() -> jobs.cancel(1)).hasMessageContaining("can cancel by id");
            long id = jobs.send("job");
            Delivery<String> job = jobs.lease();
            job.progress(1); // only logged, or a rollout would dead-letter its jobs
            assertThat(post(job, "progress", "{\"progress\":1}")).contains("upgrade-required", "has progress");
            assertThat(jobs.progress(id, Integer.class)).isNull();
            CommandRun cancel = CommandRun.against(cluster.httpAddress(node), "cancel", "early", "--id=" + id);
            assertThat(cancel.code()).as(cancel.err()).isOne();
            assertThat(cancel.err()).contains("0.6.0");
            job.ack();
        }
    }

    private void assertClientIsUnaffected(Path released) throws Exception {
        eventually()
                .until(() -> cluster.node(0)
                                .post("/queues/early/messages/1/cancel", "")
                                .status()
                        == 200);
        try (RaftQueueClient client = ProcessCluster.connect(cluster.httpAddress(0))) {
            RaftQueue<String> jobs = client.queue("jobs", String.class);
            jobs.changeSettings(Map.of("keepOutcomes", "1h", "lease", "1h"));
            jobs.sendAll(List.of("acked", "nacked"));
            for (Delivery<String> job : jobs.lease(2, NodeProcess.TIMEOUT)) {
                job.progress("half");
                job.nack(Duration.ZERO, "no disk");
            }
            NodeProcess consumer =
                    processes.start(cluster.httpAddress(1), Launch.plain().running(Consumer.class, released));
            consumer.awaitLine("leased");

            assertThat(List.of(jobs.cancel(1), jobs.cancel(2))).containsOnly(CancelResult.MARKED);
            jobs.send("continue");

            assertThat(ReleaseFixture.outputOf(consumer, released))
                    .containsExactly(
                            "leased", "acked LEASED null no disk", "nacked LEASED null no disk", "DONE CANCELLED");
        }
    }

    /** Runs with the released jar first on its class path, so it must use only the API of that release. */
    static final class Consumer {
        private Consumer() {}

        public static void main(String[] args) throws Exception {
            try (RaftQueueClient client = ReleasedClient.open(args)) {
                RaftQueue<String> jobs = client.queue("jobs", String.class);
                List<Delivery<String>> leased =
                        jobs.lease(2, Duration.ofMinutes(1)).all();
                System.out.println("leased");
                jobs.take();
                for (Delivery<String> job : leased) {
                    job.extend(Duration.ofHours(2));
                    MessageOutcome outcome = jobs.outcome(job.id());
                    System.out.println(job.payload() + " " + outcome.state().name() + " " + outcome.error() + " "
                            + jobs.find(job.id()).error());
                }
                leased.get(0).ack();
                leased.get(1).nack();
                System.out.println(jobs.outcome(1).state().name() + " "
                        + jobs.outcome(2).state().name());
            }
        }
    }
}
