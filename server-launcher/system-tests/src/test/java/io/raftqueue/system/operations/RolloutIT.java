package io.raftqueue.system.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.ProcessFixture;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Replaces servers that have {@code -voters} as a platform does, which sees only their readiness and their exit. */
@Tag("campaign")
class RolloutIT extends ProcessFixture {
    private static final int VOTERS = 3;
    private static final int ROLLOUTS = 10;
    private static final int INSTANCES = VOTERS * (ROLLOUTS + 1);

    /** Killed instances count toward the limit of members for a minute, so a new one may have to wait. */
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private final List<String> confirmed = new ArrayList<>();
    private ProcessCluster cluster;
    private int sent;

    @BeforeEach
    void startVoters() {
        cluster = new ProcessCluster(processes, INSTANCES, Launch.plain());
        IntStream.range(0, VOTERS).forEach(this::startAndAwaitReady);
    }

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void tenRolloutsThatKillEveryOldInstanceLoseNoMessage() throws Exception {
        for (int next = VOTERS; next < INSTANCES; next++) {
            startAndAwaitReady(next);
            send(next - VOTERS);
            cluster.node(next - VOTERS).kill();
            send(next);
        }

        awaitVoters(INSTANCES - 3, INSTANCES - 2, INSTANCES - 1);
        assertThat(confirmed).hasSizeGreaterThan(sent / 2);
        assertThat(cluster.drain(INSTANCES - 1)).doesNotHaveDuplicates().containsSubsequence(confirmed);
    }

    @Test
    void aClosingVoterOutlastsTheUsualTenSecondsToHandOverItsVote() throws Exception {
        startAndAwaitReady(3);
        NodeProcess closing = cluster.node(1);
        cluster.node(3).freeze();
        await().atMost(TIMEOUT)
                .until(() -> cluster.node(0).get("/overview").body().contains("node04 is unreachable"));
        var exit = new FutureTask<>(() -> closing.terminate(TIMEOUT));
        new Thread(exit).start();

        await().during(Duration.ofSeconds(11)).atMost(Duration.ofSeconds(18)).until(closing::isAlive);
        cluster.node(3).thaw();

        assertThat(exit.get()).isZero();
        assertThat(closing.warnings()).noneMatch(line -> line.contains("closes with its vote"));
        awaitVoters(0, 2, 3);
    }

    private void startAndAwaitReady(int instance) {
        String mode = instance == 0 ? "-leader" : "-paddr=" + cluster.httpAddress(instance - 1);
        NodeProcess node =
                cluster.start(instance, cluster.baseCommandLine(instance) + " -voters=" + VOTERS + " " + mode);
        await(ProcessCluster.id(instance) + " is ready")
                .atMost(TIMEOUT)
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> node.get("/readyz").status() == 200);
    }

    private void send(int instance) throws IOException, InterruptedException {
        String content = "m" + sent++;
        if (cluster.send(instance, content).status() == 201) {
            confirmed.add(content);
        }
    }

    private void awaitVoters(int... instances) {
        List<String> ids = IntStream.of(instances).mapToObj(ProcessCluster::id).toList();
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(cluster.node(instances[0])
                                .get("/members")
                                .json()
                                .path("members"))
                        .filteredOn(member -> member.path("voter").asBoolean())
                        .extracting(member -> member.path("id").asText())
                        .containsExactlyInAnyOrderElementsOf(ids));
    }
}
