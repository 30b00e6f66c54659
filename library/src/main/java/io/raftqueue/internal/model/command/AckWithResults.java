package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.model.command.CommandCodec.Bodies;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * Applies an ack, and stores results with the outcomes of the messages that it removes. It returns what the ack returns.
 * A queue without {@link Setting#KEEP_OUTCOMES} discards the results. The bodies of the ack's sends come first.
 *
 * @param ack an {@link DeliveryCommand.Ack}, an {@link SendingCommand.AckAndSend}, or a
 *     {@link DeliveryCommand.SettleAnyDelivery} that acknowledges
 * @param positions the deliveries that have a result; at least one, ascending
 * @param results one for each position; or none if a disk had no space for them, so that these outcomes are forgotten
 * @param unprocessed whether the messages were only printed or moved. They have no results, and count as taken, not done
 */
public record AckWithResults(
        DeliveryCommand.SettleCommand ack, List<Integer> positions, List<MessageBody> results, boolean unprocessed)
        implements DeliveryCommand.SettleCommand {
    /**
     * The bytes of results up to which a caller puts acks into one command. It then passes the limits of servers and proxies,
     * and shares its log entry with other commands.
     */
    public static final int PREFERRED_BYTES = 256 << 10;

    private static final int WITH_RESULTS = 1;
    private static final int UNPROCESSED = 2;

    public AckWithResults {
        positions = List.copyOf(positions);
        results = List.copyOf(results);
        boolean acks = ack instanceof DeliveryCommand.Ack
                || ack instanceof SendingCommand.AckAndSend
                || (ack instanceof DeliveryCommand.SettleAnyDelivery any
                        && any.leaseMillis() == DeliveryCommand.SettleAnyDelivery.ACK);
        boolean valid = acks && !positions.isEmpty() && (results.isEmpty() || results.size() == positions.size());
        valid &= !unprocessed || results.isEmpty();
        int previous = -1;
        for (int position : positions) {
            valid &= position > previous && position < ack.deliveries().size();
            previous = position;
        }
        if (!valid) {
            throw new IllegalArgumentException("the results in queue " + ack.queue() + " match no acknowledgements");
        }
    }

    public AckWithResults(DeliveryCommand.SettleCommand ack, List<Integer> positions, List<MessageBody> results) {
        this(ack, positions, results, false);
    }

    /** Returns an ack that says that none of its messages was processed. */
    public static AckWithResults ofUnprocessed(DeliveryCommand.SettleCommand ack) {
        return new AckWithResults(
                ack, IntStream.range(0, ack.deliveries().size()).boxed().toList(), List.of(), true);
    }

    /** Whether a command, which may be that of a client, carries results. */
    public static boolean hasResults(Command command) {
        return command.bodies() > command.unwrap().bodies();
    }

    /** Returns the command without its results, if it has any, for a disk that has no space for them. */
    public static Command withoutResults(Command command) {
        if (command instanceof ClientCommand client && client.command() instanceof AckWithResults inner) {
            return new ClientCommand(client.session(), client.request(), client.position(), withoutResults(inner));
        }
        return command instanceof AckWithResults with
                ? new AckWithResults(with.ack, with.positions, List.of(), with.unprocessed)
                : command;
    }

    /** Returns a copy with another form of the same ack. */
    public AckWithResults withAck(UnaryOperator<Command> change) {
        return new AckWithResults((DeliveryCommand.SettleCommand) change.apply(ack), positions, results, unprocessed);
    }

    @Override
    public String queue() {
        return ack.queue();
    }

    @Override
    public long queueUid() {
        return ack.queueUid();
    }

    @Override
    public List<DeliveryCommand.Delivery> deliveries() {
        return ack.deliveries();
    }

    @Override
    public Command unwrap() {
        return ack;
    }

    @Override
    public CommandTag tag() {
        return CommandTag.ACK_WITH_RESULTS;
    }

    @Override
    public void writeNumbers(LongConsumer out) {
        out.accept(unprocessed ? UNPROCESSED : results.isEmpty() ? 0 : WITH_RESULTS);
        out.accept(positions.size());
        int previous = -1;
        for (int position : positions) {
            out.accept(position - previous - 1L);
            previous = position;
        }
        out.accept(ack.tag().number);
        ack.writeNumbers(out);
    }

    @Override
    public void forEachOtherQueue(Consumer<String> out) {
        ack.forEachOtherQueue(out);
    }

    static Command read(String queue, WireReader in, Bodies bodies) {
        long form = in.getVarint(0, UNPROCESSED, "form of an ack");
        List<Integer> positions = new ArrayList<>();
        int position = -1;
        for (int left = in.getCount(1, MAX_DELIVERIES, 1, "number of results"); left > 0; left--) {
            position += 1 + (int) in.getVarint(0, MAX_DELIVERIES, "position delta");
            positions.add(position);
        }
        CommandTag tag = CommandTag.read(in, CommandCodec.LEVEL);
        // Checked before reading, because deep nesting would overflow the stack.
        boolean nests = tag == CommandTag.ACK_WITH_RESULTS || tag == CommandTag.CLIENT_COMMAND;
        Command inner = nests ? null : CommandCodec.readCommand(tag, queue, CommandCodec.LEVEL, in, bodies);
        if (!(inner instanceof DeliveryCommand.SettleCommand ack)) {
            throw in.malformed("results for a command of tag " + tag.number);
        }
        List<MessageBody> results = new ArrayList<>();
        while (form == WITH_RESULTS && results.size() < positions.size()) {
            results.add(bodies.next(in));
        }
        return new AckWithResults(ack, positions, results, form == UNPROCESSED);
    }

    @Override
    public int bodies() {
        return ack.bodies() + results.size();
    }

    @Override
    public MessageBody body(int index) {
        return index < ack.bodies() ? ack.body(index) : results.get(index - ack.bodies());
    }

    /** A full disk never rejects results: see {@link #withoutResults}. */
    @Override
    public boolean needsDiskSpace() {
        return ack.needsDiskSpace();
    }

    @Override
    public <C> Result accept(CommandVisitor<C> visitor, C context) {
        return visitor.visit(this, context);
    }
}
