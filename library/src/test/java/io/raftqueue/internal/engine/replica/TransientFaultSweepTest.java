package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.disk.ReadFaults.Kind;
import io.raftqueue.internal.engine.log.disk.ReadFaults.Operation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Injects each kind of transient fault at the opens, reads, sizes and listings of an activity. After the fault has ended, and after a
 * restart, a snapshot and a compaction, every member must have every confirmed message.
 */
@Tag("deterministic")
class TransientFaultSweepTest {
    /** Each has a class that must appear in the stack of some operation. */
    enum Activity {
        START("LogRecovery"),
        VERIFICATION("LogVerifier"),
        SNAPSHOT("SnapshotStore"),
        COMPACTION("Compaction"),
        REPAIR("BodyRepair"),
        TRANSFER("IncomingSnapshot");

        final String performer;

        Activity(String performer) {
            this.performer = performer;
        }
    }

    /** The members that have the fault. If all have it, no repair can hide a loss. */
    enum Scope {
        SINGLE_NODE,
        LEADER,
        FOLLOWER,
        ALL_MEMBERS
    }

    /** @param stack the methods of the log that have led to the operation, innermost first */
    private record Fault(Kind kind, int number, Operation operation, String file, List<String> stack) {
        String fileType() {
            return file.replaceAll("[0-9]", "");
        }

        @Override
        public String toString() {
            return kind + " at operation " + number + ", " + operation + " " + file + " in "
                    + stack.subList(0, Math.min(3, stack.size()));
        }
    }

    @AutoClose
    final SuppressedLogging silence = new SuppressedLogging();

    static Stream<Arguments> sweeps() {
        String selected = System.getProperty("sweep.only", "");
        return Stream.of(Activity.values())
                .flatMap(activity -> Stream.of(Scope.values())
                        .filter(scope -> activity != Activity.TRANSFER || scope != Scope.SINGLE_NODE)
                        .filter(scope -> (activity + " " + scope).matches(".*(" + selected + ").*"))
                        .map(scope -> Arguments.of(activity, scope)));
    }

    static Stream<Arguments> shortSweeps() {
        return Stream.of(
                Arguments.of(Activity.START, Scope.ALL_MEMBERS),
                Arguments.of(Activity.VERIFICATION, Scope.SINGLE_NODE),
                Arguments.of(Activity.SNAPSHOT, Scope.SINGLE_NODE),
                Arguments.of(Activity.COMPACTION, Scope.SINGLE_NODE),
                Arguments.of(Activity.REPAIR, Scope.FOLLOWER),
                Arguments.of(Activity.TRANSFER, Scope.ALL_MEMBERS));
    }

    /** Tries each fault at the first read of each type of data file. */
    @ParameterizedTest
    @MethodSource("shortSweeps")
    @Tag("gate")
    void noFaultOfAnyTypeOfFileLosesAMessage(Activity activity, Scope scope) {
        List<Fault> faults = faults(activity, scope);
        faults.removeIf(fault -> !fault.file().contains(".")
                || fault.operation() != (fault.kind() == Kind.HIDE_FILE ? Operation.OPEN : Operation.READ));
        sweep(activity, scope, faults, fault -> List.of(fault.kind(), fault.fileType()));
    }

    /** The seed chooses among the operations with the same stack. {@code -Dsweep.all=true} tries them all. */
    @ParameterizedTest
    @MethodSource("sweeps")
    @Tag("campaign")
    void noFaultAtAnyCallSiteLosesAMessage(Activity activity, Scope scope) {
        List<Fault> faults = faults(activity, scope);
        Collections.shuffle(faults, new Random(Long.getLong("simulation.seed", 1)));
        sweep(
                activity,
                scope,
                faults,
                fault -> Boolean.getBoolean("sweep.all")
                        ? fault
                        : List.of(fault.kind(), fault.operation(), fault.fileType(), fault.stack()));
    }

    /** Tries the first fault of each class. */
    private static void sweep(Activity activity, Scope scope, List<Fault> faults, Function<Fault, Object> classOf) {
        Set<Object> tried = new HashSet<>();
        List<String> failures = new ArrayList<>();
        for (Fault fault : faults) {
            try {
                if (tried.add(classOf.apply(fault))) {
                    BacklogCluster cluster = run(
                            activity,
                            scope,
                            faulty -> faulty.forEach(
                                    member -> member.disk.readFaults().injectIn(fault.number(), fault.kind())));
                    if (fault.kind() == Kind.FLIP_A_BIT_ONCE || fault.kind() == Kind.READ_ZEROS_ONCE) {
                        cluster.assertNoMemberHasStopped();
                    }
                }
            } catch (AssertionError | RuntimeException failure) {
                failures.add(fault + ": " + failure.toString().replaceAll("\\s+", " "));
            }
        }
        System.out.printf(
                "sweep of %s, %s: tried %d of %d faults, %d failed%n",
                activity, scope, tried.size(), faults.size(), failures.size());
        assertThat(failures).withFailMessage(() -> String.join("\n", failures)).isEmpty();
    }

    /** Runs the activity without a fault, and returns the faults that its operations can have. */
    private static List<Fault> faults(Activity activity, Scope scope) {
        List<Fault> faults = new ArrayList<>();
        int[] operations = {0};
        run(
                activity,
                scope,
                faulty -> faulty.get(0).disk.readFaults().observe((operation, file) -> {
                    int number = ++operations[0];
                    List<String> stack = stack();
                    Stream.of(Kind.values())
                            .filter(kind -> kind.appliesTo(operation))
                            .forEach(kind -> faults.add(new Fault(kind, number, operation, file, stack)));
                }));
        String performer =
                activity == Activity.TRANSFER && scope == Scope.LEADER ? "OutgoingSnapshot" : activity.performer;
        assertThat(faults.stream().flatMap(fault -> fault.stack().stream()).distinct())
                .anyMatch(frame -> frame.startsWith(performer));
        return faults;
    }

    private static List<String> stack() {
        String log = "io.raftqueue.internal.engine.log.";
        return StackWalker.getInstance()
                .walk(frames -> frames.filter(frame -> frame.getClassName().startsWith(log)
                                && !frame.getClassName().startsWith(log + "disk.")
                                && !frame.getClassName().endsWith(".Rereads"))
                        .map(frame -> frame.getClassName().substring(log.length()) + "." + frame.getMethodName() + ":"
                                + frame.getLineNumber())
                        .toList());
    }

    private static BacklogCluster run(Activity activity, Scope scope, Consumer<List<SimulatedMember>> inject) {
        var cluster = new BacklogCluster(scope == Scope.SINGLE_NODE ? 1 : 3);
        SimulatedMember leader = cluster.scenario.leader();
        List<SimulatedMember> members = new ArrayList<>(cluster.scenario.followers());
        members.add(leader);
        List<SimulatedMember> faulty = switch (scope) {
            case SINGLE_NODE, LEADER -> List.of(leader);
            case FOLLOWER -> members.subList(0, 1);
            case ALL_MEMBERS -> members;
        };
        if (activity == Activity.TRANSFER) {
            cluster.sendToAllQueues(10);
            cluster.nodes.crash(members.get(0), false);
        }
        cluster.fill();
        perform(activity, cluster, members.get(0), faulty, () -> inject.accept(faulty));

        for (SimulatedMember member : faulty) {
            member.disk.readFaults().end();
            cluster.nodes.crash(member, false);
        }
        cluster.awaitHealthy();
        cluster.sendToAllQueues(10);
        cluster.snapshot();
        cluster.supervise(10);
        cluster.awaitHealthy();
        cluster.assertLeasesAllConfirmedMessages();
        assertThat(cluster.nodes.stops)
                .as("members stop only with an error of the disk")
                .allMatch(stop -> stop.contains("io.raftqueue.internal.engine.log."));
        return cluster;
    }

    private static void perform(
            Activity activity,
            BacklogCluster cluster,
            SimulatedMember follower,
            List<SimulatedMember> faulty,
            Runnable inject) {
        switch (activity) {
            case START -> {
                cluster.sendBallast(2); // for a segment that nothing needs
                cluster.sendToAllQueues(10);
                cluster.snapshot();
                cluster.sendToAllQueues(10);
                for (SimulatedMember member : faulty) {
                    cluster.nodes.crash(member, false);
                    member.disk.remove("durable"); // it is stale after a power cut
                }
            }
            case SNAPSHOT -> cluster.sendToAllQueues(500);
            case COMPACTION -> {
                cluster.sendBallast(1);
                cluster.sendToAllQueues(10);
                cluster.sendBallast(1);
                cluster.snapshot();
            }
            // A single node can heal only if no waiting message is hit.
            case REPAIR ->
                BacklogCluster.garble(
                        follower, cluster.nodes.members.size() == 1 ? BacklogCluster.TAKEN : "message 1.");
            case TRANSFER -> cluster.nodes.start(follower);
            case VERIFICATION -> {}
        }
        inject.run();
        if (activity == Activity.SNAPSHOT) {
            cluster.snapshot();
        }
        cluster.supervise(20);
    }
}
