package io.raftqueue.internal.engine.replica.capacity;

import static io.raftqueue.internal.engine.queue.TestCommands.applyNext;
import static io.raftqueue.internal.engine.queue.TestCommands.nackOf;
import static io.raftqueue.internal.engine.queue.TestCommands.sendCopies;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;

/** A state and its admission. Its 600,000 bytes of heap hold some ten thousand tracked messages. */
abstract class SmallHeapFixture {
    static final MessageBody PLAIN = new MessageBody(new byte[1], "text/plain", Map.of(), 0, null);
    static final MessageBody GROUPED =
            new MessageBody(new byte[1], "text/plain", Map.of(ReservedHeaders.GROUP, "g"), 0, null);

    long retainedHeap;
    long garbage;
    HeapCapacity capacity = new HeapCapacity(
            new HeapBudget(600_000, () -> retainedHeap + garbage, () -> garbage = 0),
            new QueueUsages(() -> this.state),
            () -> 0);
    QueueState state = new QueueState();

    long time;

    static Command keyed(String queue, int number) {
        var message = new MessageBody(new byte[1], "text/plain", Map.of(), 0, "k" + number);
        return new SendingCommand.SendEach(queue, List.of(new SendingCommand.OutgoingMessage(message, -1, -1)));
    }

    static Command keyedAs(String tenant, int number) {
        return keyedAs(tenant, number, new byte[1]);
    }

    static Command keyedAs(String tenant, int number, byte[] payload) {
        var message = new MessageBody(payload, "text/plain", Map.of(ReservedHeaders.TENANT, tenant), 0, "k" + number);
        return new SendingCommand.SendEach("t", List.of(new SendingCommand.OutgoingMessage(message, -1, -1)));
    }

    int fillWithTenant(String tenant, int batchSize) {
        int sent = 0;
        for (; !isRejected(sendAs(tenant, batchSize)) && sent < 100_000; sent += batchSize) {
            apply(sendAs(tenant, batchSize));
        }
        return sent;
    }

    static Command sendAs(String tenant, int count) {
        return sendCopies("q", count, ofTenant(tenant));
    }

    static SendingCommand.OutgoingMessage ofTenant(String tenant) {
        return new SendingCommand.OutgoingMessage(PLAIN.withHeaders(Map.of(ReservedHeaders.TENANT, tenant)), -1, -1);
    }

    void assertUnharmed(String queue) {
        apply(new Command.Send(queue, PLAIN));
        assertThat(List.of(
                        new DeliveryCommand.Lease(queue, 1, 0, 0, 7),
                        new Command.Send(queue, GROUPED),
                        delayed(queue, 100),
                        keyed(queue, 0)))
                .noneMatch(this::isRejected);
        assertThat(capacity.refusesLeases(queue) || capacity.refusesSends(queue))
                .isFalse();
    }

    int fillWithDelayed(String queue) {
        int sent = 0;
        for (int count : List.of(100, 1)) {
            Command send = delayed(queue, count);
            for (; !isRejected(send) && sent < 100_000; sent += count) {
                apply(send);
            }
        }
        return sent;
    }

    /** Returns the number of failed deliveries. */
    int failUntilRejected(String queue, NackType failure) {
        int failed = 0;
        apply(new Command.Send(queue, PLAIN));
        while (!isRejected(new DeliveryCommand.Lease(queue, 100, 0, 0, 7)) && failed < 100_000) {
            failed += fail(queue, failure);
        }
        return failed;
    }

    int fail(String queue, NackType failure) {
        apply(new Command.SendAll(queue, Collections.nCopies(100, PLAIN)));
        var leased =
                (Result.Leased) apply(capacity.restrict(new DeliveryCommand.Lease(queue, 100, 0, 0, 7), state::stats));
        apply(nackOf(queue, leased, failure, 1_000, null));
        if (leased.count() < 100) {
            apply(new Command.Take(queue, 100 - leased.count()));
        }
        return leased.count();
    }

    static DeliveryCommand.Lease lease() {
        return new DeliveryCommand.Lease("q", 600, 0, 0, 7);
    }

    static SendingCommand.OutgoingMessage delayed() {
        return new SendingCommand.OutgoingMessage(PLAIN, 1_000, -1);
    }

    static Command delayed(String queue, int count) {
        return sendCopies(queue, count, delayed());
    }

    void applyIfAdmitted(Command command) {
        if (!isRejected(command)) {
            apply(command);
        }
    }

    /** Applies the numbered commands until one is rejected, and returns its number. */
    int applyUntilRejected(IntFunction<Command> commands) {
        int number = 0;
        for (; !isRejected(commands.apply(number)) && number < 50_000; number++) {
            apply(commands.apply(number));
        }
        return number;
    }

    static Command ackAndSend(List<SendingCommand.TargetedSend> sends) {
        return new SendingCommand.AckAndSend("q", 1, new DeliveryCommand.Delivery(1, 1), sends);
    }

    /** Ends the delays of the messages in the queue q. */
    void endDelays() {
        time = 1_000;
        while (state.findDueQueue(time) != null) {
            apply(new DeliveryCommand.PassTime("q"));
        }
    }

    static Command sendDelayed() {
        return delayed("q", 1);
    }

    boolean isRejected(Command command) {
        return rejection(command) != null;
    }

    RaftQueueException rejection(Command command) {
        capacity.refresh();
        return capacity.rejection(command, Growth.of(command, state::stats));
    }

    Result apply(Command command) {
        return applyNext(state, time, command);
    }
}
