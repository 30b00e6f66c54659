package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.wire.WireReader;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The result of a command. It may refer to bodies but never contains them. */
public sealed interface Result {
    /** Returns the parts of {@link Runs}, or else only this result. */
    default List<Result> parts() {
        return List.of(this);
    }

    /** Returns the runs of messages that were taken, if any. */
    default List<Taken> takes() {
        return List.of();
    }

    /** The ids {@code firstId … firstId+count-1} assigned to a send. */
    record Sent(long firstId, int count) implements Result {}

    /**
     * The taken messages {@code firstId … firstId+count-1}; the count is 0 if the queue was empty. Their bodies are
     * {@code firstBody … firstBody+count-1} of {@code bodyQueue} in the log, which equal the queue's uid and the ids
     * unless the messages were returned earlier.
     */
    record Taken(long queueUid, long firstId, int count, long bodyQueue, long firstBody) implements Result {
        /** Creates a result for messages that were never returned. */
        public Taken(long queueUid, long firstId, int count) {
            this(queueUid, firstId, count, queueUid, firstId);
        }

        @Override
        public List<Taken> takes() {
            return count == 0 ? List.of() : List.of(this);
        }

        /** Whether the bodies are at their original log locations. */
        boolean hasOriginalBodies() {
            return bodyQueue == queueUid && firstBody == firstId;
        }
    }

    /** The number of messages returned. Messages taken before a purge, or from a deleted queue, are not returned. */
    record PutBack(int count) implements Result {}

    /**
     * The leased messages {@code firstId … firstId+count-1}, with their bodies located as in {@link Taken}; the count
     * is 0 if none was ready.
     *
     * @param deliveryCount the delivery count of each message, including this delivery
     * @param entry identifies these deliveries: see {@link DeliveryCommand.Delivery}
     * @param leaseMillis the lease duration, measured from the time of that entry
     * @param firstDeliveredAtMillis see {@link DeliveryCommand.Lease#epochMillis}; 0 if the command had none
     * @param expirations how many leases of each message had expired in a row, or {@link #NOT_REPORTED}
     * @param runEnd the last id of the run that they belong to, or 0
     * @param progress where the progress of an earlier delivery is, or null. Such a message is always alone in its result
     */
    record Leased(
            long queueUid,
            long firstId,
            int count,
            long bodyQueue,
            long firstBody,
            int deliveryCount,
            long entry,
            long leaseMillis,
            long firstDeliveredAtMillis,
            int expirations,
            long runEnd,
            @Nullable Checkpoint progress)
            implements Result {
        /** The lease was not {@linkplain DeliveryCommand.Lease#forWorker for a worker}. */
        public static final int NOT_REPORTED = -1;

        /** Where {@link #expirations} stops counting. The state stores them in three bits. */
        public static final int MAX_EXPIRATIONS = 7;

        public Leased(
                long queueUid,
                long firstId,
                int count,
                long bodyQueue,
                long firstBody,
                int deliveryCount,
                long entry,
                long leaseMillis,
                long firstDeliveredAtMillis) {
            this(
                    queueUid,
                    firstId,
                    count,
                    bodyQueue,
                    firstBody,
                    deliveryCount,
                    entry,
                    leaseMillis,
                    firstDeliveredAtMillis,
                    NOT_REPORTED,
                    0,
                    null);
        }

        public Leased(
                long queueUid,
                long firstId,
                int count,
                long bodyQueue,
                long firstBody,
                int deliveryCount,
                long entry,
                long leaseMillis) {
            this(queueUid, firstId, count, bodyQueue, firstBody, deliveryCount, entry, leaseMillis, 0);
        }

        /** Returns the same lease for {@code length} messages, starting {@code offset} after the first. */
        public Leased slice(long offset, int length) {
            return new Leased(
                    queueUid,
                    firstId + offset,
                    length,
                    bodyQueue,
                    firstBody + offset,
                    deliveryCount,
                    entry,
                    leaseMillis,
                    firstDeliveredAtMillis,
                    expirations,
                    runEnd,
                    progress);
        }

        public Leased withQueueUid(long uid) {
            return new Leased(
                    uid,
                    firstId,
                    count,
                    bodyQueue,
                    firstBody,
                    deliveryCount,
                    entry,
                    leaseMillis,
                    firstDeliveredAtMillis,
                    expirations,
                    runEnd,
                    progress);
        }

        public Leased withOrder(int reported, long lastOfRun) {
            return new Leased(
                    queueUid,
                    firstId,
                    count,
                    bodyQueue,
                    firstBody,
                    deliveryCount,
                    entry,
                    leaseMillis,
                    firstDeliveredAtMillis,
                    reported,
                    lastOfRun,
                    progress);
        }

        public Leased withProgress(@Nullable Checkpoint other) {
            return new Leased(
                    queueUid,
                    firstId,
                    count,
                    bodyQueue,
                    firstBody,
                    deliveryCount,
                    entry,
                    leaseMillis,
                    firstDeliveredAtMillis,
                    expirations,
                    runEnd,
                    other);
        }
    }

    /** The log location of a progress value. */
    record Checkpoint(long bodyQueue, long body) {}

    /**
     * The result of a take or lease whose messages do not have consecutive ids, as with priorities or groups.
     *
     * @param parts 2 to {@link #MAX_PARTS} non-empty {@link Taken} or {@link Leased} results, in delivery order
     */
    record Runs(List<Result> parts) implements Result {
        public static final int MAX_PARTS = 1_000;

        public Runs {
            parts = List.copyOf(parts);
        }

        @Override
        public List<Taken> takes() {
            return parts.stream().flatMap(part -> part.takes().stream()).toList();
        }

        /** Combines one or more parts. */
        public static Result of(List<Result> parts) {
            return parts.size() == 1 ? parts.get(0) : new Runs(parts);
        }
    }

    /** What happened to each of the messages that were sent together. */
    record SentWithStatus(List<SendOutcome> outcomes) implements Result {
        public SentWithStatus {
            outcomes = List.copyOf(outcomes);
        }
    }

    /**
     * What happened to one message of a send.
     *
     * @param id its id, or that of the earlier message which stands for it
     * @param replacedId the waiting message that it replaced, or 0
     * @param leasedId the newest leased message with its name, or 0
     */
    record SendOutcome(long id, Kind kind, long replacedId, long leasedId) {
        /** The order is that of the wire format. */
        public enum Kind {
            STORED,
            REPLACED,
            KEPT,
            DUPLICATE
        }
    }

    /**
     * The result of cancelling a name or an id.
     *
     * @param id the waiting message that was removed, or 0
     * @param leasedId the newest leased message with the name or id, or 0
     */
    record Cancelled(long id, long leasedId) implements Result {}

    /**
     * The result of a command that settles deliveries.
     *
     * @param stale the ascending positions in the command of the deliveries that were ignored, because the message has
     *     been redelivered, dead-lettered or removed
     * @param cancelled the ascending positions of those whose messages were cancelled; only for extensions and progress
     */
    record Settled(List<Integer> stale, List<Integer> cancelled) implements Result {
        public Settled {
            stale = List.copyOf(stale);
            cancelled = List.copyOf(cancelled);
        }

        public Settled(List<Integer> stale) {
            this(stale, List.of());
        }
    }

    /** The number of dead letters requeued. */
    record Requeued(int count) implements Result {}

    /** How far a command came that works in steps: it has covered the messages below {@code nextId}. */
    record Progress(long nextId, boolean finished) implements Result {}

    /** Redrives of one queue, the newest first. */
    record Redrives(List<RedriveProgress> redrives) implements Result {
        public Redrives {
            redrives = List.copyOf(redrives);
        }
    }

    /** Tenants of one queue, the largest first. */
    record Tenants(List<TenantStats> tenants) implements Result {
        public Tenants {
            tenants = List.copyOf(tenants);
        }
    }

    /** The subscriptions of one topic, sorted by subscriber. */
    record Subscribers(List<SubscriberReport> subscribers) implements Result {
        public Subscribers {
            subscribers = List.copyOf(subscribers);
        }
    }

    /** The answers to a client's {@link OutcomeLookup}s, in their order; none if its wait has timed out. */
    record LookedUp(List<StoredOutcome> outcomes) implements Result {
        public LookedUp {
            outcomes = List.copyOf(outcomes);
        }
    }

    /** The individual ids of messages sent together. A duplicate has the id of its original send. */
    record SentEach(List<Long> ids) implements Result {
        public SentEach {
            ids = List.copyOf(ids);
        }
    }

    /** The command has nothing to return. */
    record Done() implements Result {}

    record Purged(long count) implements Result {}

    /**
     * The settings or subscriptions were changed.
     *
     * @param previous null unless the command has options, and this member applied it. It is neither stored nor transmitted
     */
    record Configured(@Nullable Previous previous) implements Result {
        /** What a {@link Command.Configure} replaced. The settings are null if it created the queue. */
        public record Previous(ReplicatedQueueStats.@Nullable Settings settings) {}

        public Configured() {
            this(null);
        }
    }

    record Deleted(boolean existed) implements Result {}

    /**
     * The command was rejected and changed nothing.
     *
     * @param at the zero-based position of the offending message, or -1 if no particular one of several is at fault
     * @param tenant the tenant that is full, if the queue is not; otherwise null. Only a sender of level 9 can read it
     * @param queue the subscriber or other queue that is at fault, if the refusal involves a topic; otherwise null. See
     *     {@link TopicRefusals}. Only a caller of level 9 can read it
     */
    record Refused(
            Refusal reason,
            int at,
            @Nullable String tenant,
            @Nullable String queue) implements Result {
        /**
         * Stands for the messages without a tenant; below level 10, only in the refusal of a subscriber. No
         * tenant can have this name.
         */
        public static final String NO_TENANT = ".";

        public Refused(Refusal reason, int at, @Nullable String tenant) {
            this(reason, at, tenant, null);
        }

        /** Whether it names a tenant or a queue. */
        public boolean namesCause() {
            return tenant != null || queue != null;
        }

        /** Returns a refusal that names a queue, and no message. */
        public static Refused by(String queue, Refusal reason) {
            return new Refused(reason, -1, null, queue);
        }

        public Refused(Refusal reason, int at) {
            this(reason, at, null);
        }

        public Refused(Refusal reason) {
            this(reason, -1);
        }
    }

    enum Refusal {
        QUEUE_FULL(1),
        TOO_MANY_QUEUES(2),
        NO_SUCH_QUEUE(3),
        /** A leased message cannot be deleted. */
        LEASED(4),
        /** The idempotency key was used with different content, or the ack with different sends. */
        KEY_REUSED(5),
        /** The limit on idempotency keys has been reached. */
        TOO_MANY_KEYS(6),
        /** A message would expire before it can be delivered. Used from level 6 on. */
        EXPIRES_FIRST(7),
        /** The client session is unknown, and only a first request can open one. */
        NO_SUCH_SESSION(8),
        /** The client has since sent a later request, or the result of this one is no longer cached. */
        REQUEST_OVER(9),
        /**
         * A later command of the same request was applied first. This one is never applied, so that their order is
         * preserved.
         */
        PASSED_OVER(10),
        /** A message exceeds {@link Setting#MAX_MESSAGE_BYTES}. This and the following are used from level 7 on. */
        TOO_LARGE(11),
        /** The queue of a send does not exist. For a send, {@link #NO_SUCH_QUEUE} means that the leader's disk is full. */
        QUEUE_REQUIRED(12),
        QUEUE_EXISTS(13),
        FIFO_FIXED(14),
        TOO_MANY_LABELS(15),
        NO_DEAD_LETTER_QUEUE(16),
        /** Only one of a queue and its dead-letter queue is {@link Setting#FIFO}. */
        DEAD_LETTER_KIND(17),
        DEAD_LETTER_CYCLE(18),
        /** A redrive has to wait for the end of another. Used from level 8 on. */
        TOO_MANY_REDRIVES(19),
        /** A topic cannot get messages from another queue. This and the following name a queue, and are used from level 9 on. */
        IS_TOPIC(20),
        /** A subscriber of the named topic cannot become a topic. */
        IS_SUBSCRIBER(21),
        /** The dead-letter queue or redrive target of the named queue cannot become a topic. */
        GETS_DEAD_LETTERS(22),
        /** A queue from which messages were received becomes a topic only with {@link Subscribe#converts}. */
        IN_USE(23),
        TOO_MANY_SUBSCRIBERS(24),
        /** See {@link Subscriber#MAX_COPIES}. */
        TOO_MANY_COPIES(25),
        /** A dead letter cannot be cancelled. Used from level 10 on. */
        IS_DEAD_LETTER(26);

        /** The number used in the wire format. */
        private final int number;

        Refusal(int number) {
            this.number = number;
        }

        int number() {
            return number;
        }

        static Refusal read(WireReader in) {
            int number = in.getByte();
            for (Refusal refusal : values()) {
                if (refusal.number == number) {
                    return refusal;
                }
            }
            throw in.malformed("refusal " + number + " is not known to this release");
        }
    }
}
