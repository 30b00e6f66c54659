package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.model.command.CommandCodec.Bodies;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Replaces the progress of a message, unless the delivery is stale or the message was cancelled. It does not extend the
 * lease. The result is {@link Result.Settled}.
 */
public record StoreProgress(String queue, long queueUid, DeliveryCommand.Delivery delivery, MessageBody value)
        implements DeliveryCommand.SettleCommand {

    /** The limit for the bytes of a value, and for the characters of its content type and headers. */
    public static final int MAX_BYTES = 4 << 10;

    public StoreProgress {
        if (!fits(value) || value.key() != null) {
            throw new IllegalArgumentException(
                    "a progress value in queue " + queue + " has a key, or more than " + MAX_BYTES + " bytes");
        }
    }

    public static boolean fits(MessageBody value) {
        return value.size() <= MAX_BYTES && value.metadataLength() <= MAX_BYTES;
    }

    static StoreProgress read(String queue, WireReader in, Bodies bodies) {
        return new StoreProgress(queue, CommandCodec.readUid(in), DeliveryCommand.Delivery.read(in), bodies.next(in));
    }

    @Override
    public List<DeliveryCommand.Delivery> deliveries() {
        return List.of(delivery);
    }

    @Override
    public CommandTag tag() {
        return CommandTag.STORE_PROGRESS;
    }

    @Override
    public void writeNumbers(LongConsumer out) {
        out.accept(queueUid);
        out.accept(delivery.id());
        out.accept(delivery.entry());
    }

    @Override
    public int bodies() {
        return 1;
    }

    @Override
    public MessageBody body(int index) {
        return value;
    }

    /** Like an error text, it belongs to the processing that frees the disk, and it replaces the value before it. */
    @Override
    public boolean needsDiskSpace() {
        return false;
    }

    @Override
    public <C> Result accept(CommandVisitor<C> visitor, C context) {
        return visitor.visit(this, context);
    }
}
