package io.raftqueue.internal.engine.replica.capacity;

import static io.raftqueue.internal.engine.queue.TestCommands.applyNext;
import static io.raftqueue.internal.engine.queue.TestCommands.deliveries;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.text.Shortage;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.Setting;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.IntFunction;

/**
 * The real state and its admission for both resources. The log is modelled: it takes what the queues hold, and its index grows with
 * their waiting messages. The operator's actions apply to the queues whose names begin with {@code q}.
 */
final class SmallNode {
    static final long HEAP = 600_000;
    static final long EMPTY_LOG_BYTES = 400_000;
    private static final UUID SELF = new UUID(1, 1);

    final QueueState state = new QueueState();
    private final QueueUsages usages = new QueueUsages(() -> state);

    long time;
    long applicationBytes;
    long indexBytesPerMessage;
    long diskBytes = 4_000_000;
    long otherFileBytes;

    /** Whether the sender has replaced its batches by their first message. */
    boolean sendsSingly;

    HeapCapacity heap = heapOf(HEAP);
    final DiskCapacity disk = new DiskCapacity(usages, this::nanos);

    /** Advances by itself, because the ranking of the largest users is cached for a second. */
    private long nanos;

    private long nanos() {
        return nanos;
    }

    private HeapCapacity heapOf(long bytes) {
        return new HeapCapacity(new HeapBudget(bytes, () -> applicationBytes, () -> {}), usages, this::nanos);
    }

    void restartWithMoreHeap() {
        heap = heapOf(4 * HEAP);
    }

    long space() {
        usages.measure();
        return Math.max(0, diskBytes - otherFileBytes - EMPTY_LOG_BYTES - usages.diskBytes());
    }

    private void measure() {
        nanos += 1_000_000_000;
        long space = space();
        if (indexBytesPerMessage > 0) {
            heap.setLogIndexBytes(indexBytesPerMessage
                    * queues().stream()
                            .mapToLong(queue -> state.stats(queue).depth())
                            .sum());
        }
        heap.refresh();
        disk.setLogBytes(EMPTY_LOG_BYTES + usages.diskBytes());
        disk.refresh(List.of(SELF));
        disk.onSpace(SELF, space);
    }

    /** Returns null if the command is admitted. */
    RaftQueueException refusal(Command submitted) {
        measure();
        Command command = sendsSingly ? firstOf(submitted) : submitted;
        if (space() == 0 && command.needsDiskSpace()) {
            return disk.watermarkRejection("nearly full disks: n1");
        }
        command = heap.restrict(command, state::stats);
        Growth growth = Growth.of(command, state::stats);
        RaftQueueException ofHeap = heap.rejection(command, growth);
        return ofHeap != null ? ofHeap : disk.rejection(command, growth);
    }

    private static Command firstOf(Command batch) {
        return batch instanceof SendingCommand.SendEach each
                ? new SendingCommand.SendEach(each.queue(), each.sendings().subList(0, 1))
                : new Command.Send(batch.queue(), batch.body(0));
    }

    Shortage alert(boolean ofDisk) {
        measure();
        return ofDisk ? disk.shortage() : heap.shortage();
    }

    /** Applies the numbered commands until one is refused, and returns that one. */
    Command fill(IntFunction<Command> commands) {
        for (int number = 0; number < 20_000; number++) {
            Command command = commands.apply(number);
            if (refusal(command) != null) {
                return command;
            }
            apply(command);
        }
        throw new AssertionError("nothing was refused");
    }

    Result apply(Command command) {
        Result result = applyNext(state, time, command);
        assertThat(result).isNotInstanceOf(Result.Refused.class);
        return result;
    }

    static DeliveryCommand.Lease lease(String queue) {
        return new DeliveryCommand.Lease(queue, 100, 0, 0, 7, null, true, 0);
    }

    /** Leases messages through admission, and rejects them. Returns false if it got none. */
    boolean fail(String queue, MessageBody error) {
        return settle(
                queue,
                leased -> new DeliveryCommand.Nack(
                        queue, state.stats(queue).uid(), leased, DeliveryCommand.NackType.REJECT, 0, error));
    }

    private boolean settle(String queue, Function<List<DeliveryCommand.Delivery>, Command> settlement) {
        if (state.stats(queue) == null || state.stats(queue).depth() == 0 || refusal(lease(queue)) != null) {
            return false;
        }
        List<DeliveryCommand.Delivery> leased = deliveries(apply(heap.restrict(lease(queue), state::stats)));
        if (!leased.isEmpty()) {
            apply(settlement.apply(leased));
        }
        return !leased.isEmpty();
    }

    /** Workers lease and acknowledge everything that admission lets them, once the delays have ended. */
    void consume() {
        passTime(1_000);
        for (String queue : queues()) {
            while (settle(
                    queue,
                    leased -> new DeliveryCommand.Ack(queue, state.stats(queue).uid(), leased))) {
                passTime(0);
            }
        }
    }

    void requeueAndConsume() {
        untilNoneIsDead(queue -> new DeliveryCommand.Requeue(queue, 0, 1_000));
        consume();
    }

    void untilNoneIsDead(Function<String, Command> command) {
        for (String queue : queues()) {
            while (state.stats(queue).deliveries().dead() > 0) {
                apply(command.apply(queue));
            }
        }
    }

    void awaitExpiryOfRecords() {
        for (int minute = 0; minute < 24; minute++) {
            time += 60_000;
            for (heap.refresh(); heap.needsExpiryOfRecords(time); heap.refresh()) {
                apply(new DeliveryCommand.PassTime("q"));
            }
        }
    }

    void shorten(Setting duration) {
        applyToEach(queue -> new Command.Configure(queue, Map.of(duration, 1_000L)));
        passTime(2_000);
    }

    void applyToEach(Function<String, Command> command) {
        queues().forEach(queue -> apply(command.apply(queue)));
        passTime(0);
    }

    /** Does what the leader's maintenance does. */
    private void passTime(long millis) {
        time += millis;
        while (state.findDueQueue(time) != null || state.findQueueWithExpiredKeys(time) != null) {
            apply(new DeliveryCommand.PassTime(
                    Objects.requireNonNullElse(state.findDueQueue(time), state.findQueueWithExpiredKeys(time))));
        }
    }

    private List<String> queues() {
        usages.measure();
        return usages.all().keySet().stream()
                .filter(queue -> queue.startsWith("q"))
                .sorted()
                .toList();
    }
}
