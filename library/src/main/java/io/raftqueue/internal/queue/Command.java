package io.raftqueue.internal.queue;

import io.raftqueue.internal.queue.CommandCodec.Bodies;
import io.raftqueue.internal.text.Name;
import io.raftqueue.internal.wire.WireReader;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A request to the replicated state. Each command is one record: it checks its arguments, writes and reads its bytes,
 * and applies itself to its queue. It has a row in {@link CommandTag}. {@code GoldenCommandsTest} fails until its bytes
 * are pinned there.
 */
public sealed interface Command
        permits Command.Send,
                Command.SendAll,
                Command.Take,
                Command.PutBack,
                Command.Purge,
                Command.Configure,
                Command.DeleteQueue,
                ClientCommand,
                DeliveryCommand,
                SendingCommand {
    /** The name of its queue. */
    String queue();

    /** The command itself, without the number that a client gave it. */
    default Command plain() {
        return this;
    }

    /** Identifies the command and its format on the wire. */
    CommandTag tag();

    /** Members propose it only when all of them read that level: see {@link CommandBatch#level}. */
    default int level() {
        return tag().level;
    }

    /** Gives its numbers, none negative, in the order in which they follow the queue's name on the wire. */
    default void numbers(LongConsumer out) {}

    /** Gives the names of other queues that it changes. They follow the numbers on the wire. */
    default void queues(Consumer<String> out) {}

    /** Throws IllegalArgumentException for invalid names. Called for each command that is submitted. */
    default void checkNames() {
        Name.checked("queue name", queue());
        queues(name -> Name.checked("queue name", name));
    }

    /** How many messages it has. */
    default int bodies() {
        return 0;
    }

    /** The message at that position, from 0. */
    default MessageBody body(int at) {
        throw new IndexOutOfBoundsException("no message " + at + " in " + this);
    }

    /** Its messages in their encoded form; null when it has them as objects. */
    default @Nullable EncodedMessages encodedBodies() {
        return null;
    }

    /**
     * Whether it is refused when a disk is nearly full. That is so if it has messages, unless it helps to remove
     * others.
     */
    default boolean needsDiskSpace() {
        return bodies() > 0;
    }

    /** Whether it creates its queue if there is none. */
    default boolean createsQueue() {
        return false;
    }

    /** Applies the command to its queue. */
    Result apply(Queue queue, BatchContext batch);

    /** The result when there is no such queue and the command creates none. */
    default Result withoutQueue(BatchContext batch) {
        return new Result.Refused(Result.Refusal.NO_SUCH_QUEUE);
    }

    /** Appends one message; creates the queue if needed. */
    record Send(String queue, MessageBody message) implements Command {
        @Override
        public CommandTag tag() {
            return CommandTag.SEND;
        }

        @Override
        public int bodies() {
            return 1;
        }

        @Override
        public MessageBody body(int at) {
            return message;
        }

        @Override
        public boolean createsQueue() {
            return true;
        }

        @Override
        public Result apply(Queue queue, BatchContext batch) {
            return batch.sends.sendAll(queue, List.of(message), batch);
        }
    }

    /** Appends all messages or none, with consecutive ids; creates the queue if needed. At least one message. */
    record SendAll(String queue, List<MessageBody> messages) implements Command {
        public SendAll {
            messages = messages instanceof EncodedMessages ? messages : List.copyOf(messages);
            if (messages.isEmpty()) {
                throw new IllegalArgumentException("a SendAll to queue " + queue + " carries no message");
            }
        }

        @Override
        public CommandTag tag() {
            return CommandTag.SEND_ALL;
        }

        @Override
        public void numbers(LongConsumer out) {
            out.accept(messages.size());
        }

        static Command read(String queue, WireReader in, Bodies bodies) {
            return new SendAll(queue, bodies.next(bodies.count(in), in));
        }

        @Override
        public @Nullable EncodedMessages encodedBodies() {
            return messages instanceof EncodedMessages encoded ? encoded : null;
        }

        @Override
        public int bodies() {
            return messages.size();
        }

        @Override
        public MessageBody body(int at) {
            return messages.get(at);
        }

        @Override
        public boolean createsQueue() {
            return true;
        }

        @Override
        public Result apply(Queue queue, BatchContext batch) {
            return batch.sends.sendAll(queue, messages, batch);
        }
    }

    /**
     * Removes messages from the head: at least one if any waits, up to {@code max}. It may remove fewer though more wait.
     *
     * @param maxBytes payload bytes that the messages should not exceed together; 0 means no bound
     */
    record Take(String queue, int max, long maxBytes) implements Command {
        public Take {
            if (max < 1) {
                throw new IllegalArgumentException("a Take from queue " + queue + " asks for " + max + " messages");
            }
            if (maxBytes < 0) {
                throw new IllegalArgumentException("a Take from queue " + queue
                        + " must be bounded by 0 (not at all) or more bytes, not " + maxBytes);
            }
        }

        public Take(String queue, int max) {
            this(queue, max, 0);
        }

        @Override
        public CommandTag tag() {
            return maxBytes == 0 ? CommandTag.TAKE : CommandTag.TAKE_BYTES;
        }

        @Override
        public void numbers(LongConsumer out) {
            out.accept(max);
            if (maxBytes > 0) {
                out.accept(maxBytes);
            }
        }

        static Command readWithBytes(String queue, WireReader in, Bodies bodies) {
            return new Take(queue, in.getSmallNumber("messages to take"), in.getNumber("bytes to take"));
        }

        @Override
        public Result apply(Queue queue, BatchContext batch) {
            return batch.deliveries.mayDeliver(queue) ? queue.take(max, maxBytes, batch) : queue.takeNone();
        }
    }

    /**
     * Puts taken messages that reached no caller back to their old places, even if the queue is full. It has their
     * bodies, because not every member still has them.
     *
     * @param queueUid of the queue from which they were taken: if it was deleted since, nothing is put back
     * @param messages at least one, in the order of their ids, each once
     */
    record PutBack(String queue, long queueUid, List<Returned> messages) implements Command {
        public PutBack {
            messages = List.copyOf(messages);
            if (messages.isEmpty()) {
                throw new IllegalArgumentException("a PutBack to queue " + queue + " carries no message");
            }
            long previous = 0;
            for (Returned returned : messages) {
                if (returned.id() <= previous) {
                    throw new IllegalArgumentException("a PutBack to queue " + queue + " has message " + returned.id()
                            + " behind " + previous + ": ids start at 1 and ascend");
                }
                previous = returned.id();
            }
        }

        @Override
        public CommandTag tag() {
            return CommandTag.PUT_BACK;
        }

        @Override
        public void numbers(LongConsumer out) {
            out.accept(queueUid);
            out.accept(messages.size());
            long previous = 0;
            for (Returned returned : messages) {
                out.accept(returned.id() - previous - 1);
                previous = returned.id();
            }
        }

        static Command read(String queue, WireReader in, Bodies bodies) {
            long queueUid = CommandCodec.uid(in);
            int count = bodies.count(in);
            List<Returned> messages = new ArrayList<>(count);
            long id = 0;
            for (int i = 0; i < count; i++) {
                id += 1 + in.getVarint(0, Long.MAX_VALUE - 1 - id, "distance of an id");
                messages.add(new Returned(id, bodies.next(in)));
            }
            return new PutBack(queue, queueUid, messages);
        }

        @Override
        public int bodies() {
            return messages.size();
        }

        @Override
        public MessageBody body(int at) {
            return messages.get(at).message();
        }

        @Override
        public boolean needsDiskSpace() {
            return false;
        }

        @Override
        public Result apply(Queue queue, BatchContext batch) {
            if (queue.uid() != queueUid) {
                return withoutQueue(batch);
            }
            int count = 0;
            for (int i = 0; i < messages.size(); i++) {
                Returned each = messages.get(i);
                Tracked back = queue.putBack(each.id(), each.message(), batch.slot + i, batch);
                if (back != null) {
                    batch.deliveries.cameBack(back);
                    count++;
                }
            }
            return new Result.PutBack(count);
        }

        @Override
        public Result withoutQueue(BatchContext batch) {
            return new Result.PutBack(0);
        }
    }

    /** A message to put back, and its old id. */
    record Returned(long id, MessageBody message) {}

    /** Removes every waiting message. */
    record Purge(String queue) implements Command {
        @Override
        public CommandTag tag() {
            return CommandTag.PURGE;
        }

        @Override
        public Result apply(Queue queue, BatchContext batch) {
            return new Result.Purged(queue.purge(batch));
        }
    }

    /**
     * Creates the queue if needed and changes these settings, all or none. Messages already waiting stay. Other settings may have
     * changed since the caller saw them.
     */
    record Configure(String queue, Map<Setting, Long> settings) implements Command {
        public Configure {
            settings = Collections.unmodifiableMap(
                    settings.isEmpty() ? new EnumMap<>(Setting.class) : new EnumMap<>(settings));
            for (Map.Entry<Setting, Long> each : settings.entrySet()) {
                Setting setting = each.getKey();
                if (each.getValue() < setting.min() || each.getValue() > setting.max()) {
                    throw new IllegalArgumentException("setting " + setting + " of queue " + queue + " must be from "
                            + setting.min() + " to " + setting.max() + ", not " + each.getValue());
                }
            }
        }

        /** Sets the limits that are not null; 0 is none. */
        public Configure(String queue, @Nullable Long maxMessages, @Nullable Long maxBytes) {
            this(queue, limits(maxMessages, maxBytes));
        }

        /** Sets both limits; 0 is none. */
        public Configure(String queue, long maxMessages, long maxBytes) {
            this(queue, (Long) maxMessages, (Long) maxBytes);
        }

        private static Map<Setting, Long> limits(@Nullable Long maxMessages, @Nullable Long maxBytes) {
            var limits = new EnumMap<Setting, Long>(Setting.class);
            if (maxMessages != null) {
                limits.put(Setting.MAX_MESSAGES, maxMessages);
            }
            if (maxBytes != null) {
                limits.put(Setting.MAX_BYTES, maxBytes);
            }
            return limits;
        }

        /** The first release knows both limits together, and nothing else. */
        private boolean ofBothLimits() {
            return settings.keySet().equals(EnumSet.of(Setting.MAX_MESSAGES, Setting.MAX_BYTES));
        }

        @Override
        public CommandTag tag() {
            return ofBothLimits() ? CommandTag.CONFIGURE : CommandTag.CONFIGURE_SOME;
        }

        @Override
        public int level() {
            int level = tag().level;
            for (Setting setting : settings.keySet()) {
                level = Math.max(level, setting.level());
            }
            return level;
        }

        @Override
        public void numbers(LongConsumer out) {
            if (ofBothLimits()) {
                settings.values().forEach(out::accept);
            } else {
                out.accept(settings.size());
                settings.forEach((setting, value) -> {
                    out.accept(setting.number());
                    out.accept(value);
                });
            }
        }

        static Command read(String queue, WireReader in, Bodies bodies) {
            int count = (int) in.getVarint(0, Setting.values().length, "number of settings");
            var settings = new EnumMap<Setting, Long>(Setting.class);
            long previous = 0;
            for (int i = 0; i < count; i++) {
                long number = in.getVarint(previous + 1, Setting.values().length, "number of a setting");
                Setting setting = Setting.of(number);
                if (setting == null) {
                    throw in.malformed("setting " + number + " is not known to this release");
                }
                settings.put(setting, in.getNumber("setting " + setting));
                previous = number;
            }
            return new Configure(queue, settings);
        }

        @Override
        public boolean createsQueue() {
            return true;
        }

        @Override
        public Result apply(Queue queue, BatchContext batch) {
            QueueFigures.Settings then = queue.settings().with(settings);
            boolean times = settings.containsKey(Setting.DELAY) || settings.containsKey(Setting.TIME_TO_LIVE);
            if (times
                    && then.expiresFirst(false, -1, -1)
                    && batch.queues.rules().checksTimes()) {
                return new Result.Refused(Result.Refusal.EXPIRES_FIRST);
            }
            long window = queue.setting(Setting.DEDUPLICATION_WINDOW);
            queue.set(then);
            batch.sends.keys.windowChanged(queue, window, batch.time);
            return new Result.Configured();
        }
    }

    /** Removes the queue with its messages, limits and counters. Its ids are never used again. */
    record DeleteQueue(String queue) implements Command {
        @Override
        public CommandTag tag() {
            return CommandTag.DELETE_QUEUE;
        }

        @Override
        public Result apply(Queue queue, BatchContext batch) {
            batch.queues.delete(queue, batch.runs);
            return new Result.Deleted(true);
        }

        @Override
        public Result withoutQueue(BatchContext batch) {
            return new Result.Deleted(false);
        }
    }
}
