package io.raftqueue.internal.replica.call;

import io.raftqueue.internal.command.Command;
import io.raftqueue.internal.command.DeliveryCommand;
import io.raftqueue.internal.command.EncodedMessages;
import io.raftqueue.internal.command.QueueMetadata;
import io.raftqueue.internal.command.ReplicatedQueueStats;
import io.raftqueue.internal.command.SendingCommand;
import io.raftqueue.internal.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.command.SendingCommand.TargetedSend;
import io.raftqueue.internal.command.Subscribe;
import io.raftqueue.internal.command.Subscriber;
import io.raftqueue.internal.command.SubscriberStats;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** An estimate of what a command will add to the state, made before it is proposed. The state itself is measured. */
public final class Growth {
    /** Of a command that needs no heap and is not forwarded. */
    public static final Growth NONE = new Growth();

    static final long MESSAGE_BYTES = 32;
    static final long TENANT_BYTES = 16;
    private static final long GROUP_BYTES = 32;
    private static final long NAME_BYTES = 48;
    private static final long KEY_BYTES = 72;

    /** The queues that grow, with the tenants of their new tracked messages; an empty name stands for none. */
    private final Map<String, Set<String>> tenantsByQueue = new TreeMap<>();

    private long bytes;
    private long copies;

    private Growth() {}

    /**
     * Estimates a command. A lease of any size counts as one message, because a lease is small compared with the heap.
     *
     * @param queues looks up a queue's stats by name, returning null if it does not exist
     */
    public static Growth of(Command submitted, Function<String, @Nullable ReplicatedQueueStats> queues) {
        Command command = submitted.unwrap();
        var growth = new Growth();
        if (command instanceof SendingCommand.AckAndSend ack) {
            growth.addAll(ack.sends(), queues);
            growth.bytes = Math.max(0, growth.bytes - MESSAGE_BYTES); // it removes one
        } else if (command instanceof SendingCommand.SendMany many) {
            growth.addAll(many.sends(), queues);
        } else if (command instanceof DeliveryCommand.Lease lease) {
            growth.add(command.queue(), tracksMore(lease, queues.apply(command.queue())) ? MESSAGE_BYTES : 0);
        } else if (command instanceof Command.Configure configure && configure.options() != null) {
            growth.add(
                    command.queue(), QueueMetadata.heapBytes(configure.options().putLabels()));
        } else if (command instanceof Subscribe subscribe) {
            growth.add(command.queue(), addedBytes(subscribe, queues.apply(command.queue())));
        } else if (command.needsDiskSpace()) {
            growth.addBodies(command, queues);
        }
        return growth;
    }

    private static boolean tracksMore(DeliveryCommand.Lease lease, @Nullable ReplicatedQueueStats from) {
        return from != null
                && !lease.trackedOnly()
                && from.available(true) > 0
                && !from.deliveries().headTracked();
    }

    /** A service repeats its subscription at every start, which must work however full the heap is. */
    private static long addedBytes(Subscribe command, @Nullable ReplicatedQueueStats topic) {
        List<Subscriber> known =
                subscribers(topic).stream().map(SubscriberStats::subscriber).toList();
        return command.subscribers().stream()
                .filter(subscriber -> !known.contains(subscriber))
                .mapToLong(Subscriber::heapBytes)
                .sum();
    }

    private void addAll(List<TargetedSend> sends, Function<String, @Nullable ReplicatedQueueStats> queues) {
        sends.forEach(send -> add(send.sending(), send.queue(), queues.apply(send.queue()), queues));
    }

    private void addBodies(Command command, Function<String, @Nullable ReplicatedQueueStats> queues) {
        ReplicatedQueueStats queue = queues.apply(command.queue());
        boolean mayTrackAll = settings(queue).requiresTracking(false, -1, -1)
                || !subscribers(queue).isEmpty();
        EncodedMessages encoded = command.encodedBodies();
        for (int i = 0; i < command.bodies(); i++) {
            if (command instanceof SendingCommand.SendEach sendEach) {
                add(sendEach.sendings().get(i), command.queue(), queue, queues);
            } else if (mayTrackAll || encoded == null || !encoded.isBare(i)) {
                add(new OutgoingMessage(command.body(i), -1, -1), command.queue(), queue, queues);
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
        add(name, sending.message().key() == null ? 0 : KEY_BYTES);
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
        if (named
                || tenant != null
                || sending.scheduling().priority() > 0
                || settings(queue).requiresTracking(grouped, sending.delayMillis(), sending.timeToLiveMillis())) {
            add(
                    name,
                    MESSAGE_BYTES
                            + (named ? NAME_BYTES : 0)
                            + (tenant != null ? TENANT_BYTES : 0)
                            + (grouped ? GROUP_BYTES : 0));
            tenants(name).add(Objects.requireNonNullElse(tenant, ""));
        }
    }

    private void add(String queue, long more) {
        if (more > 0) {
            bytes += more;
            tenantsByQueue.computeIfAbsent(queue, name -> new TreeSet<>());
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
        return bytes;
    }

    /** Returns the number of messages for topics, each multiplied by the subscriptions of its topic. */
    long copies() {
        return copies;
    }

    /** Returns the queues that grow; at least one unless {@link #bytes} is 0. */
    Set<String> queues() {
        return tenantsByQueue.keySet();
    }

    /** Returns the tenants that get tracked messages in one of the {@link #queues}. */
    Set<String> tenants(String queue) {
        return Objects.requireNonNull(tenantsByQueue.get(queue));
    }
}
