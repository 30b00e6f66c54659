package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.ConfigureOptions;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Builds the commands that many tests need, and applies them to a state. */
public final class TestCommands {
    private TestCommands() {}

    /** Returns this many new items, in the order of their creation. */
    public static <T> List<T> several(int count, Supplier<T> item) {
        return Stream.generate(item).limit(count).toList();
    }

    public static Command sendCopies(String queue, int count, OutgoingMessage message) {
        return new SendingCommand.SendEach(queue, Collections.nCopies(count, message));
    }

    /** Sends one small message. A duration of -1 stands for the queue's setting. */
    public static Command timedSend(String queue, long delayMillis, long timeToLiveMillis) {
        var body = new MessageBody(new byte[] {'a'}, "text/plain", Map.of(), 0, null);
        return sendCopies(queue, 1, new OutgoingMessage(body, delayMillis, timeToLiveMillis));
    }

    /** Returns the messages, given by their ids. */
    public static Command putBack(String queue, long uid, SortedMap<Long, MessageBody> messages) {
        List<Command.Returned> returned = new ArrayList<>();
        messages.forEach((id, body) -> returned.add(new Command.Returned(id, body)));
        return new Command.PutBack(queue, uid, returned);
    }

    /** Sets the dead-letter queue, which must exist. */
    public static Command deadLetterQueue(String queue, String target) {
        var options = new ConfigureOptions(ConfigureOptions.Precondition.NONE, target, Map.of(), Set.of(), 0);
        return new Command.Configure(queue, Map.of(), options);
    }

    /** Returns the deliveries in all parts of the result of a lease. */
    public static List<Delivery> deliveries(Result leased) {
        return leased.parts().stream()
                .map(Result.Leased.class::cast)
                .flatMap(part -> LongStream.range(part.firstId(), part.firstId() + part.count())
                        .mapToObj(id -> new Delivery(id, part.entry())))
                .toList();
    }

    public static DeliveryCommand.Ack ackOf(String queue, Result.Leased leased) {
        return new DeliveryCommand.Ack(queue, leased.queueUid(), deliveries(leased));
    }

    /** @param error null for none */
    public static Command nackOf(String queue, Result.Leased leased, NackType type, long delay, MessageBody error) {
        return new DeliveryCommand.Nack(queue, leased.queueUid(), deliveries(leased), type, delay, error);
    }

    public static Command rejectionOf(String queue, Result.Leased leased) {
        return nackOf(queue, leased, NackType.REJECT, 0, null);
    }

    /** Applies the command as the next entry, in a batch of the newest format level. */
    public static Result applyNext(QueueState state, long time, Command command) {
        return applyNext(state, time, command, CommandCodec.LEVEL, Changes.NONE);
    }

    public static Result applyNext(QueueState state, long time, Command command, int level, Changes changes) {
        long index = state.appliedIndex() + 1;
        var batch = new CommandBatch(level, StateWithLog.NODE, 1, index, List.of(command));
        var applied = (BatchResult.Applied) state.apply(index, time, batch, changes);
        return applied.results().get(0);
    }
}
