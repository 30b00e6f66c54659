package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.Mutant;
import io.raftqueue.mutants.MutatedLibrary;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A cluster with one fix disabled, or with a corrupted history passed to the checkers. A campaign must detect it.
 *
 * @param row the row in the tables of UPSTREAM-DEFECTS.md, or the topic
 * @param consensusMutant the equivalent consensus-only mutant, whose scenarios also detect it, or null if there is none
 */
record NodeMutant(String name, String row, @Nullable Mutant consensusMutant, Consumer<SimulatedNodes> change) {
    static List<NodeMutant> all() {
        List<NodeMutant> all = new ArrayList<>();
        for (Mutant m : Mutant.values()) {
            if (m.isRule()) {
                all.add(new NodeMutant(m.name(), m.row, m, nodes -> nodes.engines = m.engine()));
            }
        }
        all.add(new NodeMutant(
                "KNOWS_MEMBERS_BY_NAME_ONLY",
                "E13",
                Mutant.KNOWS_MEMBERS_BY_NAME_ONLY,
                nodes -> nodes.identityByName = true));
        all.add(new NodeMutant("SESSIONS_OFF", "sessions", Mutant.SESSIONS_OFF, nodes -> nodes.sessions = false));
        all.add(new NodeMutant("KEEPS_THE_WHOLE_LOG", "resources", null, NodeMutant::keepWholeLog));
        all.add(new NodeMutant(
                "CALLERS_KEEP_WHAT_THEY_PUT_BACK",
                "the checker",
                null,
                nodes -> nodes.loadClients.keepsReturnedMessages = true));
        all.add(corruptHistory("LAST_IN_FIRST_OUT", Mutant.LAST_IN_FIRST_OUT, NodeMutant::reverse));
        all.add(corruptHistory("ONE_LOST", null, takenMessages -> takenMessages.remove(takenMessages.size() / 2)));
        all.add(corruptHistory("ONE_DOUBLED", null, NodeMutant::duplicateOne));
        all.add(corruptHistory("TWO_SWAPPED", null, NodeMutant::swapTwo));
        return all;
    }

    static NodeMutant of(String name) {
        return all().stream().filter(m -> m.name().equals(name)).findFirst().orElseThrow();
    }

    static void keepWholeLog(SimulatedNodes nodes) {
        nodes.logOptions = nodes.logOptions.withRetainedBytes(Long.MAX_VALUE);
        nodes.onTick = m -> m.core.log.retainFrom(0);
    }

    private static NodeMutant corruptHistory(
            String name, @Nullable Mutant consensusMutant, Consumer<List<NodeClients.TakenMessage>> corruption) {
        return new NodeMutant(
                name,
                "the checker",
                consensusMutant,
                nodes -> nodes.historyMutation = takenMessages -> {
                    List<NodeClients.TakenMessage> reported = new ArrayList<>(takenMessages);
                    if (reported.size() > 2) {
                        corruption.accept(reported);
                    }
                    return reported;
                });
    }

    /** Reverses the order of the taken messages in each queue. */
    private static void reverse(List<NodeClients.TakenMessage> takenMessages) {
        List<NodeClients.TakenMessage> first = List.copyOf(takenMessages);
        for (int queue = 0; queue < NodeClients.QUEUES.size(); queue++) {
            int of = queue;
            List<Long> values = first.stream()
                    .filter(o -> o.queue() == of)
                    .map(NodeClients.TakenMessage::value)
                    .toList();
            int at = values.size();
            for (int i = 0; i < first.size(); i++) {
                if (first.get(i).queue() == queue) {
                    takenMessages.set(i, withValue(first.get(i), values.get(--at)));
                }
            }
        }
    }

    private static void duplicateOne(List<NodeClients.TakenMessage> takenMessages) {
        NodeClients.TakenMessage o = takenMessages.get(takenMessages.size() / 2);
        takenMessages.add(new NodeClients.TakenMessage(o.queue(), o.value(), Long.MAX_VALUE - 1, Long.MAX_VALUE));
    }

    /** Swaps the messages of the first two non-overlapping takes from one queue. */
    private static void swapTwo(List<NodeClients.TakenMessage> takenMessages) {
        for (int i = 0; i < takenMessages.size(); i++) {
            for (int j = i + 1; j < takenMessages.size(); j++) {
                NodeClients.TakenMessage a = takenMessages.get(i);
                NodeClients.TakenMessage b = takenMessages.get(j);
                if (a.queue() == b.queue() && a.returned() < b.called()) {
                    takenMessages.set(i, withValue(a, b.value()));
                    takenMessages.set(j, withValue(b, a.value()));
                    return;
                }
            }
        }
    }

    private static NodeClients.TakenMessage withValue(NodeClients.TakenMessage o, long value) {
        return new NodeClients.TakenMessage(o.queue(), value, o.called(), o.returned());
    }

    /** Calls a static method of a test with this mutant's name, in a library that has this mutant's source changes. */
    @Nullable
    Object call(Class<?> test, String method) throws IOException, ReflectiveOperationException {
        boolean changesSource = consensusMutant != null && consensusMutant.isRule();
        try (MutatedLibrary library = MutatedLibrary.with(changesSource ? consensusMutant.changes : List.of())) {
            return library.call(test, method, name);
        }
    }

    /**
     * Creates a schedule in which a member that stops itself is not a violation. The others continue and are checked.
     */
    NodeSchedule schedule(long seed) {
        NodeSchedule s = new NodeSchedule(seed);
        s.nodes.toleratesStops = true;
        change.accept(s.nodes);
        return s;
    }

    /** Runs a campaign until a check fails, for at most {@code maxSchedules} schedules. Use it within {@link #call}. */
    NodeCampaign campaign(long firstSeed, int maxSchedules) {
        return NodeCampaign.run(firstSeed, maxSchedules, 1, NodeSchedule.Outcome::unsafe, this::schedule);
    }

    @Override
    public String toString() {
        return name;
    }
}
