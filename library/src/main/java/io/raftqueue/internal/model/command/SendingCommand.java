package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.text.MessageName;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.text.PrintableAscii;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.model.command.CommandCodec.Bodies;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.SettleCommand;
import io.raftqueue.internal.model.command.EncodedMessages.WithOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Sends with per-message options, to several queues or combined with an ack, and their cancellation. */
public sealed interface SendingCommand extends Command {
    /**
     * Sends messages atomically. A message whose idempotency key was used on this queue within the deduplication window
     * is not stored again and receives the original id.
     *
     * @param mode null for the format before level 7, whose result is {@link Result.SentEach}. Otherwise the result is
     *     {@link Result.SentWithStatus}, or {@link Result.Sent} if all messages were simply stored
     */
    record SendEach(
            String queue,
            List<OutgoingMessage> sendings,
            @Nullable SendMode mode) implements SendingCommand {
        public SendEach {
            sendings = sendings instanceof WithOptions ? sendings : List.copyOf(sendings);
            if (sendings.isEmpty()) {
                throw new IllegalArgumentException("a SendEach to queue " + queue + " carries no message");
            }
            if (mode == null && WithOptions.hasScheduling(sendings)) {
                mode = SendMode.DEFAULT;
            }
        }

        public SendEach(String queue, List<OutgoingMessage> sendings) {
            this(queue, sendings, null);
        }

        @Override
        public CommandTag tag() {
            return mode == null ? CommandTag.SEND_EACH : CommandTag.SEND_EACH_WITH_MODE;
        }

        @Override
        public int level() {
            if (mode != null && WithOptions.hasScheduling(sendings, Scheduling.HAS_TENANT)) {
                return CommandCodec.LEVEL_9;
            }
            return mode != null && WithOptions.hasScheduling(sendings, Scheduling.TTL_FROM_QUEUE)
                    ? CommandCodec.LEVEL_8
                    : tag().level;
        }

        @Override
        public void writeNumbers(LongConsumer out) {
            out.accept(sendings.size());
            WithOptions.write(sendings, mode == null ? WithOptions.TIMES : WithOptions.ALL, out);
            if (mode != null) {
                out.accept(mode.requiresQueue() ? 1 : 0);
                out.accept(mode.firstWins() ? 1 : 0);
            }
        }

        @Override
        public void writeTexts(Consumer<String> out) {
            if (mode != null) {
                out.accept(mode.retryId() == null ? "" : mode.retryId());
            }
        }

        static Command read(String queue, WireReader in, Bodies bodies) {
            return new SendEach(queue, WithOptions.read(in, bodies, WithOptions.TIMES));
        }

        static Command readWithMode(String queue, WireReader in, Bodies bodies) {
            List<OutgoingMessage> sendings = WithOptions.read(in, bodies, WithOptions.ALL);
            boolean requiresQueue = in.getFlag();
            boolean firstWins = in.getFlag();
            String retryId = in.getString(SendMode.MAX_RETRY_ID_LENGTH, "retry id");
            return new SendEach(
                    queue, sendings, new SendMode(requiresQueue, firstWins, retryId.isEmpty() ? null : retryId));
        }

        @Override
        public @Nullable EncodedMessages encodedBodies() {
            return sendings instanceof WithOptions encoded ? encoded.messages : null;
        }

        @Override
        public int bodies() {
            return sendings.size();
        }

        @Override
        public MessageBody body(int index) {
            return sendings.get(index).message();
        }

        @Override
        public <C> Result accept(CommandVisitor<C> visitor, C context) {
            return visitor.visit(this, context);
        }
    }

    /**
     * How a {@link SendEach} of level 7 is applied.
     *
     * @param requiresQueue whether it is refused instead of creating the queue
     * @param firstWins whether a known key with different content counts as a duplicate instead of being refused
     * @param retryId identifies repetitions of a send without keys and names: see {@code RecentSends}. Up to
     *     {@value #MAX_RETRY_ID_LENGTH} printable ASCII characters, or null
     */
    record SendMode(
            boolean requiresQueue,
            boolean firstWins,
            @Nullable String retryId) {
        public static final SendMode DEFAULT = new SendMode(false, false, null);

        public static final int MAX_RETRY_ID_LENGTH = 128;

        public SendMode {
            if (retryId != null && !PrintableAscii.matches(retryId, MAX_RETRY_ID_LENGTH)) {
                throw new IllegalArgumentException(
                        "a retry id must have 1 to " + MAX_RETRY_ID_LENGTH + " printable ASCII characters");
            }
        }
    }

    /**
     * Sends messages to several queues atomically, and creates those that do not exist. Keys work as in
     * {@link SendEach}. The result is {@link Result.SentWithStatus}.
     *
     * @param queue the queue of the first message
     */
    record SendMany(String queue, List<TargetedSend> sends) implements SendingCommand {
        public SendMany {
            sends = List.copyOf(sends);
            if (sends.isEmpty() || sends.size() > AckAndSend.MAX_SENDS) {
                throw new IllegalArgumentException("1 to " + AckAndSend.MAX_SENDS
                        + " messages are sent to several queues in one step, not " + sends.size());
            }
            if (!queue.equals(sends.get(0).queue())) {
                throw new IllegalArgumentException("the first message is not for queue " + queue);
            }
        }

        @Override
        public CommandTag tag() {
            return CommandTag.SEND_MANY;
        }

        @Override
        public int level() {
            return TargetedSend.level(sends, tag());
        }

        @Override
        public void writeNumbers(LongConsumer out) {
            TargetedSend.writeAll(sends, WithOptions.ALL, out);
        }

        @Override
        public void forEachOtherQueue(Consumer<String> out) {
            sends.forEach(send -> out.accept(send.queue()));
        }

        static Command read(String queue, WireReader in, Bodies bodies) {
            return new SendMany(queue, TargetedSend.readAll(in, bodies, WithOptions.ALL));
        }

        @Override
        public int bodies() {
            return sends.size();
        }

        @Override
        public MessageBody body(int index) {
            return sends.get(index).message();
        }

        @Override
        public <C> Result accept(CommandVisitor<C> visitor, C context) {
            return visitor.visit(this, context);
        }
    }

    /** Removes the ready or delayed message with this name. A leased one is only reported. */
    record Cancel(String queue, String name) implements SendingCommand {
        public Cancel {
            MessageName.checked(name);
        }

        @Override
        public CommandTag tag() {
            return CommandTag.CANCEL;
        }

        @Override
        public void writeTexts(Consumer<String> out) {
            out.accept(name);
        }

        static Command read(String queue, WireReader in, Bodies bodies) {
            return new Cancel(queue, in.getString(MessageName.MAX_BYTES, "name of a message"));
        }

        @Override
        public <C> Result accept(CommandVisitor<C> visitor, C context) {
            return visitor.visit(this, context);
        }
    }

    /**
     * One message to send, with its options.
     *
     * @param delayMillis the delay before it becomes ready; -1 to use the queue's setting
     * @param timeToLiveMillis its TTL from the send, or 0 for none; -1 to use the queue's setting
     */
    record OutgoingMessage(MessageBody message, long delayMillis, long timeToLiveMillis, Scheduling scheduling) {
        public OutgoingMessage(MessageBody message, long delayMillis, long timeToLiveMillis) {
            this(message, delayMillis, timeToLiveMillis, Scheduling.NONE);
        }

        public OutgoingMessage {
            if ((scheduling.priority() > 0 || scheduling.isNamed()) && message.group() != null) {
                throw new IllegalArgumentException(
                        "a message of a group is in order with the others: it has no priority and no name");
            }
            if (scheduling.isNamed() && message.name() == null) {
                throw new IllegalArgumentException("a named message has no header " + ReservedHeaders.NAME);
            }
            if (delayMillis < -1
                    || delayMillis > Setting.DELAY.max()
                    || timeToLiveMillis < -1
                    || timeToLiveMillis > Setting.TIME_TO_LIVE.max()) {
                throw new IllegalArgumentException("a delay and a time to live are 0 to " + Setting.DELAY.max()
                        + " ms, not " + delayMillis + " and " + timeToLiveMillis);
            }
            if (delayMillis > 0 && message.group() != null) {
                throw new IllegalArgumentException(
                        "a message of a group is in order with the others: it cannot be delayed");
            }
        }

        /** Whether the message has no option, so that {@link Command.Send} can carry it. */
        public boolean isPlain() {
            return message.key() == null
                    && message.group() == null
                    && delayMillis < 0
                    && timeToLiveMillis < 0
                    && scheduling.number() == 0;
        }
    }

    /** Atomically acknowledges a message and sends others. */
    record AckAndSend(String queue, long queueUid, Delivery delivery, List<TargetedSend> sends)
            implements SendingCommand, SettleCommand {
        /** The maximum number of messages sent with one ack. */
        public static final int MAX_SENDS = 100;

        public AckAndSend {
            sends = List.copyOf(sends);
            if (sends.isEmpty() || sends.size() > MAX_SENDS) {
                throw new IllegalArgumentException(
                        "with an ack 1 to " + MAX_SENDS + " messages are sent, not " + sends.size());
            }
        }

        @Override
        public List<Delivery> deliveries() {
            return List.of(delivery);
        }

        /** Returns how many options of each message are written: only as many as any of them has. */
        private int optionCount() {
            if (sends.stream().anyMatch(send -> send.sending().scheduling().number() != 0)) {
                return WithOptions.ALL;
            }
            return sends.stream().anyMatch(TargetedSend::hasTimes) ? WithOptions.TIMES : 0;
        }

        @Override
        public CommandTag tag() {
            return switch (optionCount()) {
                case WithOptions.ALL -> CommandTag.ACK_AND_SEND_SCHEDULED;
                case WithOptions.TIMES -> CommandTag.ACK_AND_SEND_TIMED;
                default -> CommandTag.ACK_AND_SEND;
            };
        }

        @Override
        public int level() {
            return TargetedSend.level(sends, tag());
        }

        @Override
        public void writeNumbers(LongConsumer out) {
            out.accept(queueUid);
            out.accept(delivery.id());
            out.accept(delivery.entry());
            TargetedSend.writeAll(sends, optionCount(), out);
        }

        @Override
        public void forEachOtherQueue(Consumer<String> out) {
            sends.forEach(send -> out.accept(send.queue()));
        }

        static Command read(String queue, WireReader in, Bodies bodies) {
            return read(queue, in, bodies, 0);
        }

        static Command readTimed(String queue, WireReader in, Bodies bodies) {
            return read(queue, in, bodies, WithOptions.TIMES);
        }

        static Command readScheduled(String queue, WireReader in, Bodies bodies) {
            return read(queue, in, bodies, WithOptions.ALL);
        }

        private static Command read(String queue, WireReader in, Bodies bodies, int optionCount) {
            return new AckAndSend(
                    queue, CommandCodec.readUid(in), Delivery.read(in), TargetedSend.readAll(in, bodies, optionCount));
        }

        @Override
        public int bodies() {
            return sends.size();
        }

        @Override
        public MessageBody body(int index) {
            return sends.get(index).message();
        }

        @Override
        public <C> Result accept(CommandVisitor<C> visitor, C context) {
            return visitor.visit(this, context);
        }
    }

    /** A message and its target queue. */
    record TargetedSend(String queue, OutgoingMessage sending) {
        public TargetedSend {
            if (sending.scheduling().ttlFromQueue()) {
                throw new IllegalArgumentException("only a send to one queue can continue the TTL of a queue");
            }
        }

        /** Uses the target queue's default delay and TTL. */
        public TargetedSend(String queue, MessageBody message) {
            this(queue, new OutgoingMessage(message, -1, -1));
        }

        public MessageBody message() {
            return sending.message();
        }

        private static int level(List<TargetedSend> sends, CommandTag tag) {
            return sends.stream().anyMatch(send -> send.sending().scheduling().hasTenant())
                    ? CommandCodec.LEVEL_9
                    : tag.level;
        }

        private static void writeAll(List<TargetedSend> sends, int optionCount, LongConsumer out) {
            out.accept(sends.size());
            WithOptions.write(sends.stream().map(TargetedSend::sending).toList(), optionCount, out);
        }

        private static List<TargetedSend> readAll(WireReader in, Bodies bodies, int optionCount) {
            List<TargetedSend> sends = new ArrayList<>();
            for (OutgoingMessage sending : WithOptions.read(in, bodies, optionCount)) {
                sends.add(new TargetedSend(
                        Name.checked("queue name", in.getString(Name.MAX_LENGTH, "queue name")), sending));
            }
            return sends;
        }

        public boolean hasTimes() {
            return sending.delayMillis() >= 0 || sending.timeToLiveMillis() >= 0;
        }
    }
}
