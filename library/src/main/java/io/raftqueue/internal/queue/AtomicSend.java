package io.raftqueue.internal.queue;

import io.raftqueue.internal.command.MessageBody;
import io.raftqueue.internal.command.ReplicatedQueueStats.Settings;
import io.raftqueue.internal.command.Result;
import io.raftqueue.internal.command.Result.Refusal;
import io.raftqueue.internal.command.Result.SendOutcome;
import io.raftqueue.internal.command.Scheduling;
import io.raftqueue.internal.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.command.Setting;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The messages of one command, to any number of queues: all are stored or none. Each message sees the keys and names of
 * those before it. {@link #check} must pass before {@link #store} is called.
 */
final class AtomicSend {
    /** How idempotency keys are treated. */
    enum Keys {
        IGNORED,
        /** A known key with different content refuses the command. */
        COMPARED,
        FIRST_WINS
    }

    /** What the command would do to one queue. */
    private static final class Target {
        /** Null until a missing queue is created. */
        @Nullable
        QueueData queue;

        final Settings settings;
        final int firstPosition;

        /** Caches the content fingerprints, which are expensive to compute. */
        final Map<String, Long> newKeys = new TreeMap<>();

        /** The named messages that the command has stored so far. */
        final Map<String, Counted> newNames = new TreeMap<>();

        /** The net growth of each tenant, if they have a limit. */
        final Map<String, Long> tenants = new TreeMap<>();

        int stored;

        /** The net growth of the queue. */
        long messages;

        long bytes;

        Target(@Nullable QueueData queue, int firstPosition) {
            this.queue = queue;
            this.settings = queue == null ? Settings.INITIAL : queue.settings();
            this.firstPosition = firstPosition;
        }

        boolean limitsTenants() {
            return settings.get(Setting.TENANT_MAX_MESSAGES) > 0;
        }

        void add(Counted message, int sign) {
            messages += sign;
            bytes += sign * message.bytes();
            if (limitsTenants()) {
                tenants.merge(message.tenant(), (long) sign, Long::sum);
            }
        }
    }

    /** What a message counts towards the limits. */
    private record Counted(long bytes, String tenant) {
        Counted(QueueData queue, TrackedMessage message) {
            this(message.bytes, TenantRules.nameOf(queue, message));
        }
    }

    private final BatchContext batch;
    private final Queues queues;
    private final Keys keys;
    private final List<OutgoingMessage> sendings;
    private final IntFunction<String> queueAt;
    private final TreeMap<String, Target> targets = new TreeMap<>();

    /** The message that the command acknowledges; 0 for none. */
    private long ackedQueue;

    private long ackedId;

    /**
     * @param queueAt returns the queue of the message at a position
     */
    AtomicSend(BatchContext batch, Keys keys, List<OutgoingMessage> sendings, IntFunction<String> queueAt) {
        this.batch = batch;
        this.queues = batch.queues;
        this.keys = keys;
        this.sendings = sendings;
        this.queueAt = queueAt;
    }

    /** Like {@link #check}, for a command that also removes this message, which frees its capacity and its name. */
    Result.@Nullable Refused checkWithAck(QueueData queue, TrackedMessage message) {
        ackedQueue = queue.uid();
        ackedId = message.id;
        Target target = new Target(queue, 0);
        target.add(new Counted(queue, message), -1);
        targets.put(queue.name(), target);
        return check();
    }

    /** Returns why the messages cannot all be sent, with the position of one that is at fault, or null. */
    Result.@Nullable Refused check() {
        Result.Refused invalid = null;
        for (int i = 0; i < sendings.size(); i++) {
            int position = i;
            OutgoingMessage item = sendings.get(i);
            Target target = targets.computeIfAbsent(queueAt.apply(i), name -> new Target(queues.find(name), position));
            MessageBody message = item.message();
            KeyTable.Key previous = findPreviousSend(target, message);
            boolean keyed = keys != Keys.IGNORED
                    && message.key() != null
                    && target.settings.get(Setting.DEDUPLICATION_WINDOW) > 0;
            long content = keyed || previous != null ? message.fingerprint(0, queues.rules()) : 0;
            Long fingerprint = previous != null
                    ? (Long) previous.fingerprint()
                    : keyed ? target.newKeys.putIfAbsent(message.key(), content) : null;
            if (fingerprint != null && fingerprint != content && keys == Keys.COMPARED) {
                return new Result.Refused(Refusal.KEY_REUSED, i);
            }
            if (fingerprint == null) {
                count(target, item);
                Refusal refusal = invalid == null ? validate(target.settings, item) : null;
                invalid = refusal == null ? invalid : new Result.Refused(refusal, i);
            }
        }
        return invalid != null ? invalid : checkCapacity();
    }

    private void count(Target target, OutgoingMessage item) {
        var counted = new Counted(item.message().size(), TenantRules.nameOf(item.message(), queues.rules()));
        if (item.scheduling().isNamed()) {
            String name = Objects.requireNonNull(item.message().name());
            Counted earlier = target.newNames.get(name);
            TrackedMessage waiting = earlier != null || target.queue == null
                    ? null
                    : deliverableHolder(
                            target.queue, target.queue.tracked.names().hash(name), item);
            if (earlier != null || waiting != null) {
                if (keeps(item, waiting)) {
                    return;
                }
                target.add(
                        earlier != null
                                ? earlier
                                : new Counted(Objects.requireNonNull(target.queue), Objects.requireNonNull(waiting)),
                        -1);
            }
            target.newNames.put(name, counted);
        }
        target.stored++;
        target.add(counted, 1);
    }

    /** Returns the waiting message that a send of this name replaces or keeps. Any other holder only loses the name. */
    private @Nullable TrackedMessage deliverableHolder(QueueData queue, UUID name, OutgoingMessage item) {
        TrackedMessage waiting = queue.tracked.names().waiting(name);
        boolean isAcked = waiting != null && queue.uid() == ackedQueue && waiting.id == ackedId;
        if (waiting != null
                && waiting.hasOpenDelivery()
                && wantsToKeep(item)
                && queues.rules().has(Rule.KEEPS_ONLY_DELIVERABLE)) {
            return null; // its lease has expired, but a late ack would still remove it
        }
        return waiting == null || isAcked || DeliveryRules.isExhausted(queue, waiting) ? null : waiting;
    }

    /**
     * Whether a named send leaves the waiting message. One that expires before it can be delivered is replaced.
     *
     * @param waiting null for an earlier message of this command
     */
    private boolean keeps(OutgoingMessage item, @Nullable TrackedMessage waiting) {
        if (waiting == null) {
            return wantsToKeep(item);
        }
        long readyAt =
                queues.rules().has(Rule.KEEPS_ONLY_DELIVERABLE) ? Math.max(batch.time, waiting.until) : batch.time;
        return wantsToKeep(item) && !waiting.hasExpired(readyAt);
    }

    private static boolean wantsToKeep(OutgoingMessage item) {
        return item.scheduling().onName() == Scheduling.OnName.KEEP;
    }

    private @Nullable Refusal validate(Settings settings, OutgoingMessage item) {
        boolean grouped = item.message().group() != null;
        if (queues.rules().has(Rule.CHECKS_TIMES)
                && settings.expiresBeforeDelivery(grouped, item.delayMillis(), item.timeToLiveMillis())) {
            return Refusal.EXPIRES_FIRST;
        }
        return settings.isTooLarge(item.message()) ? Refusal.TOO_LARGE : null;
    }

    private Result.@Nullable Refused checkCapacity() {
        int newKeys = 0;
        int newQueues = 0;
        for (Target target : targets.values()) {
            newKeys += target.newKeys.size();
            newQueues += target.queue == null ? 1 : 0;
        }
        if (newKeys > 0 && !batch.sends.keys.hasCapacityFor(newKeys, batch.time) && !hasKeyReserveFor(newKeys)) {
            return new Result.Refused(Refusal.TOO_MANY_KEYS);
        }
        for (Target target : targets.values()) {
            QueueData queue = target.queue;
            Result.Refused full = queue == null || target.stored == 0 ? null : checkCapacity(queue, target);
            if (queue != null && full != null) {
                queues.touched.add(queue);
                queue.countRefused(target.stored);
                return full;
            }
        }
        return queues.hasCapacityFor(newQueues) ? null : new Result.Refused(Refusal.TOO_MANY_QUEUES);
    }

    private Result.@Nullable Refused checkCapacity(QueueData queue, Target target) {
        if (!queue.hasCapacityFor(target.messages, target.bytes)) {
            return new Result.Refused(Refusal.QUEUE_FULL, target.firstPosition);
        }
        for (int i = 0; target.limitsTenants() && i < sendings.size(); i++) {
            OutgoingMessage item = sendings.get(i);
            String tenant = TenantRules.nameOf(item.message(), queues.rules());
            if (queueAt.apply(i).equals(queue.name())
                    && !TenantRules.hasCapacityFor(queue, tenant, target.tenants.getOrDefault(tenant, 0L))) {
                return new Result.Refused(
                        Refusal.QUEUE_FULL, i, item.scheduling().hasTenant() ? tenant : null);
            }
        }
        return null;
    }

    private boolean hasKeyReserveFor(int newKeys) {
        return targets.values().stream()
                .filter(target -> !target.newKeys.isEmpty())
                .allMatch(target -> batch.sends.keys.hasReserveFor(target.queue, target.newKeys.size(), newKeys));
    }

    private KeyTable.@Nullable Key findPreviousSend(Target target, MessageBody message) {
        String key = message.key();
        return key == null || keys == Keys.IGNORED || target.queue == null
                ? null
                : batch.sends.findKey(target.queue, key, batch.time);
    }

    /** Stores the messages, and returns the outcome of each. */
    List<SendOutcome> store() {
        List<SendOutcome> outcomes = new ArrayList<>(sendings.size());
        for (int i = 0; i < sendings.size(); i++) {
            String name = queueAt.apply(i);
            outcomes.add(store(name, Objects.requireNonNull(targets.get(name)), sendings.get(i), batch.slot + i));
        }
        return outcomes;
    }

    private SendOutcome store(String name, Target target, OutgoingMessage item, int slot) {
        MessageBody message = item.message();
        KeyTable.Key previous = findPreviousSend(target, message);
        if (previous != null) {
            return new SendOutcome(previous.id(), SendOutcome.Kind.DUPLICATE, 0, 0);
        }
        if (target.queue == null) {
            target.queue = queues.create(name, message.sentAtMillis(), batch.node);
        }
        QueueData queue = Objects.requireNonNull(target.queue, "the limit on queues was checked");
        queues.touched.add(queue);
        SendOutcome outcome = item.scheduling().isNamed()
                ? takeName(queue, item)
                : new SendOutcome(queue.nextId(), SendOutcome.Kind.STORED, 0, 0);
        if (outcome.kind() != SendOutcome.Kind.KEPT) {
            batch.runs.stored(queue.uid(), queue.nextBody(), 1, slot);
            queue.add(item, batch.time, queues.rules());
        }
        String key = message.key();
        Long content = key == null ? null : target.newKeys.get(key);
        if (key != null && content != null) {
            batch.sends.addKey(queue, key, content, outcome.id(), batch.time);
        }
        return outcome;
    }

    /** Frees the name for the next message of the queue, unless the waiting message is kept. */
    private SendOutcome takeName(QueueData queue, OutgoingMessage item) {
        UUID name =
                queue.tracked.names().hash(Objects.requireNonNull(item.message().name()));
        TrackedMessage waiting = deliverableHolder(queue, name, item);
        TrackedMessage leased = queue.tracked.names().leased(name);
        long leasedId = leased == null ? 0 : leased.id;
        if (waiting == null) {
            TrackedMessage holder = queue.tracked.names().holder(name);
            if (holder != null) {
                holder.lostName = true;
                queue.tracked.update(holder);
            }
            return new SendOutcome(queue.nextId(), SendOutcome.Kind.STORED, 0, leasedId);
        }
        if (keeps(item, waiting)) {
            return new SendOutcome(waiting.id, SendOutcome.Kind.KEPT, 0, leasedId);
        }
        queue.purge(waiting, batch.runs);
        return new SendOutcome(queue.nextId(), SendOutcome.Kind.REPLACED, waiting.id, leasedId);
    }
}
