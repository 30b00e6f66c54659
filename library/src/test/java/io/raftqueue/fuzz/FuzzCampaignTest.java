package io.raftqueue.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.TestFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs Jazzer's coverage-guided fuzzing on every target, in processes with a small heap: {@code .ci/test
 * FuzzCampaignTest -Dfuzz.seconds=60}. Each target gets its own process. {@code -Dfuzz.only=peer,vote} selects targets,
 * and {@code -Dfuzz.together=true} runs related targets in one process, which saves most of the startup time.
 *
 * <p>{@code -Dfuzz.seed=1} is the short form: it runs as many seeded inputs as an idle machine would in the given
 * seconds, so a loaded machine only takes longer. The inputs are usually, but not always, the same; the printed
 * checksum shows it. Slow targets are skipped.
 *
 * <p>Findings are written to {@code target/fuzz-findings}. Once fixed, they belong in the corpus of
 * {@link FuzzRegressionTest}.
 */
@Tag("fuzz")
class FuzzCampaignTest {
    private static final int SECONDS = Integer.getInteger("fuzz.seconds", 5);
    private static final int MAX_INPUT_BYTES = 8192;
    private static final int SEED = Integer.getInteger("fuzz.seed", 0);
    private static final int SECONDS_PER_INPUT = 60;
    private static final int STARTUP_TIMEOUT_SECONDS = 600;
    private static final int FINDING_LINES = 80;
    private static final Path FINDINGS = Path.of("target", "fuzz-findings").toAbsolutePath();

    static Stream<List<String>> targets() {
        List<FuzzTargets.Group> groups = FuzzTargets.groups().stream()
                .filter(group -> SEED == 0 || group.isQuick())
                .toList();
        if (Boolean.getBoolean("fuzz.together")) {
            return groups.stream().map(FuzzTargets.Group::names);
        }
        List<String> names = groups.stream()
                .flatMap(group -> group.names().stream())
                .sorted()
                .toList();
        String only = System.getProperty("fuzz.only", "");
        List<String> wanted = only.isEmpty() ? names : List.of(only.split(","));
        assertThat(names).containsAll(wanted);
        return wanted.stream().map(List::of);
    }

    @ParameterizedTest
    @MethodSource("targets")
    void findsNothing(List<String> names, @TempDir Path directory) throws IOException, InterruptedException {
        Path corpus = Files.createDirectory(directory.resolve("corpus"));
        Map<String, Integer> seeds = new TreeMap<>();
        for (String name : names) {
            List<byte[]> inputs = FuzzTargets.named(name).seeds();
            for (byte[] input : inputs) {
                Path file = corpus.resolve("seed-" + name + "-" + seeds.merge(name, 1, Integer::sum));
                Files.write(file, Fuzzer.inCorpus(names, name, input));
            }
        }
        Path outputFile = directory.resolve("output");
        Process jazzer = new ProcessBuilder(command(names, directory, corpus))
                .redirectErrorStream(true)
                .redirectOutput(outputFile.toFile())
                .start();
        try {
            assertThat(jazzer.waitFor(SECONDS + (long) STARTUP_TIMEOUT_SECONDS, TimeUnit.SECONDS))
                    .as("%s terminates: %s", names, finding(outputFile))
                    .isTrue();
        } finally {
            jazzer.destroyForcibly().waitFor();
        }
        List<Path> found = keepFindings(String.join("-", names), directory);
        assertThat(jazzer.exitValue())
                .as("%s found %s:%n%s", names, found, finding(outputFile))
                .isZero();
        String output = Files.readString(outputFile, StandardCharsets.UTF_8);
        MatchResult done = last("#\\d+\\s+DONE\\s+cov: (\\d+) ft: \\d+ corp: \\d+", output);
        assertThat(Integer.parseInt(done.group(1))).as("coverage of %s", names).isGreaterThan(10);
        System.out.printf("fuzz: %s%n", done.group().replaceAll("\\s+", " "));
        for (String name : names) {
            MatchResult tried = last("tried " + name + ": (\\d+) inputs, [0-9a-f]+", output);
            System.out.printf("fuzz: %s, no finding%n", tried.group());
            assertThat(Integer.parseInt(tried.group(1)))
                    .as("inputs tried on %s, including the seeds", name)
                    .isGreaterThanOrEqualTo(seeds.get(name));
        }
    }

    /** Returns the flags that bound the run: by time, which is not reproducible, or by the number of inputs. */
    private static List<String> limitFlags(List<String> names) {
        if (SEED == 0) {
            return List.of("-max_total_time=" + SECONDS);
        }
        FuzzTargets.Group group = FuzzTargets.groups().stream()
                .filter(g -> g.names().containsAll(names))
                .findFirst()
                .orElseThrow();
        // libFuzzer's periodic corpus reload depends on the clock, so it is disabled.
        return List.of("-seed=" + SEED, "-runs=" + (long) SECONDS * group.inputsPerSecond(), "-reload=0");
    }

    private static List<String> command(List<String> names, Path directory, Path corpus) {
        List<String> command = new ArrayList<>();
        command.add(ChildJvm.JAVA);
        command.add("-Xmx256m");
        command.add("-XX:+UseSerialGC");
        command.add(ChildJvm.QUICK_JIT); // otherwise JIT compilation takes most of these few seconds
        command.add("-XX:+EnableDynamicAgentLoading");
        command.add("-D" + Fuzzer.TARGETS + "=" + String.join(",", names));
        command.add("-cp");
        command.add(System.getProperty("java.class.path"));
        command.add("com.code_intelligence.jazzer.Jazzer");
        command.add("--target_class=" + Fuzzer.class.getName());
        command.add("--instrumentation_includes=io.raftqueue.**");
        command.add("--custom_hook_includes=io.raftqueue.**");
        command.add("--reproducer_path=" + directory);
        command.add("-artifact_prefix=" + directory + "/");
        command.addAll(limitFlags(names));
        command.add("-max_len=" + MAX_INPUT_BYTES);
        command.add("-timeout=" + SECONDS_PER_INPUT);
        command.add("-use_value_profile=1");
        command.add(corpus.toString());
        return command;
    }

    private static List<Path> keepFindings(String name, Path directory) throws IOException {
        List<Path> kept = new ArrayList<>();
        for (Path file : TestFiles.list(directory)) {
            if (file.getFileName().toString().matches("(crash|timeout|oom)-.*")) {
                Path target = FINDINGS.resolve(name).resolve(file.getFileName());
                Files.createDirectories(target.getParent());
                Files.copy(file, target, StandardCopyOption.REPLACE_EXISTING);
                kept.add(target);
            }
        }
        return kept;
    }

    private static MatchResult last(String pattern, String output) {
        return Pattern.compile(pattern)
                .matcher(output)
                .results()
                .reduce((earlier, later) -> later)
                .orElseThrow(() -> new AssertionError("no " + pattern + " in Jazzer's output: " + output));
    }

    /** Returns Jazzer's report of a finding, or the end of its output. */
    private static String finding(Path outputFile) throws IOException {
        List<String> lines = Files.readAllLines(outputFile, StandardCharsets.UTF_8);
        int from = Math.max(0, lines.size() - FINDING_LINES);
        for (int i = lines.size() - 1; i >= 0; i--) {
            if (lines.get(i).startsWith("== Java Exception") || lines.get(i).startsWith("== libFuzzer")) {
                from = i;
            }
        }
        return String.join("\n", lines.subList(from, Math.min(lines.size(), from + FINDING_LINES)));
    }
}
