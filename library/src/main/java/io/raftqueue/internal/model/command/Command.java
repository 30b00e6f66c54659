package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.model.command.CommandCodec.Bodies;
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
 * A command to the replicated state machine. Each command is a record that validates its arguments, and encodes and
 * decodes itself. Each has a constant in {@link CommandTag}, and a method in {@link CommandVisitor}, through which the
 * state machine applies it. {@code GoldenCommandsTest} fails until the command's encoding is pinned there.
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
                MoveDeadLetters,
                Redrive,
                StartRedrive,
                RedriveStep,
                CancelRedrive,
                PurgeTenant,
                CancelMessage,
                Subscribe,
                Unsubscribe,
                LimitOutcomes,
                ForgetRecords,
                MergeBuckets,
                Rewrite,
                ShortenDelays,
                ExtendExpiry,
                SendingCommand {
    /** Returns the name of the target queue. */
    String queue();

    /** Returns the command without the {@link ClientCommand} and {@link AckWithResults} around it, if any. */
    default Command unwrap() {
        return this;
    }

    /**
     * Whether no command may follow this one in its batch, because it can end a lease that the same batch began. A
     * delivery is identified by its message and log entry, so a second lease of that message would get the same receipt.
     */
    default boolean endsBatch() {
        return false;
    }

    /** Whether only a node itself may submit the command. */
    default boolean isInternal() {
        return false;
    }

    /**
     * Returns the command without the optional parts that need level 7, so that takes and leases keep working during a
     * rolling upgrade.
     */
    default Command withoutOptionalParts() {
        return this;
    }

    /** Identifies the command and its format on the wire. */
    CommandTag tag();

    /**
     * Returns the format level that all members must support before the command is proposed: see
     * {@link CommandBatch#level}.
     */
    default int level() {
        return tag().level;
    }

    /** Emits the numeric fields, all non-negative, in the order in which they follow the queue name on the wire. */
    default void writeNumbers(LongConsumer out) {}

    /** Emits the names of the other queues that the command changes. They follow the numeric fields on the wire. */
    default void forEachOtherQueue(Consumer<String> out) {}

    /** Emits the text fields. They follow the names of the other queues on the wire. */
    default void writeTexts(Consumer<String> out) {}

    /** Throws IllegalArgumentException if a name is invalid. Called for every submitted command. */
    default void checkNames() {
        Name.checked("queue name", queue());
        forEachOtherQueue(name -> Name.checked("queue name", name));
    }

    /** Returns the number of message bodies in the command. */
    default int bodies() {
        return 0;
    }

    /** Returns the body at the zero-based index. */
    default MessageBody body(int index) {
        throw new IndexOutOfBoundsException("no message " + index + " in " + this);
    }

    /** Returns the bodies in encoded form, or null if the command holds them as objects. */
    default @Nullable EncodedMessages encodedBodies() {
        return null;
    }

    /**
     * Whether the command is rejected when a disk is nearly full. True for commands with bodies, unless they help to
     * remove other messages.
     */
    default boolean needsDiskSpace() {
        return bodies() > 0;
    }

    /** Calls the visitor's method for the type of this command. */
    <C> Result accept(CommandVisitor<C> visitor, C context);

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
        public MessageBody body(int index) {
            return message;
        }

        @Override
        public <C> Result accept(CommandVisitor<C> visitor, C context) {
            return visitor.visit(this, context);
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
        public void writeNumbers(LongConsumer out) {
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
        public MessageBody body(int index) {
            return messages.get(index);
        }

        @Override
        public <C> Result accept(CommandVisitor<C> visitor, C context) {
            return visitor.visit(this, context);
        }
    }

    /**
     * Removes up to {@code max} messages from the head, and at least one if any is ready. It may remove fewer than are
     * ready.
     *
     * @param maxBytes a soft limit on the total payload bytes; 0 for no limit
     * @param multiRun whether the result may be {@link Result.Runs}; otherwise it ends at the first gap in the ids
     */
    record Take(String queue, int max, long maxBytes, boolean multiRun) implements Command {
        public Take {
            if (max < 1) {
                throw new IllegalArgumentException("a Take from queue " + queue + " asks for " + max + " messages");
            }
            if (maxBytes < 0) {
                throw new IllegalArgumentException(
                        "a Take from queue " + queue + " needs a byte limit of 0 (unlimited) or more, not " + maxBytes);
            }
        }

        public Take(String queue, int max) {
            this(queue, max, 0);
        }

        public Take(String queue, int max, long maxBytes) {
            this(queue, max, maxBytes, false);
        }

        @Override
        public Command withoutOptionalParts() {
            return new Take(queue, max, maxBytes);
        }

        @Override
        public CommandTag tag() {
            return multiRun ? CommandTag.TAKE_RUNS : maxBytes == 0 ? CommandTag.TAKE : CommandTag.TAKE_BYTES;
        }

        @Override
        public void writeNumbers(LongConsumer out) {
            out.accept(max);
            if (maxBytes > 0 || multiRun) {
                out.accept(maxBytes);
            }
        }

        static Command readWithBytes(String queue, WireReader in, Bodies bodies) {
            return new Take(queue, in.getSmallNumber("messages to take"), in.getNumber("bytes to take"));
        }

        static Command readMultiRun(String queue, WireReader in, Bodies bodies) {
            return new Take(queue, in.getSmallNumber("messages to take"), in.getNumber("bytes to take"), true);
        }

        @Override
        public <C> Result accept(CommandVisitor<C> visitor, C context) {
            return visitor.visit(this, context);
        }
    }

    /**
     * Returns taken messages that never reached a caller to their original positions, even if the queue is full. The
     * command carries the bodies, because some members may have deleted them already.
     *
     * @param queueUid the queue they were taken from; nothing is returned if it has been deleted since
     * @param messages at least one, in strictly ascending order of id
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
                            + " after " + previous + ": ids start at 1 and ascend");
                }
                previous = returned.id();
            }
        }

        @Override
        public CommandTag tag() {
            return CommandTag.PUT_BACK;
        }

        @Override
        public void writeNumbers(LongConsumer out) {
            out.accept(queueUid);
            out.accept(messages.size());
            long previous = 0;
            for (Returned returned : messages) {
                out.accept(returned.id() - previous - 1);
                previous = returned.id();
            }
        }

        static Command read(String queue, WireReader in, Bodies bodies) {
            long queueUid = CommandCodec.readUid(in);
            int count = bodies.count(in);
            List<Returned> messages = new ArrayList<>(count);
            long id = 0;
            for (int i = 0; i < count; i++) {
                id += 1 + in.getVarint(0, Long.MAX_VALUE - 1 - id, "id delta");
                messages.add(new Returned(id, bodies.next(in)));
            }
            return new PutBack(queue, queueUid, messages);
        }

        @Override
        public int bodies() {
            return messages.size();
        }

        @Override
        public MessageBody body(int index) {
            return messages.get(index).message();
        }

        @Override
        public boolean needsDiskSpace() {
            return false;
        }

        @Override
        public <C> Result accept(CommandVisitor<C> visitor, C context) {
            return visitor.visit(this, context);
        }
    }

    /** A message to return to the queue, with its original id. */
    record Returned(long id, MessageBody message) {}

    /** Removes every waiting message. */
    record Purge(String queue) implements Command {
        @Override
        public CommandTag tag() {
            return CommandTag.PURGE;
        }

        @Override
        public <C> Result accept(CommandVisitor<C> visitor, C context) {
            return visitor.visit(this, context);
        }
    }

    /**
     * Creates the queue if needed and changes the given settings atomically. Existing messages are kept. The other
     * settings are left alone, because they may have changed since the caller read them.
     *
     * @param options null before level 7
     */
    record Configure(
            String queue,
            Map<Setting, Long> settings,
            @Nullable ConfigureOptions options) implements Command {
        public Configure {
            if (options == null && settings.containsKey(Setting.FIFO)) {
                throw new IllegalArgumentException("queue " + queue + " can be made FIFO only when it is created");
            }
            settings = Collections.unmodifiableMap(
                    settings.isEmpty() ? new EnumMap<>(Setting.class) : new EnumMap<>(settings));
            for (Map.Entry<Setting, Long> item : settings.entrySet()) {
                Setting setting = item.getKey();
                if (item.getValue() < setting.min() || item.getValue() > setting.max()) {
                    throw new IllegalArgumentException("setting " + setting + " of queue " + queue + " must be from "
                            + setting.min() + " to " + setting.max() + ", not " + item.getValue());
                }
            }
        }

        public Configure(String queue, Map<Setting, Long> settings) {
            this(queue, settings, null);
        }

        /** Sets the non-null limits; 0 means unlimited. */
        public Configure(String queue, @Nullable Long maxMessages, @Nullable Long maxBytes) {
            this(queue, limits(maxMessages, maxBytes));
        }

        /** Sets both limits; 0 means unlimited. */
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

        /** Whether exactly the two limits are set, which is the only form that the first release supports. */
        private boolean setsBothLimitsOnly() {
            return options == null && settings.keySet().equals(EnumSet.of(Setting.MAX_MESSAGES, Setting.MAX_BYTES));
        }

        @Override
        public CommandTag tag() {
            return options != null
                    ? CommandTag.CONFIGURE_WITH_OPTIONS
                    : setsBothLimitsOnly() ? CommandTag.CONFIGURE : CommandTag.CONFIGURE_SOME;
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
        public void writeNumbers(LongConsumer out) {
            if (setsBothLimitsOnly()) {
                settings.values().forEach(out::accept);
            } else {
                out.accept(settings.size());
                settings.forEach((setting, value) -> {
                    out.accept(setting.number());
                    out.accept(value);
                });
            }
            if (options != null) {
                options.writeNumbers(out);
            }
        }

        @Override
        public void forEachOtherQueue(Consumer<String> out) {
            String target = options == null ? null : options.target();
            if (target != null) {
                out.accept(target);
            }
        }

        @Override
        public void writeTexts(Consumer<String> out) {
            if (options != null) {
                options.writeTexts(out);
            }
        }

        static Command read(String queue, WireReader in, Bodies bodies) {
            return new Configure(queue, readSettings(in));
        }

        static Command readWithOptions(String queue, WireReader in, Bodies bodies) {
            return new Configure(queue, readSettings(in), ConfigureOptions.read(in));
        }

        static Map<Setting, Long> readSettings(WireReader in) {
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
            return settings;
        }

        @Override
        public <C> Result accept(CommandVisitor<C> visitor, C context) {
            return visitor.visit(this, context);
        }
    }

    /** Deletes the queue with its messages, limits and counters. Its ids are never reused. */
    record DeleteQueue(String queue) implements Command {
        @Override
        public CommandTag tag() {
            return CommandTag.DELETE_QUEUE;
        }

        @Override
        public <C> Result accept(CommandVisitor<C> visitor, C context) {
            return visitor.visit(this, context);
        }
    }
}
