package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.engine.packed.Image;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.OutcomeKind;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredOutcome;
import java.util.BitSet;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Looks up outcomes, and records those that have details: results, and the successors of dead letters. {@link QueueData}
 * records the others, wherever it removes a message. An outcome is never derived from the absence of a message.
 *
 * <p>The acks of {@code queue receive} and {@code queue move} record their messages as taken instead of done.
 */
final class OutcomeRules {
    private OutcomeRules() {}

    /** See {@link QueueState#outcome}. */
    static StoredOutcome find(OutcomeLookup lookup, Queues queues, long time) {
        QueueData queue = queues.find(lookup.queue());
        if (queue == null) {
            return new StoredOutcome(lookup.id(), OutcomeKind.UNKNOWN);
        }
        long id = lookup.key() == null ? lookup.id() : findId(queue, lookup.key(), queues, time);
        if (queue.topic != null
                && (id == 0 || id >= queue.nextId() || queue.range().skipped.nextAbsent(id) > id)) {
            return new StoredOutcome(id, OutcomeKind.FORWARDED);
        }
        OutcomeTable outcomes = queue.keptOutcomes();
        TrackedMessage message = queue.tracked.find(id);
        if (outcomes == null) {
            return message != null && (message.progressBody > 0 || message.cancelled)
                    ? withAttempts(queue, message, OutcomeKind.NOT_KEPT)
                    : new StoredOutcome(id, OutcomeKind.NOT_KEPT);
        }
        if (message != null) {
            OutcomeKind kind = OutcomeKind.of(message.state);
            return kind.isPending() && message.entry > 0
                    ? withAttempts(queue, message, kind)
                    : describe(queue, id, kind, message.errorBody, null, 0);
        } else if (queue.range().has(id)) {
            return new StoredOutcome(id, OutcomeKind.READY);
        }
        OutcomeTable.Entry entry = outcomes.find(id);
        if (entry != null) {
            return describe(queue, id, entry.kind(), entry.body(), targetOf(entry, queue, queues), entry.targetId());
        }
        return new StoredOutcome(id, isBeingPurged(queue, id) ? OutcomeKind.CANCELLED : OutcomeKind.UNKNOWN);
    }

    private static StoredOutcome withAttempts(QueueData queue, TrackedMessage message, OutcomeKind kind) {
        var attempts =
                new StoredOutcome.Attempts(message.state, message.deliveries, message.progressBody, message.cancelled);
        return new StoredOutcome(message.id, kind, queue.bodies.secondary.uid(), message.errorBody, null, 0, attempts);
    }

    private static boolean isBeingPurged(QueueData queue, long id) {
        return queue.purges.stream().anyMatch(purge -> purge.holds(id));
    }

    /** Returns 0 for an unknown key. The deduplication table may have one that the outcomes never had, or have forgotten. */
    private static long findId(QueueData queue, String key, Queues queues, long time) {
        long id = queue.outcomes == null ? 0 : queue.outcomes.keys().find(key);
        KeyTable.Key sent = id == 0 ? queues.sends().findKey(queue, key, time) : null;
        return sent == null ? id : sent.id();
    }

    /** Lets the key of a message, if it has one, find the message with this id. */
    static void recordKey(QueueData queue, MessageBody message, long id, Rules rules) {
        OutcomeTable outcomes = queue.keptOutcomes();
        if (outcomes != null && message.key() != null && rules.has(Rule.KEEPS_OUTCOME_KEYS)) {
            outcomes.keys().put(message.key(), id);
        }
    }

    /**
     * Like {@link #recordKey}, before a redrive adds a message to the target. The key stays with another message that it finds
     * there, whose sender would otherwise get the outcome of an old job.
     */
    static void recordRedrivenKey(QueueData source, Rewritten message, QueueData target, BatchContext batch) {
        OutcomeTable outcomes = target.keptOutcomes();
        String key = message.content().key();
        if (outcomes == null || key == null) {
            return;
        }
        long found = findId(target, key, batch.queues, batch.time);
        OutcomeTable.Entry ended = outcomes.find(found);
        boolean known = ended != null
                || target.tracked.find(found) != null
                || target.range().has(found)
                || isBeingPurged(target, found);
        boolean same = ended == null
                ? target.uid() == source.uid() && found == message.id()
                : ended.target() == source.uid() && ended.targetId() == message.id();
        if (!known || same) {
            recordKey(target, message.content(), target.nextId(), batch.queues.rules());
        }
    }

    /** The key of a forwarded message no longer stands for an older one that the topic has stored. */
    static void onForwarded(QueueData topic, MessageBody message) {
        if (topic.outcomes != null && message.key() != null) {
            topic.outcomes.keys().remove(message.key());
        }
    }

    private static StoredOutcome describe(
            QueueData queue, long id, OutcomeKind kind, long body, @Nullable String movedTo, long movedId) {
        return new StoredOutcome(
                id, kind, body == 0 ? 0 : queue.bodies.secondary.uid(), body, movedTo, movedTo == null ? 0 : movedId);
    }

    /** Returns null if the message has not moved, or its target was deleted. Tries the likely targets before all others. */
    private static @Nullable String targetOf(OutcomeTable.Entry entry, QueueData source, Queues queues) {
        if (entry.target() == 0) {
            return null;
        }
        String deadLetterQueue = source.settings().deadLetterQueue();
        Stream<QueueData> likely = Stream.concat(
                Stream.of(source), Stream.ofNullable(deadLetterQueue == null ? null : queues.find(deadLetterQueue)));
        return Stream.concat(likely, queues.all().stream())
                .filter(queue -> queue.uid() == entry.target())
                .findFirst()
                .map(QueueData::name)
                .orElse(null);
    }

    /**
     * Only the ack that removes a message stores its result, so a stale or refused one leaves none, and a repeated one changes
     * nothing.
     *
     * @param queue null if it has been deleted
     */
    static Result ack(AckWithResults command, @Nullable QueueData queue, BatchContext batch) {
        OutcomeTable outcomes = queue == null ? null : queue.keptOutcomes();
        if (queue == null || outcomes == null) {
            return CommandRules.apply(command.ack(), batch);
        }
        List<Delivery> deliveries = command.deliveries();
        var removes = new BitSet();
        for (int i = 0; i < deliveries.size(); i++) {
            removes.set(i, queue.tracked.find(deliveries.get(i).id()) != null);
        }
        Result result = CommandRules.apply(command.ack(), batch);
        if (result instanceof Result.Settled settled) {
            settled.stale().forEach(removes::clear);
        }
        Set<Long> seen = new LinkedHashSet<>();
        for (int i = removes.nextSetBit(0); i >= 0; i = removes.nextSetBit(i + 1)) {
            long id = deliveries.get(i).id();
            int index = Collections.binarySearch(command.positions(), i);
            if (seen.add(id) && index >= 0 && queue.tracked.find(id) == null) {
                if (command.unprocessed()) {
                    recordUnprocessed(command.ack(), result, id, outcomes, batch);
                } else {
                    storeResult(command, index, id, queue, outcomes, batch);
                }
            }
        }
        return result;
    }

    /** The only send of such an ack is the message's successor, unless a topic has forwarded it. */
    private static void recordUnprocessed(
            DeliveryCommand.SettleCommand ack, Result result, long id, OutcomeTable outcomes, BatchContext batch) {
        QueueData target =
                ack instanceof SendingCommand.AckAndSend move && move.sends().size() == 1
                        ? batch.queues.find(move.sends().get(0).queue())
                        : null;
        if (target != null && target.topic == null && result instanceof Result.SentEach sent) {
            outcomes.put(
                    id,
                    OutcomeKind.MOVED,
                    entry -> entry.movedTo(target.uid(), sent.ids().get(0)),
                    batch.runs);
        } else {
            outcomes.erase(id, batch.runs);
            outcomes.add(id, 1, OutcomeKind.TAKEN, batch.runs.time);
        }
    }

    /** A message whose result was dropped must not look like one that succeeded without any. */
    private static void storeResult(
            AckWithResults command, int index, long id, QueueData queue, OutcomeTable outcomes, BatchContext batch) {
        if (command.results().isEmpty()) {
            outcomes.forget(id, batch.runs);
            return;
        }
        MessageBody result = command.results().get(index);
        long body = queue.bodies.secondary.add(batch.slot + command.ack().bodies() + index, batch.uids, batch.runs);
        long bytes = (long) result.size() + batch.queues.rules().metadataBytes(result);
        outcomes.put(id, OutcomeKind.DONE, entry -> entry.withBody(body, bytes), batch.runs);
    }

    /**
     * Removes a message that is not leased, and that has just become the last one of the target. The outcome of a dead letter
     * takes over its error text. If it has died earlier in the target or the owner, that outcome names the new id too.
     *
     * @param owner the queue whose command or redrive moves it
     */
    static void removeMoved(QueueData source, long id, QueueData target, QueueData owner, BatchContext batch) {
        long newId = target.nextId() - 1;
        OutcomeTable outcomes = source.keptOutcomes();
        TrackedMessage message = source.tracked.find(id);
        TrackedMessage dead = outcomes != null && message != null && message.state.isDead() ? message : null;
        OutcomeKind kind = dead == null ? OutcomeKind.REDRIVEN : OutcomeKind.of(dead.state);
        long error = dead == null ? 0 : dead.errorBody;
        long errorBytes = dead == null ? 0 : dead.errorBytes;
        if (message == null) {
            batch.deliveries.delete(source, new DeliveryCommand.Delete(source.name(), id));
        } else {
            message.errorBody = dead == null ? message.errorBody : 0; // so that it is not released
            source.purge(message, batch.runs);
        }
        if (outcomes != null) {
            outcomes.put(id, kind, entry -> entry.withBody(error, errorBytes).movedTo(target.uid(), newId), batch.runs);
        }
        for (QueueData origin : List.of(target, owner)) {
            if (origin.outcomes != null) {
                origin.outcomes.follow(source.uid(), id, target.uid(), newId);
                batch.queues.touched.add(origin);
            }
        }
    }

    /** Called after the settings of a queue have changed. */
    static void onConfigured(QueueData queue, ReplicatedQueueStats.Settings before, ChangeRuns runs) {
        boolean keeps = queue.setting(Setting.KEEP_OUTCOMES) > 0;
        if (keeps && queue.outcomes == null) {
            queue.outcomes = new OutcomeTable(queue);
        } else if (!keeps && before.get(Setting.KEEP_OUTCOMES) > 0) {
            Objects.requireNonNull(queue.outcomes).dropKeys();
            runs.ended(queue.name(), 0, queue.nextId());
        }
    }

    static void write(QueueData queue, Image image, int level) {
        image.out().putFlag(queue.outcomes != null);
        if (queue.outcomes != null) {
            queue.outcomes.write(image);
            if (level >= Rule.KEEPS_OUTCOME_KEYS.level) {
                queue.outcomes.keys().write(image);
            }
        }
    }

    /** Call it once the queue has its messages and settings. */
    static void read(QueueData queue, WireReader in, int level) {
        if (in.getFlag()) {
            queue.outcomes = new OutcomeTable(queue);
            queue.outcomes.read(in);
            if (level >= Rule.KEEPS_OUTCOME_KEYS.level) {
                queue.outcomes.keys().read(in, queue.nextId());
            }
        } else if (queue.setting(Setting.KEEP_OUTCOMES) > 0) {
            throw in.malformed("queue " + queue.name() + " keeps outcomes, but has no table of them");
        }
    }
}
