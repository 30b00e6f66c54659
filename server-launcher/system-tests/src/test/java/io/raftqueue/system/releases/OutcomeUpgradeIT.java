package io.raftqueue.system.releases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.Delivery;
import io.raftqueue.MessageOutcome.State;
import io.raftqueue.NoLeaderException;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ReleasedJars;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Outcomes during and after a rolling upgrade from the last release without them, and with the client of that release. */
@Tag("slow")
class OutcomeUpgradeIT extends ReleaseFixture {
    private static final Map<String, String> KEEP = Map.of("keepOutcomes", "1h");

    private final Path released = ReleasedJars.of("2b8e069f");

    @Test
    void settingIsRefusedByNameUntilAllNodesHaveOutcomes() throws Exception {
        cluster.startAllWith(released, 2);
        assertRefused(0);
        long early = assertRefused(2);

        assertThat(cluster.node(2).terminate()).as("it could read every entry").isZero();
        cluster.rejoin(2);
        try (RaftQueueClient client = connect(0)) {
            RaftQueue<String> jobs = client.queue("jobs", String.class);
            onceSupported(() -> jobs.changeSettings(KEEP));
            assertThat(jobs.outcome(early).state()).isEqualTo(State.UNKNOWN);

            List<Long> ids = jobs.sendAll(List.of("acked", "rejected", "taken", "left"));
            NodeProcess consumer = startProgram(Consumer.class, released, 1);
            assertThat(outputOf(consumer, released)).containsExactly("2 wait");
            assertThat(ids)
                    .map(id -> jobs.outcome(id).state())
                    .containsExactly(State.DONE, State.DEAD, State.TAKEN, State.READY);
            assertThat(jobs.settings()).containsAllEntriesOf(KEEP).containsEntry("maxMessages", "9");
        }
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
            try (RaftQueueClient client = ReleasedClient.open(args)) {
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
