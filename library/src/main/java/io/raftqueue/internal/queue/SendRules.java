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
    final Keys keys;

    SendRules(Queues queues) {
        this(queues, new Keys(queues));
    }

    SendRules(Queues queues, Keys keys) {
        this.queues = queues;
        this.keys = keys;
    }

    /** Sends the messages atomically. */
    Result sendAll(Queue queue, List<MessageBody> messages, BatchContext batch) {
        long bytes = 0;
        for (MessageBody message : messages) {
            bytes += message.payload().length;
        }
        if (!queue.hasRoomFor(messages.size(), bytes)) {
            queue.refuse(messages.size());
            return new Result.Refused(Refusal.QUEUE_FULL);
        }
        long firstId = queue.nextId();
        batch.runs.stored(queue.uid(), queue.nextBody(), messages.size(), batch.slot);
        messages.forEach(message -> queue.add(message, -1, -1, batch.time, queues.rules()));
        return new Result.Sent(firstId, messages.size());
    }

    /** Atomically sends the messages that are not duplicates. */
    Result sendEach(Queue queue, SendingCommand.SendEach command, BatchContext batch) {
        long time = batch.time;
        long bytes = 0;
        int fresh = 0;
        int expiresFirst = -1;
        Map<String, Long> newKeys = new TreeMap<>(); // caches the content fingerprints, which are expensive to compute
        for (int i = 0; i < command.bodies(); i++) {
            SendingCommand.Sending each = command.sendings().get(i);
            MessageBody message = each.message();
            Keys.Sent before = known(queue, message, time);
            boolean keyed = message.key() != null && queue.setting(Setting.DEDUPLICATION_WINDOW) > 0;
            long content =
                    keyed || before != null ? message.mark(0, queues.rules().marksTraces()) : 0;
            Long mark =
                    before != null ? (Long) before.mark() : keyed ? newKeys.putIfAbsent(message.key(), content) : null;
            if (mark != null && mark != content) {
                return refused(Refusal.KEY_REUSED, i, command);
            }
            if (mark == null) {
                bytes += message.payload().length;
                fresh++;
                expiresFirst = expiresFirst < 0 && expiresFirst(queue.settings(), each) ? i : expiresFirst;
            }
        }
        if (expiresFirst >= 0) {
            return refused(Refusal.EXPIRES_FIRST, expiresFirst, command);
        }
        if (!newKeys.isEmpty() && !keys.hasRoomFor(newKeys.size(), time)) {
            return new Result.Refused(Refusal.TOO_MANY_KEYS);
        }
        if (fresh > 0 && !queue.hasRoomFor(fresh, bytes)) {
            queue.refuse(fresh);
            return new Result.Refused(Refusal.QUEUE_FULL);
        }
        List<Long> ids = new ArrayList<>(command.bodies());
        for (int i = 0; i < command.bodies(); i++) {
            ids.add(send(queue, command.sendings().get(i), newKeys, batch.slot + i, batch));
        }
        return new Result.SentEach(ids);
    }

    private Result refused(Refusal why, int at, SendingCommand.SendEach command) {
        return new Result.Refused(why, queues.rules().namesRefused() && command.bodies() > 1 ? at : -1);
    }

    private boolean expiresFirst(QueueFigures.Settings settings, SendingCommand.Sending each) {
        boolean grouped = each.message().group() != null;
        return queues.rules().checksTimes()
                && settings.expiresFirst(grouped, each.delayMillis(), each.timeToLiveMillis());
    }

    private Keys.@Nullable Sent known(Queue queue, MessageBody message, long time) {
        String key = message.key();
        return key == null ? null : keys.find(queue, key, time);
    }

    /** Sends a message unless its key was already used, even earlier in the same command. Returns the message's id. */
    private long send(
            Queue queue, SendingCommand.Sending sending, Map<String, Long> newKeys, int slot, BatchContext batch) {
        long time = batch.time;
        MessageBody message = sending.message();
        Keys.Sent before = known(queue, message, time);
        if (before != null) {
            return before.id();
        }
        long id = queue.nextId();
        batch.runs.stored(queue.uid(), queue.nextBody(), 1, slot);
        queue.add(message, sending.delayMillis(), sending.timeToLiveMillis(), time, queues.rules());
        String key = message.key();
        Long content = key == null ? null : newKeys.get(key);
        if (key != null && content != null) {
            keys.add(queue, key, content, id, time);
        }
        return id;
    }

    /** Atomically acknowledges a delivery and sends messages. Idempotent. */
    Result ackAndSend(Queue queue, SendingCommand.AckAndSend command, BatchContext batch) {
        Result before = repeated(command);
        if (before != null) {
            return before;
        }
        Tracked done = DeliveryRules.find(queue, command.delivery());
        if (done == null) {
            return new Result.Settled(List.of(0));
        }
        Refusal refusal = refusal(queue, done, command);
        if (refusal != null) {
            return new Result.Refused(refusal);
        }
        List<Long> ids = new ArrayList<>(command.bodies());
        for (int i = 0; i < command.bodies(); i++) {
            ids.add(send(command.sends().get(i), batch.slot + i, batch.time, batch.runs));
        }
        queues.settled.acknowledged(
                queue.uid(), command.delivery(), new SettledDeliveries.Sent(mark(command), List.copyOf(ids)));
        batch.deliveries.ack(queue, new DeliveryCommand.Ack(queue.name(), queue.uid(), List.of(command.delivery())));
        return new Result.SentEach(ids);
    }

    private long mark(SendingCommand.AckAndSend command) {
        return command.mark(queues.rules().marksTraces());
    }

    /** Returns the result for a retried ack, even if its queue has been deleted; null if this is the first attempt. */
    @Nullable
    Result repeated(SendingCommand.AckAndSend command) {
        SettledDeliveries.Sent before = queues.settled.sent(command.queueUid(), command.delivery());
        if (before == null) {
            return null;
        }
        return before.mark() == mark(command)
                ? new Result.SentEach(before.ids())
                : new Result.Refused(Refusal.KEY_REUSED);
    }

    private long send(SendingCommand.To to, int slot, long time, ChangeRuns runs) {
        Queue target = queues.find(to.queue());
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
    private @Nullable Refusal refusal(Queue queue, Tracked done, SendingCommand.AckAndSend command) {
        TreeMap<String, List<MessageBody>> byQueue = new TreeMap<>();
        for (SendingCommand.To to : command.sends()) {
            Queue target = queues.find(to.queue());
            if (expiresFirst(target == null ? QueueFigures.Settings.INITIAL : target.settings(), to.sending())) {
                return Refusal.EXPIRES_FIRST;
            }
            byQueue.computeIfAbsent(to.queue(), name -> new ArrayList<>()).add(to.message());
        }
        int created = 0;
        for (Map.Entry<String, List<MessageBody>> each : byQueue.entrySet()) {
            Queue target = queues.find(each.getKey());
            int count = each.getValue().size();
            long bytes = each.getValue().stream()
                    .mapToLong(message -> message.payload().length)
                    .sum();
            boolean own = target == queue;
            if (target == null) {
                created++;
            } else if (!target.hasRoomFor(own ? count - 1 : count, own ? bytes - done.bytes : bytes)) {
                queues.touched.add(target);
                target.refuse(count);
                return Refusal.QUEUE_FULL;
            }
        }
        return queues.hasRoomFor(created) ? null : Refusal.TOO_MANY_QUEUES;
    }
}
