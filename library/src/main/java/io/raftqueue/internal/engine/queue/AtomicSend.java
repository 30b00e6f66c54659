package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.engine.queue.Publication.Route;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats.Settings;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Result.Refusal;
import io.raftqueue.internal.model.command.Result.SendOutcome;
import io.raftqueue.internal.model.command.Scheduling;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.Subscriber;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The messages of one command, to any number of queues: all are stored or none. Each message sees the keys and names of
 * those before it. {@link #check} must pass before {@link #store} is called.
 *
 * <p>A message for a topic gets its id and its idempotency key there, and is stored in the matching subscribers.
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

        /** Null unless the queue is a topic. */
        final @Nullable Publication publication;

        /** The positions of the messages that it is to store, sent to it or forwarded. */
        final BitSet positions = new BitSet();

        /** Those of the subscriptions by which it gets messages. */
        final List<Route> routes = new ArrayList<>(0);

        int stored;

        /** The net growth of the queue. */
        long messages;

        long bytes;

        Target(@Nullable QueueData queue, int firstPosition) {
            this.queue = queue;
            this.settings = queue == null ? Settings.INITIAL : queue.settings();
            this.firstPosition = firstPosition;
            this.publication = queue == null || queue.topic == null ? null : new Publication(queue.topic);
        }

        boolean isForwarded(int position) {
            return routes.stream().anyMatch(route -> route.positions.get(position));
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

    /** See {@link Subscriber#MAX_COPIES}. */
    private int copies;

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
        int first = IntStream.range(0, sendings.size())
                .filter(position -> queueAt.apply(position).equals(queue.name()))
                .findFirst()
                .orElse(0);
        Target target = new Target(queue, first);
        target.add(new Counted(queue, message), -1);
        targets.put(queue.name(), target);
        return check();
    }

    /** Returns why the messages cannot all be sent, with the position of one that is at fault, or null. */
    Result.@Nullable Refused check() {
        Result.Refused invalid = null;
        for (int i = 0; i < sendings.size(); i++) {
            OutgoingMessage item = sendings.get(i);
            Target target = target(queueAt.apply(i), i);
            copies += target.publication == null ? 0 : target.publication.routes.size();
            if (copies > Subscriber.MAX_COPIES) {
                return Result.Refused.by(queueAt.apply(i), Refusal.TOO_MANY_COPIES);
            }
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
                Result.Refused refused = target.publication == null
                        ? plan(target, item, i)
                        : publish(target, target.publication, item, i);
                invalid = invalid == null ? refused : invalid;
            }
        }
        Result.Refused refused = invalid != null ? invalid : checkCapacity();
        if (refused != null && refused.queue() != null) {
            boolean full = refused.reason() == Refusal.QUEUE_FULL && refused.tenant() == null;
            target(refused.queue(), 0).routes.stream()
                    .filter(route -> !route.isDropped())
                    .forEach(route -> route.onRefused(full));
        }
        return refused;
    }

    private Target target(String name, int position) {
        return targets.computeIfAbsent(name, key -> new Target(queues.find(name), position));
    }

    /** Adds a message to those that the target is to store, and returns why it cannot, or null. */
    private Result.@Nullable Refused plan(Target target, OutgoingMessage item, int position) {
        target.positions.set(position);
        count(target, item);
        Refusal refusal = validate(target.settings, item);
        return refusal == null ? null : refused(refusal, target, position, null);
    }

    /** Like {@link #plan}, for each subscriber that matches. Of the topic's own limits, only that on the size applies. */
    private Result.@Nullable Refused publish(
            Target topic, Publication publication, OutgoingMessage item, int position) {
        queues.touched.add(Objects.requireNonNull(topic.queue));
        publication.add(position, item.message());
        // A send whose own options contradict each other is no subscriber's fault, and fails even if none matches.
        Refusal own = topic.settings.isTooLarge(item.message()) ? Refusal.TOO_LARGE : validate(Settings.INITIAL, item);
        Result.Refused first = own == null ? null : new Result.Refused(own, position);
        for (Route route : publication.routes) {
            if (route.positions.get(position)) {
                Target subscriber = target(route.queue(), position);
                if (!subscriber.routes.contains(route)) {
                    subscriber.routes.add(route);
                }
                Result.Refused refused = plan(subscriber, item, position);
                first = first == null ? refused : first;
            }
        }
        return first;
    }

    /** Names the target if the message was sent to a topic, because the sender does not know the subscribers. */
    private Result.Refused refused(Refusal reason, Target target, int position, @Nullable String tenant) {
        return new Result.Refused(
                reason,
                position,
                tenant,
                target.isForwarded(position)
                        ? Objects.requireNonNull(target.queue).name()
                        : null);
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
            Result.Refused full = queue == null ? null : checkCapacity(queue, target);
            if (queue != null && full != null && target.routes.stream().anyMatch(Route::mayDrop)) {
                full = dropWhatDoesNotFit(queue, target);
            }
            if (queue != null && full != null) {
                queues.touched.add(queue);
                queue.countRefused(target.stored);
                return full;
            }
        }
        return queues.hasCapacityFor(newQueues) ? null : new Result.Refused(Refusal.TOO_MANY_QUEUES);
    }

    /**
     * Takes back the messages of the full tenants, and all that the subscriber may miss unless the rest then fits. Returns
     * why it cannot store even what remains, or null.
     */
    private Result.@Nullable Refused dropWhatDoesNotFit(QueueData queue, Target target) {
        if (target.limitsTenants()) {
            var ofFullTenants = new BitSet();
            target.positions.stream()
                    .filter(position -> isTenantFull(queue, target, position))
                    .forEach(ofFullTenants::set);
            drop(queue, target, route -> route.drop(ofFullTenants));
            if (checkCapacity(queue, target) == null) {
                return null;
            }
        }
        drop(queue, target, Route::dropAll);
        return checkCapacity(queue, target);
    }

    /** Applies the action to the routes that may drop, and counts the remaining messages again. */
    private void drop(QueueData queue, Target target, Consumer<Route> action) {
        for (Route route : target.routes) {
            if (route.mayDrop()) {
                action.accept(route);
                target.positions.andNot(route.missed);
            }
        }
        target.newNames.clear();
        target.tenants.clear();
        target.stored = 0;
        target.messages = 0;
        target.bytes = 0;
        if (queue.uid() == ackedQueue) {
            target.add(new Counted(queue, Objects.requireNonNull(queue.tracked.find(ackedId))), -1);
        }
        target.positions.stream().forEach(position -> count(target, sendings.get(position)));
    }

    private Result.@Nullable Refused checkCapacity(QueueData queue, Target target) {
        if (target.stored == 0) {
            return null;
        } else if (!queue.hasCapacityFor(target.messages, target.bytes)) {
            int position = target.routes.isEmpty() ? target.firstPosition : target.positions.nextSetBit(0);
            return refused(Refusal.QUEUE_FULL, target, position, null);
        }
        for (int i = 0; target.limitsTenants() && i < sendings.size(); i++) {
            if ((target.positions.get(i) || queueAt.apply(i).equals(queue.name())) && isTenantFull(queue, target, i)) {
                OutgoingMessage item = sendings.get(i);
                String tenant = TenantRules.nameOf(item.message(), queues.rules());
                if (queues.rules().has(Rule.NAMES_WHAT_IS_FULL)) {
                    return refused(Refusal.QUEUE_FULL, target, i, TenantRules.inRefusal(tenant));
                }
                String none = target.isForwarded(i) ? Result.Refused.NO_TENANT : null;
                return refused(Refusal.QUEUE_FULL, target, i, item.scheduling().hasTenant() ? tenant : none);
            }
        }
        return null;
    }

    /** Whether the command would take the tenant of this message beyond its limit. */
    private boolean isTenantFull(QueueData queue, Target target, int position) {
        String tenant = TenantRules.nameOf(sendings.get(position).message(), queues.rules());
        return !TenantRules.hasCapacityFor(queue, tenant, target.tenants.getOrDefault(tenant, 0L));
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
            outcomes.add(store(name, Objects.requireNonNull(targets.get(name)), sendings.get(i), i));
        }
        for (Target target : targets.values()) {
            if (target.publication != null) {
                target.publication.onStored();
            }
        }
        return outcomes;
    }

    private SendOutcome store(String name, Target target, OutgoingMessage item, int position) {
        MessageBody message = item.message();
        KeyTable.Key previous = findPreviousSend(target, message);
        if (previous != null) {
            return new SendOutcome(previous.id(), SendOutcome.Kind.DUPLICATE, 0, 0);
        }
        if (target.queue == null) {
            target.queue = queues.create(name, message.sentAtMillis(), batch.node);
        }
        QueueData queue = Objects.requireNonNull(target.queue, "the limit on queues was checked");
        SendOutcome outcome = target.publication == null
                ? append(queue, item, position, false)
                : forward(queue, target.publication, item, position);
        String key = message.key();
        Long content = key == null ? null : target.newKeys.get(key);
        if (key != null && content != null) {
            batch.sends.addKey(
                    queue, key, TenantRules.nameOf(message, queues.rules()), content, outcome.id(), batch.time);
        }
        return outcome;
    }

    /** A named message that the topic still holds is replaced too, if a subscriber gets the new one. It keeps no send from the subscribers, who will never get it. */
    private SendOutcome forward(QueueData topic, Publication publication, OutgoingMessage item, int position) {
        boolean named = item.scheduling().isNamed() && queues.rules().has(Rule.NAMES_THROUGH_TOPICS);
        List<SendOutcome> ofSubscribers = new ArrayList<>();
        for (Route route : publication.routes) {
            if (route.delivers(position)) {
                ofSubscribers.add(append(Objects.requireNonNull(queues.find(route.queue())), item, position, true));
            }
        }
        SendOutcome own = named && (!ofSubscribers.isEmpty() || wantsToKeep(item))
                ? takeName(topic, item)
                : new SendOutcome(topic.nextId(), SendOutcome.Kind.STORED, 0, 0);
        OutcomeRules.onForwarded(topic, item.message());
        long id = topic.nextId();
        topic.skipIds(1);
        return named ? combine(id, own, ofSubscribers) : own;
    }

    /** Reports a named send as kept if no subscriber stored it. As for a cancellation, the other ids are the first ones found. */
    private static SendOutcome combine(long id, SendOutcome own, List<SendOutcome> ofSubscribers) {
        boolean kept = !ofSubscribers.isEmpty() || own.kind() == SendOutcome.Kind.KEPT;
        long replacedId = own.replacedId();
        long leasedId = own.leasedId();
        for (SendOutcome copy : ofSubscribers) {
            kept &= copy.kind() == SendOutcome.Kind.KEPT;
            replacedId = replacedId == 0 ? copy.replacedId() : replacedId;
            leasedId = leasedId == 0 ? copy.leasedId() : leasedId;
        }
        return kept
                ? new SendOutcome(id, SendOutcome.Kind.KEPT, 0, leasedId)
                : new SendOutcome(
                        id,
                        replacedId == 0 ? SendOutcome.Kind.STORED : SendOutcome.Kind.REPLACED,
                        replacedId,
                        leasedId);
    }

    private SendOutcome append(QueueData queue, OutgoingMessage item, int position, boolean isCopy) {
        queues.touched.add(queue);
        SendOutcome outcome = item.scheduling().isNamed()
                ? takeName(queue, item)
                : new SendOutcome(queue.nextId(), SendOutcome.Kind.STORED, 0, 0);
        if (outcome.kind() == SendOutcome.Kind.KEPT) {
            OutcomeRules.recordKey(queue, item.message(), outcome.id(), queues.rules());
            return outcome;
        } else if (isCopy) {
            batch.runs.copied(queue.uid(), queue.nextBody(), batch.slot + position);
        } else {
            batch.runs.stored(queue.uid(), queue.nextBody(), 1, batch.slot + position);
        }
        queue.add(item, batch.time, queues.rules());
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
