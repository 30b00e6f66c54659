package io.raftqueue.internal.queue;

import io.raftqueue.internal.queue.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.wire.WireReader;
import io.raftqueue.internal.wire.WireWriter;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.RandomAccess;
import java.util.function.IntFunction;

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

    /** The messages together with their delays and TTLs. */
    static final class WithTimes extends AbstractList<OutgoingMessage> implements RandomAccess {
        final EncodedMessages messages;
        /** Pairs of delay and TTL, one pair per message. */
        private final long[] times;

        WithTimes(EncodedMessages messages, long[] times) {
            this.messages = messages;
            this.times = times;
        }

        long delayMillis(int at) {
            return times[2 * at];
        }

        long timeToLiveMillis(int at) {
            return times[2 * at + 1];
        }

        @Override
        public int size() {
            return messages.size();
        }

        @Override
        public OutgoingMessage get(int at) {
            return new OutgoingMessage(messages.get(at), delayMillis(at), timeToLiveMillis(at));
        }
    }

    /** Collects the messages of a send. */
    public static final class Collector {
        private final List<byte[]> encoded = new ArrayList<>();
        private long[] times = new long[16];
        private boolean plain = true;

        public void add(OutgoingMessage sending) {
            MessageBody message = sending.message();
            plain &= message.key() == null
                    && message.group() == null
                    && sending.delayMillis() < 0
                    && sending.timeToLiveMillis() < 0;
            int at = 2 * encoded.size();
            if (at == times.length) {
                times = Arrays.copyOf(times, 2 * at);
            }
            times[at] = sending.delayMillis();
            times[at + 1] = sending.timeToLiveMillis();
            encoded.add(MessageCodec.encode(message));
        }

        public int size() {
            return encoded.size();
        }

        /**
         * Builds the command that sends the collected messages, at least one, to the queue. Do not add messages
         * afterwards.
         */
        public Command toCommand(String queue) {
            var messages = new EncodedMessages(encoded.size(), at -> new WireReader("message", encoded.get(at)));
            return plain
                    ? new Command.SendAll(queue, messages)
                    : new SendingCommand.SendEach(queue, new WithTimes(messages, times));
        }
    }
}
