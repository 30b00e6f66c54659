package io.raftqueue.internal.queue;

import io.raftqueue.internal.queue.DeliveryCommand.Delivery;
import io.raftqueue.internal.queue.DeliveryCommand.NackType;
import io.raftqueue.internal.queue.SendingCommand.OutgoingMessage;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * A reference model of the queue's rules, written as simply as possible: every message is an object in a sorted map.
 */
final class ReferenceModel {
    /**
     * Deliberately wrong rules. A test that cannot distinguish them from the right ones would miss the same defect in
     * the real state.
     */
    enum InjectedBug {
        NONE,
        LEASE_EXPIRES_EARLY,
        STALE_RECEIPT_ACCEPTED,
        GROUP_DELIVERED_CONCURRENTLY,
        ACK_DROPS_A_SEND,
        ACK_RETAINED_FOR_TEN_MINUTES,
        IDEMPOTENCY_KEY_IGNORED,
        POISON_MESSAGE_REDELIVERED_FOREVER,
        REDELIVERY_GOES_LAST,
        RETURNED_MESSAGE_LOSES_METADATA,
        REQUEUE_USES_DEFAULT_TTL,
        EXPIRED_MESSAGE_DELIVERED,
        RETRIED_REQUEST_REAPPLIED
    }

    static final class Message {
        final long id;
        MessageBody content;
        long diedAt;
        String consumer;
        long bodyQueue;
        long body;
        StoredState state = StoredState.READY;
        long until;
        int deliveries;

        /** The entry of the latest delivery, which is valid until the message is redelivered or dead-lettered. */
        long entry;

        boolean receiptValid;
        boolean purged;

        /** Whether the real state tracks this message individually, for example because it was leased or returned. */
        boolean tracked;

        /** When it expires unless it is leased then; 0 for never. */
        long expires;

        /** The message's own TTL, restarted by a requeue; -1 if it has none. */
        long timeToLive = -1;

        MessageBody error;
        long errorBody;

        Message(long id, MessageBody content, long bodyQueue, long body) {
            this.id = id;
            this.content = content;
            this.bodyQueue = bodyQueue;
            this.body = body;
        }

        private boolean follows(Message head, int count) {
            return id == head.id + count
                    && bodyQueue == head.bodyQueue
                    && body == head.body + count
                    && deliveries == head.deliveries
                    && tracked == head.tracked;
        }
    }

    static final class ModelQueue {
        final long uid;
        final TreeMap<Long, Message> messages = new TreeMap<>();

        /** Taken messages that may be returned. */
        final TreeMap<Long, Message> returnable = new TreeMap<>();

        /** The delivery that acknowledged each message. */
        final Map<Long, Long> acked = new HashMap<>();

        /** The time of the ack, by message id. */
        final Map<Long, Long> ackedAt = new HashMap<>();

        final Map<Setting, Long> settings = new EnumMap<>(Setting.class);
        long nextId;
        long nextBody;
        long sent;
        long taken;
        long purged;
        long putBack;
        long refused;
        long redelivered;
        long deadLettered;
        long expired;
        long failed;
        long secondaryUid;
        long secondaryBodies;

        ModelQueue(long uid, long nextId) {
            this.uid = uid;
            this.nextId = nextId;
            this.nextBody = nextId;
            for (Setting setting : Setting.values()) {
                settings.put(setting, setting.initial());
            }
        }

        long setting(Setting setting) {
            return settings.get(setting);
        }

        /** Whether the message is ready and no other message of its group is older or leased. */
        boolean isAvailable(Message message) {
            String group = message.content.group();
            return message.state == StoredState.READY
                    && (group == null
                            || messages.values().stream()
                                    .filter(other -> group.equals(other.content.group()))
                                    .noneMatch(other -> other.state == StoredState.LEASED
                                            || (other.id < message.id && !other.state.isDead())));
        }

        /** Returns the id of the message that this one waits for, or 0. */
        long blockedBy(Message message) {
            if (message.state != StoredState.READY || isAvailable(message)) {
                return 0;
            }
            return in(state -> !state.isDead()).stream()
                    .filter(other -> message.content.group().equals(other.content.group()))
                    .min(Comparator.comparing((Message other) -> other.state != StoredState.LEASED)
                            .thenComparing(other -> other.id))
                    .orElseThrow()
                    .id;
        }

        List<Message> ready() {
            return messages.values().stream().filter(this::isAvailable).toList();
        }

        List<Message> in(Predicate<StoredState> states) {
            return messages.values().stream()
                    .filter(message -> states.test(message.state))
                    .toList();
        }

        /** Returns the id of the first untracked message. */
        long firstUntracked() {
            return messages.values().stream()
                    .filter(message -> !message.tracked)
                    .mapToLong(message -> message.id)
                    .findFirst()
                    .orElse(nextId);
        }

        long bytes() {
            return in(state -> !state.isDead()).stream()
                    .mapToLong(message -> message.content.payload().length)
                    .sum();
        }
    }

    private static final long RESTORE_ID_GAP = 4_294_967_296L;

    final Map<String, ModelQueue> queues = new TreeMap<>();
    private final int maxQueues;
    private final InjectedBug bug;
    private long uids;
    private long floor = 1;
    private long time;
    private long index;

    ReferenceModel(int maxQueues, InjectedBug bug) {
        this.maxQueues = maxQueues;
        this.bug = bug;
    }

    /** Simulates a restore from backups. */
    void onRestoredFromBackup(long epochMillis) {
        long byClock =
                1_024 * (epochMillis - Instant.parse("2025-01-01T00:00:00Z").toEpochMilli());
        uids += RESTORE_ID_GAP;
        floor = byClock > floor ? byClock : floor + RESTORE_ID_GAP;
        queues.values()
                .forEach(queue -> queue.nextId = byClock > queue.nextId ? byClock : queue.nextId + RESTORE_ID_GAP);
    }

    /** Advances to a new entry and expires everything that is due. */
    void advance(long newIndex, long newTime) {
        index = newIndex;
        time = newTime;
        keys.values().removeIf(key -> key.isExpired(time));
        for (ModelQueue queue : queues.values()) {
            for (Message message : List.copyOf(queue.messages.values())) {
                boolean leased = message.state == StoredState.LEASED;
                long early = leased && bug == InjectedBug.LEASE_EXPIRES_EARLY ? 50 : 0;
                boolean due = message.until > 0 && message.until <= time + early;
                if (leased && due) {
                    queue.failed++;
                    end(queue, message, true);
                }
                boolean expires = message.expires > 0 && message.expires <= time;
                if (expires
                        && (message.state == StoredState.READY || message.state == StoredState.DELAYED)
                        && queue.messages.containsKey(message.id)) {
                    expire(queue, message);
                } else if (due && message.state == StoredState.DELAYED) {
                    end(queue, message, false);
                }
            }
        }
    }

    private void expire(ModelQueue queue, Message message) {
        if (queue.setting(Setting.KEEP_EXPIRED) == 1) {
            message.tracked = true;
            deadLetter(queue, message, StoredState.EXPIRED);
        } else {
            queue.messages.remove(message.id);
            queue.expired++;
        }
    }

    /** Ends a lease or a delay. */
    private void end(ModelQueue queue, Message message, boolean failed) {
        long maxDeliveries = queue.setting(Setting.MAX_DELIVERIES);
        message.until = 0;
        if (message.purged) {
            queue.messages.remove(message.id);
            queue.purged++;
        } else if (failed
                && maxDeliveries > 0
                && message.deliveries >= maxDeliveries
                && bug != InjectedBug.POISON_MESSAGE_REDELIVERED_FOREVER) {
            deadLetter(queue, message, StoredState.FAILED);
        } else {
            message.state = StoredState.READY;
        }
    }

    private void deadLetter(ModelQueue queue, Message message, StoredState reason) {
        message.diedAt = time;
        message.state = reason;
        message.until = 0;
        message.receiptValid = false;
        queue.deadLettered++;
    }

    /** The latest request of each client session, and its results by position. */
    private final Map<Long, Long> requests = new HashMap<>();

    private final Map<Long, Map<Integer, Result>> results = new HashMap<>();

    private Result applyOnce(ClientCommand command) {
        long newest = requests.getOrDefault(command.session(), 0L);
        if (newest == 0 && command.request() > 1) {
            return new Result.Refused(Result.Refusal.NO_SUCH_SESSION);
        } else if (command.request() < newest) {
            return new Result.Refused(Result.Refusal.REQUEST_OVER);
        } else if (command.request() > newest) {
            requests.put(command.session(), command.request());
            results.put(command.session(), new HashMap<>());
        }
        Map<Integer, Result> existing = results.get(command.session());
        if (existing.keySet().stream().anyMatch(position -> position > command.position())
                && !existing.containsKey(command.position())) {
            return new Result.Refused(Result.Refusal.PASSED_OVER);
        }
        if (bug == InjectedBug.RETRIED_REQUEST_REAPPLIED || !existing.containsKey(command.position())) {
            existing.put(command.position(), apply(command.command()));
            return existing.get(command.position());
        }
        Result first = existing.get(command.position());
        return first instanceof Result.Leased leased && leased.count() > 0 ? stillLeased(leased) : first;
    }

    private Result stillLeased(Result.Leased leased) {
        List<Message> run = new ArrayList<>();
        ModelQueue queue = queues.values().stream()
                .filter(item -> item.uid == leased.queueUid())
                .findFirst()
                .orElse(new ModelQueue(leased.queueUid(), 1));
        for (long id = leased.firstId(); id < leased.firstId() + leased.count(); id++) {
            Message message = held(queue, new Delivery(id, leased.entry()));
            boolean follows = message != null
                    && (run.isEmpty()
                            || (message.bodyQueue == run.get(0).bodyQueue
                                    && message.body == run.get(0).body + run.size()));
            if (follows) {
                run.add(message);
            } else if (!run.isEmpty()) {
                break;
            }
        }
        if (run.isEmpty()) {
            return new Result.Leased(leased.queueUid(), 0, 0, 0, 0, 0, 0, 0);
        }
        Message head = run.get(0);
        return new Result.Leased(
                queue.uid,
                head.id,
                run.size(),
                head.bodyQueue,
                head.body,
                head.deliveries,
                leased.entry(),
                leased.leaseMillis());
    }

    Result apply(Command command) {
        if (command instanceof ClientCommand clientCommand) {
            return applyOnce(clientCommand);
        }
        ModelQueue queue = queues.get(command.queue());
        if (command instanceof Command.DeleteQueue) {
            queues.remove(command.queue());
            floor = queue == null ? floor : Math.max(floor, queue.nextId);
            return new Result.Deleted(queue != null);
        }
        if (command instanceof Command.PutBack back) {
            return putBack(queue, back);
        }
        boolean creates = command instanceof Command.Send
                || command instanceof Command.SendAll
                || command instanceof SendingCommand.SendEach
                || command instanceof Command.Configure;
        if (queue == null
                && command instanceof SendingCommand.AckAndSend ack
                && acksWithSends.containsKey(List.of(ack.queueUid(), ack.delivery()))) {
            return ackAndSend(new ModelQueue(0, 1), ack);
        }
        if (queue == null && command instanceof DeliveryCommand.SettleCommand late) {
            return new Result.Settled(
                    IntStream.range(0, late.deliveries().size()).boxed().toList());
        }
        if (queue == null && command instanceof DeliveryCommand.RequeueEdited) {
            return new Result.Requeued(0);
        }
        if (queue == null && !creates) {
            return new Result.Refused(Result.Refusal.NO_SUCH_QUEUE);
        }
        if (queue == null && queues.size() == maxQueues) {
            return new Result.Refused(Result.Refusal.TOO_MANY_QUEUES);
        }
        if (queue == null) {
            queue = new ModelQueue(++uids, floor);
            queues.put(command.queue(), queue);
        }
        if (command instanceof Command.Send send) {
            return send(queue, List.of(new OutgoingMessage(send.message(), -1, -1)));
        } else if (command instanceof Command.SendAll all) {
            return send(
                    queue,
                    all.messages().stream()
                            .map(message -> new OutgoingMessage(message, -1, -1))
                            .toList());
        } else if (command instanceof Command.Take take) {
            return take(queue, take);
        } else if (command instanceof Command.Purge) {
            return purge(queue);
        } else if (command instanceof Command.Configure configure) {
            Map<Setting, Long> then = new EnumMap<>(queue.settings);
            then.putAll(configure.settings());
            boolean ofTimes = configure.settings().containsKey(Setting.DELAY)
                    || configure.settings().containsKey(Setting.TIME_TO_LIVE);
            if (ofTimes && expiresBeforeDelivery(then.get(Setting.DELAY), then.get(Setting.TIME_TO_LIVE))) {
                return new Result.Refused(Result.Refusal.EXPIRES_FIRST);
            }
            queue.settings.putAll(then);
            return new Result.Configured();
        }
        return deliver(queue, command);
    }

    private Result deliver(ModelQueue queue, Command command) {
        if (command instanceof SendingCommand.SendEach item) {
            return sendEach(queue, item);
        } else if (command instanceof SendingCommand.AckAndSend ack) {
            return ackAndSend(queue, ack);
        } else if (command instanceof DeliveryCommand.Lease lease) {
            return lease(queue, lease);
        } else if (command instanceof DeliveryCommand.Ack ack) {
            return settle(queue, ack.queueUid(), ack.deliveries(), delivery -> ack(queue, delivery));
        } else if (command instanceof DeliveryCommand.Nack nack) {
            return settle(queue, nack.queueUid(), nack.deliveries(), delivery -> nack(queue, nack, delivery));
        } else if (command instanceof DeliveryCommand.Extend extend) {
            return settle(queue, extend.queueUid(), extend.deliveries(), delivery -> {
                Message message = held(queue, delivery);
                if (message == null
                        || !(message.state == StoredState.LEASED
                                || (queue.isAvailable(message) && !hasExpired(message)))) {
                    return false;
                }
                long millis = extend.leaseMillis() < 0 ? queue.setting(Setting.LEASE) : extend.leaseMillis();
                message.until = Math.max(message.state == StoredState.LEASED ? message.until : 0, time + millis);
                message.state = StoredState.LEASED;
                return true;
            });
        } else if (command instanceof DeliveryCommand.Requeue requeue) {
            List<Message> dead = queue.in(StoredState::isDead).stream()
                    .filter(message -> requeue.id() == 0 || message.id == requeue.id())
                    .limit(requeue.max())
                    .toList();
            dead.forEach(message -> requeue(queue, message));
            return new Result.Requeued(dead.size());
        } else if (command instanceof DeliveryCommand.RequeueEdited edit) {
            return requeueEdited(queue, edit);
        } else if (command instanceof DeliveryCommand.MakeReady ready) {
            return makeReady(queue, queue.messages.get(ready.id()));
        } else if (command instanceof DeliveryCommand.Delete delete) {
            Message message = queue.messages.get(delete.id());
            if (delete.onlyDead() && (message == null || !message.state.isDead())) {
                return new Result.Deleted(false);
            }
            if (message != null && message.state == StoredState.LEASED) {
                return new Result.Refused(Result.Refusal.LEASED);
            }
            queue.messages.remove(delete.id());
            queue.purged += message == null ? 0 : 1;
            return new Result.Deleted(message != null);
        } else if (command instanceof DeliveryCommand.PurgeDead) {
            List<Message> dead = queue.in(StoredState::isDead);
            dead.forEach(message -> queue.messages.remove(message.id));
            queue.purged += dead.size();
            return new Result.Purged(dead.size());
        } else if (command instanceof DeliveryCommand.Rewrite rewrite) {
            if (rewrite.queueUid() == queue.uid) {
                rewrite.rewritten().forEach(item -> rewrite(queue, item));
            }
            return new Result.Done();
        } else if (command instanceof DeliveryCommand.PassTime) {
            return new Result.Done();
        }
        throw new IllegalArgumentException("the model has no rule for " + command);
    }

    private void requeue(ModelQueue queue, Message message) {
        message.state = StoredState.READY;
        message.deliveries = 0;
        message.error = null;
        message.errorBody = 0;
        boolean hasOwnTtl = message.timeToLive >= 0 && bug != InjectedBug.REQUEUE_USES_DEFAULT_TTL;
        long defaultValue = message.expires == 0 ? 0 : queue.setting(Setting.TIME_TO_LIVE);
        long ttl = hasOwnTtl ? message.timeToLive : defaultValue;
        message.expires = ttl == 0 ? 0 : time + ttl;
    }

    private Result requeueEdited(ModelQueue queue, DeliveryCommand.RequeueEdited edit) {
        Message message = queue.messages.get(edit.id());
        if (message == null || !message.state.isDead()) {
            return new Result.Requeued(0);
        }
        message.content = edit.message();
        message.body = nextSecondaryBody(queue);
        message.bodyQueue = queue.secondaryUid;
        requeue(queue, message);
        return new Result.Requeued(1);
    }

    private Result makeReady(ModelQueue queue, Message message) {
        if (message == null || !(message.state == StoredState.LEASED || message.state == StoredState.DELAYED)) {
            return new Result.Requeued(0);
        }
        if (message.state == StoredState.LEASED) {
            message.receiptValid = false;
            message.deliveries--;
        }
        end(queue, message, false);
        return new Result.Requeued(1);
    }

    private static boolean expiresBeforeDelivery(long delay, long timeToLive) {
        return timeToLive > 0 && delay >= timeToLive;
    }

    private static boolean expiresBeforeDelivery(ModelQueue queue, OutgoingMessage sending) {
        long defaultValue = sending.message().group() == null ? queue.setting(Setting.DELAY) : 0;
        return expiresBeforeDelivery(
                sending.delayMillis() < 0 ? defaultValue : sending.delayMillis(),
                sending.timeToLiveMillis() < 0 ? queue.setting(Setting.TIME_TO_LIVE) : sending.timeToLiveMillis());
    }

    private static boolean isFull(ModelQueue queue, List<MessageBody> messages) {
        long bytes = messages.stream().mapToLong(m -> m.payload().length).sum();
        long maxMessages = queue.setting(Setting.MAX_MESSAGES);
        long maxBytes = queue.setting(Setting.MAX_BYTES);
        int liveCount = queue.in(state -> !state.isDead()).size();
        boolean full = (maxMessages > 0 && liveCount + messages.size() > maxMessages)
                || (maxBytes > 0 && queue.bytes() + bytes > maxBytes);
        queue.refused += full ? messages.size() : 0;
        return full;
    }

    private Result send(ModelQueue queue, List<OutgoingMessage> messages) {
        if (isFull(queue, messages.stream().map(OutgoingMessage::message).toList())) {
            return new Result.Refused(Result.Refusal.QUEUE_FULL);
        }
        long firstId = queue.nextId;
        messages.forEach(message -> add(queue, message));
        return new Result.Sent(firstId, messages.size());
    }

    private long add(ModelQueue queue, OutgoingMessage sending) {
        long id = queue.nextId++;
        Message message = new Message(id, sending.message(), queue.uid, queue.nextBody++);
        boolean grouped = sending.message().group() != null;
        long delay = sending.delayMillis() >= 0 ? sending.delayMillis() : grouped ? 0 : queue.setting(Setting.DELAY);
        long ttl = sending.timeToLiveMillis() >= 0 ? sending.timeToLiveMillis() : queue.setting(Setting.TIME_TO_LIVE);
        boolean ownTime = sending.timeToLiveMillis() >= 0 && (ttl > 0 || queue.setting(Setting.TIME_TO_LIVE) > 0);
        boolean willBeKept = ttl > 0 && queue.setting(Setting.KEEP_EXPIRED) == 1;
        message.tracked = delay > 0 || grouped || ownTime || willBeKept;
        message.timeToLive = sending.timeToLiveMillis();
        message.expires = ttl == 0 ? 0 : time + ttl;
        if (delay > 0) {
            message.state = StoredState.DELAYED;
            message.until = time + delay;
        }
        queue.messages.put(id, message);
        queue.sent++;
        return id;
    }

    /** A send with an idempotency key, and its time. */
    private record Keyed(long id, MessageBody content, ModelQueue queue, long time) {
        boolean isExpired(long now) {
            return time + queue.setting(Setting.DEDUPLICATION_WINDOW) <= now;
        }
    }

    private static boolean sameContent(MessageBody one, MessageBody other) {
        return one.contentType().equals(other.contentType())
                && one.headers().equals(other.headers())
                && Arrays.equals(one.payload(), other.payload());
    }

    private final Map<String, Keyed> keys = new HashMap<>();

    private Keyed findByKey(ModelQueue queue, MessageBody message) {
        Keyed existing = message.key() == null ? null : keys.get(queue.uid + " " + message.key());
        return existing == null || existing.isExpired(time) || bug == InjectedBug.IDEMPOTENCY_KEY_IGNORED
                ? null
                : existing;
    }

    private static Result refused(Result.Refusal reason, int at, SendingCommand.SendEach item) {
        return new Result.Refused(reason, item.bodies() == 1 ? -1 : at);
    }

    private Result sendEach(ModelQueue queue, SendingCommand.SendEach item) {
        List<MessageBody> newMessages = new ArrayList<>();
        int refused = -1;
        for (int i = 0; i < item.bodies(); i++) {
            OutgoingMessage sending = item.sendings().get(i);
            MessageBody message = sending.message();
            Keyed existing = newMessages.stream()
                    .filter(other -> queue.setting(Setting.DEDUPLICATION_WINDOW) > 0
                            && message.key() != null
                            && message.key().equals(other.key()))
                    .findFirst()
                    .map(other -> new Keyed(0, other, queue, time))
                    .orElse(findByKey(queue, message));
            if (existing != null && !sameContent(existing.content(), message)) {
                return refused(Result.Refusal.KEY_REUSED, i, item);
            } else if (existing == null) {
                newMessages.add(message);
                refused = refused < 0 && expiresBeforeDelivery(queue, sending) ? i : refused;
            }
        }
        if (refused >= 0) {
            return refused(Result.Refusal.EXPIRES_FIRST, refused, item);
        }
        if (!newMessages.isEmpty() && isFull(queue, newMessages)) {
            return new Result.Refused(Result.Refusal.QUEUE_FULL);
        }
        List<Long> ids = new ArrayList<>();
        for (OutgoingMessage sending : item.sendings()) {
            Keyed existing = findByKey(queue, sending.message());
            long id = existing != null ? existing.id() : add(queue, sending);
            if (existing == null && sending.message().key() != null) {
                keys.put(queue.uid + " " + sending.message().key(), new Keyed(id, sending.message(), queue, time));
            }
            ids.add(id);
        }
        return new Result.SentEach(ids);
    }

    private record Acked(List<SendingCommand.TargetedSend> sends, List<Long> ids) {
        boolean same(List<SendingCommand.TargetedSend> others) {
            return others.size() == sends.size()
                    && IntStream.range(0, sends.size())
                            .allMatch(i ->
                                    others.get(i).queue().equals(sends.get(i).queue())
                                            && others.get(i).sending().delayMillis()
                                                    == sends.get(i).sending().delayMillis()
                                            && others.get(i).sending().timeToLiveMillis()
                                                    == sends.get(i).sending().timeToLiveMillis()
                                            && sameContent(
                                                    sends.get(i).message(),
                                                    others.get(i).message()));
        }
    }

    private final Map<List<Object>, Acked> acksWithSends = new HashMap<>();

    private Result ackAndSend(ModelQueue queue, SendingCommand.AckAndSend ack) {
        Acked before = acksWithSends.get(List.of(ack.queueUid(), ack.delivery()));
        if (before != null) {
            return before.same(ack.sends())
                    ? new Result.SentEach(before.ids())
                    : new Result.Refused(Result.Refusal.KEY_REUSED);
        }
        Message done = held(queue, ack.delivery());
        if (ack.queueUid() != queue.uid || done == null) {
            return new Result.Settled(List.of(0));
        }
        if (ack.sends().stream()
                .anyMatch(to ->
                        expiresBeforeDelivery(queues.getOrDefault(to.queue(), new ModelQueue(0, 1)), to.sending()))) {
            return new Result.Refused(Result.Refusal.EXPIRES_FIRST);
        }
        TreeMap<String, List<MessageBody>> wanted = new TreeMap<>();
        ack.sends()
                .forEach(to -> wanted.computeIfAbsent(to.queue(), name -> new ArrayList<>())
                        .add(to.message()));
        queue.messages.remove(done.id); // the acknowledged message frees capacity for the sends
        boolean full = wanted.keySet().stream()
                .anyMatch(name -> queues.containsKey(name) && isFull(queues.get(name), wanted.get(name)));
        queue.messages.put(done.id, done);
        if (full) {
            return new Result.Refused(Result.Refusal.QUEUE_FULL);
        }
        long created = wanted.keySet().stream()
                .filter(name -> !queues.containsKey(name))
                .count();
        if (queues.size() + created > maxQueues) {
            return new Result.Refused(Result.Refusal.TOO_MANY_QUEUES);
        }
        List<Long> ids = new ArrayList<>();
        for (SendingCommand.TargetedSend to : bug == InjectedBug.ACK_DROPS_A_SEND
                ? ack.sends().subList(1, ack.sends().size())
                : ack.sends()) {
            ModelQueue target = queues.get(to.queue());
            if (target == null) {
                target = new ModelQueue(++uids, floor);
                queues.put(to.queue(), target);
            }
            ids.add(add(target, to.sending()));
        }
        ack(queue, ack.delivery());
        acksWithSends.put(List.of(ack.queueUid(), ack.delivery()), new Acked(ack.sends(), ids));
        return new Result.SentEach(ids);
    }

    private long nextSecondaryBody(ModelQueue queue) {
        queue.secondaryUid = queue.secondaryUid == 0 ? ++uids : queue.secondaryUid;
        return ++queue.secondaryBodies;
    }

    private Result putBack(ModelQueue queue, Command.PutBack back) {
        int count = 0;
        for (Command.Returned returned : back.messages()) {
            long id = returned.id();
            Message before = queue == null || queue.uid != back.queueUid() ? null : queue.returnable.remove(id);
            if (before != null && bug == InjectedBug.RETURNED_MESSAGE_LOSES_METADATA) {
                before = new Message(id, returned.message(), 0, 0);
            }
            if (before != null) {
                long body = nextSecondaryBody(queue);
                Message message = new Message(id, returned.message(), queue.secondaryUid, body);
                message.tracked = true;
                message.deliveries = before.deliveries;
                message.entry = before.deliveries > 0 ? index : 0;
                message.expires = before.expires;
                message.timeToLive = before.timeToLive;
                queue.messages.put(id, message);
                queue.taken--;
                queue.putBack++;
                count++;
            }
        }
        return new Result.PutBack(count);
    }

    private static Result purge(ModelQueue queue) {
        List<Message> gone = queue.in(state -> state == StoredState.READY || state == StoredState.DELAYED);
        gone.forEach(message -> queue.messages.remove(message.id));
        queue.in(state -> state == StoredState.LEASED).forEach(message -> message.purged = true);
        queue.returnable.clear();
        queue.purged += gone.size();
        return new Result.Purged(gone.size());
    }

    private List<Message> ready(ModelQueue queue) {
        if (bug == InjectedBug.GROUP_DELIVERED_CONCURRENTLY) {
            return queue.in(state -> state == StoredState.READY);
        }
        if (bug == InjectedBug.REDELIVERY_GOES_LAST) {
            return queue.ready().stream()
                    .sorted(Comparator.comparing((Message message) -> message.deliveries > 0))
                    .toList();
        }
        return queue.ready();
    }

    /** Returns one run, which ends where ids or bodies stop being consecutive, or a limit is reached. */
    private List<Message> head(ModelQueue queue, int max, long maxBytes) {
        List<Message> run = new ArrayList<>();
        long bytes = 0;
        for (Message next : ready(queue)) {
            bytes += next.content.payload().length;
            boolean overLimit = !run.isEmpty() && maxBytes > 0 && bytes > maxBytes;
            if (queue.setting(Setting.PAUSED) == 1
                    || run.size() == max
                    || overLimit
                    || hasExpired(next)
                    || (!run.isEmpty() && !next.follows(run.get(0), run.size()))) {
                break;
            }
            run.add(next);
        }
        return run;
    }

    private boolean hasExpired(Message message) {
        return message.expires > 0 && message.expires <= time && bug != InjectedBug.EXPIRED_MESSAGE_DELIVERED;
    }

    private void expireHead(ModelQueue queue) {
        while (queue.setting(Setting.PAUSED) == 0
                && !queue.ready().isEmpty()
                && hasExpired(queue.ready().get(0))) {
            expire(queue, queue.ready().get(0));
        }
    }

    private Result take(ModelQueue queue, Command.Take take) {
        expireHead(queue);
        List<Message> run = head(queue, take.max(), take.maxBytes());
        if (run.isEmpty()) {
            return new Result.Taken(queue.uid, queue.firstUntracked(), 0);
        }
        run.forEach(message -> {
            queue.messages.remove(message.id);
            queue.returnable.put(message.id, message);
        });
        queue.taken += run.size();
        Message first = run.get(0);
        return new Result.Taken(queue.uid, first.id, run.size(), first.bodyQueue, first.body);
    }

    private Result lease(ModelQueue queue, DeliveryCommand.Lease lease) {
        expireHead(queue);
        List<Message> run = head(queue, lease.max(), lease.maxBytes());
        if (run.isEmpty()) {
            return new Result.Leased(queue.uid, 0, 0, 0, 0, 0, 0, 0);
        }
        long millis = lease.leaseMillis() == 0 ? queue.setting(Setting.LEASE) : lease.leaseMillis();
        for (Message message : run) {
            queue.redelivered += message.entry > 0 ? 1 : 0;
            message.state = StoredState.LEASED;
            message.until = time + millis;
            message.deliveries++;
            message.entry = index;
            message.receiptValid = true;
            message.consumer = lease.consumer();
            message.tracked = true;
        }
        Message first = run.get(0);
        return new Result.Leased(
                queue.uid, first.id, run.size(), first.bodyQueue, first.body, first.deliveries, index, millis);
    }

    private static Result settle(ModelQueue queue, long uid, List<Delivery> deliveries, Predicate<Delivery> rule) {
        List<Integer> stale = new ArrayList<>();
        for (int i = 0; i < deliveries.size(); i++) {
            if (uid != queue.uid || !rule.test(deliveries.get(i))) {
                stale.add(i);
            }
        }
        return new Result.Settled(stale);
    }

    private Message held(ModelQueue queue, Delivery delivery) {
        Message message = queue.messages.get(delivery.id());
        boolean last =
                message != null && (message.entry == delivery.entry() || bug == InjectedBug.STALE_RECEIPT_ACCEPTED);
        return last && message.receiptValid ? message : null;
    }

    /** Whether this message was acknowledged before that time. */
    boolean ackedBefore(ModelQueue queue, Delivery delivery, long then) {
        return queue.ackedAt.getOrDefault(delivery.id(), then) < then;
    }

    private boolean ack(ModelQueue queue, Delivery delivery) {
        if (held(queue, delivery) != null) {
            queue.messages.remove(delivery.id());
            queue.acked.put(delivery.id(), delivery.entry());
            queue.ackedAt.put(delivery.id(), time);
        }
        if (bug == InjectedBug.ACK_RETAINED_FOR_TEN_MINUTES && ackedBefore(queue, delivery, time - 600_000)) {
            return false;
        }
        return queue.acked.getOrDefault(delivery.id(), 0L) == delivery.entry();
    }

    private boolean nack(ModelQueue queue, DeliveryCommand.Nack nack, Delivery delivery) {
        Message message = held(queue, delivery);
        boolean rejects = nack.nackType() == NackType.REJECT;
        if (message == null) {
            Message gone = queue.messages.get(delivery.id());
            return gone != null
                    && gone.entry == delivery.entry()
                    && (rejects
                            ? gone.state == StoredState.REJECTED
                            : gone.state == StoredState.READY || gone.state == StoredState.DELAYED);
        }
        message.receiptValid = false;
        queue.failed += message.state == StoredState.LEASED && nack.nackType() != NackType.RELEASE ? 1 : 0;
        if (nack.error() != null && !message.purged) {
            message.error = nack.error();
            message.errorBody = nextSecondaryBody(queue);
        }
        if (message.purged) {
            end(queue, message, false);
        } else if (rejects) {
            deadLetter(queue, message, StoredState.REJECTED);
        } else if (nack.nackType() == NackType.RELEASE) {
            message.deliveries--;
            end(queue, message, false);
        } else {
            end(queue, message, true);
            if (message.state == StoredState.READY && nack.delayMillis() > 0) {
                message.state = StoredState.DELAYED;
                message.until = time + nack.delayMillis();
            }
        }
        return true;
    }

    private void rewrite(ModelQueue queue, DeliveryCommand.Rewritten item) {
        Message message = queue.messages.get(item.id());
        if (message == null) {
            return;
        }
        if (message.bodyQueue == item.bodyQueue() && message.body == item.body()) {
            message.body = nextSecondaryBody(queue);
            message.bodyQueue = queue.secondaryUid;
        } else if (message.errorBody == item.body() && queue.secondaryUid == item.bodyQueue()) {
            message.errorBody = nextSecondaryBody(queue);
        }
    }
}
