package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.text.ConsumerName;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.model.command.CommandCodec.Bodies;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Commands for leases and dead letters. A leased message is redelivered unless it is acknowledged. */
public sealed interface DeliveryCommand extends Command {
    /** The maximum number of deliveries that one command may settle. */
    int MAX_DELIVERIES = 1_000;

    /** The maximum number of dead letters that one command affects. Resubmit the command to process more. */
    int MAX_DEAD_LETTERS = 10_000;

    /**
     * A command that settles deliveries. All of them are stale if their queue was deleted, even if it has been
     * recreated.
     */
    sealed interface SettleCommand extends DeliveryCommand
            permits Ack,
                    AckLeased,
                    AckWithResults,
                    Nack,
                    Extend,
                    SettleAnyDelivery,
                    StoreProgress,
                    SendingCommand.AckAndSend {
        long queueUid();

        List<Delivery> deliveries();
    }

    /**
     * One delivery of a message.
     *
     * @param entry the Raft index of the entry that leased the message; unique among the message's deliveries
     */
    record Delivery(long id, long entry) {
        public Delivery {
            if (id < 1 || entry < 1) {
                throw new IllegalArgumentException("invalid delivery: id " + id + " and entry " + entry);
            }
        }

        static Delivery read(WireReader in) {
            return new Delivery(in.getNumber("id"), in.getNumber("entry of a delivery"));
        }
    }

    /**
     * How a lease forms runs.
     *
     * @param runLength the maximum number of messages of one group; 0 for no runs
     * @param sequential whether the messages without a group form a run too
     */
    record Pipelining(int runLength, boolean sequential) {
        public static final Pipelining NONE = new Pipelining(0, false);

        public Pipelining {
            if (runLength < (sequential ? 1 : 0)) {
                throw new IllegalArgumentException("a run cannot have " + runLength + " messages");
            }
        }

        public boolean isEnabled() {
            return runLength > 0;
        }
    }

    /**
     * Leases up to {@code max} ready messages from the head, and at least one if any is ready. They are invisible to
     * other consumers until the lease expires.
     *
     * @param maxBytes a soft limit on the total payload bytes; 0 for no limit
     * @param leaseMillis the lease duration; 0 to use the queue's setting, or {@link #INSTANT}
     * @param secret becomes the receipt secret if the state has none yet; 0 if the sender knows that it has one
     * @param consumer the name that operators see as the holder of the messages, or null
     * @param multiRun whether the result may be {@link Result.Runs}; otherwise it ends at the first gap in the ids
     * @param epochMillis the sender's wall clock, to record and report the messages' first delivery; 0 for neither
     * @param forWorker whether the result reports {@linkplain Result.Leased#expirations expired leases}. A worker keeps
     *     suspects apart itself, so it also gets redeliveries with different counts together
     * @param trackedOnly whether it passes over the messages that use no heap yet, and those that must follow them
     */
    record Lease(
            String queue,
            int max,
            long maxBytes,
            long leaseMillis,
            long secret,
            @Nullable String consumer,
            boolean multiRun,
            long epochMillis,
            boolean forWorker,
            Pipelining pipelining,
            boolean trackedOnly)
            implements DeliveryCommand {
        /** A lease that expires in the same step. The delivery counts, and can be settled until the next one. */
        public static final long INSTANT = -1;

        public Lease(
                String queue,
                int max,
                long maxBytes,
                long leaseMillis,
                long secret,
                @Nullable String consumer,
                boolean multiRun,
                long epochMillis,
                boolean forWorker,
                Pipelining pipelining) {
            this(
                    queue,
                    max,
                    maxBytes,
                    leaseMillis,
                    secret,
                    consumer,
                    multiRun,
                    epochMillis,
                    forWorker,
                    pipelining,
                    false);
        }

        public Lease(
                String queue,
                int max,
                long maxBytes,
                long leaseMillis,
                long secret,
                @Nullable String consumer,
                boolean multiRun,
                long epochMillis) {
            this(queue, max, maxBytes, leaseMillis, secret, consumer, multiRun, epochMillis, false, Pipelining.NONE);
        }

        public Lease(String queue, int max, long maxBytes, long leaseMillis, long secret, @Nullable String consumer) {
            this(queue, max, maxBytes, leaseMillis, secret, consumer, false, 0);
        }

        public Lease(String queue, int max, long maxBytes, long leaseMillis, long secret) {
            this(queue, max, maxBytes, leaseMillis, secret, null);
        }

        public Lease {
            if (consumer != null) {
                ConsumerName.checked(consumer);
            }
            if (max < 1 || maxBytes < 0 || secret < 0 || epochMillis < 0) {
                throw new IllegalArgumentException("a Lease from queue " + queue + " asks for " + max + " messages of "
                        + maxBytes + " bytes with secret " + (secret < 0 ? "below 0" : "given"));
            }
            if (leaseMillis != 0
                    && leaseMillis != INSTANT
                    && (leaseMillis < Setting.LEASE.min() || leaseMillis > Setting.LEASE.max())) {
                throw new IllegalArgumentException("a lease from queue " + queue + " lasts " + Setting.LEASE.min()
                        + " to " + Setting.LEASE.max() + " ms, not " + leaseMillis);
            }
        }

        @Override
        public boolean endsBatch() {
            return leaseMillis == INSTANT;
        }

        public Lease withMax(int messages) {
            return with(messages, consumer, trackedOnly);
        }

        public Lease asTrackedOnly() {
            return with(max, consumer, true);
        }

        public Lease withoutConsumer() {
            return with(max, null, trackedOnly);
        }

        private Lease with(int messages, @Nullable String name, boolean onlyTracked) {
            return new Lease(
                    queue,
                    messages,
                    maxBytes,
                    leaseMillis,
                    secret,
                    name,
                    multiRun,
                    epochMillis,
                    forWorker,
                    pipelining,
                    onlyTracked);
        }

        /** Returns this lease without the options of level 8, unless members of the given level know them. */
        public Lease supportedAt(int level) {
            return level >= CommandCodec.LEVEL_8
                    ? this
                    : new Lease(queue, max, maxBytes, leaseMillis, secret, consumer, multiRun, epochMillis);
        }

        private boolean hasLevel8Options() {
            return forWorker || pipelining.isEnabled() || trackedOnly;
        }

        private boolean hasOptions() {
            return hasLevel8Options() || consumer != null || multiRun || epochMillis > 0 || leaseMillis == INSTANT;
        }

        @Override
        public CommandTag tag() {
            if (hasLevel8Options()) {
                return trackedOnly ? CommandTag.LEASE_TRACKED : CommandTag.LEASE_WITH_ORDER;
            }
            return hasOptions() ? CommandTag.LEASE_WITH_OPTIONS : CommandTag.LEASE;
        }

        @Override
        public void writeNumbers(LongConsumer out) {
            if (hasLevel8Options()) {
                out.accept(forWorker ? 1 : 0);
                out.accept(pipelining.runLength());
                out.accept(pipelining.sequential() ? 1 : 0);
            }
            out.accept(max);
            out.accept(maxBytes);
            out.accept(hasOptions() ? leaseMillis + 1 : leaseMillis);
            out.accept(secret);
            if (hasOptions()) {
                out.accept(multiRun ? 1 : 0);
                out.accept(epochMillis);
            }
        }

        @Override
        public void writeTexts(Consumer<String> out) {
            if (hasOptions()) {
                out.accept(consumer == null ? "" : consumer);
            }
        }

        static Lease read(String queue, WireReader in, Bodies bodies) {
            return new Lease(
                    queue,
                    in.getSmallNumber("messages to lease"),
                    in.getNumber("bytes to lease"),
                    in.getNumber("lease"),
                    in.getNumber("secret"));
        }

        static Lease readWithOptions(String queue, WireReader in, Bodies bodies) {
            return readWithOptions(queue, in, false, Pipelining.NONE);
        }

        static Lease readWithOrder(String queue, WireReader in, Bodies bodies) {
            return readWithOptions(
                    queue, in, in.getFlag(), new Pipelining(in.getSmallNumber("length of a run"), in.getFlag()));
        }

        private static Lease readWithOptions(String queue, WireReader in, boolean forWorker, Pipelining pipelining) {
            int max = in.getSmallNumber("messages to lease");
            long maxBytes = in.getNumber("bytes to lease");
            long leaseMillis = in.getNumber("lease") - 1;
            long secret = in.getNumber("secret");
            boolean multiRun = in.getFlag();
            long epochMillis = in.getNumber("time of a lease");
            String name = in.getString(ConsumerName.MAX_LENGTH, "name of a consumer");
            return new Lease(
                    queue,
                    max,
                    maxBytes,
                    leaseMillis,
                    secret,
                    name.isEmpty() ? null : name,
                    multiRun,
                    epochMillis,
                    forWorker,
                    pipelining);
        }

        @Override
        public Command withoutOptionalParts() {
            return new Lease(queue, max, maxBytes, leaseMillis, secret);
        }

        @Override
        public <C> Result accept(CommandVisitor<C> visitor, C context) {
            return visitor.visit(this, context);
        }
    }

    /** Permanently removes messages that have been processed. */
    record Ack(String queue, long queueUid, List<Delivery> deliveries) implements SettleCommand {
        public Ack {
            deliveries = checked(queue, deliveries);
        }

        @Override
        public CommandTag tag() {
            return CommandTag.ACK;
        }

        @Override
        public void writeNumbers(LongConsumer out) {
            writeDeliveries(queueUid, deliveries, out);
        }

        static Command read(String queue, WireReader in, Bodies bodies) {
            return new Ack(queue, CommandCodec.readUid(in), readDeliveries(in));
        }

        @Override
        public <C> Result accept(CommandVisitor<C> visitor, C context) {
            return visitor.visit(this, context);
        }
    }

    /** The ways to end a delivery without an ack. */
    enum NackType {
        /** Processing failed: the message is redelivered after a delay, or dead-lettered after too many deliveries. */
        RETRY(1),
        /** Processing never started: the message is ready immediately, and the delivery is not counted. */
        RELEASE(2),
        /** The consumer rejected the message: it is dead-lettered. */
        REJECT(3);

        private final int number;

        NackType(int number) {
            this.number = number;
        }

        /** Returns the number used in the wire format. */
        int number() {
            return number;
        }

        static NackType of(int number) {
            for (NackType nackType : values()) {
                if (nackType.number == number) {
                    return nackType;
                }
            }
            throw new IllegalArgumentException("unknown nack type " + number);
        }
    }

    /**
     * Ends deliveries without an ack.
     *
     * @param delayMillis the delay before a {@link NackType#RETRY}; -1 to use the queue's settings. From level 9 on also
     *     that of a {@link NackType#RELEASE}, where -1 means none
     * @param error the error text to store with the message, or null
     */
    record Nack(
            String queue,
            long queueUid,
            List<Delivery> deliveries,
            NackType nackType,
            long delayMillis,
            @Nullable MessageBody error)
            implements SettleCommand {
        public Nack {
            deliveries = checked(queue, deliveries);
            if (delayMillis < -1 || delayMillis > Setting.RETRY_DELAY.max()) {
                throw new IllegalArgumentException("a message of queue " + queue + " waits 0 to "
                        + Setting.RETRY_DELAY.max() + " ms for its next delivery, not " + delayMillis);
            }
        }

        @Override
        public CommandTag tag() {
            return CommandTag.NACK;
        }

        @Override
        public void writeNumbers(LongConsumer out) {
            writeDeliveries(queueUid, deliveries, out);
            out.accept(nackType.number());
            out.accept(delayMillis + 1);
            out.accept(bodies());
        }

        static Command read(String queue, WireReader in, Bodies bodies) {
            long uid = CommandCodec.readUid(in);
            List<Delivery> deliveries = readDeliveries(in);
            NackType nackType = NackType.of(in.getSmallNumber("ending"));
            long delay = in.getNumber("delay") - 1;
            boolean hasError = in.getVarint(0, 1, "number of errors") == 1;
            return new Nack(queue, uid, deliveries, nackType, delay, hasError ? bodies.next(in) : null);
        }

        @Override
        public int bodies() {
            return error == null ? 0 : 1;
        }

        @Override
        public MessageBody body(int index) {
            if (error == null) {
                throw new IndexOutOfBoundsException("no error text in " + this);
            }
            return error;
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

    /**
     * Extends leases to {@code leaseMillis} from now.
     *
     * @param leaseMillis -1 to use the queue's setting
     * @param exact whether a lease may also be shortened. With 0 it then expires in the same step
     */
    record Extend(String queue, long queueUid, List<Delivery> deliveries, long leaseMillis, boolean exact)
            implements SettleCommand {
        public Extend(String queue, long queueUid, List<Delivery> deliveries, long leaseMillis) {
            this(queue, queueUid, deliveries, leaseMillis, false);
        }

        public Extend {
            deliveries = checked(queue, deliveries);
            if (leaseMillis < (exact ? 0 : -1) || leaseMillis > Setting.LEASE.max()) {
                throw new IllegalArgumentException("a lease from queue " + queue + " is extended by up to "
                        + Setting.LEASE.max() + " ms, not " + leaseMillis);
            }
        }

        @Override
        public CommandTag tag() {
            return exact ? CommandTag.SET_LEASE : leaseMillis < 0 ? CommandTag.EXTEND_DEFAULT : CommandTag.EXTEND;
        }

        @Override
        public void writeNumbers(LongConsumer out) {
            writeDeliveries(queueUid, deliveries, out);
            if (leaseMillis >= 0) {
                out.accept(leaseMillis);
            }
        }

        static Command read(String queue, WireReader in, Bodies bodies) {
            return new Extend(queue, CommandCodec.readUid(in), readDeliveries(in), in.getNumber("lease"));
        }

        static Command readExact(String queue, WireReader in, Bodies bodies) {
            return new Extend(queue, CommandCodec.readUid(in), readDeliveries(in), in.getNumber("lease"), true);
        }

        static Command readWithDefaultLease(String queue, WireReader in, Bodies bodies) {
            return new Extend(queue, CommandCodec.readUid(in), readDeliveries(in), -1);
        }

        @Override
        public <C> Result accept(CommandVisitor<C> visitor, C context) {
            return visitor.visit(this, context);
        }
    }

    /** Like {@link Ack}, but a delivery whose lease has expired is stale, as in an SQS FIFO queue. */
    record AckLeased(String queue, long queueUid, List<Delivery> deliveries) implements SettleCommand {
        public AckLeased {
            deliveries = checked(queue, deliveries);
        }

        @Override
        public CommandTag tag() {
            return CommandTag.ACK_LEASED;
        }

        @Override
        public void writeNumbers(LongConsumer out) {
            writeDeliveries(queueUid, deliveries, out);
        }

        static Command read(String queue, WireReader in, Bodies bodies) {
            return new AckLeased(queue, CommandCodec.readUid(in), readDeliveries(in));
        }

        @Override
        public <C> Result accept(CommandVisitor<C> visitor, C context) {
            return visitor.visit(this, context);
        }
    }

    /**
     * Acknowledges messages or sets their leases as a standard SQS queue does: by any delivery since the last requeue in
     * the queue, not only by the latest. A message in a group accepts only the latest, which keeps the group in order.
     *
     * @param leaseMillis when the leases end, as for an exact {@link Extend}; or {@link #ACK}
     */
    record SettleAnyDelivery(String queue, long queueUid, List<Delivery> deliveries, long leaseMillis)
            implements SettleCommand {
        public static final long ACK = -1;

        public SettleAnyDelivery {
            deliveries = checked(queue, deliveries);
            if (leaseMillis < ACK || leaseMillis > Setting.LEASE.max()) {
                throw new IllegalArgumentException("a lease from queue " + queue + " is set to at most "
                        + Setting.LEASE.max() + " ms, not " + leaseMillis);
            }
        }

        @Override
        public CommandTag tag() {
            return CommandTag.SETTLE_ANY_DELIVERY;
        }

        @Override
        public boolean endsBatch() {
            return leaseMillis == 0;
        }

        @Override
        public void writeNumbers(LongConsumer out) {
            writeDeliveries(queueUid, deliveries, out);
            out.accept(leaseMillis + 1);
        }

        static Command read(String queue, WireReader in, Bodies bodies) {
            return new SettleAnyDelivery(
                    queue, CommandCodec.readUid(in), readDeliveries(in), in.getNumber("lease") - 1);
        }

        @Override
        public <C> Result accept(CommandVisitor<C> visitor, C context) {
            return visitor.visit(this, context);
        }
    }

    /**
     * Makes dead letters ready again at their original positions, and resets their delivery counts.
     *
     * @param id the dead letter to requeue; 0 for the first {@code max}, up to {@link #MAX_DEAD_LETTERS}
     */
    record Requeue(String queue, long id, int max) implements DeliveryCommand {
        public Requeue {
            if (id < 0 || max < 1) {
                throw new IllegalArgumentException(
                        "a Requeue in queue " + queue + " of message " + id + ", up to " + max);
            }
        }

        @Override
        public CommandTag tag() {
            return CommandTag.REQUEUE;
        }

        @Override
        public void writeNumbers(LongConsumer out) {
            out.accept(id);
            out.accept(max);
        }

        static Command read(String queue, WireReader in, Bodies bodies) {
            return new Requeue(queue, in.getNumber("id"), in.getSmallNumber("messages to requeue"));
        }

        @Override
        public <C> Result accept(CommandVisitor<C> visitor, C context) {
            return visitor.visit(this, context);
        }
    }

    /** Replaces the body of a dead letter and requeues it, as {@link Requeue} does. */
    record RequeueEdited(String queue, long id, MessageBody message) implements DeliveryCommand {
        public RequeueEdited {
            checkId(queue, id);
        }

        @Override
        public CommandTag tag() {
            return CommandTag.REQUEUE_EDITED;
        }

        @Override
        public void writeNumbers(LongConsumer out) {
            out.accept(id);
        }

        @Override
        public int bodies() {
            return 1;
        }

        @Override
        public MessageBody body(int index) {
            return message;
        }

        /** It adds no message, and its send time is that of the original send. */
        @Override
        public boolean needsDiskSpace() {
            return false;
        }

        @Override
        public <C> Result accept(CommandVisitor<C> visitor, C context) {
            return visitor.visit(this, context);
        }
    }

    /**
     * Ends the delay or the lease of a message. A lease ends as by {@link NackType#RELEASE}, so its receipt can no
     * longer acknowledge or extend it. The result is {@link Result.Requeued}, with 0 for a message in any other state.
     */
    record MakeReady(String queue, long id) implements DeliveryCommand {
        public MakeReady {
            checkId(queue, id);
        }

        @Override
        public CommandTag tag() {
            return CommandTag.MAKE_READY;
        }

        @Override
        public boolean endsBatch() {
            return true;
        }

        @Override
        public void writeNumbers(LongConsumer out) {
            out.accept(id);
        }

        @Override
        public <C> Result accept(CommandVisitor<C> visitor, C context) {
            return visitor.visit(this, context);
        }
    }

    /**
     * Removes one message unless it is leased.
     *
     * @param onlyDead whether to remove the message only if it is still a dead letter, not if it has been requeued
     */
    record Delete(String queue, long id, boolean onlyDead) implements DeliveryCommand {
        public Delete {
            checkId(queue, id);
        }

        public Delete(String queue, long id) {
            this(queue, id, false);
        }

        @Override
        public CommandTag tag() {
            return onlyDead ? CommandTag.DELETE_DEAD : CommandTag.DELETE;
        }

        @Override
        public void writeNumbers(LongConsumer out) {
            out.accept(id);
        }

        static Command read(String queue, WireReader in, Bodies bodies) {
            return new Delete(queue, in.getNumber("id"));
        }

        @Override
        public <C> Result accept(CommandVisitor<C> visitor, C context) {
            return visitor.visit(this, context);
        }
    }

    /** Removes the first dead letters, up to {@link #MAX_DEAD_LETTERS}. */
    record PurgeDead(String queue) implements DeliveryCommand {
        @Override
        public CommandTag tag() {
            return CommandTag.PURGE_DEAD;
        }

        @Override
        public <C> Result accept(CommandVisitor<C> visitor, C context) {
            return visitor.visit(this, context);
        }
    }

    /** A no-op whose entry advances the time, so that due leases and delays expire. */
    record PassTime(String queue) implements DeliveryCommand {
        @Override
        public CommandTag tag() {
            return CommandTag.PASS_TIME;
        }

        @Override
        public boolean isInternal() {
            return true;
        }

        @Override
        public <C> Result accept(CommandVisitor<C> visitor, C context) {
            return visitor.visit(this, context);
        }
    }

    private static void checkId(String queue, long id) {
        if (id < 1) {
            throw new IllegalArgumentException("no message of queue " + queue + " has id " + id);
        }
    }

    private static List<Delivery> checked(String queue, List<Delivery> deliveries) {
        if (deliveries.isEmpty() || deliveries.size() > MAX_DELIVERIES) {
            throw new IllegalArgumentException("a command in queue " + queue + " must cover 1 to " + MAX_DELIVERIES
                    + " deliveries, not " + deliveries.size());
        }
        return List.copyOf(deliveries);
    }

    private static void writeDeliveries(long queueUid, List<Delivery> deliveries, LongConsumer out) {
        out.accept(queueUid);
        out.accept(deliveries.size());
        for (Delivery delivery : deliveries) {
            out.accept(delivery.id());
            out.accept(delivery.entry());
        }
    }

    private static List<Delivery> readDeliveries(WireReader in) {
        int count = in.getCount(1, MAX_DELIVERIES, 2, "number of deliveries");
        List<Delivery> deliveries = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            deliveries.add(Delivery.read(in));
        }
        return deliveries;
    }
}
