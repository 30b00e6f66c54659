package io.raftqueue.internal.node.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.ClosedException;
import io.raftqueue.internal.base.lifecycle.Lifecycle;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.node.InMemoryReplica;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The work for a message, or for a caller that leaves, does not grow with the number of waiting callers. */
class WakeUpsTest {
    private static final int CALLERS = 500;
    private static final long HOUR = TimeUnit.HOURS.toNanos(1);

    private final ManualClock clock = new ManualClock(0);
    private final Queue<Runnable> uncommitted = new ArrayDeque<>();
    private int commands;

    /** A wait queue reads the stats whenever it is woken. */
    private int statsReads;

    private final class CountingReplica extends InMemoryReplica {
        CountingReplica() {
            super(SingleNodeFixture.options(100), WakeUpsTest.this.clock);
        }

        @Override
        public CompletableFuture<Result> submit(Command command, long deadlineNanos, Consumer<Result> late) {
            var result = new CompletableFuture<Result>();
            commands++;
            uncommitted.add(() -> {
                if (result.isCancelled()) {
                    late.accept(null);
                } else {
                    result.complete(apply(command));
                }
            });
            return result;
        }

        @Override
        public ReplicatedQueueStats queueStats(String queue) {
            statsReads++;
            return super.queueStats(queue);
        }

        void send(String queue, int messages) {
            var body = new MessageBody(new byte[100], "", Map.of(), 0, null);
            apply(new Command.SendAll(queue, Collections.nCopies(messages, body)));
        }
    }

    private final CountingReplica replica = new CountingReplica();
    private final List<Caller<Integer>> callers = new ArrayList<>();
    private LocalConsumers consumers;

    private void enter(long memory, int count, int max, IntFunction<String> queue, IntFunction<String> name) {
        consumers = replica.newConsumers(clock.newSteppedScheduler(), Runnable::run, 100, memory);
        for (int i = 0; i < count; i++) {
            callers.add(new Caller<>(new Lifecycle(), max, HOUR, Runnable::run, List::size));
            consumers.enter(queue.apply(i), FetchMode.LEASE.named(name.apply(i)), callers.get(i), Long.MAX_VALUE / 2);
        }
        statsReads = 0;
    }

    private void enterNamedConsumers() {
        enter(64 << 20, CALLERS, 1, i -> "orders", i -> "mailer-" + i);
    }

    private void commitAll() {
        while (!uncommitted.isEmpty()) {
            uncommitted.remove().run();
        }
    }

    private void closeHandle(Caller<?> caller, ClosedException reason) {
        consumers.onHandleClosed(caller.owner, () -> reason);
    }

    @Test
    void eachMessageWakesOneNamedConsumerInArrivalOrder() {
        enterNamedConsumers();

        replica.send("orders", 1);
        replica.send("orders", 2);
        assertThat(commands).isEqualTo(3);
        commitAll();

        assertThat(commands).isEqualTo(3);
        assertThat(statsReads).isLessThan(50);
        assertThat(callers).filteredOn(Caller::isDone).isEqualTo(callers.subList(0, 3));
        assertThat(consumers.callerCount("orders")).isEqualTo(CALLERS - 3);
    }

    @Test
    void wokenConsumerThatLeavesPassesItsTurnOn() {
        enterNamedConsumers();
        replica.send("orders", 1);

        callers.get(0).cancel(false);
        commitAll();

        assertThat(callers.get(1)).isCompletedWithValue(1);
        assertThat(commands).isEqualTo(2);
    }

    @Test
    void theWaitQueuesOfConsumersThatHaveLeftAreDropped() {
        enterNamedConsumers();
        clock.advance(Duration.ofSeconds(2));

        callers.subList(1, CALLERS).forEach(caller -> caller.cancel(false));
        clock.advance(Duration.ofSeconds(2));

        assertThat(consumers.waitQueueCount()).isEqualTo(1);
        replica.send("orders", 1);
        commitAll();
        assertThat(callers.get(0)).isCompletedWithValue(1);
    }

    @Test
    void closingAHandleWakesNoOtherConsumer() {
        enterNamedConsumers();

        closeHandle(callers.get(7), new ClosedException("closed"));

        assertThat(callers).filteredOn(Caller::isDone).containsExactly(callers.get(7));
        assertThat(statsReads).isZero();
    }

    @Test
    void releasedMemoryWakesOnlyThoseThatItSufficesFor() {
        enter(200, CALLERS, 1, i -> "q" + i, i -> null);

        IntStream.range(0, CALLERS).forEach(i -> replica.send("q" + i, 1));
        commitAll();

        assertThat(callers).allMatch(Caller::isDone);
        assertThat(statsReads).isLessThan(20 * CALLERS);
    }

    @Test
    void smallMessagesOfManyQueuesAreFetchedAtOnce() {
        enter(64 << 20, CALLERS, 4, i -> "q" + i, i -> null);

        IntStream.range(0, CALLERS).forEach(i -> replica.send("q" + i, 1));

        assertThat(commands).isEqualTo(CALLERS);
    }
}
