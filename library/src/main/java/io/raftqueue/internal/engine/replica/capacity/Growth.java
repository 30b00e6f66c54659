package io.raftqueue.internal.engine.replica.capacity;

import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.EncodedMessages;
import io.raftqueue.internal.model.command.QueueMetadata;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.SendingCommand.TargetedSend;
import io.raftqueue.internal.model.command.Subscribe;
import io.raftqueue.internal.model.command.Subscriber;
import io.raftqueue.internal.model.command.SubscriberStats;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** An estimate of what a command will add to the state, made before it is proposed. The state itself is measured. */
public final class Growth {
    /** The growth of a command that is admitted unchanged, however full the node is. */
    public static final Growth NONE = new Growth();

    static final long MESSAGE_BYTES = 32;
    static final long TENANT_BYTES = 16;
    private static final long GROUP_BYTES = 32;
    private static final long NAME_BYTES = 48;
    private static final long KEY_BYTES = 72;

    /** The heap for the name and the counters of a tenant that is new to a queue. */
    static final long NEW_TENANT_BYTES = 96;

    // The first pages of a queue's tables, and of those of its tenants, which take as much as dozens of messages.
    private static final long TABLES_BYTES = 1_500;
    private static final long TENANT_TABLES_BYTES = 3_500;

    final ResourceGrowth heap = new ResourceGrowth();

    /** The growth on the disk: the encoded size of the command without results, or 0 if it stores no new message. */
    final ResourceGrowth disk = new ResourceGrowth();

    /** The bytes of results, error texts and progress, which {@link #disk} does not include. Set at admission, which may drop them. */
    long noteBytes;

    /** The queues that the command creates. */
    Set<String> newQueues = Set.of();

    /** The queues whose first tables are included in {@link #heap}. */
    Set<String> newTables = Set.of();

    private boolean mayBeRetry;
    private long copies;
    private boolean isPlainSend;

    private Growth() {}

    /**
     * Estimates a command.
     *
     * @param queues looks up a queue's stats by name, returning null if it does not exist
     */
    public static Growth of(Command submitted, Function<String, @Nullable ReplicatedQueueStats> queues) {
        Command command = submitted.unwrap();
        var growth = new Growth();
        if (command instanceof SendingCommand.AckAndSend ack) {
            growth.addAll(ack.sends(), queues);
            growth.heap.bytes = Math.max(0, growth.heap.bytes - MESSAGE_BYTES); // it removes one
            growth.mayBeRetry = true;
        } else if (command instanceof SendingCommand.SendMany many) {
            growth.addAll(many.sends(), queues);
        } else if (command instanceof DeliveryCommand.Lease lease) {
            growth.add(command.queue(), MESSAGE_BYTES * newlyTracked(lease, queues.apply(command.queue())));
        } else if (command instanceof Command.Configure configure) {
            growth.findOrCreate(command.queue(), queues);
            if (configure.options() != null) {
                growth.add(
                        command.queue(),
                        QueueMetadata.heapBytes(configure.options().putLabels()));
            }
        } else if (command instanceof Subscribe subscribe) {
            growth.add(command.queue(), addedBytes(subscribe, growth.findOrCreate(command.queue(), queues)));
            subscribe.forEachOtherQueue(name -> growth.findOrCreate(name, queues));
        } else if (command.needsDiskSpace()) {
            growth.addBodies(command, queues);
        } else {
            return submitted.bodies() > 0 ? growth : NONE;
        }

        // Any tenant may be new to any queue, but no more of them than there are messages.
        growth.heap.bytes += NEW_TENANT_BYTES
                * Math.min(
                        (long) growth.namedTenants() * growth.heap.queues.size(),
                        growth.heap.bytes / (MESSAGE_BYTES + TENANT_BYTES));
        growth.disk.bytes =
                growth.disk.queues.isEmpty() ? 0 : CommandCodec.encodedSize(AckWithResults.withoutResults(submitted));
        growth.isPlainSend = growth.disk.bytes > 0
                && growth.heap.bytes == 0
                && growth.newQueues.isEmpty()
                && !AckWithResults.hasResults(submitted);
        return growth;
    }

    private int namedTenants() {
        return heap.tenants.size() - (heap.tenants.contains("") ? 1 : 0);
    }

    /** Adds the tables of the queues that get their first tracked message or key. Called on the Raft thread. */
    void addTables(Predicate<String> hasNone) {
        if (heap.bytes == 0 || heap.tenants.isEmpty()) {
            return;
        }
        for (String queue : heap.queues) {
            if (hasNone.test(queue) && !newTables.contains(queue)) {
                newTables = ResourceGrowth.with(newTables, queue);
                heap.bytes += TABLES_BYTES + (namedTenants() > 0 ? TENANT_TABLES_BYTES : 0);
            }
        }
    }

    private @Nullable ReplicatedQueueStats findOrCreate(
            String name, Function<String, @Nullable ReplicatedQueueStats> queues) {
        ReplicatedQueueStats queue = queues.apply(name);
        if (queue == null) {
            newQueues = ResourceGrowth.with(newQueues, name);
        }
        return queue;
    }

    /** Returns at most how many messages a lease begins to track, or 0 if its first message is tracked already. */
    static long newlyTracked(DeliveryCommand.Lease lease, @Nullable ReplicatedQueueStats from) {
        return from == null || lease.trackedOnly() || from.deliveries().headTracked()
                ? 0
                : Math.min(lease.max(), from.available(true));
    }

    /**
     * Returns the heap of the new subscriptions only. A service repeats its own at every start, which must work in a full heap.
     */
    private static long addedBytes(Subscribe command, @Nullable ReplicatedQueueStats topic) {
        List<Subscriber> known =
                subscribers(topic).stream().map(SubscriberStats::subscriber).toList();
        return command.subscribers().stream()
                .filter(subscriber -> !known.contains(subscriber))
                .mapToLong(Subscriber::heapBytes)
                .sum();
    }

    private void addAll(List<TargetedSend> sends, Function<String, @Nullable ReplicatedQueueStats> queues) {
        sends.forEach(send -> add(send.sending(), send.queue(), findOrCreate(send.queue(), queues), queues));
    }

    private void addBodies(Command command, Function<String, @Nullable ReplicatedQueueStats> queues) {
        ReplicatedQueueStats queue = findOrCreate(command.queue(), queues);
        mayBeRetry = command instanceof SendingCommand.SendEach each
                && each.mode() != null
                && each.mode().retryId() != null;
        boolean mayTrackAll = settings(queue).requiresTracking(false, -1, -1)
                || !subscribers(queue).isEmpty();
        EncodedMessages encoded = command.encodedBodies();
        for (int i = 0; i < command.bodies(); i++) {
            if (command instanceof SendingCommand.SendEach sendEach) {
                add(sendEach.sendings().get(i), command.queue(), queue, queues);
            } else if (mayTrackAll || encoded == null || !encoded.isBare(i)) {
                add(new OutgoingMessage(command.body(i), -1, -1), command.queue(), queue, queues);
            } else {
                disk.add(command.queue(), null, 0);
            }
        }
    }

    private void add(
            OutgoingMessage sending,
            String name,
            @Nullable ReplicatedQueueStats queue,
            Function<String, @Nullable ReplicatedQueueStats> queues) {
        List<SubscriberStats> subscribers = subscribers(queue);
        copies += subscribers.size();
        if (copies > Subscriber.MAX_COPIES) {
            return; // the state will refuse it
        }
        if (sending.message().key() != null) {
            mayBeRetry = true;
            heap.add(name, sending.message().tenant(), KEY_BYTES);
        }
        if (subscribers.isEmpty()) {
            addStored(sending, name, queue);
        }
        for (SubscriberStats each : subscribers) {
            if (each.subscriber().filter().matches(sending.message().headers())) {
                addStored(sending, each.queue(), queues.apply(each.queue()));
            }
        }
    }

    private void addStored(OutgoingMessage sending, String name, @Nullable ReplicatedQueueStats queue) {
        boolean grouped = sending.message().group() != null;
        boolean named = sending.scheduling().isNamed();
        String tenant = sending.message().tenant();
        disk.add(name, tenant, 0);
        if (named
                || tenant != null
                || sending.scheduling().priority() > 0
                || settings(queue).requiresTracking(grouped, sending.delayMillis(), sending.timeToLiveMillis())) {
            heap.add(
                    name,
                    tenant,
                    MESSAGE_BYTES
                            + (named ? NAME_BYTES : 0)
                            + (tenant != null ? TENANT_BYTES : 0)
                            + (grouped ? GROUP_BYTES : 0));
        }
    }

    /** Adds heap bytes that belong to no tenant. */
    private void add(String queue, long more) {
        if (more > 0) {
            heap.bytes += more;
            heap.queues = ResourceGrowth.with(heap.queues, queue);
        }
    }

    private static List<SubscriberStats> subscribers(@Nullable ReplicatedQueueStats queue) {
        return queue == null ? List.of() : queue.topic().subscribers();
    }

    private static ReplicatedQueueStats.Settings settings(@Nullable ReplicatedQueueStats queue) {
        return queue == null ? ReplicatedQueueStats.Settings.INITIAL : queue.settings();
    }

    /** Returns the heap bytes by which the state grows. */
    public long bytes() {
        return heap.bytes;
    }

    /** Returns the encoded size of the command without results, or 0 if it stores no new message. */
    public long diskBytes() {
        return disk.bytes;
    }

    /** Returns the number of messages for topics, each multiplied by the subscriptions of its topic. */
    public long copies() {
        return copies;
    }

    /** Whether the command has a key, a retry ID or an ack, by which the state can recognize a repetition. */
    public boolean mayBeRetry() {
        return mayBeRetry;
    }

    /** Whether the command only adds untracked messages without keys to queues that exist. */
    public boolean isPlainSend() {
        return isPlainSend;
    }

    boolean createsAny() {
        return !newQueues.isEmpty() || !newTables.isEmpty();
    }
}
