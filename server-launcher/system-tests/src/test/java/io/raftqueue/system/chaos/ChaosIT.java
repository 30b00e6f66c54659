package io.raftqueue.system.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.simulation.TestFiles;
import io.raftqueue.system.harness.ReleasedJars;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs real processes, in network namespaces if run as root, under many kinds of faults, with HTTP and Java clients on
 * every node. The whole history must be valid for a FIFO queue. Runs for two minutes by default; use
 * {@code -Dchaos.minutes=60 -Dchaos.seed=7 -Dchaos.nodes=5 -Dit.test=ChaosIT} for a long run, and
 * {@code -Dchaos.from=COMMIT} for a rolling upgrade from that release meanwhile. Follow the progress in
 * {@code chaos.log}.
 */
@Tag("gate")
class ChaosIT {
    @Test
    void nothingIsLostDuplicatedReorderedOrWronglyEmpty() throws Exception {
        var settings = new ChaosRun.Settings(
                Double.parseDouble(System.getProperty("chaos.minutes", "2")),
                Long.getLong("chaos.seed", 1),
                Integer.getInteger("chaos.nodes", 3),
                selectedKinds(),
                Boolean.getBoolean("chaos.tls"),
                Optional.ofNullable(System.getProperty("chaos.from")).map(ReleasedJars::of));
        Path jar = Path.of(System.getProperty("queue.jar"));
        Path runs = Files.createDirectories(jar.resolveSibling("chaos"));
        Path directory =
                Files.createTempDirectory(runs, "seed" + settings.seed() + "-").toAbsolutePath();
        var run = new ChaosRun(settings, directory);
        System.out.println("chaos: " + settings + ", see " + run.log().file());

        Report report = run.run();

        System.out.println(report);
        if (report.violations().isEmpty()) {
            for (String part : new String[] {"data", "scratch", "history"}) {
                TestFiles.delete(directory.resolve(part));
            }
        }
        assertThat(report.violations())
                .as("seed %d; logs and data are in %s", settings.seed(), directory)
                .isEmpty();
        assertThat(report.invalid())
                .as("INVALID, seed %d: the run is inconclusive", settings.seed())
                .isEmpty();
    }

    /** A run goes on until it has had every operator step, so {@code -Dchaos.steps} shortens it by naming a few. */
    private static Set<FaultKind> selectedKinds() {
        Set<FaultKind> selected = kinds(System.getProperty("chaos.kinds", ""));
        Set<FaultKind> steps = kinds(System.getProperty("chaos.steps", ""));
        selected.removeIf(kind -> kind.isStep() && !steps.contains(kind));
        return selected;
    }

    /** Parses a list such as {@code MOVE,KILL_LEADER}; an empty list selects all kinds. */
    private static Set<FaultKind> kinds(String names) {
        return names.isEmpty()
                ? EnumSet.allOf(FaultKind.class)
                : Stream.of(names.split(",", -1))
                        .map(FaultKind::valueOf)
                        .collect(Collectors.toCollection(TreeSet::new));
    }
}
