package io.raftqueue.internal.engine.consensus;

import io.raftqueue.internal.engine.consensus.Scenarios.Proves;
import java.lang.reflect.Method;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.platform.commons.support.ReflectionSupport;

/**
 * A directed, step-by-step schedule for one defect in the tables of UPSTREAM-DEFECTS.md, or for one guarantee.
 *
 * @param row the row of the table
 * @param description the property that must hold
 * @param steps a method of {@link Scenarios} that throws if the property is violated
 */
record RaftScenario(String row, String description, Method steps) {
    static List<RaftScenario> all() {
        return Stream.of(
                        ReplicationScenarios.class,
                        DurabilityScenarios.class,
                        ElectionScenarios.class,
                        MembershipScenarios.class,
                        EngineScenarios.class)
                .flatMap(group -> Stream.of(group.getDeclaredMethods()))
                .filter(method -> method.isAnnotationPresent(Proves.class))
                .sorted(Comparator.comparing(Method::getName))
                .map(RaftScenario::of)
                .toList();
    }

    private static RaftScenario of(Method steps) {
        Proves proves = steps.getAnnotation(Proves.class);
        return new RaftScenario(proves.row(), proves.that(), steps);
    }

    /** Runs the scenario and returns its failure, or null. */
    String run(SimulatedEngine engine) {
        try {
            var scenarios = (Scenarios) ReflectionSupport.newInstance(steps.getDeclaringClass());
            scenarios.engine = engine;
            scenarios.start(3);
            ReflectionSupport.invokeMethod(steps, scenarios);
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
