package io.raftqueue.internal.engine.queue;

import static io.raftqueue.internal.engine.queue.TestCommands.deliveries;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.ConfigureOptions;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** A state with the bodies that its log holds, for tests with more or larger messages than a script can show. */
final class StateWithLog {
    static final UUID NODE = new UUID(1, 1);

    QueueState state = new QueueState();
    long time = 1_000_000;
    long index;
    int level = CommandCodec.LEVEL;

    private record Location(long bodyQueue, long body) {}

    private final Map<Location, MessageBody> log = new HashMap<>();

    Result apply(Command command) {
        return applyAll(List.of(command)).get(0);
    }

    List<Result> applyAll(List<? extends Command> commands) {
        List<MessageBody> slots = new ArrayList<>();
        for (Command command : commands) {
            for (int i = 0; i < command.bodies(); i++) {
                slots.add(command.body(i));
            }
        }
        var changes = new Changes() {
            @Override
            public void stored(long bodyQueue, long firstBody, int count, long entry, int firstSlot) {
                for (int i = 0; i < count; i++) {
                    log.put(new Location(bodyQueue, firstBody + i), slots.get(firstSlot + i));
                }
            }

            @Override
            public void removed(long bodyQueue, long firstBody, long count) {
                for (long body = firstBody; body < firstBody + count; body++) {
                    if (log.remove(new Location(bodyQueue, body)) == null) {
                        throw new AssertionError("released body " + body + ", which the log does not hold");
                    }
                }
            }
        };
        index++;
        var batch = new CommandBatch(level, NODE, 1, index, List.copyOf(commands));
        return ((BatchResult.Applied) state.apply(index, time, batch, changes)).results();
    }

    /** Continues with a state that is restored from a snapshot. */
    void restart() {
        byte[] snapshot = state.snapshot();
        state = QueueState.restore(snapshot);
        assertThat(state.snapshot()).isEqualTo(snapshot);
    }

    /** Returns null if the log has released that body. */
    MessageBody read(long bodyQueue, long body) {
        return log.get(new Location(bodyQueue, body));
    }

    int bodiesInLog() {
        return log.size();
    }

    /** Returns copies of these bodies, for a command that stores them again. */
    List<Rewritten> copies(List<StoredMessage> messages) {
        return messages.stream()
                .map(each ->
                        new Rewritten(each.id(), each.bodyQueue(), each.body(), read(each.bodyQueue(), each.body())))
                .toList();
    }

    /** Returns the command with which the leader would move the next dead letters. */
    Command nextMove(int max) {
        DeadLetterMoves.Candidates found = state.findMovableDeadLetters("", max);
        return found.command(found.messages().stream()
                .map(each -> found.prepare(each, read(each.bodyQueue(), each.body()), null))
                .toList());
    }

    /** Applies the entries that an idle leader would, and returns their number. */
    int finishDueWork() {
        int entries = 0;
        for (; state.findDueQueue(time) != null; entries++) {
            apply(new DeliveryCommand.PassTime(state.findDueQueue(time)));
        }
        return entries;
    }

    /** Takes across gaps in the ids, and returns the number of messages. */
    int take(String queue, long maxBytes) {
        return apply(new Command.Take(queue, 1_000, maxBytes, true)).takes().stream()
                .mapToInt(Result.Taken::count)
                .sum();
    }

    long uid(String queue) {
        return state.stats(queue).uid();
    }

    List<StoredMessage> messages(String queue) {
        return state.messages(queue, EnumSet.allOf(StoredState.class), 0, Integer.MAX_VALUE);
    }

    List<Long> ids(String queue, StoredState stored) {
        return state.messages(queue, EnumSet.of(stored), 0, Integer.MAX_VALUE).stream()
                .map(StoredMessage::id)
                .toList();
    }

    /** Returns the texts of all messages, without their padding. */
    List<String> texts(String queue) {
        return messages(queue).stream()
                .map(message -> text(read(message.bodyQueue(), message.body())))
                .toList();
    }

    void set(String queue, Setting setting, long value) {
        assertThat(apply(new Command.Configure(queue, Map.of(setting, value)))).isInstanceOf(Result.Configured.class);
    }

    void setDeadLetterQueue(String queue, String target) {
        set(target, Setting.MAX_MESSAGES, 0);
        var options = new ConfigureOptions(ConfigureOptions.Precondition.NONE, target, Map.of(), Set.of(), 1);
        assertThat(apply(new Command.Configure(queue, Map.of(), options))).isInstanceOf(Result.Configured.class);
    }

    void send(String queue, MessageBody... bodies) {
        send(queue, Arrays.stream(bodies).map(StateWithLog::outgoing).toList());
    }

    /** Sends this many messages, each made from its number, which starts at 0. */
    void send(String queue, int count, IntFunction<OutgoingMessage> message) {
        send(queue, IntStream.range(0, count).mapToObj(message).toList());
    }

    void send(String queue, List<OutgoingMessage> messages) {
        for (int from = 0; from < messages.size(); from += 1_000) {
            var part = messages.subList(from, Math.min(messages.size(), from + 1_000));
            assertThat(apply(new SendingCommand.SendEach(queue, part))).isNotInstanceOf(Result.Refused.class);
        }
    }

    /** Leases across gaps in the ids, for the queue's lease time. */
    List<DeliveryCommand.Delivery> lease(String queue, int max) {
        return deliveries(apply(new DeliveryCommand.Lease(queue, max, 0, 0, 7, null, true, 0)));
    }

    Result ack(String queue, List<DeliveryCommand.Delivery> deliveries) {
        return apply(new DeliveryCommand.Ack(queue, uid(queue), deliveries));
    }

    /** @param error null for none */
    void reject(String queue, List<DeliveryCommand.Delivery> deliveries, MessageBody error) {
        apply(new DeliveryCommand.Nack(queue, uid(queue), deliveries, DeliveryCommand.NackType.REJECT, -1, error));
    }

    static OutgoingMessage outgoing(MessageBody body) {
        return new OutgoingMessage(body, -1, -1);
    }

    /** Returns a body without a content type or headers, whose text is padded to that size. */
    static MessageBody body(String text, int bytes) {
        return new MessageBody(Arrays.copyOf(text.getBytes(StandardCharsets.UTF_8), bytes), "", Map.of(), 1, null);
    }

    static MessageBody inGroup(String group, MessageBody body) {
        return body.withHeaders(Map.of(ReservedHeaders.GROUP, group));
    }

    static MessageBody ofTenant(String tenant, MessageBody body) {
        return body.withHeaders(Map.of(ReservedHeaders.TENANT, tenant));
    }

    static String text(MessageBody body) {
        return new String(body.payload(), StandardCharsets.UTF_8).trim();
    }
}
