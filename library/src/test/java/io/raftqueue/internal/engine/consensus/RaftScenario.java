package io.raftqueue.internal.engine.consensus;

import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A directed, step-by-step schedule for one defect in the tables of UPSTREAM-DEFECTS.md, or for one guarantee.
 *
 * @param row the row of the table
 * @param description the property that must hold
 * @param steps runs the scenario with the given engine, and throws if the property is violated
 */
record RaftScenario(String row, String description, Consumer<SimulatedEngine> steps) {
    static List<RaftScenario> all() {
        return Stream.of(
                        ReplicationScenarios.ALL,
                        DurabilityScenarios.ALL,
                        ElectionScenarios.ALL,
                        MembershipScenarios.ALL,
                        EngineScenarios.ALL)
                .flatMap(List::stream)
                .toList();
    }

    /** Runs the scenario and returns its failure, or null. */
    String run(SimulatedEngine engine) {
        try {
            steps.accept(engine);
            return null;
        } catch (AssertionError | IllegalStateException e) {
            String first = String.valueOf(e.getMessage()).strip().replaceAll("\\s+", " ");
            return first.length() > 160 ? first.substring(0, 160) + "…" : first;
        }
    }

    @Override
    public String toString() {
        return row + ": " + description;
    }
}
