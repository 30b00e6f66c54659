package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.queue.TestCommands.nackOf;
import static io.raftqueue.internal.engine.queue.TestCommands.timedSend;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Result;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** To a node, the sleep of its machine is a forward step of the wall clock alone. */
@Tag("deterministic")
class MachineSleepTest {
    private static final long HOUR = 3_600_000;

    private NodeScenario scenario = new NodeScenario(1);

    private void send(String queue, long delay, long timeToLive) {
        scenario.apply(timedSend(queue, delay, timeToLive));
    }

    private void stepClock(long millis, int secondsAfter) {
        scenario.leader().wallClockOffset += millis;
        scenario.advance(secondsAfter);
    }

    @Test
    void delaysFallDueAndNothingExpires() {
        send("reports", 2 * HOUR, -1);
        send("codes", -1, 300_000);
        send("jobs", -1, -1);
        scenario.apply(new DeliveryCommand.Lease("jobs", 1, 0, 300_000, 5, null));

        stepClock(8 * HOUR, 12);

        assertThat(scenario.take("reports", 10)).isEqualTo(1);
        assertThat(scenario.take("codes", 10)).as("a message with a TTL").isEqualTo(1);
        assertThat(scenario.take("jobs", 10)).as("a leased message").isZero();
    }

    @Test
    void longerDelayIsShortenedByEachSleep() {
        send("reports", 8 * HOUR + 60_000, -1);

        stepClock(5 * HOUR, 2);
        stepClock(3 * HOUR, 40);
        assertThat(scenario.take("reports", 10)).isZero();
        scenario.advance(20);

        assertThat(scenario.take("reports", 10)).isEqualTo(1);
    }

    @Test
    void delayThatBeginsAfterWakingKeepsItsLength() {
        send("reports", HOUR, -1);
        stepClock(8 * HOUR, 0);
        send("reports", HOUR, -1);
        scenario.advance(12);

        assertThat(scenario.take("reports", 10)).isEqualTo(1);
    }

    @Test
    void stepThatIsTakenBackHasNoEffect() {
        send("reports", HOUR, -1);

        stepClock(8 * HOUR, 5);
        stepClock(-8 * HOUR, 15);

        assertThat(scenario.take("reports", 10)).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void correctionOfASlowClockHasNoEffect(boolean resetByAReboot) {
        send("reports", HOUR, -1);

        scenario.advance(1);
        SimulatedMember node = scenario.leader();
        node.wallClockOffset -= 8 * HOUR;
        if (resetByAReboot) {
            scenario.nodes.restart(node);
        }
        scenario.advance(15);
        stepClock(8 * HOUR, 15);

        assertThat(scenario.take("reports", 10)).isZero();
    }

    @Test
    void stepOfOneMemberOfThreeHasNoEffect() {
        scenario = new NodeScenario(3);
        send("reports", HOUR, -1);

        stepClock(8 * HOUR, 15);

        assertThat(scenario.take("reports", 10)).isZero();
    }

    private Result.Leased lease(long millis) {
        return (Result.Leased) scenario.apply(new DeliveryCommand.Lease("jobs", 1, 0, millis, 5, null));
    }

    private void retryInAnHour(Result.Leased leased) {
        scenario.apply(nackOf("jobs", leased, DeliveryCommand.NackType.RETRY, HOUR, null));
    }

    @Test
    void retryOfAnExpiredLeaseThatBeginsAfterWakingKeepsItsLength() {
        send("jobs", 24 * HOUR, -1);
        send("jobs", -1, -1);
        Result.Leased expired = lease(1_000);
        scenario.advance(3);

        stepClock(8 * HOUR, 1);
        retryInAnHour(expired);
        scenario.advance(12);

        assertThat(scenario.take("jobs", 10)).isZero();
    }

    @Test
    void retryFallsDueBesideAnOlderLease() {
        send("jobs", -1, -1);
        send("jobs", -1, -1);
        assertThat(lease(300_000).count()).isEqualTo(1);
        retryInAnHour(lease(300_000));

        stepClock(8 * HOUR, 12);

        assertThat(scenario.take("jobs", 10)).isEqualTo(1);
    }
}
