package io.raftqueue.system.disks;

import static io.raftqueue.system.harness.NodeProcess.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.engine.log.LogInspector;
import io.raftqueue.simulation.SystemCommand;
import io.raftqueue.simulation.TestFiles;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.NodeSpec;
import io.raftqueue.system.harness.ProcessFixture;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Corrupts a data directory written by the jar, in one place at a time, and starts a node from it. Either every message
 * is delivered intact, or the node names the damaged file and serves no wrong data. Runs 40 cases by default; use
 * {@code -Dqueue.damages=200} for a long run.
 */
@Tag("machine")
class DamagedDirectoryIT extends ProcessFixture {
    private static final int DAMAGES = Integer.getInteger("queue.damages", 40);
    private static final long SEED = Long.getLong("queue.seed", 1);
    private static final Duration LIMIT = Duration.ofSeconds(60);

    /** Number of rejected directories that are also tested with the jar. Small, because each needs a new JVM. */
    private static final int JAR_RUNS = 3;

    private final List<String> sent = new ArrayList<>();
    private final Random random = new Random(SEED);

    private enum Damage {
        FLIPPED_BIT,
        TORN_TAIL,
        ZEROED,
        SHORTENED,
        SWAPPED
    }

    @Test
    void corruptDataIsNeverServed() throws Exception {
        Path intact = stoppedNode();
        assertThat(startAndDrain(copy(intact, "undamaged"))).isEqualTo(sent);
        int rejected = 0;
        int harmless = 0;
        for (int i = 0; i < DAMAGES; i++) {
            Damage damage = Damage.values()[i % Damage.values().length];
            Path copy = copy(intact, "damaged");
            String scenario = "damage %d, seed %d: %s".formatted(i, SEED, damage(copy, damage));
            LogInspector.Report report =
                    assertTimeoutPreemptively(LIMIT, () -> LogInspector.of(copy).verify(), scenario);
            Path forTheJar = !report.intact() && rejected < JAR_RUNS ? copy(copy, "for-the-jar") : null;

            String rejection = assertTimeoutPreemptively(LIMIT, () -> serveOrReject(copy, scenario), scenario);
            if (rejection.isEmpty()) {
                harmless++;
            } else {
                rejected++;
                assertThat(rejection).as(scenario).contains(copy.toString());
                assertThat(report.intact())
                        .as("verify detects it too: %s: %s", scenario, rejection)
                        .isFalse();
                assertThat(report.lines())
                        .as(scenario)
                        .last()
                        .asString()
                        .startsWith("DAMAGED: ")
                        .contains(copy.toString());
            }
            if (forTheJar != null) {
                assertJarRejects(forTheJar, scenario);
                TestFiles.delete(forTheJar);
            }
            TestFiles.delete(copy);
        }
        System.out.printf(
                "%d corruptions: %d rejected with file and offset, %d without effect on the served " + "messages%n",
                DAMAGES, rejected, harmless);
        assertThat(rejected).isGreaterThan(DAMAGES / 3);
    }

    /** Uses the jar to write a directory with several segments, a snapshot, and both taken and waiting messages. */
    private Path stoppedNode() throws Exception {
        NodeProcess node = processes.startSingleNode();
        for (int i = 0; i < 150; i++) {
            String message = i + " " + "x".repeat(random.nextInt(i % 10 == 0 ? 400_000 : 2_000));
            assertStatus(201, node.post("/queues/default/messages", message));
            sent.add(message);
            if (i == 100) {
                node.snapshot();
            }
        }
        for (int i = 0; i < 30; i++) {
            assertStatus(200, node.post("/queues/default/receive", ""));
            sent.remove(0);
        }
        assertThat(node.terminate()).isZero();
        return processes.directory().resolve("tmp/node01");
    }

    private Path copy(Path from, String name) throws IOException {
        Path to = processes.directory().resolve(name);
        SystemCommand.run("cp", "-r", "--sparse=always", from.toString(), to.toString());
        return to;
    }

    private String damage(Path directory, Damage damage) throws IOException {
        List<Path> files = files(directory);
        Path file = files.get(random.nextInt(files.size()));
        if (damage == Damage.SWAPPED) {
            Path other = files.get(random.nextInt(files.size()));
            Path aside = directory.resolve("aside");
            Files.move(file, aside);
            Files.move(other.equals(file) ? aside : other, file, StandardCopyOption.REPLACE_EXISTING);
            if (!other.equals(file)) {
                Files.move(aside, other);
            }
            return damage + " " + file.getFileName() + " and " + other.getFileName();
        }
        long used = TestFiles.usedBytes(Files.readAllBytes(file));
        long at = (long) (random.nextDouble() * used);
        try (var bytes = new RandomAccessFile(file.toFile(), "rw")) {
            switch (damage) {
                case FLIPPED_BIT -> {
                    bytes.seek(at);
                    int flipped = bytes.read() ^ 1 << random.nextInt(8);
                    bytes.seek(at);
                    bytes.write(flipped);
                }
                case TORN_TAIL -> { // as if the last bytes had never been written
                    at = Math.max(0, used - 1 - random.nextInt(4096));
                    bytes.seek(at);
                    bytes.write(new byte[(int) (used - at)]);
                }
                case ZEROED -> {
                    bytes.seek(at);
                    bytes.write(new byte[(int) Math.min(used - at, 1 + random.nextInt(8192))]);
                }
                default -> bytes.setLength(at);
            }
        }
        return "%s of %s at %d of %d".formatted(damage, file.getFileName(), at, used);
    }

    /** Returns the files with content, which excludes the reserve and preallocated files. */
    private static List<Path> files(Path directory) throws IOException {
        try (Stream<Path> all = Files.list(directory)) {
            List<Path> used = new ArrayList<>();
            for (Path file : all.sorted().toList()) {
                if (TestFiles.usedBytes(Files.readAllBytes(file)) > 0 && !file.endsWith("LOCK")) {
                    used.add(file);
                }
            }
            return used;
        }
    }

    /**
     * Returns an empty string if all messages were served intact, otherwise the error messages of the rejection. Any
     * other outcome fails the test.
     */
    private String serveOrReject(Path directory, String scenario) throws Exception {
        try {
            assertThat(startAndDrain(directory)).as(scenario).isEqualTo(sent);
            return "";
        } catch (RuntimeException rejected) {
            var messages = new StringBuilder();
            for (Throwable t = rejected; t != null; t = t.getCause()) {
                messages.append(t).append('\n');
            }
            return messages.toString();
        }
    }

    private List<String> startAndDrain(Path directory) {
        var all = new ArrayList<String>();
        try (RaftNode node = RaftNode.builder()
                .id("node01")
                .raftAddress("localhost:" + processes.freePort())
                .directory(directory)
                .bootstrap()
                .jmx(false)
                .start()) {
            RaftQueue<String> queue = node.queue("default", PayloadCodec.string());
            for (String message = queue.poll(); message != null; message = queue.poll()) {
                assertThat(message).as("message %d", all.size()).isEqualTo(sent.get(all.size()));
                all.add(message);
            }
        }
        return all;
    }

    private void assertJarRejects(Path directory, String scenario) throws Exception {
        NodeProcess verify = processes.start("log verify " + directory);
        assertThat(verify.awaitExit(LIMIT)).as(scenario).isEqualTo(1);
        assertThat(verify.out())
                .as(scenario)
                .anyMatch(line -> line.startsWith("DAMAGED: ") && line.contains(directory.toString()));

        NodeProcess node = processes.start("-leader "
                + NodeSpec.onFreePorts("node01", directory.toString()).flags());
        assertThat(node.awaitExit(LIMIT)).as(scenario).isEqualTo(1);
        assertThat(node.err()).as(scenario).anyMatch(line -> line.contains(directory.toString()));
    }
}
