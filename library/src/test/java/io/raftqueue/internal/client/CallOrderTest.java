package io.raftqueue.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.lifecycle.Supervisor;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.SendingCommand;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which calls follow each other, and which lanes they take. */
@Tag("deterministic")
class CallOrderTest extends LaneFixture {
    private static final int LARGE = 64 << 10;
    private static final int LARGE_RESPONSE = 256 << 10;

    private int assign(CommandCall call) {
        return lanes.indexOf(order.assign(call, now));
    }

    /** Assigns the call of a thread that has made no other. Only one thread runs at a time. */
    private int assignAlone(CommandCall call) {
        return CompletableFuture.supplyAsync(() -> assign(call), task -> new Thread(task).start())
                .join();
    }

    private CommandCall extend(String queue) {
        return call(new DeliveryCommand.Extend(queue, 1, DELIVERY, 1_000), 0);
    }

    @Test
    void largeCallsTakeTheLeastLoadedOtherLane() {
        assertThat(assignAlone(send("a", LARGE - 1))).isZero();
        assertThat(assignAlone(take("b", LARGE_RESPONSE - 1))).isZero();
        assertThat(assignAlone(send("c", LARGE))).isEqualTo(1);
        assertThat(assignAlone(take("d", LARGE_RESPONSE))).isEqualTo(2);
        assertThat(assignAlone(send("e", LARGE))).isEqualTo(3);
        assertThat(assignAlone(send("f", LARGE))).isEqualTo(2);
        assertThat(lanes).filteredOn(order::carriesSmallCalls).containsExactly(lane);
    }

    @Test
    void callFollowsItsThreadUntilThatIsResolved() {
        assertThat(order.hasPendingCallsOnThisThread()).isFalse();
        assign(send("a", LARGE));
        CommandCall next = ack("b");
        assertThat(assign(next)).isEqualTo(1);
        assertThat(next.dependencies).as("within one lane").isNull();
        assertThat(assign(send("c", LARGE))).isEqualTo(1);
        assertThat(order.hasPendingCallsOnThisThread()).isTrue();

        drain(lanes.get(1));
        assertThat(order.hasPendingCallsOnThisThread()).isFalse();
        assertThat(assign(send("a"))).isZero();
    }

    @Test
    void callsOfARequestThreadDoNotFollowEachOther() {
        try (var threads = new ClientThreads("test", new Supervisor("test"))) {
            var assigned =
                    CompletableFuture.supplyAsync(() -> List.of(assign(send("a", LARGE)), assign(send("b"))), threads);

            assertThat(assigned.join()).containsExactly(1, 0);
        }
    }

    @Test
    void sendsAndFetchesOfAQueueAreIndependent() {
        assignAlone(send("a", LARGE));
        assignAlone(take("b", LARGE_RESPONSE));

        assertThat(assignAlone(send("a"))).isEqualTo(1);
        assertThat(assignAlone(ack("a"))).isZero();
        assertThat(assignAlone(ack("b"))).isEqualTo(2);
        assertThat(assignAlone(send("b"))).isZero();
    }

    @Test
    void adminCommandFollowsBothSidesAndIsFollowedByThem() {
        assignAlone(send("q", LARGE));
        assignAlone(take("q", LARGE_RESPONSE));
        CommandCall purge = call(new Command.Purge("q"), 0);

        assertThat(assignAlone(purge)).isEqualTo(2);
        assertThat(assignAlone(send("q"))).isEqualTo(2);
        assertThat(order.maySend(purge)).isFalse();
        drain(lanes.get(1));
        assertThat(order.maySend(purge)).isTrue();
    }

    @Test
    void callWaitsForTheLatestOfItsPredecessorsInALane() {
        assignAlone(send("a"));
        assign(send("b"));
        CommandCall large = send("a", LARGE);
        assign(large);

        assertThat(large.dependencies).containsExactly(2, 0, 0, 0);
        assertThat(order.maySend(large)).isFalse();

        CommandCall unrelated = send("c", LARGE);
        assignAlone(unrelated);
        assertThat(order.maySend(unrelated)).isTrue();
    }

    @Test
    void ackWithSendsFollowsTheSendsToItsTargets() {
        assignAlone(send("target", LARGE));
        var send = new SendingCommand.TargetedSend("target", BODY);

        assertThat(assignAlone(call(new SendingCommand.AckAndSend("q", 1, DELIVERY.get(0), List.of(send)), 0)))
                .isEqualTo(1);
    }

    @Test
    void extensionFollowsNothingButSettlementsFollowIt() {
        assign(send("q", LARGE));
        CommandCall extension = extend("q");
        CommandCall send = send("q");
        CommandCall ack = ack("q");

        assertThat(Stream.of(extension, send, ack).map(this::assign)).containsExactly(0, 1, 1);
        assertThat(Stream.of(extension, send, ack).map(order::maySend)).containsExactly(true, true, false);
        drain(lane);
        assertThat(order.maySend(ack)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"999, 1", "1000, 0"})
    void settlementsStayInTheLaneOfALargeFetchForASecond(int millis, int expected) {
        assign(take("q", LARGE_RESPONSE));
        drain(lanes.get(1));

        assertThat(order.assign(ack("q"), now + millis * MILLISECOND)).isSameAs(lanes.get(expected));
    }

    @Test
    void onlyIdleQueuesAreForgotten() {
        assignAlone(take("idle", LARGE_RESPONSE));
        drain(lanes.get(1));
        assignAlone(send("sent", LARGE));
        assignAlone(take("fetched", LARGE_RESPONSE));
        assignAlone(extend("extended"));
        for (int i = 0; i < 60; i++) {
            assign(send("q" + i));
        }

        assertThat(assignAlone(ack("idle"))).isZero();
        assertThat(assignAlone(send("sent"))).isEqualTo(1);
        assertThat(assignAlone(ack("fetched"))).isEqualTo(2);
        CommandCall fetch = take("extended", LARGE_RESPONSE);
        assignAlone(fetch);
        assertThat(order.maySend(fetch)).isFalse();
    }
}
