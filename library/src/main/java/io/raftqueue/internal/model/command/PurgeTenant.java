package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.text.TenantName;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.model.command.CommandCodec.Bodies;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Removes up to {@code max} ready and delayed messages of one tenant. If it finds fewer, the purge is complete, and the
 * tenant's leased messages will not be redelivered. Dead letters are kept. The result is {@link Result.Purged}.
 *
 * @param belowId later messages stay, so that a purge ends although the tenant keeps sending
 * @param max 1 to {@link #MAX_MESSAGES}
 */
public record PurgeTenant(String queue, String tenant, long belowId, int max) implements Command {
    public static final int MAX_MESSAGES = 2_000;

    public PurgeTenant {
        TenantName.checked(tenant);
        if (belowId < 0 || max < 1 || max > MAX_MESSAGES) {
            throw new IllegalArgumentException(
                    "a purge in queue " + queue + " cannot remove " + max + " messages below " + belowId);
        }
    }

    static PurgeTenant read(String queue, WireReader in, Bodies bodies) {
        long belowId = in.getNumber("end of a purge");
        int max = in.getSmallNumber("messages to purge");
        return new PurgeTenant(queue, in.getString(TenantName.MAX_BYTES, "name of a tenant"), belowId, max);
    }

    @Override
    public CommandTag tag() {
        return CommandTag.PURGE_TENANT;
    }

    @Override
    public void writeNumbers(LongConsumer out) {
        out.accept(belowId);
        out.accept(max);
    }

    @Override
    public void writeTexts(Consumer<String> out) {
        out.accept(tenant);
    }

    @Override
    public <C> Result accept(CommandVisitor<C> visitor, C context) {
        return visitor.visit(this, context);
    }
}
