package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.queue.BatchResult;
import io.raftqueue.internal.engine.queue.Changes;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.engine.queue.StateInvariants;
import io.raftqueue.internal.engine.replica.call.ClientSession;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Records the entries that any member committed, which must be identical on all members (State Machine Safety), and
 * applies them to a reference state machine. That state is the ground truth for calls whose outcome the caller never
 * learned.
 */
final class CommittedHistory {
    /** A take that returned a message. */
    record Taken(int queue, long id) {}

    private record Session(UUID node, long start) {}

    private final SimulatedNodes nodes;
    private final List<Entry> entries = new ArrayList<>();
    private final List<Long> hashes = new ArrayList<>();
    private final QueueState state = new QueueState();
    private final Map<Long, Long> indexOfSend = new HashMap<>();
    private final Map<Taken, Long> indexOfTake = new HashMap<>();
    private final Map<Taken, Long> valueOf = new HashMap<>();
    private final Map<Long, Long> idOfValue = new HashMap<>();
    private final Map<Session, List<Taken>> takesOf = new LinkedHashMap<>();
    /** The numbers of the messages that {@link LoadClients} sent. */
    private final Set<Long> numbers = new HashSet<>();

    /** State hashes are compared only at every nth index, because a divergence persists. */
    private static final int COMPARE_INTERVAL = 4;

    private boolean ended;
    int configurations;

    /** The newest committed configuration, and its index. */
    Configuration configuration;

    long configurationIndex;

    /** The configuration that the newest committed one has replaced. */
    Configuration previousConfiguration;

    /** Notified of each applied entry and the results of its commands. */
    interface ApplyListener {
        void applied(long index, long time, CommandBatch batch, List<Result> results);

        /** Called when the cluster wall clock advanced without a leader, while leases were paused. */
        default void noLeaderFor(long millis) {}
    }

    /** Notified of each command of an applied entry. */
    interface CommandListener extends ApplyListener {
        void applied(long time, Command command, Result result);

        @Override
        default void applied(long index, long time, CommandBatch batch, List<Result> results) {
            for (int i = 0; i < results.size(); i++) {
                applied(time, batch.commands().get(i), results.get(i));
            }
        }
    }

    final List<ApplyListener> listeners = new ArrayList<>();

    /** Checks each entry, or null. It keeps every body, which a schedule under load cannot afford. */
    StateInvariants invariants;

    private LiveBodies live;

    CommittedHistory(SimulatedNodes nodes) {
        this.nodes = nodes;
    }

    /** Call it before the first entry is committed. Returns the bodies that the reference state will need. */
    LiveBodies checkInvariants() {
        invariants = new StateInvariants(state, nodes::reportViolation);
        live = new LiveBodies(invariants);
        return live;
    }

    /** Stops all further comparisons. */
    void end() {
        ended = true;
        entries.clear();
    }

    /** Checks the entries that the member has committed since the last call. */
    void compare(SimulatedMember m) {
        if (ended) {
            return;
        }
        long upTo = m.core.consensus.commitIndex();
        for (long i = m.compared + 1; i <= upTo; i++) {
            Entry e = m.core.log.entry(i);
            if (e == null) {
                if (i > m.core.log.snapshotIndex()) {
                    nodes.reportViolation("commit: " + m.name + " commits " + i + ", which is not in its log");
                } else {
                    nodes.coverage.add(CoverageEvent.SNAPSHOT_INSTALL);
                    m.installedAt = nodes.now;
                }
            } else if (i == entries.size() + 1) {
                entries.add(e);
                apply(e);
            } else if (i > entries.size()) {
                nodes.reportViolation("commit: " + m.name + " commits " + i + " beyond " + entries.size());
            } else if (entries.get((int) i - 1).term() != e.term()
                    || !Arrays.equals(entries.get((int) i - 1).payload(), e.payload())) {
                nodes.reportViolation("state machine safety: " + m.name + " commits " + i + " of term " + e.term()
                        + ", others committed it of term "
                        + entries.get((int) i - 1).term());
            }
        }
        m.compared = Math.max(m.compared, upTo);
        long applied = m.core.state().appliedIndex();
        if (applied != m.comparedState && applied > 0 && applied % COMPARE_INTERVAL == 0 && applied <= entries.size()) {
            m.comparedState = applied;
            if (m.core.state().hash() != hashes.get((int) applied / COMPARE_INTERVAL - 1)) {
                nodes.reportViolation(
                        "state: that of " + m.name + " at " + applied + " differs from the reference state");
            }
        }
    }

    private void apply(Entry e) {
        if (e.internal()) {
            long before = state.wallClockOffset();
            Configuration next = Applier.applyInternal(e, state);
            if (next != null) {
                configurations++;
                previousConfiguration = configuration;
                configuration = next;
                configurationIndex = e.index();
            }
            listeners.forEach(listener -> listener.noLeaderFor(state.wallClockOffset() - before));
        } else {
            CommandBatch batch = CommandCodec.decode(e.payload());
            BatchResult outcome = invariants == null
                    ? state.apply(e.index(), e.time(), batch, Changes.NONE)
                    : invariants.apply(e.index(), e.time(), batch, live);
            if (live != null) {
                live.onEntryApplied();
            }
            if (outcome instanceof BatchResult.Applied applied) {
                nodes.log(() -> "entry " + e.index() + " is committed: " + describe(batch, applied.results()));
                listeners.forEach(listener -> listener.applied(e.index(), state.time(), batch, applied.results()));
                for (int i = 0; i < batch.commands().size(); i++) {
                    recordResult(
                            e.index(),
                            batch,
                            batch.commands().get(i),
                            applied.results().get(i));
                }
            }
        }
        if (e.index() % COMPARE_INTERVAL == 0) {
            hashes.add(state.hash());
        }
    }

    private static String describe(CommandBatch batch, List<Result> results) {
        return IntStream.range(0, results.size())
                .mapToObj(i -> batch.commands().get(i).tag() + " "
                        + batch.commands().get(i).queue() + " " + results.get(i))
                .collect(Collectors.joining("; "));
    }

    private void recordResult(long index, CommandBatch batch, Command command, Result result) {
        int queue = NodeClients.QUEUES.indexOf(command.queue());
        if (queue < 0) {
            for (int i = 0; result instanceof Result.Sent && i < command.bodies(); i++) {
                numbers.add(command.body(i).sentAtMillis());
            }
            return;
        }
        if (command instanceof Command.Send send && result instanceof Result.Sent sent) {
            long value = ByteBuffer.wrap(send.message().payload()).getLong();
            valueOf.put(new Taken(queue, sent.firstId()), value);
            indexOfSend.putIfAbsent(value, index);
            Long before = idOfValue.putIfAbsent(value, sent.firstId());
            if (before != null) {
                nodes.reportViolation(
                        "applied twice: " + value + " became message " + before + " and " + sent.firstId());
            }
        } else if (command instanceof Command.Take && result instanceof Result.Taken taken && taken.count() > 0) {
            takesOf.computeIfAbsent(
                            new Session(batch.node(), ClientSession.nonce(batch.epoch())), s -> new ArrayList<>())
                    .add(new Taken(queue, taken.firstId()));
            indexOfTake.put(new Taken(queue, taken.firstId()), index);
        }
    }

    /** Returns the number of committed entries. */
    int size() {
        return entries.size();
    }

    @Nullable
    ReplicatedQueueStats stats(String queue) {
        return state.stats(queue);
    }

    /** Returns the ready messages of a queue in the reference state. */
    long depth(String queue) {
        ReplicatedQueueStats stats = state.stats(queue);
        return stats == null ? 0 : stats.depth();
    }

    /** Returns the cluster time of the reference state. */
    long time() {
        return state.time();
    }

    long termAt(long index) {
        return entries.get((int) index - 1).term();
    }

    /** Returns whether the {@link LoadClients} message with this number was stored. */
    boolean hasNumber(long number) {
        return numbers.contains(number);
    }

    /** Returns the ID of the message that a send created, or null if the send was never applied. */
    Long idOf(long value) {
        return idOfValue.get(value);
    }

    /** Returns the value in the message, or null if no such message was sent. */
    Long valueOf(int queue, long id) {
        return valueOf.get(new Taken(queue, id));
    }

    /** Returns the log index of the send, or 0 if it is not in the log. */
    long indexOfSend(long value) {
        return indexOfSend.getOrDefault(value, 0L);
    }

    /** Returns the log index of the take that removed the message, or 0 if there is none. */
    long indexOfTake(Taken taken) {
        return indexOfTake.getOrDefault(taken, 0L);
    }

    /** Receives, in order, the messages taken through one data directory between two restarts. */
    interface SessionReader {
        void read(UUID node, long start, List<Taken> removed);
    }

    void forEachSession(SessionReader reader) {
        takesOf.forEach((session, removed) -> reader.read(session.node(), session.start(), removed));
    }
}
