package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.text.MessageSizes;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.ExtendExpiry;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.MoveDeadLetters;
import io.raftqueue.internal.model.command.PurgeTenant;
import io.raftqueue.internal.model.command.Redrive;
import io.raftqueue.internal.model.command.RedriveStep;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.ResultCodec;
import io.raftqueue.internal.model.command.Rewrite;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.protocol.CommandChecks;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Applies entries to a state, and checks what holds for any commands: no fetch exceeds its bytes, groups are leased in
 * order, the work of an entry is in proportion to what it names and changes, and the leader's own commands are small and
 * copy bodies faithfully. {@link RedriveInvariants}, {@link TenantInvariants}, {@link TopicInvariants} and
 * {@link OutcomeInvariants} add their own. It keeps every body, so
 * that the sizes are the real ones and not those that the state records.
 */
public final class StateInvariants {
    /** How often an entry may read a tracked message for each command, and each message that it names or changes. */
    private static final int READS_PER_MESSAGE = 12;

    private static final int MAX_OWN_MESSAGES = 1_000;
    private static final long MAX_OWN_BYTES = 1 << 20;
    private static final long MAX_REDRIVE_BYTES = 256 << 10;

    private record Location(long bodyQueue, long body) {}

    private record MessageId(long queueUid, long id) {}

    private record Fetched(MessageId message, Location location, long runEnd) {}

    private final QueueState state;
    private final Consumer<String> onViolation;
    private final RedriveInvariants redrives;
    private final TenantInvariants tenants;
    private final Map<Location, MessageBody> bodies = new HashMap<>();

    /** The encoded bytes that the log must still keep, by body queue. */
    private final Map<Long, Long> retained = new HashMap<>();

    /** The end of the run of each message's latest lease, or 0. */
    private final Map<MessageId, Long> runEnds = new HashMap<>();

    private final Set<MessageId> leasedBeforeLevel9 = new HashSet<>();

    public StateInvariants(QueueState state, Consumer<String> onViolation) {
        this.state = state;
        this.onViolation = onViolation;
        this.redrives = new RedriveInvariants(state, this, onViolation);
        this.tenants = new TenantInvariants(state, this, onViolation);
    }

    /** Returns the body that is or was at this location. */
    public @Nullable MessageBody body(long bodyQueue, long body) {
        return bodies.get(new Location(bodyQueue, body));
    }

    /** Returns the encoded bytes in a body queue from its oldest live body on, which the log cannot free. */
    public long retainedBytes(long bodyQueue) {
        return retained.getOrDefault(bodyQueue, 0L);
    }

    /** Returns the encoded bytes of the results that the sessions may cache: those of each member's last batches. */
    public long cachedResultBytes() {
        long bytes = 0;
        for (Session session : state.sessions().values()) {
            for (int age = 0; age < Session.MAX_CACHED_RESULTS; age++) {
                List<Result> results = session.resultsFor(session.lastSerial() - age);
                bytes += results == null ? 0 : ResultCodec.encode(results).length;
            }
        }
        return bytes;
    }

    /** Returns the number of redrives that completed after they had selected dead letters. */
    public int completedRedrives() {
        return redrives.completed;
    }

    /** Like {@link QueueState#apply}. */
    public BatchResult apply(long index, long time, CommandBatch batch, Changes changes) {
        List<Command> commands = batch.commands().stream().map(Command::unwrap).toList();
        List<ReplicatedQueueStats> before = state.allStats();
        redrives.before(commands);
        var topics = new TopicInvariants(before, onViolation);
        var outcomes = new OutcomeInvariants(state, before, onViolation);
        var recorder = new Recorder(batch.commands(), topics, outcomes, changes);
        long reads = -state.trackedReads();
        BatchResult outcome = state.apply(index, time, batch, recorder);
        reads += state.trackedReads();
        if (outcome instanceof BatchResult.Applied applied) {
            long allowedReads = READS_PER_MESSAGE * (1 + changedMessages(before));
            for (int i = 0; i < commands.size(); i++) {
                Command command = commands.get(i);
                List<Fetched> fetched = fetched(applied.results().get(i));
                allowedReads += READS_PER_MESSAGE * (1 + namedMessages(command) + fetched.size());
                allowedReads += READS_PER_MESSAGE * restOfRuns(command, fetched);
                allowedReads += READS_PER_MESSAGE * scannedMessages(command, before);
                allowedReads += READS_PER_MESSAGE * topics.copies(command);
                allowedReads += readsOfRejectedRun(command, fetched);
                checkOwnCommand(command);
                if (!(batch.commands().get(i) instanceof ClientCommand)) { // a retry repeats an earlier result
                    checkFetchBytes(command, fetched);
                    checkGroupOrder(command, fetched, commands);
                    fetched.forEach(
                            each -> tenants.onFetched(command, each.message().id(), bodies.get(each.location())));
                }
                for (Fetched each : fetched) {
                    runEnds.put(each.message(), each.runEnd());
                    if (state.level() < CommandCodec.LEVEL_9) {
                        leasedBeforeLevel9.add(each.message());
                    }
                    redrives.onFetched(command.queue(), each.message().id());
                }
            }
            require(
                    reads <= allowedReads,
                    "work: entry " + index + " read " + reads + " messages, not " + allowedReads);
            outcomes.after(commands);
            topics.after(batch.commands(), applied.results());
            redrives.after(commands, applied.results(), recorder.moved);
            tenants.after(commands, commands.stream().allMatch(StateInvariants::holdsMessages));
        }
        return outcome;
    }

    private void require(boolean invariant, String violation) {
        if (!invariant) {
            onViolation.accept(violation);
        }
    }

    private static List<Fetched> fetched(Result result) {
        List<Fetched> all = new ArrayList<>();
        for (Result part : result.parts()) {
            if (part instanceof Result.Leased run) {
                for (int i = 0; i < run.count(); i++) {
                    var location = new Location(run.bodyQueue(), run.firstBody() + i);
                    all.add(new Fetched(new MessageId(run.queueUid(), run.firstId() + i), location, run.runEnd()));
                }
            } else if (part instanceof Result.Taken run) {
                for (int i = 0; i < run.count(); i++) {
                    var location = new Location(run.bodyQueue(), run.firstBody() + i);
                    all.add(new Fetched(new MessageId(run.queueUid(), run.firstId() + i), location, 0));
                }
            }
        }
        return all;
    }

    /** Only a single message may exceed the limit. */
    private void checkFetchBytes(Command command, List<Fetched> fetched) {
        long maxBytes = command instanceof DeliveryCommand.Lease lease
                ? lease.maxBytes()
                : command instanceof Command.Take take ? take.maxBytes() : 0;
        if (maxBytes > 0 && fetched.size() > 1) {
            long bytes = fetched.stream()
                    .filter(each -> !hasEstimatedSize(each))
                    .mapToLong(each -> bodies.get(each.location()).size())
                    .sum();
            require(bytes <= maxBytes, "fetch: " + bytes + " bytes for " + command);
        }
    }

    /** Before level 9, a message without a group has only the average size of its bucket once it has been leased. */
    private boolean hasEstimatedSize(Fetched fetched) {
        return leasedBeforeLevel9.contains(fetched.message())
                && bodies.get(fetched.location()).group() == null;
    }

    /** A lease has the first messages of each of its groups, in order. Other commands may change them within the entry. */
    private void checkGroupOrder(Command command, List<Fetched> fetched, List<Command> entry) {
        Map<String, List<Long>> leased = new TreeMap<>();
        for (Fetched each : fetched) {
            String group = bodies.get(each.location()).group();
            if (group != null) {
                leased.computeIfAbsent(group, none -> new ArrayList<>())
                        .add(each.message().id());
            }
        }
        if (leased.isEmpty() || !entry.stream().allMatch(StateInvariants::holdsMessages)) {
            return;
        }
        Map<String, List<Long>> waiting = new HashMap<>();
        for (StoredMessage message :
                state.messages(command.queue(), EnumSet.allOf(StoredState.class), 0, Integer.MAX_VALUE)) {
            if (!message.state().isDead()) {
                waiting.computeIfAbsent(
                                body(message.bodyQueue(), message.body()).group(), none -> new ArrayList<>())
                        .add(message.id());
            }
        }
        leased.forEach((group, ids) -> require(
                waiting.get(group).subList(0, ids.size()).equals(ids),
                "group order: " + ids + " of group " + group + " were leased from " + waiting.get(group)));
    }

    private static boolean holdsMessages(Command command) {
        return command instanceof SendingCommand.SendEach
                || (command instanceof DeliveryCommand.Lease lease
                        && lease.leaseMillis() != DeliveryCommand.Lease.INSTANT);
    }

    /** Returns a lower bound on the number of messages that the entry has moved from one state to another. */
    private long changedMessages(List<ReplicatedQueueStats> before) {
        long changed = 0;
        for (ReplicatedQueueStats old : before) {
            ReplicatedQueueStats now = state.stats(old.name());
            changed += now == null
                    ? old.totalMessages()
                    : LongStream.of(
                                    now.depth() - old.depth(),
                                    now.deliveries().leased() - old.deliveries().leased(),
                                    now.deliveries().delayed()
                                            - old.deliveries().delayed(),
                                    now.deliveries().dead() - old.deliveries().dead())
                            .map(Math::abs)
                            .max()
                            .orElseThrow();
        }
        return changed;
    }

    /** The purge of a tenant looks at each lease of its queue, and a step of an extension at the next messages. */
    private static long scannedMessages(Command command, List<ReplicatedQueueStats> before) {
        return before.stream()
                .filter(queue -> queue.name().equals(command.queue()))
                .mapToLong(queue -> command instanceof PurgeTenant
                        ? queue.deliveries().leased()
                        : command instanceof ExtendExpiry ? queue.totalMessages() : 0)
                .sum();
    }

    /**
     * A fetch reads the next run before it finds that its delivery count differs. That ends the fetch, so it happens once. A
     * pipelined lease reads the run in doubling steps.
     */
    private long readsOfRejectedRun(Command command, List<Fetched> fetched) {
        ReplicatedQueueStats queue = fetched.isEmpty() ? null : state.stats(command.queue());
        return queue == null || !queue.deliveries().headTracked()
                ? 0
                : 3 * Math.min(queue.depth(), CommandChecks.maxFetchMessages(command) - fetched.size());
    }

    private static long namedMessages(Command command) {
        if (command instanceof DeliveryCommand.SettleCommand settle) {
            return (long) settle.deliveries().size() + command.bodies();
        }
        return command instanceof RedriveStep step ? step.selected().size() : command.bodies();
    }

    /**
     * Returns the number of later messages in the runs of those that are returned or redelivered. Their deliveries end too,
     * although their state may stay the same.
     */
    private long restOfRuns(Command command, List<Fetched> fetched) {
        Stream<MessageId> returned = command instanceof DeliveryCommand.Nack nack
                ? nack.deliveries().stream().map(each -> new MessageId(nack.queueUid(), each.id()))
                : fetched.stream().map(Fetched::message);
        Map<MessageId, Long> firstByRun = returned.filter(message -> runEnds.getOrDefault(message, 0L) > message.id())
                .collect(Collectors.toMap(this::endOfRun, MessageId::id, Math::min));
        return firstByRun.isEmpty()
                ? 0
                : runEnds.keySet().stream()
                        .filter(message -> message.id() > firstByRun.getOrDefault(endOfRun(message), Long.MAX_VALUE))
                        .count();
    }

    private MessageId endOfRun(MessageId message) {
        return new MessageId(message.queueUid(), runEnds.get(message));
    }

    /** The cleaner, the mover of dead letters and redrives share the log with senders, so each command is small. */
    private void checkOwnCommand(Command command) {
        List<Rewritten> copies = copies(command);
        long logBytes = 0;
        for (Rewritten copy : copies) {
            MessageBody original = body(copy.bodyQueue(), copy.body());
            require(logBytes < MAX_OWN_BYTES, "size: " + command.tag() + " continues after " + logBytes + " bytes");
            require(
                    original != null
                            && (command instanceof Rewrite
                                    ? original.equals(copy.content())
                                    : Redrive.withoutHistory(original).equals(Redrive.withoutHistory(copy.content()))),
                    "body: " + command.tag() + " changes message " + copy.id());
            logBytes += original == null ? 0 : MessageCodec.encodedSize(original);
        }
        require(copies.size() <= MAX_OWN_MESSAGES, "size: " + command.tag() + " has " + copies.size() + " bodies");
        if (command instanceof RedriveStep step) {
            require(step.examined() <= MAX_OWN_MESSAGES, "size: a redrive examines " + step.examined() + " at once");
            long bytes = copies.stream().mapToLong(copy -> size(copy.content())).sum();
            require(copies.size() == 1 || bytes <= MAX_REDRIVE_BYTES, "size: a redrive moves " + bytes + " bytes");
        }
    }

    static long size(MessageBody body) {
        return body.size() + MessageSizes.headerBytes(body.contentType(), body.headers());
    }

    private static List<Rewritten> copies(Command command) {
        if (command instanceof Rewrite rewrite) {
            return rewrite.rewritten();
        } else if (command instanceof MoveDeadLetters move) {
            return move.moved();
        }
        return command instanceof RedriveStep step ? step.moved() : List.of();
    }

    /** A message that a command of the leader has stored again. */
    record Moved(Command command, long id) {}

    /** Follows the bodies of one entry, and forwards the changes. */
    private final class Recorder implements Changes {
        private record Slot(Command command, int number, MessageBody body) {}

        final List<Moved> moved = new ArrayList<>();
        private final List<Slot> slots;
        private final TopicInvariants topics;
        private final OutcomeInvariants outcomes;
        private final Changes next;

        Recorder(List<Command> commands, TopicInvariants topics, OutcomeInvariants outcomes, Changes next) {
            this.outcomes = outcomes;
            this.topics = topics;
            this.slots = commands.stream()
                    .flatMap(command -> IntStream.range(0, command.bodies())
                            .mapToObj(i -> new Slot(command.unwrap(), i, command.body(i))))
                    .toList();
            this.next = next;
        }

        @Override
        public void stored(long bodyQueue, long firstBody, int count, long index, int firstSlot) {
            for (int i = 0; i < count; i++) {
                Slot slot = slots.get(firstSlot + i);
                MessageBody body = slot.body();
                bodies.put(new Location(bodyQueue, firstBody + i), body);
                tenants.onStored(body);
                topics.onStored(bodyQueue, firstSlot + i);
                retained.merge(bodyQueue, (long) MessageCodec.encodedSize(body), Long::sum);
                List<Rewritten> copies = copies(slot.command());
                if (!copies.isEmpty()) {
                    moved.add(
                            new Moved(slot.command(), copies.get(slot.number()).id()));
                }
            }
            next.stored(bodyQueue, firstBody, count, index, firstSlot);
        }

        @Override
        public void removed(long bodyQueue, long firstBody, long count) {
            for (long body = firstBody; body < firstBody + count; body++) {
                retained.merge(bodyQueue, (long) -MessageCodec.encodedSize(body(bodyQueue, body)), Long::sum);
            }
            next.removed(bodyQueue, firstBody, count);
        }

        @Override
        public void queueDropped(long queueUid, String queue) {
            outcomes.onEnded(queue, 0, Long.MAX_VALUE);
            next.queueDropped(queueUid, queue);
        }

        @Override
        public void ended(String queue, long fromId, long toId) {
            outcomes.onEnded(queue, fromId, toId);
            next.ended(queue, fromId, toId);
        }

        @Override
        public void bodiesDropped(long bodyQueue) {
            next.bodiesDropped(bodyQueue);
        }

        @Override
        public void configured(Command.Configure command, ReplicatedQueueStats.Settings previous) {
            next.configured(command, previous);
        }

        @Override
        public void secret(long secret) {
            next.secret(secret);
        }

        @Override
        public void stats(ReplicatedQueueStats stats) {
            next.stats(stats);
        }
    }
}
