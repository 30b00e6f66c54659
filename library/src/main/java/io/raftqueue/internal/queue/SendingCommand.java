package io.raftqueue.internal.queue;

import io.raftqueue.internal.queue.CommandCodec.Bodies;
import io.raftqueue.internal.queue.DeliveryCommand.Delivery;
import io.raftqueue.internal.queue.DeliveryCommand.SettleCommand;
import io.raftqueue.internal.queue.EncodedMessages.WithTimes;
import io.raftqueue.internal.text.Name;
import io.raftqueue.internal.wire.WireReader;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Sends with per-message options, or combined with an ack. */
public sealed interface SendingCommand extends Command {
    /**
     * Sends messages atomically. A message whose idempotency key was used on this queue within the deduplication window
     * is not stored again and receives the original id.
     */
    record SendEach(String queue, List<OutgoingMessage> sendings) implements SendingCommand {
        public SendEach {
            sendings = sendings instanceof WithTimes ? sendings : List.copyOf(sendings);
            if (sendings.isEmpty()) {
                throw new IllegalArgumentException("a SendEach to queue " + queue + " carries no message");
            }
        }

        @Override
        public CommandTag tag() {
            return CommandTag.SEND_EACH;
        }

        @Override
        public void writeNumbers(LongConsumer out) {
            out.accept(sendings.size());
            for (int i = 0; i < sendings.size(); i++) {
                if (sendings instanceof WithTimes encoded) {
                    out.accept(encoded.delayMillis(i) + 1);
                    out.accept(encoded.timeToLiveMillis(i) + 1);
                } else {
                    out.accept(sendings.get(i).delayMillis() + 1);
                    out.accept(sendings.get(i).timeToLiveMillis() + 1);
                }
            }
        }

        static Command read(String queue, WireReader in, Bodies bodies) {
            int count = bodies.count(in);
            long[] times = new long[2 * count];
            for (int i = 0; i < times.length; i++) {
                times[i] = in.getNumber(i % 2 == 0 ? "delay" : "time to live") - 1;
            }
            List<OutgoingMessage> decoded = new ArrayList<>();
            List<MessageBody> messages = bodies.next(count, in, (message, index) -> {
                var sending = new OutgoingMessage(message, times[2 * index], times[2 * index + 1]);
                if (count <= CommandCodec.EAGER_DECODE_LIMIT) { // otherwise the object is created only for validation
                    decoded.add(sending);
                }
            });
            return new SendEach(
                    queue, messages instanceof EncodedMessages encoded ? new WithTimes(encoded, times) : decoded);
        }

        @Override
        public @Nullable EncodedMessages encodedBodies() {
            return sendings instanceof WithTimes encoded ? encoded.messages : null;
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
        public boolean createsQueue() {
            return true;
        }

        @Override
        public Result apply(QueueData queue, BatchContext batch) {
            return batch.sends.sendEach(queue, this, batch);
        }
    }

    /**
     * One message to send, with its options.
     *
     * @param delayMillis the delay before it becomes ready; -1 to use the queue's setting
     * @param timeToLiveMillis its TTL from the send, or 0 for none; -1 to use the queue's setting
     */
    record OutgoingMessage(MessageBody message, long delayMillis, long timeToLiveMillis) {
        public OutgoingMessage {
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

        /** The timed format adds the delay and TTL of each message. */
        @Override
        public CommandTag tag() {
            return sends.stream().anyMatch(TargetedSend::hasTimes)
                    ? CommandTag.ACK_AND_SEND_TIMED
                    : CommandTag.ACK_AND_SEND;
        }

        @Override
        public void writeNumbers(LongConsumer out) {
            out.accept(queueUid);
            out.accept(delivery.id());
            out.accept(delivery.entry());
            out.accept(sends.size());
            if (tag() == CommandTag.ACK_AND_SEND_TIMED) {
                for (TargetedSend send : sends) {
                    out.accept(send.sending().delayMillis() + 1);
                    out.accept(send.sending().timeToLiveMillis() + 1);
                }
            }
        }

        @Override
        public void forEachOtherQueue(Consumer<String> out) {
            sends.forEach(send -> out.accept(send.queue()));
        }

        static Command read(String queue, WireReader in, Bodies bodies) {
            return read(queue, in, bodies, false);
        }

        static Command readTimed(String queue, WireReader in, Bodies bodies) {
            return read(queue, in, bodies, true);
        }

        private static Command read(String queue, WireReader in, Bodies bodies, boolean timed) {
            long uid = CommandCodec.readUid(in);
            Delivery delivery = Delivery.read(in);
            int count = bodies.count(in);
            long[] times = new long[2 * count];
            for (int i = 0; i < times.length; i++) {
                times[i] = timed ? in.getNumber("delay or time to live") - 1 : -1;
            }
            List<TargetedSend> sends = new ArrayList<>(count);
            for (int i = 0; i < count; i++) {
                String name = Name.checked("queue name", in.getString(Name.MAX_LENGTH, "queue name"));
                sends.add(new TargetedSend(name, new OutgoingMessage(bodies.next(in), times[2 * i], times[2 * i + 1])));
            }
            return new AckAndSend(queue, uid, delivery, sends);
        }

        @Override
        public int bodies() {
            return sends.size();
        }

        @Override
        public MessageBody body(int index) {
            return sends.get(index).message();
        }

        /**
         * Returns a hash of the sends, used to check that a retried command has the same ones.
         *
         * @param includeTraceHeaders see {@link MessageBody#fingerprint}
         */
        long fingerprint(boolean includeTraceHeaders) {
            long fingerprint = 0;
            for (TargetedSend send : sends) {
                fingerprint = send.message().fingerprint(fingerprint, includeTraceHeaders) * 31
                        + send.queue().hashCode();
                if (send.hasTimes()) {
                    fingerprint = (fingerprint * 31 + send.sending().delayMillis()) * 31
                            + send.sending().timeToLiveMillis();
                }
            }
            return fingerprint;
        }

        @Override
        public Result settle(QueueData queue, BatchContext batch) {
            return batch.sends.ackAndSend(queue, this, batch);
        }

        /** Returns the original result, which may have been lost, even if the queue has been deleted since. */
        @Override
        public Result resultForMissingQueue(BatchContext batch) {
            Result before = batch.sends.previousResult(this);
            return before != null ? before : SettleCommand.super.resultForMissingQueue(batch);
        }
    }

    /** A message and its target queue. */
    record TargetedSend(String queue, OutgoingMessage sending) {
        /** Uses the target queue's default delay and TTL. */
        public TargetedSend(String queue, MessageBody message) {
            this(queue, new OutgoingMessage(message, -1, -1));
        }

        public MessageBody message() {
            return sending.message();
        }

        private boolean hasTimes() {
            return sending.delayMillis() >= 0 || sending.timeToLiveMillis() >= 0;
        }
    }
}
