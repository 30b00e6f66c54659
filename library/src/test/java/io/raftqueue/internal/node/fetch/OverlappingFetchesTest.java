package io.raftqueue.internal.node.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.ClosedException;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.lifecycle.Lifecycle;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Other members would overtake a message that is fetched and returned, so only a caller that withdraws may cause that. */
@Tag("deterministic")
class OverlappingFetchesTest {
    private static final long MINUTE = TimeUnit.MINUTES.toNanos(1);
    private static final MessageBody BODY = new MessageBody(new byte[1], "", Map.of(), 1, null);

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void callersOfMixedBatchSizesReturnNoMessage(boolean leases) {
        for (int seed = 0; seed < 300; seed++) {
            play(leases ? FetchMode.LEASE : FetchMode.TAKE, seed);
        }
    }

    private static void play(FetchMode mode, int seed) {
        var random = new Random(seed);
        var clock = new ManualClock(0);
        var replica = new SteppedReplica(clock);
        var memory = new FetchedBytes(1L << 30, new HeapBudget(1L << 40).share());
        var consumers = new LocalConsumers(replica, clock.newSteppedScheduler(), Runnable::run, 100, memory);
        var callers = new ArrayList<Caller<Integer>>();
        for (int step = 0; step < 300; step++) {
            int event = step < 100 ? random.nextInt(9) : 4 + random.nextInt(5);
            if (step == 100) {
                consumers.stop(() -> new ClosedException("closed"));
            } else if (event == 0) {
                replica.commitRemote(new Command.SendAll("orders", Collections.nCopies(1 + random.nextInt(8), BODY)));
            } else if (event == 1) {
                replica.commitRemote(new Command.Take("orders", 1 + random.nextInt(8), 0));
            } else if (event < 4) {
                var caller = new Caller<Integer>(
                        new Lifecycle(), random.nextBoolean() ? 1 : 3, MINUTE, Runnable::run, List::size);
                callers.add(caller);
                consumers.enter("orders", mode, caller, random.nextBoolean() ? 0 : MINUTE);
            } else if (event == 4 && replica.canCommit()) {
                replica.commit();
            } else if (event == 5 && replica.canConfirm()) {
                replica.confirm();
            } else if (event > 5 && replica.pendingResponses() > 0) {
                replica.respond(0);
            } else if (event > 5 && replica.canApply()) {
                replica.applyNext();
            }
            assertThat(consumers.inFlight("orders")).as("seed %d", seed).isZero();
        }
        assertThat(callers).as("seed %d", seed).allMatch(Caller::isDone);
    }
}
