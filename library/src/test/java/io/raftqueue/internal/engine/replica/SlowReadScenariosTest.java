package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A follower repeats a read request before the response can arrive, if the round trip is long. */
@Tag("deterministic")
class SlowReadScenariosTest {
    private final NodeScenario scenario = new NodeScenario(3);
    private final SimulatedMember leader = scenario.leader();
    private final SimulatedMember follower = scenario.followers().get(0);

    private void setRoundTrip(int millis) {
        scenario.nodes.network.oneWayNanos = TimeUnit.MILLISECONDS.toNanos(millis) / 2;
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 300, 600})
    void aReadCompletesAndSeesTheLastConfirmedSend(int roundTripMillis) {
        setRoundTrip(roundTripMillis);

        for (int sent = 1; sent <= 3; sent++) {
            scenario.awaitResult(scenario.send(leader, 8, 10));
            CompletableFuture<Void> read = follower.read(TimeUnit.SECONDS.toNanos(10));

            scenario.within(2, read::isDone);
            assertThat(read).isCompleted();
            assertThat(follower.core.stateWatcher.table().depth()).isEqualTo(sent);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 300, 600})
    void aRestartedFollowerBecomesReady(int roundTripMillis) {
        setRoundTrip(roundTripMillis);

        scenario.nodes.restart(follower);

        var replica = new ReplicaFacade(follower.core);
        BooleanSupplier isReady = () -> {
            replica.publishStatus(follower.now(), true);
            return replica.status().status().ready();
        };
        assertThat(isReady.getAsBoolean()).isFalse();
        scenario.within(5, isReady);
    }
}
