package io.raftqueue.internal.replica;

import io.raftqueue.internal.consensus.Entry;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.CommandBatch;
import io.raftqueue.internal.queue.CommandCodec;
import io.raftqueue.internal.queue.Outcome;
import io.raftqueue.internal.queue.QueueState;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.replica.call.ClientSession;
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

/**
 * The entries that any member committed, which must be the same for all (state machine safety), and what they come to on
 * a state beside the members': the truth about calls whose callers never heard.
 */
final class CommittedHistory {
    /** A take that found something. */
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
    /** Of messages that {@link LoadClients} sent. */
    private final Set<Long> numbers = new HashSet<>();

    /** One state of so many is compared: what differs once differs for long. */
    private static final int COMPARED = 4;

    private boolean ended;
    int configurations;

    /** Told of each entry that was applied and what its commands came to. */
    interface Witness {
        void applied(long index, long time, CommandBatch batch, List<Result> results);

        /** The calendar went on without a leader, and leases did not. */
        default void noLeaderFor(long millis) {}
    }

    Witness witness = (index, time, batch, results) -> {};

    CommittedHistory(SimulatedNodes nodes) {
        this.nodes = nodes;
    }

    /** Nothing is compared from here on. */
    void end() {
        ended = true;
        entries.clear();
    }

    /** What this member committed since last time. */
    void compare(SimulatedMember m) {
        if (ended) {
            return;
        }
        long upTo = m.core.consensus.commitIndex();
        for (long i = m.compared + 1; i <= upTo; i++) {
            Entry e = m.core.log.entry(i);
            if (e == null) {
                if (i > m.core.log.snapshotIndex()) {
                    nodes.wrong("commit: " + m.name + " commits " + i + ", which is not in its log");
                } else {
                    nodes.happened.add(Happening.SNAPSHOT_INSTALL);
                    m.installedAt = nodes.now;
                }
            } else if (i == entries.size() + 1) {
                entries.add(e);
                apply(e);
            } else if (i > entries.size()) {
                nodes.wrong("commit: " + m.name + " commits " + i + " beyond " + entries.size());
            } else if (entries.get((int) i - 1).term() != e.term()
                    || !Arrays.equals(entries.get((int) i - 1).payload(), e.payload())) {
                nodes.wrong("state machine safety: " + m.name + " commits " + i + " of term " + e.term()
                        + ", others committed it of term "
                        + entries.get((int) i - 1).term());
            }
        }
        m.compared = Math.max(m.compared, upTo);
        long applied = m.core.state().appliedIndex();
        if (applied != m.comparedState && applied > 0 && applied % COMPARED == 0 && applied <= entries.size()) {
            m.comparedState = applied;
            if (m.core.state().hash() != hashes.get((int) applied / COMPARED - 1)) {
                nodes.wrong("state: that of " + m.name + " at " + applied + " differs from what the log comes to");
            }
        }
    }

    private void apply(Entry e) {
        if (e.internal()) {
            long before = state.calendarAhead();
            configurations += Applier.applyInternal(e, state) == null ? 0 : 1;
            witness.noLeaderFor(state.calendarAhead() - before);
        } else {
            CommandBatch batch = CommandCodec.decode(e.payload());
            Outcome outcome = state.apply(e.index(), e.time(), batch, io.raftqueue.internal.queue.Changes.NONE);
            if (outcome instanceof Outcome.Applied applied) {
                witness.applied(e.index(), state.time(), batch, applied.results());
                for (int i = 0; i < batch.commands().size(); i++) {
                    note(
                            e.index(),
                            batch,
                            batch.commands().get(i),
                            applied.results().get(i));
                }
            }
        }
        if (e.index() % COMPARED == 0) {
            hashes.add(state.hash());
        }
    }

    private void note(long index, CommandBatch batch, Command command, Result result) {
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
                nodes.wrong("applied twice: " + value + " became message " + before + " and " + sent.firstId());
            }
        } else if (command instanceof Command.Take && result instanceof Result.Taken taken && taken.count() > 0) {
            takesOf.computeIfAbsent(
                            new Session(batch.node(), ClientSession.life(batch.epoch())), s -> new ArrayList<>())
                    .add(new Taken(queue, taken.firstId()));
            indexOfTake.put(new Taken(queue, taken.firstId()), index);
        }
    }

    /** Committed without anybody's doubt: how many. */
    int size() {
        return entries.size();
    }

    long termAt(long index) {
        return entries.get((int) index - 1).term();
    }

    /** Whether that message of a {@link LoadClients} was stored. */
    boolean hasNumber(long number) {
        return numbers.contains(number);
    }

    /** The message that a send came to; null when it was never applied. */
    Long idOf(long value) {
        return idOfValue.get(value);
    }

    /** What that message carries; null when no such was sent. */
    Long valueOf(int queue, long id) {
        return valueOf.get(new Taken(queue, id));
    }

    /** Where the log has that send; 0 when it has not. */
    long indexOfSend(long value) {
        return indexOfSend.getOrDefault(value, 0L);
    }

    /** Where the log has the take of that message; 0 when it has not. */
    long indexOfTake(Taken taken) {
        return indexOfTake.getOrDefault(taken, 0L);
    }

    /** Is told what the takes of one life of one directory removed, in order. */
    interface SessionReader {
        void read(UUID node, long start, List<Taken> removed);
    }

    void eachSession(SessionReader reader) {
        takesOf.forEach((session, removed) -> reader.read(session.node(), session.start(), removed));
    }
}
