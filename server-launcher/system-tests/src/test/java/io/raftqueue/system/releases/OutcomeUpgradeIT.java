package io.raftqueue.system.releases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.MessageOutcome.State;
import io.raftqueue.NoLeaderException;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.Processes;
import io.raftqueue.system.harness.ReleasedJars;
import io.raftqueue.system.harness.ThreeNodeCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Outcomes during and after a rolling upgrade from the last release without them, and with the client of that release. */
@Tag("slow")
class OutcomeUpgradeIT {
    private static final Map<String, String> KEEP = Map.of("keepOutcomes", "1h");

    @RegisterExtension
    final Processes processes = new Processes();

    private final Path released = ReleasedJars.of("2b8e069f");
    private ThreeNodeCluster cluster;

    @Test
    void settingIsRefusedByNameUntilAllNodesHaveOutcomes() throws Exception {
        cluster = new ThreeNodeCluster(processes);
        cluster.start(0);
        cluster.start(1);
        cluster.start(2, released);
        cluster.awaitFormed();
        assertRefused(0);
        long early = assertRefused(2);

        assertThat(cluster.node(2).terminate()).as("it could read every entry").isZero();
        cluster.start(2);
        cluster.awaitFormed();
        try (RaftQueueClient client = connect(0)) {
            RaftQueue<String> jobs = client.queue("jobs", String.class);
            await().atMost(NodeProcess.TIMEOUT)
                    .ignoreException(NoLeaderException.class)
                    .untilAsserted(() -> jobs.changeSettings(KEEP));
            assertThat(jobs.outcome(early).state()).isEqualTo(State.UNKNOWN);

            List<Long> ids = jobs.sendAll(List.of("acked", "rejected", "taken", "left"));
            NodeProcess consumer =
                    processes.start(cluster.httpAddress(1), Launch.plain().running(Consumer.class, released));
            assertThat(consumer.awaitExit()).as(consumer::toString).isZero();
            assertThat(consumer.out()).containsExactly("library " + released.toRealPath(), "2 wait");
            assertThat(ids)
                    .map(id -> jobs.outcome(id).state())
                    .containsExactly(State.DONE, State.DEAD, State.TAKEN, State.READY);
            assertThat(jobs.settings()).containsAllEntriesOf(KEEP).containsEntry("maxMessages", "9");
        }
    }

    private RaftQueueClient connect(int node) {
        return RaftQueueClient.builder()
                .to(cluster.httpAddress(node))
                .timeout(NodeProcess.TIMEOUT.multipliedBy(10))
                .open();
    }

    /** The first call is queued before the client knows the cluster. Returns the id of a job that was done meanwhile. */
    private long assertRefused(int node) throws InterruptedException {
        try (RaftQueueClient client = connect(node)) {
            RaftQueue<String> jobs = client.queue("jobs", String.class);
            for (int call = 0; call < 2; call++) {
                assertThatThrownBy(() -> jobs.changeSettings(KEEP))
                        .isInstanceOf(NoLeaderException.class)
                        .hasMessageContaining("has outcomes");
            }
            long id = jobs.send("job");
            Delivery<String> job = jobs.lease();
            job.setResult("discarded");
            job.ack();
            assertThatThrownBy(() -> jobs.outcome(id)).hasMessageContaining("has outcomes");
            return id;
        }
    }

    /** Runs with the released jar first on its class path, so it must use only the API of that release. */
    static final class Consumer {
        private Consumer() {}

        public static void main(String[] args) throws Exception {
            var library = RaftQueue.class.getProtectionDomain().getCodeSource().getLocation();
            System.out.println("library " + Path.of(library.toURI()).toRealPath());
            try (RaftQueueClient client = RaftQueueClient.builder()
                    .to("http://" + args[0])
                    .timeout(Duration.ofMinutes(1))
                    .open()) {
                RaftQueue<String> jobs = client.queue("jobs", String.class);
                jobs.configure(settings -> settings.maxMessages(9));
                jobs.lease().ack();
                jobs.lease().reject("no");
                jobs.take();
                jobs.send("more");
                System.out.println(jobs.size() + " wait");
            }
        }
    }
}
