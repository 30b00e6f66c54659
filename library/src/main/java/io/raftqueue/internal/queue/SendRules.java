package io.raftqueue.internal.queue;

import io.raftqueue.internal.queue.Result.Refusal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Applies the rules for sends, including idempotent ones: those with a key or with an ack. */
final class SendRules {
    private final Queues queues;
    final IdempotencyKeys keys;

    SendRules(Queues queues) {
        this(queues, new IdempotencyKeys(queues));
    }

    SendRules(Queues queues, IdempotencyKeys keys) {
        this.queues = queues;
        this.keys = keys;
    }

    /** Sends the messages atomically. */
    Result sendAll(QueueData queue, List<MessageBody> messages, BatchContext batch) {
        long bytes = 0;
        for (MessageBody message : messages) {
            bytes += message.size();
        }
        if (!queue.hasCapacityFor(messages.size(), bytes)) {
            queue.countRefused(messages.size());
            return new Result.Refused(Refusal.QUEUE_FULL);
        }
        long firstId = queue.nextId();
        batch.runs.stored(queue.uid(), queue.nextBody(), messages.size(), batch.slot);
        messages.forEach(message -> queue.add(message, -1, -1, batch.time, queues.rules()));
        return new Result.Sent(firstId, messages.size());
    }

    /** Atomically sends the messages that are not duplicates. */
    Result sendEach(QueueData queue, SendingCommand.SendEach command, BatchContext batch) {
        long time = batch.time;
        long bytes = 0;
        int newMessages = 0;
        int firstExpiring = -1;
        Map<String, Long> newKeys = new TreeMap<>(); // caches the content fingerprints, which are expensive to compute
        for (int i = 0; i < command.bodies(); i++) {
            SendingCommand.OutgoingMessage item = command.sendings().get(i);
            MessageBody message = item.message();
            IdempotencyKeys.Sent previous = findPreviousSend(queue, message, time);
            boolean keyed = message.key() != null && queue.setting(Setting.DEDUPLICATION_WINDOW) > 0;
            long content = keyed || previous != null
                    ? message.fingerprint(0, queues.rules().fingerprintsTraceHeaders())
                    : 0;
            Long fingerprint = previous != null
                    ? (Long) previous.fingerprint()
                    : keyed ? newKeys.putIfAbsent(message.key(), content) : null;
            if (fingerprint != null && fingerprint != content) {
                return refused(Refusal.KEY_REUSED, i, command);
            }
            if (fingerprint == null) {
                bytes += message.size();
                newMessages++;
                firstExpiring = firstExpiring < 0 && expiresBeforeDelivery(queue.settings(), item) ? i : firstExpiring;
            }
        }
        if (firstExpiring >= 0) {
            return refused(Refusal.EXPIRES_FIRST, firstExpiring, command);
        }
        if (!newKeys.isEmpty() && !keys.hasCapacityFor(newKeys.size(), time)) {
            return new Result.Refused(Refusal.TOO_MANY_KEYS);
        }
        if (newMessages > 0 && !queue.hasCapacityFor(newMessages, bytes)) {
            queue.countRefused(newMessages);
            return new Result.Refused(Refusal.QUEUE_FULL);
        }
        List<Long> ids = new ArrayList<>(command.bodies());
        for (int i = 0; i < command.bodies(); i++) {
            ids.add(send(queue, command.sendings().get(i), newKeys, batch.slot + i, batch));
        }
        return new Result.SentEach(ids);
    }

    private Result refused(Refusal reason, int position, SendingCommand.SendEach command) {
        return new Result.Refused(
                reason, queues.rules().reportsRefusedPosition() && command.bodies() > 1 ? position : -1);
    }

    private boolean expiresBeforeDelivery(ReplicatedQueueStats.Settings settings, SendingCommand.OutgoingMessage item) {
        boolean grouped = item.message().group() != null;
        return queues.rules().checksTimes()
                && settings.expiresBeforeDelivery(grouped, item.delayMillis(), item.timeToLiveMillis());
    }

    private IdempotencyKeys.@Nullable Sent findPreviousSend(QueueData queue, MessageBody message, long time) {
        String key = message.key();
        IdempotencyKeys.Sent previous = key == null ? null : keys.find(queue, storedForm(key), time);
        if (key == null || previous != null || !queues.rules().findsQuotedKeys()) {
            return previous;
        }
        // Release 97e8cd0 kept the quotes of the HTTP header as part of the key, and a retry may span the upgrade.
        String quoted =
                key.startsWith("\"") ? key : '"' + key.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
        return keys.find(queue, quoted, time);
    }

    /** Marks new keys that start with a quote, so that only those of earlier levels match their unquoted form. */
    private String storedForm(String key) {
        return queues.rules().findsQuotedKeys() && key.startsWith("\"") ? "\n" + key : key;
    }

    /** Sends a message unless its key was already used, even earlier in the same command. Returns the message's id. */
    private long send(
            QueueData queue,
            SendingCommand.OutgoingMessage sending,
            Map<String, Long> newKeys,
            int slot,
            BatchContext batch) {
        long time = batch.time;
        MessageBody message = sending.message();
        String key = message.key();
        Long content = key == null ? null : newKeys.get(key);
        IdempotencyKeys.Sent previous = findPreviousSend(queue, message, time);
        if (previous != null) {
            return previous.id();
        }
        long id = queue.nextId();
        batch.runs.stored(queue.uid(), queue.nextBody(), 1, slot);
        queue.add(message, sending.delayMillis(), sending.timeToLiveMillis(), time, queues.rules());
        if (key != null && content != null) {
            keys.add(queue, storedForm(key), content, id, time);
        }
        return id;
    }

    /** Atomically acknowledges a delivery and sends messages. Idempotent. */
    Result ackAndSend(QueueData queue, SendingCommand.AckAndSend command, BatchContext batch) {
        Result previous = previousResult(command);
        if (previous != null) {
            return previous;
        }
        TrackedMessage acked = DeliveryRules.find(queue, command.delivery());
        if (acked == null) {
            return new Result.Settled(List.of(0));
        }
        Refusal refusal = checkSends(queue, acked, command);
        if (refusal != null) {
            return new Result.Refused(refusal);
        }
        List<Long> ids = new ArrayList<>(command.bodies());
        for (int i = 0; i < command.bodies(); i++) {
            ids.add(send(command.sends().get(i), batch.slot + i, batch.time, batch.runs));
        }
        queues.settled.recordAckWithSends(
                queue.uid(), command.delivery(), new SettledDeliveries.Sent(fingerprint(command), List.copyOf(ids)));
        batch.deliveries.ack(queue, new DeliveryCommand.Ack(queue.name(), queue.uid(), List.of(command.delivery())));
        return new Result.SentEach(ids);
    }

    private long fingerprint(SendingCommand.AckAndSend command) {
        return command.fingerprint(queues.rules().fingerprintsTraceHeaders());
    }

    /** Returns the result for a retried ack, even if its queue has been deleted; null if this is the first attempt. */
    @Nullable
    Result previousResult(SendingCommand.AckAndSend command) {
        SettledDeliveries.Sent previous = queues.settled.sent(command.queueUid(), command.delivery());
        if (previous == null) {
            return null;
        }
        return previous.fingerprint() == fingerprint(command)
                ? new Result.SentEach(previous.ids())
                : new Result.Refused(Refusal.KEY_REUSED);
    }

    private long send(SendingCommand.TargetedSend to, int slot, long time, ChangeRuns runs) {
        QueueData target = queues.find(to.queue());
        if (target == null) {
            target = queues.create(to.queue());
        }
        if (target == null) {
            throw new IllegalStateException(
                    "cannot create queue " + to.queue() + " although the queue limit was checked");
        }
        queues.touched.add(target);
        long id = target.nextId();
        runs.stored(target.uid(), target.nextBody(), 1, slot);
        target.add(to.message(), to.sending().delayMillis(), to.sending().timeToLiveMillis(), time, queues.rules());
        return id;
    }

    /** Returns why the messages cannot all be sent, or null. The acknowledged message frees capacity for them. */
    private @Nullable Refusal checkSends(QueueData queue, TrackedMessage acked, SendingCommand.AckAndSend command) {
        TreeMap<String, List<MessageBody>> byQueue = new TreeMap<>();
        for (SendingCommand.TargetedSend to : command.sends()) {
            QueueData target = queues.find(to.queue());
            if (expiresBeforeDelivery(
                    target == null ? ReplicatedQueueStats.Settings.INITIAL : target.settings(), to.sending())) {
                return Refusal.EXPIRES_FIRST;
            }
            byQueue.computeIfAbsent(to.queue(), name -> new ArrayList<>()).add(to.message());
        }
        int created = 0;
        for (Map.Entry<String, List<MessageBody>> item : byQueue.entrySet()) {
            QueueData target = queues.find(item.getKey());
            int count = item.getValue().size();
            long bytes = item.getValue().stream()
                    .mapToLong(message -> message.size())
                    .sum();
            boolean sameQueue = target == queue;
            if (target == null) {
                created++;
            } else if (!target.hasCapacityFor(sameQueue ? count - 1 : count, sameQueue ? bytes - acked.bytes : bytes)) {
                queues.touched.add(target);
                target.countRefused(count);
                return Refusal.QUEUE_FULL;
            }
        }
        return queues.hasCapacityFor(created) ? null : Refusal.TOO_MANY_QUEUES;
    }
}
