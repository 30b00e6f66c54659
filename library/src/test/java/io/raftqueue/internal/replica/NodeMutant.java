package io.raftqueue.internal.replica;

import io.raftqueue.internal.consensus.Mutant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A cluster with one fix disabled, or with a corrupted history passed to the checkers. A campaign must detect it.
 *
 * @param row the row in the tables of jgroups-raft.md, or the topic
 * @param consensusMutant the equivalent consensus-only mutant, whose scenarios also detect it, or null if there is none
 */
record NodeMutant(String name, String row, @Nullable Mutant twin, Consumer<SimulatedNodes> change) {
    static List<NodeMutant> all() {
        List<NodeMutant> all = new ArrayList<>();
        for (Mutant m : Mutant.values()) {
            if (m.isRule()) {
                all.add(new NodeMutant(m.name(), m.row, m, nodes -> nodes.rulebook = m::consensus));
            }
        }
        all.add(new NodeMutant(
                "KNOWS_MEMBERS_BY_NAME_ONLY",
                "E13",
                Mutant.KNOWS_MEMBERS_BY_NAME_ONLY,
                nodes -> nodes.identityByName = true));
        all.add(new NodeMutant("SESSIONS_OFF", "sessions", Mutant.SESSIONS_OFF, nodes -> nodes.sessions = false));
        all.add(new NodeMutant("KEEPS_THE_WHOLE_LOG", "resources", null, nodes -> {
            nodes.logOptions = nodes.logOptions.withRetainedBytes(Long.MAX_VALUE);
            nodes.interferes = m -> m.core.log.keepFrom(0);
        }));
        all.add(new NodeMutant(
                "CALLERS_KEEP_WHAT_THEY_PUT_BACK",
                "the checker",
                null,
                nodes -> nodes.others.keepsWhatItPutsBack = true));
        all.add(lie("LAST_IN_FIRST_OUT", Mutant.LAST_IN_FIRST_OUT, NodeMutant::backwards));
        all.add(lie("ONE_LOST", null, outs -> outs.remove(outs.size() / 2)));
        all.add(lie("ONE_DOUBLED", null, NodeMutant::doubled));
        all.add(lie("TWO_SWAPPED", null, NodeMutant::swapped));
        return all;
    }

    static NodeMutant of(String name) {
        return all().stream().filter(m -> m.name().equals(name)).findFirst().orElseThrow();
    }

    private static NodeMutant lie(String name, @Nullable Mutant twin, Consumer<List<NodeClients.Out>> lie) {
        return new NodeMutant(
                name,
                "the checker",
                twin,
                nodes -> nodes.planted = outs -> {
                    List<NodeClients.Out> told = new ArrayList<>(outs);
                    if (told.size() > 2) {
                        lie.accept(told);
                    }
                    return told;
                });
    }

    /** Reverses the order of the taken messages in each queue. */
    private static void backwards(List<NodeClients.Out> outs) {
        List<NodeClients.Out> first = List.copyOf(outs);
        for (int queue = 0; queue < NodeClients.QUEUES.size(); queue++) {
            int of = queue;
            List<Long> values = first.stream()
                    .filter(o -> o.queue() == of)
                    .map(NodeClients.Out::value)
                    .toList();
            int at = values.size();
            for (int i = 0; i < first.size(); i++) {
                if (first.get(i).queue() == queue) {
                    outs.set(i, withValue(first.get(i), values.get(--at)));
                }
            }
        }
    }

    private static void doubled(List<NodeClients.Out> outs) {
        NodeClients.Out o = outs.get(outs.size() / 2);
        outs.add(new NodeClients.Out(o.queue(), o.value(), Long.MAX_VALUE - 1, Long.MAX_VALUE));
    }

    /** Swaps the messages of the first two non-overlapping takes from one queue. */
    private static void swapped(List<NodeClients.Out> outs) {
        for (int i = 0; i < outs.size(); i++) {
            for (int j = i + 1; j < outs.size(); j++) {
                NodeClients.Out a = outs.get(i);
                NodeClients.Out b = outs.get(j);
                if (a.queue() == b.queue() && a.returned() < b.called()) {
                    outs.set(i, withValue(a, b.value()));
                    outs.set(j, withValue(b, a.value()));
                    return;
                }
            }
        }
    }

    private static NodeClients.Out withValue(NodeClients.Out o, long value) {
        return new NodeClients.Out(o.queue(), value, o.called(), o.returned());
    }

    /**
     * Creates a schedule in which a member that stops itself is not a violation. The others continue and are checked.
     */
    NodeSchedule schedule(long seed) {
        NodeSchedule s = new NodeSchedule(seed, 3);
        s.nodes.survivesStops = true;
        change.accept(s.nodes);
        return s;
    }

    /** Runs a campaign until a check fails, for at most {@code maxSchedules} schedules. */
    NodeCampaign campaign(long firstSeed, int most) {
        return NodeCampaign.run(firstSeed, most, NodeSchedule.Outcome::unsafe, this::schedule);
    }

    @Override
    public String toString() {
        return name;
    }
}
