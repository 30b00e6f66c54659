package io.raftqueue.internal.queue;

import io.raftqueue.internal.queue.DeliveryCommand.Delivery;
import io.raftqueue.internal.queue.DeliveryCommand.Ending;
import io.raftqueue.internal.queue.SendingCommand.Sending;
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
final class PlainModel {
    /**
     * Deliberately wrong rules. A test that cannot distinguish them from the right ones would miss the same defect in
     * the real state.
     */
    enum Mistake {
        NONE,
        A_LEASE_ENDS_EARLY,
        AN_OLD_RECEIPT_COUNTS,
        TWO_OF_A_GROUP_ARE_OUT,
        AN_ACK_FORGETS_ITS_SENDS,
        AN_ACK_IS_KNOWN_FOR_TEN_MINUTES,
        A_KEY_IS_FORGOTTEN,
        A_POISON_MESSAGE_COMES_FOR_EVER,
        WHAT_COMES_BACK_IS_LAST,
        WHAT_COMES_BACK_IS_NEW,
        WHAT_IS_REQUEUED_LIVES_AS_OTHERS_DO,
        WHAT_HAS_EXPIRED_IS_GIVEN_OUT,
        A_REQUEST_THAT_COMES_AGAIN_IS_APPLIED_AGAIN
    }

    static final class Message {
        final long id;
        final MessageBody content;
        long bodyQueue;
        long body;
        StoredState state = StoredState.READY;
        long until;
        int deliveries;

        /** The entry of the latest delivery, which is valid until the message is redelivered or dead-lettered. */
        long entry;

        boolean receiptCounts;
        boolean purged;

        /** Whether the real state tracks this message individually, for example because it was leased or returned. */
        boolean known;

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
                    && known == head.known;
        }
    }

    static final class PlainQueue {
        final long uid;
        final TreeMap<Long, Message> messages = new TreeMap<>();

        /** Taken messages that may be returned. */
        final TreeMap<Long, Message> out = new TreeMap<>();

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
        long setAside;
        long expired;
        long laterUid;
        long laterBodies;

        PlainQueue(long uid, long nextId) {
            this.uid = uid;
            this.nextId = nextId;
            this.nextBody = nextId;
            for (Setting setting : Setting.values()) {
                settings.put(setting, setting.initial());
            }
        }

        long set(Setting setting) {
            return settings.get(setting);
        }

        /** Whether the message is ready and no other message of its group is older or leased. */
        boolean canBeHad(Message message) {
            String group = message.content.group();
            return message.state == StoredState.READY
                    && (group == null
                            || messages.values().stream()
                                    .filter(other -> group.equals(other.content.group()))
                                    .noneMatch(other -> other.state == StoredState.LEASED
                                            || (other.id < message.id && !other.state.isDead())));
        }

        List<Message> ready() {
            return messages.values().stream().filter(this::canBeHad).toList();
        }

        List<Message> in(Predicate<StoredState> states) {
            return messages.values().stream()
                    .filter(message -> states.test(message.state))
                    .toList();
        }

        /** Returns the id of the first untracked message. */
        long firstFresh() {
            return messages.values().stream()
                    .filter(message -> !message.known)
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

    private static final long LOST = 4_294_967_296L;

    final Map<String, PlainQueue> queues = new TreeMap<>();
    private final int maxQueues;
    private final Mistake mistake;
    private long uids;
    private long floor = 1;
    private long time;
    private long index;

    PlainModel(int maxQueues, Mistake mistake) {
        this.maxQueues = maxQueues;
        this.mistake = mistake;
    }

    /** Simulates a restore from backups. */
    void restored() {
        uids += LOST;
        floor += LOST;
        queues.values().forEach(queue -> queue.nextId += LOST);
    }

    /** Advances to a new entry and expires everything that is due. */
    void pass(long newIndex, long newTime) {
        index = newIndex;
        time = newTime;
        keys.values().removeIf(key -> key.isOver(time));
        for (PlainQueue queue : queues.values()) {
            for (Message message : List.copyOf(queue.messages.values())) {
                boolean leased = message.state == StoredState.LEASED;
                long early = leased && mistake == Mistake.A_LEASE_ENDS_EARLY ? 50 : 0;
                boolean over = message.until > 0 && message.until <= time + early;
                if (leased && over) {
                    end(queue, message, true);
                }
                boolean expires = message.expires > 0 && message.expires <= time;
                if (expires
                        && (message.state == StoredState.READY || message.state == StoredState.DELAYED)
                        && queue.messages.containsKey(message.id)) {
                    expire(queue, message);
                } else if (over && message.state == StoredState.DELAYED) {
                    end(queue, message, false);
                }
            }
        }
    }

    private static void expire(PlainQueue queue, Message message) {
        if (queue.set(Setting.KEEP_EXPIRED) == 1) {
            message.known = true;
            setAside(queue, message, StoredState.EXPIRED);
        } else {
            queue.messages.remove(message.id);
            queue.expired++;
        }
    }

    /** Ends a lease or a delay. */
    private void end(PlainQueue queue, Message message, boolean failed) {
        long most = queue.set(Setting.MAX_DELIVERIES);
        message.until = 0;
        if (message.purged) {
            queue.messages.remove(message.id);
            queue.purged++;
        } else if (failed
                && most > 0
                && message.deliveries >= most
                && mistake != Mistake.A_POISON_MESSAGE_COMES_FOR_EVER) {
            setAside(queue, message, StoredState.FAILED);
        } else {
            message.state = StoredState.READY;
        }
    }

    private static void setAside(PlainQueue queue, Message message, StoredState why) {
        message.state = why;
        message.until = 0;
        message.receiptCounts = false;
        queue.setAside++;
    }

    /** The latest request of each client session, and its results by position. */
    private final Map<Long, Long> requests = new HashMap<>();

    private final Map<Long, Map<Integer, Result>> answers = new HashMap<>();

    private Result ofClient(ClientCommand command) {
        long newest = requests.getOrDefault(command.session(), 0L);
        if (newest == 0 && command.request() > 1) {
            return new Result.Refused(Result.Refusal.NO_SUCH_SESSION);
        } else if (command.request() < newest) {
            return new Result.Refused(Result.Refusal.REQUEST_OVER);
        } else if (command.request() > newest) {
            requests.put(command.session(), command.request());
            answers.put(command.session(), new HashMap<>());
        }
        Map<Integer, Result> known = answers.get(command.session());
        if (known.keySet().stream().anyMatch(place -> place > command.place()) && !known.containsKey(command.place())) {
            return new Result.Refused(Result.Refusal.PASSED_OVER);
        }
        if (mistake == Mistake.A_REQUEST_THAT_COMES_AGAIN_IS_APPLIED_AGAIN || !known.containsKey(command.place())) {
            known.put(command.place(), apply(command.command()));
            return known.get(command.place());
        }
        Result first = known.get(command.place());
        return first instanceof Result.Leased leased && leased.count() > 0 ? stillLeased(leased) : first;
    }

    private Result stillLeased(Result.Leased leased) {
        List<Message> run = new ArrayList<>();
        PlainQueue queue = queues.values().stream()
                .filter(each -> each.uid == leased.queueUid())
                .findFirst()
                .orElse(new PlainQueue(leased.queueUid(), 1));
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
        if (command instanceof ClientCommand ofClient) {
            return ofClient(ofClient);
        }
        PlainQueue queue = queues.get(command.queue());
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
            return ackAndSend(new PlainQueue(0, 1), ack);
        }
        if (queue == null && command instanceof DeliveryCommand.OfDeliveries late) {
            return new Result.Settled(
                    IntStream.range(0, late.deliveries().size()).boxed().toList());
        }
        if (queue == null && !creates) {
            return new Result.Refused(Result.Refusal.NO_SUCH_QUEUE);
        }
        if (queue == null && queues.size() == maxQueues) {
            return new Result.Refused(Result.Refusal.TOO_MANY_QUEUES);
        }
        if (queue == null) {
            queue = new PlainQueue(++uids, floor);
            queues.put(command.queue(), queue);
        }
        if (command instanceof Command.Send send) {
            return send(queue, List.of(new Sending(send.message(), -1, -1)));
        } else if (command instanceof Command.SendAll all) {
            return send(
                    queue,
                    all.messages().stream()
                            .map(message -> new Sending(message, -1, -1))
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
            if (ofTimes && expiresFirst(then.get(Setting.DELAY), then.get(Setting.TIME_TO_LIVE))) {
                return new Result.Refused(Result.Refusal.EXPIRES_FIRST);
            }
            queue.settings.putAll(then);
            return new Result.Configured();
        }
        return deliver(queue, command);
    }

    private Result deliver(PlainQueue queue, Command command) {
        if (command instanceof SendingCommand.SendEach each) {
            return sendEach(queue, each);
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
                                || (queue.canBeHad(message) && !hasExpired(message)))) {
                    return false;
                }
                long millis = extend.leaseMillis() < 0 ? queue.set(Setting.LEASE) : extend.leaseMillis();
                message.until = Math.max(message.state == StoredState.LEASED ? message.until : 0, time + millis);
                message.state = StoredState.LEASED;
                return true;
            });
        } else if (command instanceof DeliveryCommand.Requeue requeue) {
            List<Message> dead = queue.in(StoredState::isDead).stream()
                    .filter(message -> requeue.id() == 0 || message.id == requeue.id())
                    .limit(requeue.max())
                    .toList();
            dead.forEach(message -> {
                message.state = StoredState.READY;
                message.deliveries = 0;
                message.error = null;
                message.errorBody = 0;
                boolean own = message.timeToLive >= 0 && mistake != Mistake.WHAT_IS_REQUEUED_LIVES_AS_OTHERS_DO;
                long usual = message.expires == 0 ? 0 : queue.set(Setting.TIME_TO_LIVE);
                long life = own ? message.timeToLive : usual;
                message.expires = life == 0 ? 0 : time + life;
            });
            return new Result.Requeued(dead.size());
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
                rewrite.rewritten().forEach(each -> rewrite(queue, each));
            }
            return new Result.Done();
        } else if (command instanceof DeliveryCommand.PassTime) {
            return new Result.Done();
        }
        throw new IllegalArgumentException("the model has no rule for " + command);
    }

    private static boolean expiresFirst(long delay, long timeToLive) {
        return timeToLive > 0 && delay >= timeToLive;
    }

    private static boolean expiresFirst(PlainQueue queue, Sending sending) {
        long usual = sending.message().group() == null ? queue.set(Setting.DELAY) : 0;
        return expiresFirst(
                sending.delayMillis() < 0 ? usual : sending.delayMillis(),
                sending.timeToLiveMillis() < 0 ? queue.set(Setting.TIME_TO_LIVE) : sending.timeToLiveMillis());
    }

    private static boolean isFull(PlainQueue queue, List<MessageBody> messages) {
        long bytes = messages.stream().mapToLong(m -> m.payload().length).sum();
        long maxMessages = queue.set(Setting.MAX_MESSAGES);
        long maxBytes = queue.set(Setting.MAX_BYTES);
        int living = queue.in(state -> !state.isDead()).size();
        boolean full = (maxMessages > 0 && living + messages.size() > maxMessages)
                || (maxBytes > 0 && queue.bytes() + bytes > maxBytes);
        queue.refused += full ? messages.size() : 0;
        return full;
    }

    private Result send(PlainQueue queue, List<Sending> messages) {
        if (isFull(queue, messages.stream().map(Sending::message).toList())) {
            return new Result.Refused(Result.Refusal.QUEUE_FULL);
        }
        long firstId = queue.nextId;
        messages.forEach(message -> add(queue, message));
        return new Result.Sent(firstId, messages.size());
    }

    private long add(PlainQueue queue, Sending sending) {
        long id = queue.nextId++;
        Message message = new Message(id, sending.message(), queue.uid, queue.nextBody++);
        boolean grouped = sending.message().group() != null;
        long delay = sending.delayMillis() >= 0 ? sending.delayMillis() : grouped ? 0 : queue.set(Setting.DELAY);
        long life = sending.timeToLiveMillis() >= 0 ? sending.timeToLiveMillis() : queue.set(Setting.TIME_TO_LIVE);
        boolean ownTime = sending.timeToLiveMillis() >= 0 && (life > 0 || queue.set(Setting.TIME_TO_LIVE) > 0);
        boolean willBeKept = life > 0 && queue.set(Setting.KEEP_EXPIRED) == 1;
        message.known = delay > 0 || grouped || ownTime || willBeKept;
        message.timeToLive = sending.timeToLiveMillis();
        message.expires = life == 0 ? 0 : time + life;
        if (delay > 0) {
            message.state = StoredState.DELAYED;
            message.until = time + delay;
        }
        queue.messages.put(id, message);
        queue.sent++;
        return id;
    }

    /** A send with an idempotency key, and its time. */
    private record Keyed(long id, MessageBody content, PlainQueue queue, long time) {
        boolean isOver(long now) {
            return time + queue.set(Setting.DEDUPLICATION_WINDOW) <= now;
        }
    }

    private static boolean sameContent(MessageBody one, MessageBody other) {
        return one.contentType().equals(other.contentType())
                && one.headers().equals(other.headers())
                && Arrays.equals(one.payload(), other.payload());
    }

    private final Map<String, Keyed> keys = new HashMap<>();

    private Keyed known(PlainQueue queue, MessageBody message) {
        Keyed known = message.key() == null ? null : keys.get(queue.uid + " " + message.key());
        return known == null || known.isOver(time) || mistake == Mistake.A_KEY_IS_FORGOTTEN ? null : known;
    }

    private static Result refused(Result.Refusal why, int at, SendingCommand.SendEach each) {
        return new Result.Refused(why, each.bodies() == 1 ? -1 : at);
    }

    private Result sendEach(PlainQueue queue, SendingCommand.SendEach each) {
        List<MessageBody> fresh = new ArrayList<>();
        int refused = -1;
        for (int i = 0; i < each.bodies(); i++) {
            Sending sending = each.sendings().get(i);
            MessageBody message = sending.message();
            Keyed known = fresh.stream()
                    .filter(other -> queue.set(Setting.DEDUPLICATION_WINDOW) > 0
                            && message.key() != null
                            && message.key().equals(other.key()))
                    .findFirst()
                    .map(other -> new Keyed(0, other, queue, time))
                    .orElse(known(queue, message));
            if (known != null && !sameContent(known.content(), message)) {
                return refused(Result.Refusal.KEY_REUSED, i, each);
            } else if (known == null) {
                fresh.add(message);
                refused = refused < 0 && expiresFirst(queue, sending) ? i : refused;
            }
        }
        if (refused >= 0) {
            return refused(Result.Refusal.EXPIRES_FIRST, refused, each);
        }
        if (!fresh.isEmpty() && isFull(queue, fresh)) {
            return new Result.Refused(Result.Refusal.QUEUE_FULL);
        }
        List<Long> ids = new ArrayList<>();
        for (Sending sending : each.sendings()) {
            Keyed known = known(queue, sending.message());
            long id = known != null ? known.id() : add(queue, sending);
            if (known == null && sending.message().key() != null) {
                keys.put(queue.uid + " " + sending.message().key(), new Keyed(id, sending.message(), queue, time));
            }
            ids.add(id);
        }
        return new Result.SentEach(ids);
    }

    private record Acked(List<SendingCommand.To> sends, List<Long> ids) {
        boolean same(List<SendingCommand.To> others) {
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

    private Result ackAndSend(PlainQueue queue, SendingCommand.AckAndSend ack) {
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
                .anyMatch(to -> expiresFirst(queues.getOrDefault(to.queue(), new PlainQueue(0, 1)), to.sending()))) {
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
        for (SendingCommand.To to : mistake == Mistake.AN_ACK_FORGETS_ITS_SENDS
                ? ack.sends().subList(1, ack.sends().size())
                : ack.sends()) {
            PlainQueue target = queues.get(to.queue());
            if (target == null) {
                target = new PlainQueue(++uids, floor);
                queues.put(to.queue(), target);
            }
            ids.add(add(target, to.sending()));
        }
        ack(queue, ack.delivery());
        acksWithSends.put(List.of(ack.queueUid(), ack.delivery()), new Acked(ack.sends(), ids));
        return new Result.SentEach(ids);
    }

    private long later(PlainQueue queue) {
        queue.laterUid = queue.laterUid == 0 ? ++uids : queue.laterUid;
        return ++queue.laterBodies;
    }

    private Result putBack(PlainQueue queue, Command.PutBack back) {
        int count = 0;
        for (Command.Returned returned : back.messages()) {
            long id = returned.id();
            Message before = queue == null || queue.uid != back.queueUid() ? null : queue.out.remove(id);
            if (before != null && mistake == Mistake.WHAT_COMES_BACK_IS_NEW) {
                before = new Message(id, returned.message(), 0, 0);
            }
            if (before != null) {
                long body = later(queue);
                Message message = new Message(id, returned.message(), queue.laterUid, body);
                message.known = true;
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

    private static Result purge(PlainQueue queue) {
        List<Message> gone = queue.in(state -> state == StoredState.READY || state == StoredState.DELAYED);
        gone.forEach(message -> queue.messages.remove(message.id));
        queue.in(state -> state == StoredState.LEASED).forEach(message -> message.purged = true);
        queue.out.clear();
        queue.purged += gone.size();
        return new Result.Purged(gone.size());
    }

    private List<Message> ready(PlainQueue queue) {
        if (mistake == Mistake.TWO_OF_A_GROUP_ARE_OUT) {
            return queue.in(state -> state == StoredState.READY);
        }
        if (mistake == Mistake.WHAT_COMES_BACK_IS_LAST) {
            return queue.ready().stream()
                    .sorted(Comparator.comparing((Message message) -> message.deliveries > 0))
                    .toList();
        }
        return queue.ready();
    }

    /** Returns one run, which ends where ids or bodies stop being consecutive, or a limit is reached. */
    private List<Message> head(PlainQueue queue, int max, long maxBytes) {
        List<Message> run = new ArrayList<>();
        long bytes = 0;
        for (Message next : ready(queue)) {
            bytes += next.content.payload().length;
            boolean tooMuch = !run.isEmpty() && maxBytes > 0 && bytes > maxBytes;
            if (queue.set(Setting.PAUSED) == 1
                    || run.size() == max
                    || tooMuch
                    || hasExpired(next)
                    || (!run.isEmpty() && !next.follows(run.get(0), run.size()))) {
                break;
            }
            run.add(next);
        }
        return run;
    }

    private boolean hasExpired(Message message) {
        return message.expires > 0 && message.expires <= time && mistake != Mistake.WHAT_HAS_EXPIRED_IS_GIVEN_OUT;
    }

    private void expireHead(PlainQueue queue) {
        while (queue.set(Setting.PAUSED) == 0
                && !queue.ready().isEmpty()
                && hasExpired(queue.ready().get(0))) {
            expire(queue, queue.ready().get(0));
        }
    }

    private Result take(PlainQueue queue, Command.Take take) {
        expireHead(queue);
        List<Message> run = head(queue, take.max(), take.maxBytes());
        if (run.isEmpty()) {
            return new Result.Taken(queue.uid, queue.firstFresh(), 0);
        }
        run.forEach(message -> {
            queue.messages.remove(message.id);
            queue.out.put(message.id, message);
        });
        queue.taken += run.size();
        Message first = run.get(0);
        return new Result.Taken(queue.uid, first.id, run.size(), first.bodyQueue, first.body);
    }

    private Result lease(PlainQueue queue, DeliveryCommand.Lease lease) {
        expireHead(queue);
        List<Message> run = head(queue, lease.max(), lease.maxBytes());
        if (run.isEmpty()) {
            return new Result.Leased(queue.uid, 0, 0, 0, 0, 0, 0, 0);
        }
        long millis = lease.leaseMillis() == 0 ? queue.set(Setting.LEASE) : lease.leaseMillis();
        for (Message message : run) {
            queue.redelivered += message.entry > 0 ? 1 : 0;
            message.state = StoredState.LEASED;
            message.until = time + millis;
            message.deliveries++;
            message.entry = index;
            message.receiptCounts = true;
            message.known = true;
        }
        Message first = run.get(0);
        return new Result.Leased(
                queue.uid, first.id, run.size(), first.bodyQueue, first.body, first.deliveries, index, millis);
    }

    private static Result settle(PlainQueue queue, long uid, List<Delivery> deliveries, Predicate<Delivery> rule) {
        List<Integer> stale = new ArrayList<>();
        for (int i = 0; i < deliveries.size(); i++) {
            if (uid != queue.uid || !rule.test(deliveries.get(i))) {
                stale.add(i);
            }
        }
        return new Result.Settled(stale);
    }

    private Message held(PlainQueue queue, Delivery delivery) {
        Message message = queue.messages.get(delivery.id());
        boolean last =
                message != null && (message.entry == delivery.entry() || mistake == Mistake.AN_OLD_RECEIPT_COUNTS);
        return last && message.receiptCounts ? message : null;
    }

    /** Whether this message was acknowledged before that time. */
    boolean ackedBefore(PlainQueue queue, Delivery delivery, long then) {
        return queue.ackedAt.getOrDefault(delivery.id(), then) < then;
    }

    private boolean ack(PlainQueue queue, Delivery delivery) {
        if (held(queue, delivery) != null) {
            queue.messages.remove(delivery.id());
            queue.acked.put(delivery.id(), delivery.entry());
            queue.ackedAt.put(delivery.id(), time);
        }
        if (mistake == Mistake.AN_ACK_IS_KNOWN_FOR_TEN_MINUTES && ackedBefore(queue, delivery, time - 600_000)) {
            return false;
        }
        return queue.acked.getOrDefault(delivery.id(), 0L) == delivery.entry();
    }

    private boolean nack(PlainQueue queue, DeliveryCommand.Nack nack, Delivery delivery) {
        Message message = held(queue, delivery);
        boolean rejects = nack.ending() == Ending.REJECT;
        if (message == null) {
            Message gone = queue.messages.get(delivery.id());
            return gone != null
                    && gone.entry == delivery.entry()
                    && (rejects
                            ? gone.state == StoredState.REJECTED
                            : gone.state == StoredState.READY || gone.state == StoredState.DELAYED);
        }
        message.receiptCounts = false;
        if (nack.error() != null && !message.purged) {
            message.error = nack.error();
            message.errorBody = later(queue);
        }
        if (message.purged) {
            end(queue, message, false);
        } else if (rejects) {
            setAside(queue, message, StoredState.REJECTED);
        } else if (nack.ending() == Ending.RELEASE) {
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

    private void rewrite(PlainQueue queue, DeliveryCommand.Rewritten each) {
        Message message = queue.messages.get(each.id());
        if (message == null) {
            return;
        }
        if (message.bodyQueue == each.bodyQueue() && message.body == each.body()) {
            message.body = later(queue);
            message.bodyQueue = queue.laterUid;
        } else if (message.errorBody == each.body() && queue.laterUid == each.bodyQueue()) {
            message.errorBody = later(queue);
        }
    }
}
