package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.CancelMessage;
import io.raftqueue.internal.model.command.CancelRedrive;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.ConfigureOptions;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.DeliveryCommand.Pipelining;
import io.raftqueue.internal.model.command.ExtendExpiry;
import io.raftqueue.internal.model.command.ForgetRecords;
import io.raftqueue.internal.model.command.LimitOutcomes;
import io.raftqueue.internal.model.command.MergeBuckets;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MoveDeadLetters;
import io.raftqueue.internal.model.command.OutcomeKind;
import io.raftqueue.internal.model.command.PurgeTenant;
import io.raftqueue.internal.model.command.QueueMetadata;
import io.raftqueue.internal.model.command.Redrive;
import io.raftqueue.internal.model.command.RedriveStep;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Result.Refusal;
import io.raftqueue.internal.model.command.Result.SendOutcome;
import io.raftqueue.internal.model.command.Rewrite;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.Scheduling;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.SendingCommand.TargetedSend;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.ShortenDelays;
import io.raftqueue.internal.model.command.StartRedrive;
import io.raftqueue.internal.model.command.StoreProgress;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.command.Subscribe;
import io.raftqueue.internal.model.command.Unsubscribe;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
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
        RETRIED_REQUEST_REAPPLIED,
        PRIORITY_IGNORED,
        RETURNING_MESSAGE_KEEPS_A_TAKEN_NAME,
        MAX_LEASED_IGNORED,
        BURST_UNBOUNDED,
        RETRY_ID_IGNORED,
        MOVE_IGNORES_CAPACITY,
        SERVED_TENANT_KEEPS_ITS_TURN,
        TENANT_MAX_LEASED_IGNORED,
        FULL_SUBSCRIBER_ALWAYS_SKIPPED,
        DUPLICATE_PUBLISHED_AGAIN,
        STALE_LEASE_WRITES_PROGRESS,
        CANCELLED_LEASE_RETURNS,
        DEAD_LETTER_KEEPS_PROGRESS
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
        boolean released;

        /** The messages of the run of its latest delivery, if it has one. */
        List<Message> run = List.of();

        int expirations;
        boolean purged;
        boolean cancelled;

        /** Whether the real state tracks this message individually, for example because it was leased or returned. */
        boolean tracked;

        /** When it expires unless it is leased then; 0 for never. */
        long expires;

        /** The message's own TTL, restarted by a requeue; -1 if it has none. */
        long timeToLive = -1;

        MessageBody error;
        long errorBody;
        MessageBody progress;
        long progressBody;

        int priority;
        String name;

        /** Whether another message has taken its name. It is still found by that name until its lease ends. */
        boolean lostName;

        long firstDeliveredAt;

        Message(long id, MessageBody content, long bodyQueue, long body) {
            this.id = id;
            this.content = content;
            this.bodyQueue = bodyQueue;
            this.body = body;
        }

        int fetchBytes() {
            return content.size() + (progress == null ? 0 : progress.size());
        }

        String tenant() {
            return Objects.requireNonNullElse(content.tenant(), TenantModel.NONE);
        }

        private boolean follows(Message head, int count) {
            return id == head.id + count
                    && tenant().equals(head.tenant())
                    && bodyQueue == head.bodyQueue
                    && body == head.body + count
                    && deliveries == head.deliveries
                    && progress == null
                    && head.progress == null
                    && expirations == head.expirations
                    && priority == head.priority
                    && firstDeliveredAt == head.firstDeliveredAt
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
        long lastRequeueEntry;
        final RedriveModel redrives = new RedriveModel();
        final TenantModel tenants = new TenantModel(this);
        final TopicModel topic = new TopicModel();
        final OutcomeModel outcomes = new OutcomeModel(this);
        long secondaryUid;
        long secondaryBodies;
        String deadLetterQueue;
        QueueMetadata metadata = QueueMetadata.NONE;

        /** The deliveries that the rate limit allows, multiplied by its period. */
        long credit;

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

        void remove(long id, OutcomeKind outcome) {
            if (messages.remove(id) != null) {
                outcomes.onRemoved(id, outcome);
            }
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
                            .thenComparingLong(other -> other.state == StoredState.LEASED ? -other.id : other.id))
                    .orElseThrow()
                    .id;
        }

        /** Returns the oldest message in the group of this one that is neither leased nor dead, or null. */
        Message nextInGroup(Message message) {
            return in(state -> state == StoredState.READY || state == StoredState.DELAYED).stream()
                    .filter(other -> other.content.group() != null
                            && other.content.group().equals(message.content.group()))
                    .findFirst()
                    .orElse(null);
        }

        /** Whether a message is next behind the leased part of its run. */
        boolean continuesRun(Message message) {
            Message previous = messages.get(blockedBy(message));
            return previous != null
                    && previous.state == StoredState.LEASED
                    && previous.entry == message.entry
                    && message.run.contains(previous)
                    && nextInGroup(message) == message;
        }

        List<Message> ready() {
            return messages.values().stream()
                    .filter(this::isAvailable)
                    .sorted(Comparator.comparingInt((Message message) -> -message.priority))
                    .toList();
        }

        /** Returns the ready, delayed or leased message that has this name, or null. */
        Message holder(String name) {
            return in(state -> !state.isDead()).stream()
                    .filter(message -> name.equals(message.name) && !message.lostName)
                    .findFirst()
                    .orElse(null);
        }

        Message waiting(String name) {
            Message holder = holder(name);
            return holder == null || holder.state == StoredState.LEASED ? null : holder;
        }

        long leasedId(String name) {
            Message holder = holder(name);
            if (holder != null && holder.state == StoredState.LEASED) {
                return holder.id;
            }
            return in(state -> state == StoredState.LEASED).stream()
                    .filter(message -> name.equals(message.name))
                    .mapToLong(message -> message.id)
                    .max()
                    .orElse(0);
        }

        long tokens() {
            return setting(Setting.RATE_MESSAGES) == 0 ? Integer.MAX_VALUE : credit / setting(Setting.RATE_PERIOD);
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
    final Map<UUID, Long> outcomeLimits = new HashMap<>();
    private final int maxQueues;
    private final int maxRecentSends;
    private final InjectedBug bug;
    private long uids;
    private long floor = 1;
    private long time;
    private long index;
    UUID proposer;

    ReferenceModel(int maxQueues, int maxRecentSends, InjectedBug bug) {
        this.maxRecentSends = maxRecentSends;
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
        queues.values().forEach(queue -> refill(queue, newTime - time));
        time = newTime;
        queues.values().forEach(queue -> queue.outcomes.time = time);
        for (ModelQueue queue : queues.values()) {
            for (Message message : List.copyOf(queue.messages.values())) {
                boolean leased = message.state == StoredState.LEASED;
                long early = leased && bug == InjectedBug.LEASE_EXPIRES_EARLY ? 50 : 0;
                boolean due = message.until > 0 && message.until <= time + early;
                if (leased && due) {
                    countExpiry(queue, message);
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

    /** The burst is one message, plus those of 200 ms. */
    private void refill(ModelQueue queue, long millis) {
        long rate = queue.setting(Setting.RATE_MESSAGES);
        long burst =
                bug == InjectedBug.BURST_UNBOUNDED ? Long.MAX_VALUE : queue.setting(Setting.RATE_PERIOD) + 200 * rate;
        queue.credit = Math.min(burst, queue.credit + millis * rate);
        queue.tenants.refill(millis);
    }

    /** Makes a message ready. It has no name any more if another message has taken it. */
    private void comeBack(ModelQueue queue, Message message) {
        Message holder = message.name == null ? null : queue.holder(message.name);
        message.lostName |=
                holder != null && holder != message && bug != InjectedBug.RETURNING_MESSAGE_KEEPS_A_TAKEN_NAME;
        message.name = message.lostName ? null : message.name;
        message.state = StoredState.READY;
    }

    private void expire(ModelQueue queue, Message message) {
        if (queue.setting(Setting.KEEP_EXPIRED) == 1) {
            message.tracked = true;
            deadLetter(queue, message, StoredState.EXPIRED);
        } else {
            queue.remove(message.id, OutcomeKind.EXPIRED);
            queue.expired++;
        }
    }

    /** Ends a lease or a delay. */
    private void end(ModelQueue queue, Message message, boolean failed) {
        long maxDeliveries = queue.setting(Setting.MAX_DELIVERIES);
        message.until = 0;
        if (message.purged) {
            discard(queue, message);
        } else if (failed
                && maxDeliveries > 0
                && message.deliveries >= maxDeliveries
                && bug != InjectedBug.POISON_MESSAGE_REDELIVERED_FOREVER) {
            deadLetter(queue, message, StoredState.FAILED);
        } else {
            comeBack(queue, message);
        }
    }

    private void deadLetter(ModelQueue queue, Message message, StoredState reason) {
        if (bug != InjectedBug.DEAD_LETTER_KEEPS_PROGRESS) {
            message.progress = null;
            message.progressBody = 0;
        }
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
            return new Result.Refused(Refusal.NO_SUCH_SESSION);
        } else if (command.request() < newest) {
            return new Result.Refused(Refusal.REQUEST_OVER);
        } else if (command.request() > newest) {
            requests.put(command.session(), command.request());
            results.put(command.session(), new HashMap<>());
        }
        Map<Integer, Result> existing = results.get(command.session());
        if (existing.keySet().stream().anyMatch(position -> position > command.position())
                && !existing.containsKey(command.position())) {
            return new Result.Refused(Refusal.PASSED_OVER);
        }
        if (bug == InjectedBug.RETRIED_REQUEST_REAPPLIED || !existing.containsKey(command.position())) {
            existing.put(command.position(), apply(command.command()));
            return existing.get(command.position());
        }
        Result first = existing.get(command.position());
        if (!(first.parts().get(0) instanceof Result.Leased leased) || leased.count() == 0) {
            return first;
        }
        List<Result> open = first.parts().stream()
                .map(part -> stillLeased((Result.Leased) part))
                .filter(part -> part.count() > 0 && !followsGapInRun(part, first))
                .<Result>map(part -> part)
                .toList();
        return open.isEmpty() ? new Result.Leased(leased.queueUid(), 0, 0, 0, 0, 0, 0, 0) : Result.Runs.of(open);
    }

    /** Whether a retry of the lease would lack an earlier message of this part's run. */
    private boolean followsGapInRun(Result.Leased open, Result lease) {
        return open.runEnd() != 0
                && lease.parts().stream()
                        .map(Result.Leased.class::cast)
                        .anyMatch(part -> part.runEnd() == open.runEnd()
                                && part.firstId() < open.firstId()
                                && stillLeased(part).count() < part.count());
    }

    private Result.Leased stillLeased(Result.Leased leased) {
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
                                    && message.progress == null
                                    && run.get(0).progress == null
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
                leased.leaseMillis(),
                leased.firstDeliveredAtMillis() > 0 ? head.firstDeliveredAt : 0,
                leased.expirations(),
                leased.runEnd(),
                LongJobModel.checkpoint(queue, head));
    }

    Result apply(Command command) {
        // An earlier command of the entry may have shortened a window.
        keys.values().removeIf(key -> key.isExpired(time));
        if (command instanceof ClientCommand clientCommand) {
            return applyOnce(clientCommand);
        }
        ModelQueue queue = queues.get(command.queue());
        if (command instanceof AckWithResults with) {
            return ackWithResults(queue, with);
        } else if (command instanceof ForgetRecords forget) {
            recentSends.keySet().stream().limit(forget.sends()).toList().forEach(recentSends::remove);
            return new Result.Done();
        } else if (command instanceof MergeBuckets) {
            return new Result.Done();
        } else if (command instanceof LimitOutcomes limit) {
            outcomeLimits.put(proposer, limit.bytes());
            return new Result.Done();
        }
        if (command instanceof Command.DeleteQueue) {
            queues.remove(command.queue());
            queues.values().forEach(other -> other.topic.unsubscribe(command.queue()));
            floor = queue == null ? floor : Math.max(floor, queue.nextId);
            return new Result.Deleted(queue != null);
        }
        if (command instanceof Command.PutBack back) {
            return putBack(queue, back);
        } else if (command instanceof Subscribe subscribe) {
            return TopicModel.subscribe(subscribe, this, maxQueues);
        } else if (command instanceof Unsubscribe unsubscribe) {
            return new Result.Deleted(queue != null && queue.topic.unsubscribe(unsubscribe.subscriber()));
        } else if (queue != null
                && queue.topic.exists()
                && (command instanceof Command.Send || command instanceof Command.SendAll)) {
            return publish(command);
        }
        if (command instanceof Command.Configure configure && configure.options() != null) {
            return configure(queue, configure);
        } else if (command instanceof SendingCommand.SendEach send && send.mode() != null) {
            return sendWithMode(queue, send);
        } else if (command instanceof SendingCommand.SendMany many) {
            Result refused = check(many.sends(), KeyUse.COMPARED, null);
            return refused != null ? refused : new Result.SentWithStatus(store(many.sends(), KeyUse.COMPARED, null));
        } else if (command instanceof SendingCommand.Cancel cancel) {
            return cancel(queue == null ? new ModelQueue(0, 1) : queue, cancel.name());
        } else if (command instanceof CancelMessage cancel) {
            return LongJobModel.cancel(queue, cancel.id(), bug);
        } else if (command instanceof MoveDeadLetters move) {
            return move(queue, move);
        } else if (command instanceof Redrive redrive) {
            return redrive(queue, redrive);
        } else if (command instanceof StartRedrive start) {
            return queue == null ? new Result.Refused(Refusal.NO_SUCH_QUEUE) : queue.redrives.start(start, this, time);
        } else if (command instanceof CancelRedrive cancel) {
            return queue == null ? new Result.Redrives(List.of()) : queue.redrives.cancel(cancel.id());
        } else if (command instanceof RedriveStep step) {
            if (queue != null && queue.uid == step.basis().queueUid()) {
                queue.redrives.step(step, this);
            }
            return new Result.Done();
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
            return new Result.Refused(Refusal.NO_SUCH_QUEUE);
        }
        if (queue == null && queues.size() == maxQueues) {
            return new Result.Refused(Refusal.TOO_MANY_QUEUES);
        }
        if (queue == null) {
            queue = create(
                    command.queue(), command.bodies() == 0 ? 0 : command.body(0).sentAtMillis());
        }
        if (command instanceof Command.Send send) {
            return send(queue, List.of(send.message()));
        } else if (command instanceof Command.SendAll all) {
            return send(queue, all.messages());
        } else if (command instanceof Command.Take take) {
            queue.tenants.mode = DeliveryMode.TAKE;
            Result result = take(queue, take);
            queue.tenants.mode = DeliveryMode.LEASE;
            return result;
        } else if (command instanceof Command.Purge) {
            return purge(queue);
        } else if (command instanceof PurgeTenant purge) {
            return new Result.Purged(queue.tenants.purge(purge.tenant(), purge.belowId(), purge.max()));
        } else if (command instanceof Command.Configure configure) {
            return configure(queue, configure);
        }
        return deliver(queue, command);
    }

    ModelQueue create(String name, long epochMillis) {
        ModelQueue queue = new ModelQueue(++uids, floor);
        queue.tenants.bug = bug;
        queue.outcomes.time = time;
        long salt = queues.values().stream()
                .mapToLong(other -> other.metadata.idSalt())
                .filter(other -> other != 0)
                .findAny()
                .orElse(proposer.getLeastSignificantBits() ^ epochMillis);
        queue.metadata = new QueueMetadata(new TreeMap<>(), epochMillis, epochMillis, salt);
        queues.put(name, queue);
        return queue;
    }

    private Result configure(ModelQueue existing, Command.Configure configure) {
        ConfigureOptions options = configure.options() != null
                ? configure.options()
                : new ConfigureOptions(ConfigureOptions.Precondition.NONE, null, Map.of(), Set.of(), 0);
        ModelQueue before = existing == null ? new ModelQueue(0, 1) : existing;
        Map<Setting, Long> then = new EnumMap<>(before.settings);
        then.putAll(configure.settings());
        var labels = new TreeMap<>(before.metadata.labels());
        options.removeLabels().forEach(labels::remove);
        labels.putAll(options.putLabels());
        Refusal refusal = refusal(existing, configure, options, then);
        if (refusal != null) {
            return new Result.Refused(refusal);
        } else if (labels.size() > 64) {
            return new Result.Refused(Refusal.TOO_MANY_LABELS);
        } else if (TopicModel.asTarget(options.target(), this) != null) {
            return TopicModel.asTarget(options.target(), this);
        } else if (existing == null && queues.size() == maxQueues) {
            return new Result.Refused(Refusal.TOO_MANY_QUEUES);
        }
        ModelQueue queue = existing == null ? create(configure.queue(), options.epochMillis()) : existing;
        String target = options.deadLetterQueue() == null ? queue.deadLetterQueue : options.target();
        boolean changes = !then.equals(queue.settings)
                || !labels.equals(queue.metadata.labels())
                || !Objects.equals(target, queue.deadLetterQueue);
        if (changes && configure.options() != null) {
            queue.metadata = new QueueMetadata(
                    labels, queue.metadata.createdAtMillis(), options.epochMillis(), queue.metadata.idSalt());
        }
        if (then.get(Setting.RATE_MESSAGES) != queue.setting(Setting.RATE_MESSAGES)
                || then.get(Setting.RATE_PERIOD) != queue.setting(Setting.RATE_PERIOD)) {
            long period = queue.setting(Setting.RATE_PERIOD);
            long accrued = queue.setting(Setting.RATE_MESSAGES) == 0 ? period : Math.min(period, queue.credit);
            queue.credit = accrued * then.get(Setting.RATE_PERIOD) / period;
        }
        if (then.get(Setting.TENANT_RATE_MESSAGES) != queue.setting(Setting.TENANT_RATE_MESSAGES)
                || then.get(Setting.TENANT_RATE_PERIOD) != queue.setting(Setting.TENANT_RATE_PERIOD)) {
            queue.tenants.onRateChanging();
        }
        queue.deadLetterQueue = target;
        queue.settings.putAll(then);
        queue.outcomes.onConfigured();
        return new Result.Configured();
    }

    private Refusal refusal(
            ModelQueue queue, Command.Configure configure, ConfigureOptions options, Map<Setting, Long> then) {
        boolean ofTimes = configure.settings().containsKey(Setting.DELAY)
                || configure.settings().containsKey(Setting.TIME_TO_LIVE);
        if (queue == null && options.precondition() == ConfigureOptions.Precondition.EXISTS) {
            return Refusal.NO_SUCH_QUEUE;
        } else if (queue != null && options.precondition() == ConfigureOptions.Precondition.ABSENT) {
            return Refusal.QUEUE_EXISTS;
        } else if (ofTimes && expiresBeforeDelivery(then.get(Setting.DELAY), then.get(Setting.TIME_TO_LIVE))) {
            return Refusal.EXPIRES_FIRST;
        } else if (queue != null && then.get(Setting.FIFO) != queue.setting(Setting.FIFO)) {
            return Refusal.FIFO_FIXED;
        } else if (options.target() == null) {
            return null;
        } else if (leadsTo(options.target(), configure.queue())) {
            return Refusal.DEAD_LETTER_CYCLE;
        }
        ModelQueue target = queues.get(options.target());
        if (target == null) {
            return Refusal.NO_DEAD_LETTER_QUEUE;
        }
        return then.get(Setting.FIFO) == target.setting(Setting.FIFO) ? null : Refusal.DEAD_LETTER_KIND;
    }

    private boolean leadsTo(String from, String to) {
        ModelQueue queue = queues.get(from);
        return from.equals(to)
                || (queue != null && queue.deadLetterQueue != null && leadsTo(queue.deadLetterQueue, to));
    }

    private Result.Cancelled cancel(ModelQueue queue, String name) {
        Message waiting = queue.waiting(name);
        if (waiting != null) {
            discard(queue, waiting);
        }
        long id = waiting == null ? 0 : waiting.id;
        long leasedId = queue.leasedId(name);
        for (String subscriber : queue.topic.subscriptions.keySet()) {
            Result.Cancelled copy = cancel(queues.get(subscriber), name);
            id = id == 0 ? copy.id() : id;
            leasedId = leasedId == 0 ? copy.leasedId() : leasedId;
        }
        return new Result.Cancelled(id, leasedId);
    }

    private static void discard(ModelQueue queue, Message message) {
        queue.remove(message.id, OutcomeKind.CANCELLED);
        queue.purged++;
    }

    private Result redrive(ModelQueue queue, Redrive redrive) {
        if (queue == null || queue.uid != redrive.queueUid()) {
            return new Result.Requeued(0);
        }
        ModelQueue target = queues.get(redrive.target());
        if (TopicModel.asTarget(redrive.target(), this) != null
                && target.setting(Setting.FIFO) == queue.setting(Setting.FIFO)
                && !redrive.queue().equals(target.deadLetterQueue)) {
            return TopicModel.asTarget(redrive.target(), this);
        }
        return redrive(queue, redrive.dead(), target, queue, redrive.messages());
    }

    /** @param owner the queue whose command or task this is */
    Result redrive(ModelQueue queue, boolean dead, ModelQueue target, ModelQueue owner, List<Rewritten> messages) {
        if (target == null) {
            return new Result.Refused(Refusal.QUEUE_REQUIRED);
        } else if (queue.setting(Setting.FIFO) != target.setting(Setting.FIFO)) {
            return new Result.Refused(Refusal.DEAD_LETTER_KIND);
        }
        int moved = 0;
        for (Rewritten item : messages) {
            Message message = queue.messages.get(item.id());
            Set<StoredState> states = dead ? StoredState.DEAD : Set.of(StoredState.READY, StoredState.DELAYED);
            if (message == null || !states.contains(message.state)) {
                continue;
            }
            if (message.bodyQueue != item.bodyQueue() || message.body != item.body()) {
                break;
            }
            List<Message> then = new ArrayList<>(target.in(state -> !state.isDead()));
            then.add(new Message(0, item.content(), 0, 0));
            if (exceedsCapacity(target, then)) {
                return moved == 0 ? new Result.Refused(Refusal.QUEUE_FULL) : new Result.Requeued(moved);
            }
            int priority = item.content().group() == null ? item.content().priority() : 0;
            target.outcomes.onRedriven(item, queue, keyedId(target, item.content()));
            addWithoutKey(
                    target,
                    new OutgoingMessage(
                            item.content(), 0, -1, new Scheduling(priority, Scheduling.OnName.UNNAMED, false)));
            discard(queue, message);
            queue.outcomes.onMoved(message, target, owner);
            moved++;
        }
        return new Result.Requeued(moved);
    }

    private Result move(ModelQueue queue, MoveDeadLetters move) {
        ModelQueue target = queues.get(move.target());
        if (queue == null
                || target == null
                || queue.uid != move.queueUid()
                || !move.target().equals(queue.deadLetterQueue)
                || queue.setting(Setting.FIFO) != target.setting(Setting.FIFO)) {
            return new Result.Done();
        }
        List<String> heldGroups = new ArrayList<>();
        for (Rewritten item : move.moved()) {
            Message message = queue.messages.get(item.id());
            if (message == null || (message.state != StoredState.FAILED && message.state != StoredState.REJECTED)) {
                continue;
            }
            String group = message.content.group();
            boolean unchanged = message.entry <= move.readAtIndex()
                    && message.bodyQueue == item.bodyQueue()
                    && message.body == item.body();
            if (!unchanged || queue.redrives.awaits(message) || (group != null && heldGroups.contains(group))) {
                heldGroups.add(group);
                continue;
            }
            List<Message> then = new ArrayList<>(target.in(state -> !state.isDead()));
            then.add(message);
            if (exceedsCapacity(target, then) && bug != InjectedBug.MOVE_IGNORES_CAPACITY) {
                break;
            }
            add(
                    target,
                    new OutgoingMessage(
                            item.content(), 0, -1, new Scheduling(message.priority, Scheduling.OnName.UNNAMED, false)));
            discard(queue, message);
            queue.outcomes.onMoved(message, target, queue);
        }
        return new Result.Done();
    }

    private boolean extend(ModelQueue queue, DeliveryCommand.Extend extend, Message message) {
        boolean leased = message != null && message.state == StoredState.LEASED;
        if (message == null
                || !(leased || ((queue.isAvailable(message) || queue.continuesRun(message)) && !hasExpired(message)))) {
            return false;
        }
        if (extend.exact() && extend.leaseMillis() == 0) {
            if (leased) {
                endNow(queue, message, true);
            }
            return true;
        }
        if (!leased && Math.min(freeLeases(queue), queue.tenants.freeLeases(message.tenant())) <= 0) {
            return false;
        }
        long millis = extend.leaseMillis() < 0 ? queue.setting(Setting.LEASE) : extend.leaseMillis();
        message.until = Math.max(leased && !extend.exact() ? message.until : 0, time + millis);
        message.state = StoredState.LEASED;
        return true;
    }

    private static void countExpiry(ModelQueue queue, Message message) {
        queue.failed += message.cancelled ? 0 : 1;
        message.expirations = Math.min(message.expirations + 1, Math.min(message.deliveries, 7));
    }

    @SuppressWarnings("ReferenceEquality")
    private void releaseRestOfRun(ModelQueue queue, Message returned) {
        for (Message later : returned.run) {
            if (later.id > returned.id
                    && later.run == returned.run
                    && later.receiptValid
                    && queue.messages.get(later.id) == later) {
                uncount(later);
                end(queue, later, false);
            }
        }
    }

    private static void uncount(Message message) {
        message.receiptValid = false;
        message.released = true;
        message.deliveries--;
        message.expirations = Math.min(message.expirations, message.deliveries);
    }

    /** Lets a lease expire now. */
    private void endNow(ModelQueue queue, Message message, boolean mayDeadLetter) {
        countExpiry(queue, message);
        end(queue, message, mayDeadLetter);
        if (message.state == StoredState.READY && hasExpired(message)) {
            expire(queue, message);
        }
    }

    private long freeLeases(ModelQueue queue) {
        long limit = bug == InjectedBug.MAX_LEASED_IGNORED ? 0 : queue.setting(Setting.MAX_LEASED);
        return limit == 0
                ? Integer.MAX_VALUE
                : limit - queue.in(state -> state == StoredState.LEASED).size();
    }

    private Result deliver(ModelQueue queue, Command command) {
        if (command instanceof SendingCommand.SendEach item) {
            return sendEach(item, KeyUse.COMPARED);
        } else if (command instanceof SendingCommand.AckAndSend ack) {
            return ackAndSend(queue, ack);
        } else if (command instanceof DeliveryCommand.Lease lease) {
            queue.tenants.mode = DeliveryMode.of(lease);
            Result result = lease(queue, lease);
            queue.tenants.mode = DeliveryMode.LEASE;
            return result;
        } else if (command instanceof DeliveryCommand.Ack ack) {
            return settle(queue, ack.queueUid(), ack.deliveries(), delivery -> ack(queue, delivery));
        } else if (command instanceof DeliveryCommand.AckLeased ack) {
            return settle(queue, ack.queueUid(), ack.deliveries(), delivery -> {
                Message message = queue.messages.get(delivery.id());
                return (message == null || message.state == StoredState.LEASED) && ack(queue, delivery);
            });
        } else if (command instanceof DeliveryCommand.SettleAnyDelivery any) {
            return settle(queue, any.queueUid(), any.deliveries(), delivery -> settleAny(queue, any, delivery));
        } else if (command instanceof ExtendExpiry extension) {
            return extendExpiry(queue, extension);
        } else if (command instanceof DeliveryCommand.Nack nack) {
            List<Message> returned = nack.deliveries().stream()
                    .map(delivery -> held(queue, delivery))
                    .filter(Objects::nonNull)
                    .toList();
            Result result = settle(queue, nack.queueUid(), nack.deliveries(), delivery -> nack(queue, nack, delivery));
            if (nack.queueUid() == queue.uid && nack.nackType() != NackType.REJECT) {
                returned.forEach(message -> releaseRestOfRun(queue, message));
            }
            return result;
        } else if (command instanceof DeliveryCommand.Extend extend) {
            Result.Settled extended = settle(
                    queue,
                    extend.queueUid(),
                    extend.deliveries(),
                    delivery -> extend(queue, extend, held(queue, delivery)));
            return new Result.Settled(extended.stale(), LongJobModel.cancelled(queue, extend));
        } else if (command instanceof StoreProgress progress) {
            return LongJobModel.store(queue, progress, () -> nextSecondaryBody(queue), bug);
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
                return new Result.Refused(Refusal.LEASED);
            }
            queue.remove(delete.id(), OutcomeKind.CANCELLED);
            queue.purged += message == null ? 0 : 1;
            return new Result.Deleted(message != null);
        } else if (command instanceof DeliveryCommand.PurgeDead) {
            List<Message> dead = queue.in(StoredState::isDead);
            dead.forEach(message -> discard(queue, message));
            return new Result.Purged(dead.size());
        } else if (command instanceof Rewrite rewrite) {
            if (rewrite.queueUid() == queue.uid) {
                rewrite.rewritten().forEach(item -> rewrite(queue, item));
            }
            return new Result.Done();
        } else if (command instanceof ShortenDelays shorten) {
            for (Message message : queue.messages.values()) {
                if (message.state == StoredState.DELAYED
                        && message.id >= shorten.fromId()
                        && message.id < shorten.belowId()
                        && message.entry < shorten.belowEntry()) {
                    message.until -= shorten.millis();
                    if (message.until <= time) {
                        message.state = StoredState.READY;
                        message.until = 0;
                    }
                }
            }
            return new Result.Done();
        } else if (command instanceof DeliveryCommand.PassTime) {
            return new Result.Done();
        }
        throw new IllegalArgumentException("the model has no rule for " + command);
    }

    private Result ackWithResults(ModelQueue queue, AckWithResults command) {
        return queue == null
                ? apply(command.ack())
                : queue.outcomes.ack(command, () -> apply(command.ack()), () -> nextSecondaryBody(queue), queues);
    }

    private boolean settleAny(ModelQueue queue, DeliveryCommand.SettleAnyDelivery any, Delivery delivery) {
        Message message = queue.messages.get(delivery.id());
        boolean ended = message != null
                && held(queue, delivery) == null
                && message.content.group() == null
                && delivery.entry() <= message.entry
                && delivery.entry() > queue.lastRequeueEntry;
        if (any.leaseMillis() >= 0) {
            var extend = new DeliveryCommand.Extend(any.queue(), queue.uid, any.deliveries(), any.leaseMillis(), true);
            boolean byLatest = ended && message.consumer == null;
            return extend(queue, extend, held(queue, byLatest ? new Delivery(message.id, message.entry) : delivery));
        } else if (ended) {
            queue.remove(message.id, OutcomeKind.DONE);
            queue.acked.put(message.id, 0L); // by no delivery that can be repeated
            return true;
        }
        return ack(queue, delivery);
    }

    private Result extendExpiry(ModelQueue queue, ExtendExpiry extension) {
        for (Message message : queue.in(state -> !state.isDead())) {
            if (message.id >= extension.fromId() && message.timeToLive < 0 && message.expires > 0) {
                long extended = Math.min(message.expires + extension.millis(), time + extension.timeToLive());
                message.expires = extension.timeToLive() == 0 ? 0 : Math.max(message.expires, extended);
            }
        }
        return new Result.Progress(queue.nextId, true);
    }

    private void requeue(ModelQueue queue, Message message) {
        queue.lastRequeueEntry = index;
        queue.tenants.onArriving(message);
        comeBack(queue, message);
        message.deliveries = 0;
        message.expirations = 0;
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
        boolean leased = message.state == StoredState.LEASED;
        if (leased) {
            uncount(message);
        }
        end(queue, message, false);
        if (leased) {
            releaseRestOfRun(queue, message);
        }
        return new Result.Requeued(1);
    }

    private static boolean expiresBeforeDelivery(long delay, long timeToLive) {
        return timeToLive > 0 && delay >= timeToLive;
    }

    private static boolean expiresBeforeDelivery(ModelQueue queue, OutgoingMessage sending) {
        return expiresBeforeDelivery(
                delay(queue, sending),
                sending.timeToLiveMillis() < 0 ? queue.setting(Setting.TIME_TO_LIVE) : sending.timeToLiveMillis());
    }

    private static long delay(ModelQueue queue, OutgoingMessage sending) {
        boolean exempt = sending.message().group() != null && queue.setting(Setting.FIFO) == 0;
        return sending.delayMillis() >= 0 ? sending.delayMillis() : exempt ? 0 : queue.setting(Setting.DELAY);
    }

    private static boolean isTooLarge(ModelQueue queue, OutgoingMessage sending) {
        long limit = queue.setting(Setting.MAX_MESSAGE_BYTES);
        return limit > 0 && sending.message().size() > limit;
    }

    private static boolean exceedsCapacity(ModelQueue queue, List<Message> live) {
        long bytes = live.stream().mapToLong(message -> message.content.size()).sum();
        long maxMessages = queue.setting(Setting.MAX_MESSAGES);
        long maxBytes = queue.setting(Setting.MAX_BYTES);
        return (maxMessages > 0 && live.size() > maxMessages) || (maxBytes > 0 && bytes > maxBytes);
    }

    private Result send(ModelQueue queue, List<MessageBody> bodies) {
        List<OutgoingMessage> messages =
                bodies.stream().map(body -> new OutgoingMessage(body, -1, -1)).toList();
        List<Message> then = new ArrayList<>(queue.in(state -> !state.isDead()));
        for (int i = 0; i < messages.size(); i++) {
            if (isTooLarge(queue, messages.get(i))) {
                return new Result.Refused(Refusal.TOO_LARGE, messages.size() == 1 ? -1 : i);
            }
            then.add(new Message(0, messages.get(i).message(), 0, 0));
        }
        Result.Refused full = exceedsCapacity(queue, then) ? new Result.Refused(Refusal.QUEUE_FULL) : null;
        for (int i = 0; full == null && i < messages.size(); i++) {
            int count = then.size() - messages.size() + i + 1;
            String tenant = then.get(count - 1).tenant();
            full = queue.tenants.overflows(tenant, then.subList(0, count)) ? tenantFull(i, tenant) : null;
        }
        if (full != null) {
            queue.refused += messages.size();
            return full;
        }
        long firstId = queue.nextId;
        messages.forEach(message -> add(queue, message));
        return new Result.Sent(firstId, messages.size());
    }

    private Result publish(Command command) {
        List<TargetedSend> sends = IntStream.range(0, command.bodies())
                .mapToObj(i -> new TargetedSend(command.queue(), command.body(i)))
                .toList();
        Result.Refused refused = check(sends, KeyUse.IGNORED, null);
        if (refused != null) {
            return refused.queue() == null && sends.size() == 1 ? new Result.Refused(refused.reason()) : refused;
        }
        return new Result.Sent(store(sends, KeyUse.IGNORED, null).get(0).id(), sends.size());
    }

    private long add(ModelQueue queue, OutgoingMessage sending) {
        queue.outcomes.onSent(sending.message(), queue.nextId);
        return addWithoutKey(queue, sending);
    }

    /** Returns the id of the send that the key of this message would duplicate, or 0. */
    private long keyedId(ModelQueue queue, MessageBody message) {
        Keyed sent = keys.get(queue.uid + " " + message.key());
        return sent == null || sent.isExpired(time) ? 0 : sent.id();
    }

    private long addWithoutKey(ModelQueue queue, OutgoingMessage sending) {
        long id = queue.nextId++;
        Message message = new Message(id, sending.message(), queue.uid, queue.nextBody++);
        boolean grouped = sending.message().group() != null;
        long delay = delay(queue, sending);
        long ttl = sending.timeToLiveMillis() >= 0 ? sending.timeToLiveMillis() : queue.setting(Setting.TIME_TO_LIVE);
        boolean ownTime = sending.timeToLiveMillis() >= 0 && (ttl > 0 || queue.setting(Setting.TIME_TO_LIVE) > 0);
        boolean willBeKept = ttl > 0 && queue.setting(Setting.KEEP_EXPIRED) == 1;
        message.priority = sending.scheduling().priority();
        message.name = name(sending);
        message.tracked = delay > 0 || grouped || ownTime || willBeKept || message.priority > 0 || message.name != null;
        message.tracked |= sending.message().tenant() != null;
        message.timeToLive = sending.scheduling().ttlFromQueue() ? -1 : sending.timeToLiveMillis();
        message.expires = ttl == 0 ? 0 : time + ttl;
        if (delay > 0) {
            message.state = StoredState.DELAYED;
            message.until = time + delay;
        }
        queue.tenants.onArriving(message);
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

    private enum KeyUse {
        IGNORED,
        COMPARED,
        FIRST_WINS
    }

    private static String name(OutgoingMessage sending) {
        return sending.scheduling().isNamed() ? sending.message().name() : null;
    }

    private boolean keeps(OutgoingMessage sending, Message waiting) {
        return waiting != null
                && sending.scheduling().onName() == Scheduling.OnName.KEEP
                && !hasExpired(waiting)
                && (waiting.expires == 0 || waiting.expires > waiting.until);
    }

    /** Whether the send neither keeps nor replaces the message that has its name. */
    private static boolean passesOver(ModelQueue queue, OutgoingMessage sending, Message holder) {
        return isExhausted(queue, holder)
                || (holder.receiptValid && sending.scheduling().onName() == Scheduling.OnName.KEEP);
    }

    /** What a queue would hold after a send. */
    private static final class Draft {
        final ModelQueue queue;
        final int firstPosition;
        final List<Message> live;
        final Map<String, MessageBody> keys = new HashMap<>();
        final TopicModel.Copies copies = new TopicModel.Copies();
        final TreeSet<Integer> positions = new TreeSet<>();
        boolean subscribed;
        int stored;

        Draft(ModelQueue queue, int firstPosition, Message acked) {
            this.queue = queue;
            this.firstPosition = firstPosition;
            live = new ArrayList<>(queue.in(state -> !state.isDead()));
            live.remove(acked);
        }
    }

    /** Those of the latest check. */
    private TopicModel.Drops dropped = new TopicModel.Drops();

    /** Returns why the messages cannot all be stored, or null. */
    private Result.Refused check(List<TargetedSend> sends, KeyUse keyUse, Message acked) {
        Map<String, Draft> drafts = new TreeMap<>();
        dropped = new TopicModel.Drops();
        Result.Refused refused = check(sends, keyUse, acked, drafts);
        if (refused != null && refused.queue() != null) {
            drafts.get(refused.queue()).copies.onRefused(refused);
        }
        return refused;
    }

    /** Adds a message to a draft, and returns why its queue cannot store it, or null. */
    private Result.Refused plan(Draft draft, OutgoingMessage sending, int position) {
        addTo(draft, sending);
        draft.positions.add(position);
        return draft.copies.named(
                expiresBeforeDelivery(draft.queue, sending)
                        ? new Result.Refused(Refusal.EXPIRES_FIRST, position)
                        : isTooLarge(draft.queue, sending) ? new Result.Refused(Refusal.TOO_LARGE, position) : null);
    }

    private Result.Refused planCopies(
            ModelQueue topic, OutgoingMessage sending, int position, Message acked, Map<String, Draft> drafts) {
        Result.Refused first = isTooLarge(topic, sending) ? new Result.Refused(Refusal.TOO_LARGE, position) : null;
        if (first == null && sending.timeToLiveMillis() > 0 && sending.delayMillis() >= sending.timeToLiveMillis()) {
            first = new Result.Refused(Refusal.EXPIRES_FIRST, position);
        }
        for (TopicModel.Subscription each : topic.topic.matching(sending.message())) {
            Draft draft = drafts.computeIfAbsent(each.queue(), name -> new Draft(queues.get(name), position, acked));
            draft.subscribed = true;
            if (!dropped.covers(each, sending.message())) {
                draft.copies.add(position, each, sending.message());
                Result.Refused refused = plan(draft, sending, position);
                first = first == null ? refused : first;
            }
        }
        return first;
    }

    private Result.Refused check(List<TargetedSend> sends, KeyUse keyUse, Message acked, Map<String, Draft> drafts) {
        drafts.clear();
        Result.Refused invalid = null;
        for (int i = 0; i < sends.size(); i++) {
            OutgoingMessage sending = sends.get(i).sending();
            String target = sends.get(i).queue();
            drafts.putIfAbsent(target, new Draft(queues.getOrDefault(target, new ModelQueue(0, 1)), i, acked));
            Draft draft = drafts.get(target);
            MessageBody earlier = keyUse == KeyUse.IGNORED ? null : earlierContent(draft, sending.message());
            if (earlier != null && keyUse == KeyUse.COMPARED && !sameContent(earlier, sending.message())) {
                return new Result.Refused(Refusal.KEY_REUSED, i);
            } else if (earlier == null) {
                Result.Refused refused = draft.queue.topic.exists()
                        ? planCopies(draft.queue, sending, i, acked, drafts)
                        : plan(draft, sending, i);
                invalid = invalid == null ? refused : invalid;
            }
        }
        if (invalid != null) {
            return invalid;
        }
        for (String name : drafts.keySet()) {
            Draft draft = drafts.get(name);
            Result.Refused full = draft.stored > 0 && exceedsCapacity(draft.queue, draft.live)
                    ? new Result.Refused(
                            Refusal.QUEUE_FULL, draft.subscribed ? draft.positions.first() : draft.firstPosition)
                    : checkTenants(sends, draft);
            Map<TopicModel.Subscription, Integer> droppable = bug == InjectedBug.FULL_SUBSCRIBER_ALWAYS_SKIPPED
                    ? draft.copies.firstSizes()
                    : draft.copies.droppable();
            Set<String> fullTenants = sends.stream()
                    .map(send -> TopicModel.tenantOf(send.message()))
                    .filter(tenant -> draft.queue.tenants.overflows(tenant, draft.live))
                    .collect(Collectors.toSet());
            if (full != null && dropped.widen(name, droppable, fullTenants)) {
                return check(sends, keyUse, acked, drafts);
            } else if (full != null) {
                draft.queue.refused += draft.stored;
                return draft.copies.named(full);
            }
        }
        long created = drafts.keySet().stream()
                .filter(name -> !queues.containsKey(name))
                .count();
        return queues.size() + created > maxQueues ? new Result.Refused(Refusal.TOO_MANY_QUEUES) : null;
    }

    private static Result.Refused tenantFull(int position, String tenant) {
        return new Result.Refused(Refusal.QUEUE_FULL, position, tenant.isEmpty() ? Result.Refused.NO_TENANT : tenant);
    }

    private Result.Refused checkTenants(List<TargetedSend> sends, Draft draft) {
        for (int i = 0; i < sends.size(); i++) {
            String tenant = new Message(0, sends.get(i).message(), 0, 0).tenant();
            if ((queues.get(sends.get(i).queue()) == draft.queue || draft.copies.has(i))
                    && draft.queue.tenants.overflows(tenant, draft.live)) {
                return tenantFull(i, tenant);
            }
        }
        return null;
    }

    private MessageBody earlierContent(Draft draft, MessageBody message) {
        Keyed existing = findByKey(draft.queue, message);
        return existing != null
                ? existing.content()
                : message.key() == null ? null : draft.keys.putIfAbsent(message.key(), message);
    }

    private void addTo(Draft draft, OutgoingMessage sending) {
        Message message = new Message(0, sending.message(), 0, 0);
        message.name = name(sending);
        Message waiting = draft.live.stream()
                .filter(other ->
                        other.name != null && other.name.equals(message.name) && other.state != StoredState.LEASED)
                .filter(other -> !passesOver(draft.queue, sending, other))
                .reduce((older, newer) -> newer)
                .orElse(null);
        if (!keeps(sending, waiting)) {
            draft.live.remove(waiting);
            draft.live.add(message);
            draft.stored++;
        }
    }

    private List<SendOutcome> store(List<TargetedSend> sends, KeyUse keyUse, Message acked) {
        List<SendOutcome> outcomes = new ArrayList<>();
        for (TargetedSend send : sends) {
            MessageBody content = send.message();
            ModelQueue queue = queues.containsKey(send.queue())
                    ? queues.get(send.queue())
                    : create(send.queue(), content.sentAtMillis());
            Keyed existing = keyUse == KeyUse.IGNORED ? null : findByKey(queue, content);
            if (existing != null && bug == InjectedBug.DUPLICATE_PUBLISHED_AGAIN) {
                queue.topic.matching(content).forEach(each -> store(queues.get(each.queue()), send.sending(), acked));
            }
            SendOutcome outcome = existing != null
                    ? new SendOutcome(existing.id(), SendOutcome.Kind.DUPLICATE, 0, 0)
                    : store(queue, send.sending(), acked);
            if (existing == null && keyUse != KeyUse.IGNORED && content.key() != null) {
                keys.put(queue.uid + " " + content.key(), new Keyed(outcome.id(), content, queue, time));
            }
            outcomes.add(outcome);
        }
        return outcomes;
    }

    private SendOutcome store(ModelQueue queue, OutgoingMessage sending, Message acked) {
        if (queue.topic.exists()) {
            List<SendOutcome> copies = new ArrayList<>();
            queue.topic.publish(
                    sending.message(), dropped, name -> copies.add(store(queues.get(name), sending, acked)));
            queue.outcomes.keys.remove(sending.message().key());
            SendOutcome held = copies.isEmpty() && sending.scheduling().onName() != Scheduling.OnName.KEEP
                    ? new SendOutcome(queue.nextId, SendOutcome.Kind.STORED, 0, 0)
                    : resolveName(queue, sending, acked);
            return TopicModel.outcome(queue.nextId++, held, copies);
        }
        SendOutcome own = resolveName(queue, sending, acked);
        if (own.kind() == SendOutcome.Kind.KEPT) {
            queue.outcomes.onSent(sending.message(), own.id());
        } else {
            add(queue, sending);
        }
        return own;
    }

    private SendOutcome resolveName(ModelQueue queue, OutgoingMessage sending, Message acked) {
        String name = name(sending);
        Message holder = name == null ? null : queue.holder(name);
        Message waiting =
                holder == null || holder == acked || passesOver(queue, sending, holder) ? null : queue.waiting(name);
        long leasedId = name == null ? 0 : queue.leasedId(name);
        if (keeps(sending, waiting)) {
            return new SendOutcome(waiting.id, SendOutcome.Kind.KEPT, 0, leasedId);
        } else if (waiting != null) {
            discard(queue, waiting);
            return new SendOutcome(queue.nextId, SendOutcome.Kind.REPLACED, waiting.id, leasedId);
        } else if (holder != null) {
            holder.lostName = true;
            holder.name = holder.state == StoredState.LEASED ? name : null;
        }
        return new SendOutcome(queue.nextId, SendOutcome.Kind.STORED, 0, leasedId);
    }

    private Result sendEach(SendingCommand.SendEach item, KeyUse keyUse) {
        List<TargetedSend> sends = item.sendings().stream()
                .map(sending -> new TargetedSend(item.queue(), sending))
                .toList();
        Result.Refused refused = check(sends, keyUse, null);
        if (refused != null) {
            return !refused.namesCause() && (sends.size() == 1 || refused.reason() == Refusal.QUEUE_FULL)
                    ? new Result.Refused(refused.reason())
                    : refused;
        }
        List<SendOutcome> outcomes = store(sends, keyUse, null);
        if (item.mode() == null) {
            return new Result.SentEach(outcomes.stream().map(SendOutcome::id).toList());
        }
        return outcomes.stream()
                        .allMatch(outcome -> outcome.kind() == SendOutcome.Kind.STORED && outcome.leasedId() == 0)
                ? new Result.Sent(outcomes.get(0).id(), outcomes.size())
                : new Result.SentWithStatus(outcomes);
    }

    private record Attempt(ModelQueue queue, String retryId, List<MessageBody> contents) {}

    private record Answer(Result result, long time) {}

    /** Oldest first. */
    private final Map<Attempt, Answer> recentSends = new LinkedHashMap<>();

    private Result sendWithMode(ModelQueue queue, SendingCommand.SendEach item) {
        if (queue == null && item.mode().requiresQueue()) {
            return new Result.Refused(Refusal.QUEUE_REQUIRED);
        }
        String retryId =
                bug == InjectedBug.RETRY_ID_IGNORED ? null : item.mode().retryId();
        List<MessageBody> contents = item.sendings().stream()
                .map(OutgoingMessage::message)
                .map(body -> new MessageBody(body.payload(), body.contentType(), body.headers(), 0, null))
                .toList();
        recentSends.values().removeIf(answer -> answer.time() + 600_000 <= time);
        Answer first = recentSends.get(new Attempt(queue, retryId, contents));
        if (first != null) {
            return first.result();
        }
        Result result = sendEach(item, item.mode().firstWins() ? KeyUse.FIRST_WINS : KeyUse.COMPARED);
        if (retryId != null && result instanceof Result.Sent) {
            recentSends.put(new Attempt(queues.get(item.queue()), retryId, contents), new Answer(result, time));
            if (recentSends.size() > maxRecentSends) {
                recentSends.remove(recentSends.keySet().iterator().next());
            }
        }
        return result;
    }

    private record Acked(List<TargetedSend> sends, List<Long> ids) {
        boolean same(List<TargetedSend> others) {
            return others.size() == sends.size()
                    && IntStream.range(0, sends.size()).allMatch(i -> same(sends.get(i), others.get(i)));
        }

        private static boolean same(TargetedSend one, TargetedSend other) {
            return one.queue().equals(other.queue())
                    && one.sending().delayMillis() == other.sending().delayMillis()
                    && one.sending().timeToLiveMillis() == other.sending().timeToLiveMillis()
                    && sameContent(one.message(), other.message());
        }
    }

    private final Map<List<Object>, Acked> acksWithSends = new HashMap<>();

    private Result ackAndSend(ModelQueue queue, SendingCommand.AckAndSend ack) {
        Acked before = acksWithSends.get(List.of(ack.queueUid(), ack.delivery()));
        if (before != null) {
            return before.same(ack.sends())
                    ? new Result.SentEach(before.ids())
                    : new Result.Refused(Refusal.KEY_REUSED);
        }
        Message done = held(queue, ack.delivery());
        if (ack.queueUid() != queue.uid || done == null) {
            return new Result.Settled(List.of(0));
        }
        Result.Refused refused = check(ack.sends(), KeyUse.IGNORED, done);
        if (refused != null) {
            return refused;
        }
        List<TargetedSend> sends = ack.sends()
                .subList(
                        bug == InjectedBug.ACK_DROPS_A_SEND ? 1 : 0, ack.sends().size());
        List<Long> ids =
                store(sends, KeyUse.IGNORED, done).stream().map(SendOutcome::id).toList();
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
                message.priority = returned.message().priority();
                message.name = returned.message().name();
                message.lostName = before.lostName;
                comeBack(queue, message);
                queue.tenants.onArriving(message);
                queue.messages.put(id, message);
                queue.outcomes.onReturned(id);
                queue.taken--;
                queue.putBack++;
                count++;
            }
        }
        return new Result.PutBack(count);
    }

    private Result purge(ModelQueue queue) {
        if (queue.setting(Setting.FIFO) == 1) {
            keys.values().removeIf(key -> key.queue() == queue);
        }
        List<Message> gone = queue.in(state -> state == StoredState.READY || state == StoredState.DELAYED);
        gone.forEach(message -> discard(queue, message));
        queue.in(state -> state == StoredState.LEASED).forEach(message -> message.purged = true);
        queue.returnable.clear();
        queue.tenants.onQueuePurged();
        return new Result.Purged(gone.size());
    }

    private List<Message> ready(ModelQueue queue) {
        if (bug == InjectedBug.GROUP_DELIVERED_CONCURRENTLY) {
            return queue.in(state -> state == StoredState.READY);
        }
        if (bug == InjectedBug.PRIORITY_IGNORED) {
            return queue.ready().stream()
                    .sorted(Comparator.comparingLong((Message message) -> message.id))
                    .toList();
        }
        if (bug == InjectedBug.REDELIVERY_GOES_LAST) {
            return queue.ready().stream()
                    .sorted(Comparator.comparing((Message message) -> message.deliveries > 0))
                    .toList();
        }
        return queue.tenants.deliverable();
    }

    /** Returns one run, which ends where ids or bodies stop being consecutive, or a limit is reached. */
    private List<Message> head(ModelQueue queue, int max, long maxBytes) {
        List<Message> run = new ArrayList<>();
        long bytes = 0;
        List<Message> ready = ready(queue);
        long turnLength = ready.isEmpty() ? 0 : queue.tenants.turnLength(ready);
        for (Message next : ready) {
            bytes += next.fetchBytes();
            boolean overLimit = !run.isEmpty() && maxBytes > 0 && bytes > maxBytes;
            if (queue.setting(Setting.PAUSED) == 1
                    || run.size() == Math.min(max, turnLength)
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

    private static boolean isExhausted(ModelQueue queue, Message message) {
        long maxDeliveries = queue.setting(Setting.MAX_DELIVERIES);
        return queue.deadLetterQueue != null && maxDeliveries > 0 && message.deliveries >= maxDeliveries;
    }

    private void removeUndeliverableHeads(ModelQueue queue) {
        while (queue.setting(Setting.PAUSED) == 0
                && !queue.tenants.deliverable().isEmpty()) {
            Message head = queue.tenants.deliverable().get(0);
            if (hasExpired(head)) {
                expire(queue, head);
            } else if (isExhausted(queue, head)) {
                deadLetter(queue, head, StoredState.FAILED);
            } else {
                return;
            }
        }
    }

    /** Delivers runs with equal delivery counts, or with any among tenants. Only the very first message may exceed the byte limit. */
    private List<Result> fetch(
            ModelQueue queue,
            long max,
            long maxBytes,
            boolean multiRun,
            int mixesWithoutTenantsFrom,
            Pipelining pipelining,
            Function<List<Message>, Result> deliver) {
        int mixesFrom = queue.tenants.count() > 0 ? 0 : mixesWithoutTenantsFrom;
        List<Result> parts = new ArrayList<>();
        long messagesLeft = Math.max(0, Math.min(max, queue.tokens()));
        long bytesLeft = maxBytes == 0 ? Long.MAX_VALUE : maxBytes;
        int deliveries = 0;
        List<Message> delivered = new ArrayList<>();
        do {
            removeUndeliverableHeads(queue);
            List<Message> run = head(queue, (int) messagesLeft, bytesLeft);
            if (pipelining.isEnabled() && messagesLeft > 0) {
                Message next = continuation(queue, delivered, pipelining.runLength());
                boolean fits = next != null
                        && next.fetchBytes() <= bytesLeft
                        && Math.min(mixesFrom, next.deliveries) == deliveries;
                run = fits ? List.of(next) : startOfRun(run, delivered, pipelining.sequential());
            }
            bytesLeft -= run.stream().mapToLong(Message::fetchBytes).sum();
            if (run.isEmpty()) {
                break;
            }
            int kind = Math.min(mixesFrom, run.get(0).deliveries);
            if (!parts.isEmpty() && (bytesLeft < 0 || kind != deliveries)) {
                break;
            }
            deliveries = kind;
            messagesLeft -= run.size();
            queue.credit -= run.size() * queue.setting(Setting.RATE_PERIOD);
            delivered.addAll(run);
            queue.topic.inUse = true;
            run.forEach(queue.tenants::onServed);
            parts.add(deliver.apply(run));
        } while (multiRun && messagesLeft > 0 && bytesLeft > 0);
        return parts;
    }

    /** Returns the message that may follow the last delivered one in the run of its group, or null. */
    private Message continuation(ModelQueue queue, List<Message> delivered, int runLength) {
        Message next = delivered.isEmpty() ? null : queue.nextInGroup(delivered.get(delivered.size() - 1));
        boolean continues = next != null
                && next.state == StoredState.READY
                && next.tenant().equals(delivered.get(delivered.size() - 1).tenant())
                && queue.tenants.allowance(next.tenant()) > 0
                && !hasExpired(next)
                && !isExhausted(queue, next)
                && delivered.stream()
                                .filter(each -> next.content.group().equals(each.content.group()))
                                .count()
                        < runLength;
        return continues ? next : null;
    }

    private static List<Message> startOfRun(List<Message> head, List<Message> delivered, boolean sequential) {
        if (!head.isEmpty() && head.get(0).content.group() != null) {
            return head.subList(0, 1);
        }
        return head.stream()
                .takeWhile(message -> message.content.group() == null
                        && !(sequential
                                && delivered.stream()
                                        .anyMatch(each -> each.content.group() == null
                                                && each.tenant().equals(message.tenant())
                                                && each.id > message.id)))
                .toList();
    }

    private Result take(ModelQueue queue, Command.Take take) {
        List<Result> parts =
                fetch(queue, take.max(), take.maxBytes(), take.multiRun(), Integer.MAX_VALUE, Pipelining.NONE, run -> {
                    run.forEach(message -> {
                        queue.remove(message.id, OutcomeKind.TAKEN);
                        queue.returnable.put(message.id, message);
                    });
                    queue.taken += run.size();
                    Message first = run.get(0);
                    return new Result.Taken(queue.uid, first.id, run.size(), first.bodyQueue, first.body);
                });
        return parts.isEmpty() ? new Result.Taken(queue.uid, queue.firstUntracked(), 0) : Result.Runs.of(parts);
    }

    @SuppressWarnings("ReferenceEquality")
    private Result lease(ModelQueue queue, DeliveryCommand.Lease lease) {
        long millis = lease.leaseMillis() == 0 ? queue.setting(Setting.LEASE) : Math.max(0, lease.leaseMillis());
        List<Message> all = new ArrayList<>();
        List<Result> parts = fetch(
                queue,
                Math.min(lease.max(), freeLeases(queue)),
                lease.maxBytes(),
                lease.multiRun(),
                lease.forWorker()
                        ? 1
                        : millis == 0 || (lease.pipelining().isEnabled() && lease.epochMillis() > 0)
                                ? 0
                                : Integer.MAX_VALUE,
                lease.pipelining(),
                run -> {
                    for (Message message : run) {
                        queue.redelivered += message.entry > 0 && !message.released ? 1 : 0;
                        for (Message later : message.run) {
                            if (message.receiptValid
                                    && later.id > message.id
                                    && later.run == message.run
                                    && later.state != StoredState.LEASED) {
                                later.receiptValid = false;
                            }
                        }
                        message.released = false;
                        message.run = List.of();
                        message.state = StoredState.LEASED;
                        message.until = time + millis;
                        message.deliveries++;
                        message.entry = index;
                        message.receiptValid = true;
                        message.consumer = lease.consumer();
                        message.tracked = true;
                        message.firstDeliveredAt =
                                message.firstDeliveredAt == 0 ? lease.epochMillis() : message.firstDeliveredAt;
                    }
                    all.addAll(run);
                    Message first = run.get(0);
                    return new Result.Leased(
                            queue.uid,
                            first.id,
                            run.size(),
                            first.bodyQueue,
                            first.body,
                            first.deliveries,
                            index,
                            millis,
                            lease.epochMillis() == 0 ? 0 : first.firstDeliveredAt,
                            lease.forWorker() ? first.expirations : Result.Leased.NOT_REPORTED,
                            0,
                            LongJobModel.checkpoint(queue, first));
                });
        Map<List<String>, List<Message>> runs = new HashMap<>();
        for (Message message : all) {
            if (message.content.group() == null
                    ? lease.pipelining().sequential()
                    : lease.pipelining().isEnabled()) {
                message.run = runs.computeIfAbsent(
                        Arrays.asList(message.content.group(), message.tenant()), key -> new ArrayList<>());
                message.run.add(message);
            }
        }
        parts.replaceAll(part -> {
            var leased = (Result.Leased) part;
            List<Message> run = queue.messages.get(leased.firstId()).run;
            return leased.withOrder(leased.expirations(), run.isEmpty() ? 0 : run.get(run.size() - 1).id);
        });
        if (millis == 0) {
            all.forEach(message -> endNow(queue, message, queue.deadLetterQueue == null));
        }
        return parts.isEmpty() ? new Result.Leased(queue.uid, 0, 0, 0, 0, 0, 0, 0) : Result.Runs.of(parts);
    }

    private static Result.Settled settle(
            ModelQueue queue, long uid, List<Delivery> deliveries, Predicate<Delivery> rule) {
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
            queue.remove(delivery.id(), OutcomeKind.DONE);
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
        boolean releases = nack.nackType() == NackType.RELEASE;
        if (message == null) {
            Message gone = queue.messages.get(delivery.id());
            return gone != null
                    && gone.entry == delivery.entry()
                    && (rejects
                            ? gone.state == StoredState.REJECTED
                            : gone.state == StoredState.READY || gone.state == StoredState.DELAYED);
        }
        message.receiptValid = false;
        queue.failed += message.state == StoredState.LEASED && !releases && !message.cancelled ? 1 : 0;
        message.expirations = releases ? message.expirations : 0;
        if (nack.error() != null && !message.purged) {
            message.error = nack.error();
            message.errorBody = nextSecondaryBody(queue);
        }
        if (message.purged) {
            end(queue, message, false);
        } else if (rejects) {
            deadLetter(queue, message, StoredState.REJECTED);
        } else {
            if (releases) {
                uncount(message);
            }
            end(queue, message, !releases);
            if (message.state == StoredState.READY && nack.delayMillis() > 0) {
                message.state = StoredState.DELAYED;
                message.until = time + nack.delayMillis();
            }
        }
        return true;
    }

    private void rewrite(ModelQueue queue, Rewritten item) {
        Message message = queue.messages.get(item.id());
        if (message == null) {
            queue.outcomes.rewrite(item, () -> nextSecondaryBody(queue));
            return;
        }
        if (message.bodyQueue == item.bodyQueue() && message.body == item.body()) {
            message.body = nextSecondaryBody(queue);
            message.bodyQueue = queue.secondaryUid;
        } else if (message.progressBody == item.body() && queue.secondaryUid == item.bodyQueue()) {
            message.progressBody = nextSecondaryBody(queue);
        } else if (message.errorBody == item.body() && queue.secondaryUid == item.bodyQueue()) {
            message.errorBody = nextSecondaryBody(queue);
        }
    }
}
