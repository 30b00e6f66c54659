package io.raftqueue.internal.engine.replica.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.internal.engine.consensus.ConsensusOptions;
import io.raftqueue.internal.engine.replica.CoreProbe;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ElectionTimeoutTest {
    @ParameterizedTest
    @CsvSource({"250, 50", "1000, 200", "30000, 200"})
    void raftTimeoutsFollowTheOption(long millis, long heartbeatMillis, @TempDir Path directory) {
        Duration timeout = Duration.ofMillis(millis);
        try (var cluster = new ReplicasFixture(directory, 1, builder -> builder.electionTimeout(timeout))) {

            ConsensusOptions options =
                    CoreProbe.environment(cluster.replica(1).core).consensus();
            assertThat(options.electionTimeoutMin()).isEqualTo(timeout);
            assertThat(options.electionTimeoutMax()).isEqualTo(timeout.multipliedBy(2));
            assertThat(options.quorumTimeout()).isEqualTo(timeout.multipliedBy(2));
            assertThat(options.heartbeatInterval()).hasMillis(heartbeatMillis);
            cluster.queue(1).send("order");
            assertThat(cluster.queue(1).poll()).isEqualTo("order");
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {-1_000, 0, 249, 30_001})
    void valuesOutOfRangeAreRejectedByName(long millis) {
        assertThatThrownBy(() -> RaftNode.builder().electionTimeout(Duration.ofMillis(millis)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("electionTimeout is ")
                .hasMessageEndingWith("it must be 250ms to 30s");
    }

    @Test
    void queueBuilderPassesTheOptionToItsNode() {
        assertThatThrownBy(() -> RaftQueue.builder(String.class).electionTimeout(Duration.ZERO))
                .hasMessageStartingWith("electionTimeout is ");
    }
}
