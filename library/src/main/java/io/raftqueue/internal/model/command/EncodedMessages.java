package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.RandomAccess;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An immutable list of one command's messages, kept in encoded form and decoded on each access. As objects, messages
 * with many short headers would take twenty times their encoded size.
 */
public final class EncodedMessages extends AbstractList<MessageBody> implements RandomAccess {
    private final int size;
    private final IntFunction<WireReader> readers;

    /**
     * @param readers returns a reader limited to the message at an index
     */
    EncodedMessages(int size, IntFunction<WireReader> readers) {
        this.size = size;
        this.readers = readers;
    }

    @Override
    public int size() {
        return size;
    }

    @Override
    public MessageBody get(int at) {
        return MessageCodec.read(readers.apply(at));
    }

    /** Whether the message has no headers and no idempotency key, and therefore no group. */
    public boolean isBare(int at) {
        return MessageCodec.isBare(readers.apply(at));
    }

    int encodedSize(int at) {
        return readers.apply(at).remaining();
    }

    void write(int at, WireWriter out) {
        WireReader in = readers.apply(at);
        out.putBytes(in.backing(), in.position(), in.remaining());
    }

    /** The messages together with their options. Also reads and writes the options of any list of messages. */
    static final class WithOptions extends AbstractList<OutgoingMessage> implements RandomAccess {
        /** The number of options of a message before level 7: delay and TTL. */
        static final int TIMES = 2;

        /** The number of options including its {@link Scheduling}. */
        static final int ALL = 3;

        final EncodedMessages messages;

        /** {@link #ALL} numbers per message, as on the wire. */
        private final long[] options;

        private WithOptions(EncodedMessages messages, long[] options) {
            this.messages = messages;
            this.options = options;
        }

        @Override
        public int size() {
            return messages.size();
        }

        @Override
        public OutgoingMessage get(int at) {
            return withOptions(messages.get(at), options, at);
        }

        private static OutgoingMessage withOptions(MessageBody message, long[] options, int at) {
            return new OutgoingMessage(
                    message, options[ALL * at] - 1, options[ALL * at + 1] - 1, Scheduling.of(options[ALL * at + 2]));
        }

        private static long option(OutgoingMessage sending, int index) {
            return switch (index) {
                case 0 -> sending.delayMillis() + 1;
                case 1 -> sending.timeToLiveMillis() + 1;
                default -> sending.scheduling().number();
            };
        }

        /** Returns an option without decoding its message. */
        private static long option(List<OutgoingMessage> sendings, int at, int index) {
            return sendings instanceof WithOptions encoded
                    ? encoded.options[ALL * at + index]
                    : option(sendings.get(at), index);
        }

        static boolean hasScheduling(List<OutgoingMessage> sendings) {
            return hasScheduling(sendings, -1);
        }

        /** Whether a message has any of these bits in its {@link Scheduling#number}. */
        static boolean hasScheduling(List<OutgoingMessage> sendings, long bits) {
            for (int at = 0; at < sendings.size(); at++) {
                if ((option(sendings, at, ALL - 1) & bits) != 0) {
                    return true;
                }
            }
            return false;
        }

        /** Emits the first {@code optionCount} options of each message. */
        static void write(List<OutgoingMessage> sendings, int optionCount, LongConsumer out) {
            for (int at = 0; at < sendings.size(); at++) {
                for (int index = 0; index < optionCount; index++) {
                    out.accept(option(sendings, at, index));
                }
            }
        }

        /** Reads the number of messages, what {@link #write} emitted, and the bodies. */
        static List<OutgoingMessage> read(WireReader in, CommandCodec.Bodies bodies, int optionCount) {
            int count = bodies.count(in);
            long[] options = new long[ALL * count];
            for (int at = 0; at < count; at++) {
                for (int index = 0; index < optionCount; index++) {
                    options[ALL * at + index] = in.getNumber("option of a message");
                }
            }
            List<OutgoingMessage> decoded = new ArrayList<>(Math.min(count, CommandCodec.EAGER_DECODE_LIMIT));
            List<MessageBody> messages = bodies.next(count, in, (message, at) -> {
                OutgoingMessage sending = withOptions(message, options, at);
                if (count <= CommandCodec.EAGER_DECODE_LIMIT) { // otherwise the object is created only for validation
                    decoded.add(sending);
                }
            });
            return messages instanceof EncodedMessages encoded ? new WithOptions(encoded, options) : decoded;
        }
    }

    /** Collects the messages of a send. */
    public static final class Collector {
        private final List<byte[]> encoded = new ArrayList<>();
        private long[] options = new long[8 * WithOptions.ALL];
        private boolean plain = true;

        public void add(OutgoingMessage sending) {
            plain &= sending.isPlain();
            int at = WithOptions.ALL * encoded.size();
            if (at == options.length) {
                options = Arrays.copyOf(options, 2 * at);
            }
            for (int index = 0; index < WithOptions.ALL; index++) {
                options[at + index] = WithOptions.option(sending, index);
            }
            encoded.add(MessageCodec.encode(sending.message()));
        }

        public int size() {
            return encoded.size();
        }

        /**
         * Builds the command that sends the collected messages, at least one, to the queue. Do not add messages
         * afterwards.
         *
         * @param mode see {@link SendingCommand.SendEach}
         */
        public Command toCommand(String queue, SendingCommand.@Nullable SendMode mode) {
            var messages = new EncodedMessages(encoded.size(), at -> new WireReader("message", encoded.get(at)));
            return plain
                    ? new Command.SendAll(queue, messages)
                    : new SendingCommand.SendEach(queue, new WithOptions(messages, options), mode);
        }
    }
}
