package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.model.command.CommandCodec.Bodies;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A client's command, tagged with the client's sequence number. It is applied at most once, however often and through
 * whichever members it is submitted: see {@code ClientSessions}.
 *
 * @param session a random id chosen by the client
 * @param request 1 for the session's first request; the next request starts once this one is fully answered
 * @param position the zero-based position of the command in its request
 */
public record ClientCommand(long session, long request, int position, Command command) implements Command {
    /** The maximum number of commands per request. */
    public static final int MAX_COMMANDS_PER_REQUEST = 2_048;

    public ClientCommand {
        if (session < 1 || request < 1 || position < 0 || position >= MAX_COMMANDS_PER_REQUEST) {
            throw new IllegalArgumentException("invalid client command: session " + session + ", request " + request
                    + ", position " + position + "; positions range from 0 to " + (MAX_COMMANDS_PER_REQUEST - 1));
        }
        if (command instanceof ClientCommand) {
            throw new IllegalArgumentException("client commands cannot be nested");
        }
    }

    /** Returns the replacement for a command, with the numbers of that command if it is a client's. */
    public static Command replacing(Command original, Command replacement) {
        return original instanceof ClientCommand client
                ? new ClientCommand(client.session, client.request, client.position, replacement)
                : replacement;
    }

    @Override
    public String queue() {
        return command.queue();
    }

    @Override
    public CommandTag tag() {
        return CommandTag.CLIENT_COMMAND;
    }

    @Override
    public int level() {
        return Math.max(tag().level, command.level());
    }

    @Override
    public void writeNumbers(LongConsumer out) {
        out.accept(session);
        out.accept(request);
        out.accept(position);
        out.accept(command.tag().number);
        command.writeNumbers(out);
    }

    @Override
    public void forEachOtherQueue(Consumer<String> out) {
        command.forEachOtherQueue(out);
    }

    @Override
    public void writeTexts(Consumer<String> out) {
        command.writeTexts(out);
    }

    static Command read(String queue, WireReader in, Bodies bodies) {
        long session = in.getNumber("session");
        long request = in.getNumber("request");
        int position = in.getSmallNumber("place");
        return new ClientCommand(
                session, request, position, CommandCodec.readCommand(queue, CommandCodec.LEVEL, in, bodies));
    }

    @Override
    public Command unwrap() {
        return command.unwrap();
    }

    @Override
    public boolean isInternal() {
        return true;
    }

    @Override
    public int bodies() {
        return command.bodies();
    }

    @Override
    public MessageBody body(int index) {
        return command.body(index);
    }

    @Override
    public @Nullable EncodedMessages encodedBodies() {
        return command.encodedBodies();
    }

    @Override
    public boolean needsDiskSpace() {
        return command.needsDiskSpace();
    }

    @Override
    public <C> Result accept(CommandVisitor<C> visitor, C context) {
        return visitor.visit(this, context);
    }
}
