package io.raftqueue.internal.node.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NoLeaderException;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.lifecycle.Lifecycle;
import io.raftqueue.internal.base.text.HeaderFilter;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.engine.replica.call.ClientSession.Submission;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Subscribe;
import io.raftqueue.internal.model.command.Subscriber;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that early leases stay within the memory limit. */
@Tag("deterministic")
class EarlyLeaseLimitsTest {
    private static final long HOUR = TimeUnit.HOURS.toNanos(1);
    private static final int MEMORY_LIMIT = 1 << 20;
    private static final int LARGE_BYTES = 200_000;

    private final ManualClock clock = new ManualClock(0);
    private final EntryLog log = new EntryLog(clock);
    private final LocalConsumers consumers = new LocalConsumers(
            log,
            clock.newSteppedScheduler(),
            Runnable::run,
            LARGE_BYTES,
            new FetchedBytes(MEMORY_LIMIT, new HeapBudget(1L << 40).share()));

    @Test
    void leaseBehindASmallSendReservesForALargeMessageBeforeIt() {
        List<Runnable> handovers = subscribeBusyCallers();

        submit(new Command.Send("events", body(LARGE_BYTES)));
        submit(new Command.Send("events", body(100)));
        log.commitAll();

        assertThat(handovers).isNotEmpty();
        assertThat(consumers.memory.used()).isLessThanOrEqualTo(MEMORY_LIMIT);
    }

    @Test
    void largeSendDoesNotOvertakeALeaseThatReservedForASmallOne() {
        List<Runnable> handovers = subscribeBusyCallers();
        log.linger(() -> {
            submit(new Command.Send("events", body(100)));
            submit(new Command.Send("events", body(LARGE_BYTES)));
        });

        List<Submission> entry = log.uncommitted.remove();
        entry.get(0).fail(new NoLeaderException("refused"));
        log.uncommitted.add(entry.subList(1, entry.size()));
        log.commitAll();

        assertThat(handovers).isNotEmpty();
        assertThat(consumers.memory.used()).isLessThanOrEqualTo(MEMORY_LIMIT);
    }

    /** Lets a caller wait on each of 50 subscribers of a topic. Returns the handovers that their threads have yet to run. */
    private List<Runnable> subscribeBusyCallers() {
        List<Subscriber> subscribers = IntStream.range(10, 60)
                .mapToObj(i -> new Subscriber("q" + i, HeaderFilter.ALL, false))
                .toList();
        log.applyForOtherMember(new Subscribe("events", subscribers, false, 0));
        List<Runnable> handovers = new ArrayList<>();
        for (Subscriber each : subscribers) {
            var caller = new Caller<List<FetchedMessage>>(new Lifecycle(), 1, HOUR, handovers::add, all -> all);
            consumers.enter(each.queue(), FetchMode.LEASE, caller, HOUR);
        }
        return handovers;
    }

    private static MessageBody body(int bytes) {
        return new MessageBody(new byte[bytes], "", Map.of(), 0, null);
    }

    private void submit(Command command) {
        var unused = log.submit(command, clock.nanoTime() + HOUR);
    }
}
