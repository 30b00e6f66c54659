package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.engine.queue.AtomicSend.Keys;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Result.Refusal;
import io.raftqueue.internal.model.command.Result.SendOutcome;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.SendingCommand.SendMode;
import io.raftqueue.internal.model.command.SendingCommand.TargetedSend;
import io.raftqueue.internal.model.command.Setting;
import java.util.AbstractList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Applies the rules for sends, including idempotent ones: those with a key, a retry id or an ack. */
final class SendRules {
    private final Queues queues;
    final IdempotencyKeys keys;
    final RecentSends recent = new RecentSends();

    SendRules(Queues queues) {
        this(queues, new IdempotencyKeys(queues));
    }

    SendRules(Queues queues, IdempotencyKeys keys) {
        this.queues = queues;
        this.keys = keys;
    }

    /** Sends messages without options atomically. */
    Result sendAll(QueueData queue, List<MessageBody> messages, BatchContext batch) {
        if (queue.topic != null) {
            return publishAll(queue, messages, batch);
        }
        long bytes = 0;
        Map<String, Long> tenants = queue.setting(Setting.TENANT_MAX_MESSAGES) > 0 ? new TreeMap<>() : null;
        Result.Refused tenantFull = null;
        for (int i = 0; i < messages.size(); i++) {
            MessageBody message = messages.get(i);
            if (queue.settings().isTooLarge(message)) {
                return new Result.Refused(Refusal.TOO_LARGE, messages.size() > 1 ? i : -1);
            }
            bytes += message.size();
            if (tenants != null) {
                String tenant = TenantRules.nameOf(message, queues.rules());
                if (tenantFull == null
                        && !TenantRules.hasCapacityFor(queue, tenant, tenants.merge(tenant, 1L, Long::sum))) {
                    tenantFull = new Result.Refused(Refusal.QUEUE_FULL, i, TenantRules.inRefusal(tenant));
                }
            }
        }
        boolean fits = queue.hasCapacityFor(messages.size(), bytes);
        if (tenantFull != null || !fits) {
            queue.countRefused(messages.size());
            return tenantFull != null && fits && queues.rules().has(Rule.NAMES_WHAT_IS_FULL)
                    ? tenantFull
                    : new Result.Refused(Refusal.QUEUE_FULL);
        }
        long firstId = queue.nextId();
        batch.runs.stored(queue.uid(), queue.nextBody(), messages.size(), batch.slot);
        messages.forEach(message -> queue.add(new OutgoingMessage(message, -1, -1), batch.time, queues.rules()));
        return new Result.Sent(firstId, messages.size());
    }

    private static Result publishAll(QueueData topic, List<MessageBody> messages, BatchContext batch) {
        // A view, because a large batch is decoded one message at a time.
        var sendings = new AbstractList<OutgoingMessage>() {
            @Override
            public OutgoingMessage get(int index) {
                return new OutgoingMessage(messages.get(index), -1, -1);
            }

            @Override
            public int size() {
                return messages.size();
            }
        };
        var send = new AtomicSend(batch, Keys.IGNORED, sendings, position -> topic.name());
        Result.Refused refused = send.check();
        if (refused != null) {
            return refused.queue() != null || messages.size() > 1 ? refused : new Result.Refused(refused.reason());
        }
        return new Result.Sent(send.store().get(0).id(), messages.size());
    }

    /** Atomically sends the messages that are not duplicates. */
    Result sendEach(SendingCommand.SendEach command, BatchContext batch) {
        SendMode mode = command.mode();
        String retryId = mode == null ? null : mode.retryId();
        if (retryId == null) {
            return checkAndStore(command, batch);
        }
        long content = fingerprint(command);
        QueueData existing = queues.find(command.queue());
        UUID hash = existing == null ? null : RecentSends.hash(existing.uid(), retryId, content);
        long firstId = hash == null ? 0 : recent.find(hash, batch.time);
        if (firstId > 0) {
            return new Result.Sent(firstId, command.bodies());
        }
        Result result = checkAndStore(command, batch);
        if (result instanceof Result.Sent sent) {
            recent.add(
                    hash != null
                            ? hash
                            : RecentSends.hash(
                                    Objects.requireNonNull(queues.find(command.queue()))
                                            .uid(),
                                    retryId,
                                    content),
                    content,
                    sent.firstId(),
                    batch.time,
                    queues.rules().limits().maxRecentSends());
        }
        return result;
    }

    private long fingerprint(SendingCommand.SendEach command) {
        long content = command.bodies();
        for (OutgoingMessage item : command.sendings()) {
            content = item.message().fingerprint(content, queues.rules());
        }
        return content;
    }

    /** See {@link QueueState#isRetry}. */
    boolean isRetry(Command command, long time) {
        if (command instanceof SendingCommand.SendEach each) {
            return isRecent(each, time)
                    || each.sendings().stream().allMatch(item -> hasStoredKey(each.queue(), item.message(), time));
        } else if (command instanceof SendingCommand.SendMany many) {
            return many.sends().stream().allMatch(send -> hasStoredKey(send.queue(), send.message(), time));
        }
        return command instanceof SendingCommand.AckAndSend ack && previousResult(ack) != null;
    }

    /** See {@link QueueState#storedKeys}. */
    long storedKeys(Command command, long time) {
        if (command instanceof SendingCommand.SendEach each) {
            return each.sendings().stream()
                    .filter(item -> hasStoredKey(each.queue(), item.message(), time))
                    .count();
        }
        return command instanceof SendingCommand.SendMany many
                ? many.sends().stream()
                        .filter(send -> hasStoredKey(send.queue(), send.message(), time))
                        .count()
                : 0;
    }

    private boolean isRecent(SendingCommand.SendEach command, long time) {
        String retryId = command.mode() == null ? null : command.mode().retryId();
        QueueData queue = queues.find(command.queue());
        return retryId != null
                && queue != null
                && recent.find(RecentSends.hash(queue.uid(), retryId, fingerprint(command)), time) > 0;
    }

    private boolean hasStoredKey(String name, MessageBody message, long time) {
        QueueData queue = queues.find(name);
        String key = message.key();
        return queue != null && key != null && findKey(queue, key, time) != null;
    }

    private Result checkAndStore(SendingCommand.SendEach command, BatchContext batch) {
        SendMode mode = command.mode();
        Keys onKey = mode != null && mode.firstWins() ? Keys.FIRST_WINS : Keys.COMPARED;
        var send = new AtomicSend(batch, onKey, command.sendings(), position -> command.queue());
        Result.Refused refused = send.check();
        if (refused != null) {
            boolean positioned = queues.rules().has(Rule.REPORTS_REFUSED_POSITION)
                    && command.bodies() > 1
                    && refused.reason() != Refusal.QUEUE_FULL;
            return positioned || refused.namesCause() ? refused : new Result.Refused(refused.reason());
        }
        List<SendOutcome> outcomes = send.store();
        if (mode == null) {
            return new Result.SentEach(ids(outcomes));
        }
        for (SendOutcome outcome : outcomes) {
            if (outcome.kind() != SendOutcome.Kind.STORED || outcome.leasedId() != 0) {
                return new Result.SentWithStatus(outcomes);
            }
        }
        return new Result.Sent(outcomes.get(0).id(), outcomes.size());
    }

    private static List<Long> ids(List<SendOutcome> outcomes) {
        return outcomes.size() == 1
                ? List.of(outcomes.get(0).id())
                : outcomes.stream().map(SendOutcome::id).toList();
    }

    /** Atomically sends messages to several queues. */
    Result sendMany(SendingCommand.SendMany command, BatchContext batch) {
        AtomicSend send = atomicSend(command.sends(), Keys.COMPARED, batch);
        Result.Refused refused = send.check();
        return refused != null ? refused : new Result.SentWithStatus(send.store());
    }

    private static AtomicSend atomicSend(List<TargetedSend> sends, Keys keys, BatchContext batch) {
        return new AtomicSend(
                batch,
                keys,
                sends.stream().map(TargetedSend::sending).toList(),
                position -> sends.get(position).queue());
    }

    /** Removes the waiting message with this name, also from the subscribers. The ids are the first ones found. */
    Result cancel(QueueData queue, String name, BatchContext batch) {
        Result.Cancelled first = cancelIn(queue, name, batch);
        for (QueueData subscriber : TopicRules.subscribers(queue, queues)) {
            queues.touched.add(subscriber);
            Result.Cancelled copy = cancelIn(subscriber, name, batch);
            first = new Result.Cancelled(
                    first.id() == 0 ? copy.id() : first.id(),
                    first.leasedId() == 0 ? copy.leasedId() : first.leasedId());
        }
        return first;
    }

    private static Result.Cancelled cancelIn(QueueData queue, String name, BatchContext batch) {
        UUID hash = queue.tracked.names().hash(name);
        TrackedMessage waiting = queue.tracked.names().waiting(hash);
        TrackedMessage leased = queue.tracked.names().leased(hash);
        if (waiting != null) {
            queue.purge(waiting, batch.runs);
        }
        return new Result.Cancelled(waiting == null ? 0 : waiting.id, leased == null ? 0 : leased.id);
    }

    /** Returns the send that used this idempotency key within the queue's window, or null. */
    KeyTable.@Nullable Key findKey(QueueData queue, String key, long time) {
        KeyTable.Key previous = keys.find(queue, storedForm(key), time);
        if (previous != null || !queues.rules().has(Rule.FINDS_QUOTED_KEYS)) {
            return previous;
        }
        // Release 97e8cd0 kept the quotes of the HTTP header as part of the key, and a retry may span the upgrade.
        String quoted =
                key.startsWith("\"") ? key : '"' + key.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
        return keys.find(queue, quoted, time);
    }

    void addKey(QueueData queue, String key, String tenant, long content, long id, long time) {
        keys.add(queue, storedForm(key), tenant, content, id, time);
    }

    /** Marks new keys that start with a quote, so that only those of earlier levels match their unquoted form. */
    private String storedForm(String key) {
        return queues.rules().has(Rule.FINDS_QUOTED_KEYS) && key.startsWith("\"") ? "\n" + key : key;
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
        AtomicSend send = atomicSend(command.sends(), Keys.IGNORED, batch);
        Result.Refused refused = send.checkWithAck(queue, acked);
        if (refused != null) {
            boolean positioned = queues.rules().has(Rule.NAMES_WHAT_IS_FULL)
                    || refused.reason() == Refusal.TOO_LARGE
                    || refused.namesCause();
            return positioned ? refused : new Result.Refused(refused.reason());
        }
        List<Long> ids = ids(send.store());
        queues.settled.recordAckWithSends(
                queue.uid(), command.delivery(), new SettledDeliveries.Sent(fingerprint(command), ids));
        batch.deliveries.ack(queue, new DeliveryCommand.Ack(queue.name(), queue.uid(), List.of(command.delivery())));
        return new Result.SentEach(ids);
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

    /** Returns a hash of the sends, used to check that a retried command has the same ones. */
    private long fingerprint(SendingCommand.AckAndSend command) {
        long fingerprint = 0;
        for (TargetedSend send : command.sends()) {
            fingerprint = send.message().fingerprint(fingerprint, queues.rules()) * 31
                    + send.queue().hashCode();
            if (send.hasTimes()) {
                long delay = send.sending().scheduling().fixedTime()
                        ? 0
                        : send.sending().delayMillis();
                fingerprint = (fingerprint * 31 + delay) * 31 + send.sending().timeToLiveMillis();
            }
        }
        return fingerprint;
    }
}
