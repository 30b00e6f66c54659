package io.raftqueue.internal.node.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NoLeaderException;
import io.raftqueue.internal.command.Command;
import io.raftqueue.internal.command.DeliveryCommand.Ack;
import io.raftqueue.internal.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.command.DeliveryCommand.Lease;
import io.raftqueue.internal.command.MessageBody;
import io.raftqueue.internal.command.Result;
import io.raftqueue.internal.command.Setting;
import io.raftqueue.internal.command.Subscribe;
import io.raftqueue.internal.command.Subscriber;
import io.raftqueue.internal.heap.HeapBudget;
import io.raftqueue.internal.lifecycle.Lifecycle;
import io.raftqueue.internal.node.EntryReplica;
import io.raftqueue.internal.node.SingleNodeFixture;
import io.raftqueue.internal.replica.call.ClientSession.Submission;
import io.raftqueue.internal.text.HeaderFilter;
import io.raftqueue.internal.time.ManualClock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that early leases stay within the memory limit, and leave the consumers of other members their share. */
@Tag("deterministic")
class EarlyLeaseLimitsTest {
    private static final long HOUR = TimeUnit.HOURS.toNanos(1);
    private static final int MEMORY_LIMIT = 1 << 20;
    private static final int LARGE_BYTES = 200_000;
    private static final Command SEND = new Command.Send("orders", body(100));

    private final ManualClock clock = new ManualClock(0);
    private final Queue<List<Submission>> uncommitted = new ArrayDeque<>();
    private final Log log = new Log();
    private final LocalConsumers consumers = new LocalConsumers(
            log,
            clock.newSteppedScheduler(),
            Runnable::run,
            LARGE_BYTES,
            new FetchedBytes(MEMORY_LIMIT, new HeapBudget(1L << 40).share()));

    private final class Log extends EntryReplica {
        Log() {
            super(SingleNodeFixture.options(100), EarlyLeaseLimitsTest.this.clock);
        }

        @Override
        protected void append(List<Submission> entry) {
            uncommitted.add(entry);
        }

        void commit() {
            applyEntry(uncommitted.remove());
        }

        void commitAll() {
            while (!uncommitted.isEmpty()) {
                commit();
            }
        }

        Result applyForOtherMember(Command command) {
            return apply(command);
        }
    }

    @BeforeEach
    void createQueue() {
        log.applyForOtherMember(new Command.Configure("orders", Map.of(Setting.MAX_MESSAGES, 10_000L)));
    }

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

        List<Submission> entry = uncommitted.remove();
        entry.get(0).fail(new NoLeaderException("refused"));
        uncommitted.add(entry.subList(1, entry.size()));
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

    @Test
    void burstDoesNotUseUpTheShareOfOtherMembers() {
        log.hasOtherMembers = true;
        var caller = lease();
        while (!sendIsOpen()) {
            log.commitAll();
            caller = lease();
        }
        for (int i = 0; i < 500; i++) {
            submit(SEND);
        }
        log.commitAll();
        assertThat(caller).isCompleted();
        log.applyForOtherMember(new Command.Purge("orders"));

        assertThat(messagesOf(this::leaseAndAckOnOtherMember)).isBetween(150, 200);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void ineffectiveAcksDoNotHideThoseOfOtherMembers(boolean fail) {
        log.hasOtherMembers = true;
        var caller = lease();
        submit(SEND);
        log.commitAll();
        for (int i = 0; i < 100; i++) {
            submit(ackOf(caller.join().get(0)));
        }
        while (fail && !uncommitted.isEmpty()) {
            uncommitted.remove().forEach(call -> call.fail(new NoLeaderException("no leader took it")));
        }
        log.commitAll();

        assertThat(messagesOf(this::leaseAndAckOnOtherMember)).isBetween(150, 200);
    }

    @Test
    void takersOfOtherMembersGetTheirShare() {
        log.hasOtherMembers = true;

        assertThat(messagesOf(() -> log.applyForOtherMember(new Command.Take("orders", 1, 0))))
                .isBetween(150, 200);
    }

    /** Returns how many of 600 paced messages go to a consumer on another member that is faster than the caller on this one. */
    private int messagesOf(Runnable otherConsumer) {
        int messages = 0;
        var caller = lease();
        for (int i = 0; i < 600; i++) {
            boolean isOpen = sendIsOpen();
            log.commit();
            if (isOpen) {
                otherConsumer.run();
                messages++;
            } else {
                submit(ackOf(caller.join().get(0)));
                caller = lease();
            }
            log.commitAll();
        }
        return messages;
    }

    private void leaseAndAckOnOtherMember() {
        var leased = (Result.Leased) log.applyForOtherMember(new Lease("orders", 1, 0, 0, 7));
        log.applyForOtherMember(
                new Ack("orders", leased.queueUid(), List.of(new Delivery(leased.firstId(), leased.entry()))));
    }

    /** Sends a message, and returns whether no lease follows it. */
    private boolean sendIsOpen() {
        submit(SEND);
        return uncommitted.element().size() == 1;
    }

    private static Ack ackOf(FetchedMessage message) {
        return new Ack(
                "orders",
                message.queueUid(),
                List.of(new Delivery(message.id(), message.lease().entry())));
    }

    private static MessageBody body(int bytes) {
        return new MessageBody(new byte[bytes], "", Map.of(), 0, null);
    }

    private void submit(Command command) {
        var unused = log.submit(command, clock.nanoTime() + HOUR);
    }

    private Caller<List<FetchedMessage>> lease() {
        var caller = new Caller<List<FetchedMessage>>(new Lifecycle(), 1, HOUR, Runnable::run, all -> all);
        consumers.enter("orders", FetchMode.LEASE, caller, HOUR);
        return caller;
    }
}
