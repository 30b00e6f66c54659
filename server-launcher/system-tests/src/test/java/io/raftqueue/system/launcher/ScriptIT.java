package io.raftqueue.system.launcher;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.server.DistFiles;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.system.harness.NodeProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the {@code server-launcher/queue} script as users invoke it. */
@DisabledOnOs(OS.WINDOWS)
class ScriptIT {
    private static final Path SCRIPT = Path.of("queue").toAbsolutePath();

    @TempDir
    private Path workingDirectory;

    private record CommandResult(int code, String output) {}

    private CommandResult run(Path command, String... arguments) throws IOException, InterruptedException {
        return run(Map.of("XDG_CACHE_HOME", "/dev/null"), command, arguments);
    }

    private CommandResult run(Map<String, String> environment, Path command, String... arguments)
            throws IOException, InterruptedException {
        var line = new ArrayList<>(List.of(command.toString()));
        line.addAll(List.of(arguments));
        var builder =
                new ProcessBuilder(line).directory(workingDirectory.toFile()).redirectErrorStream(true);
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().putAll(environment);
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new CommandResult(process.waitFor(), output);
    }

    @Test
    @Tag("slow")
    void runsTheJarFromAnyDirectoryAndThroughLinks() throws Exception {
        Path link = Files.createSymbolicLink(workingDirectory.resolve("link"), SCRIPT);
        Path second = Files.createSymbolicLink(workingDirectory.resolve("queue"), Path.of("link"));
        for (Path command : List.of(SCRIPT, link, second)) {
            CommandResult version = run(command, "--version");
            assertThat(version.output()).matches("RaftQueue \\d+\\.\\d+\\.\\d+\\+\\w+\\R");
            assertThat(version.code()).isZero();
        }
        Files.delete(second);
        Files.delete(link);
        assertThat(run(SCRIPT, "-leader").code()).as("the jar's own exit code").isEqualTo(CommandFailure.USAGE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"-id=a", "@node.flags"})
    void nodeGetsTheJitOptions(String id) throws Exception {
        Files.writeString(workingDirectory.resolve("node.flags"), "-id=a");
        Map<String, String> environment =
                Map.of("XDG_CACHE_HOME", "/dev/null", "JAVA_TOOL_OPTIONS", "-XX:+PrintCommandLineFlags");

        CommandResult node = run(environment, SCRIPT, id, "-leader", "-jmx=b");

        assertThat(node.output())
                .contains(DistFiles.file("jit.options")
                        .lines()
                        .filter(line -> line.startsWith("-XX:")) // the JVM prints no other options
                        .toList())
                .contains("-jmx needs -tls");
    }

    /**
     * With stdin closed, the JVM would reuse the descriptor for one of its own files, and the command would send that
     * file.
     */
    @Test
    void aClosedStdinIsEmpty() throws Exception {
        CommandResult result = run(Path.of("sh"), "-c", SCRIPT + " import --to=q --server=localhost:1 <&-");

        assertThat(result.output()).contains("\"stored\":0").contains("\"refused\":0");
        assertThat(result.code()).isZero();
    }

    @Test
    void worksWithoutLocaleAndWithCdpath() throws Exception {
        Path here = Files.createSymbolicLink(workingDirectory.resolve("here"), SCRIPT.getParent());

        CommandResult result = run(
                Map.of("XDG_CACHE_HOME", "/dev/null", "CDPATH", ".", "LC_ALL", "C"),
                Path.of("sh"),
                "-c",
                "here/queue context select \"$(printf 'K\\303\\266ln')\"");

        assertThat(result.output()).startsWith("'K\u00f6ln' is not a valid context name");
        Files.delete(here);
    }

    /** If the archives cannot be created, as with a read-only home directory, the command still runs. */
    @Test
    @Tag("campaign")
    void createsCdsArchivesInTheBackground() throws Exception {
        Path cache = workingDirectory.resolve("cache");
        // At the lowest priority, the other tests would starve the run that records the node's classes.
        Path bin = Files.createDirectory(workingDirectory.resolve("normal-priority"));
        Path nice = Files.writeString(bin.resolve("nice"), "#!/bin/sh\nshift 2\nexec \"$@\"\n");
        assertThat(nice.toFile().setExecutable(true)).isTrue();
        for (Path cacheHome : List.of(Path.of("/dev/null"), cache)) {
            var environment = Map.of("XDG_CACHE_HOME", cacheHome.toString(), "PATH", bin + ":" + System.getenv("PATH"));
            assertThat(run(environment, SCRIPT, "context", "-h").output()).contains("queue context save NAME");
            assertThat(run(environment, SCRIPT, "-leader", "-id=a", "-jmx=b").code())
                    .isEqualTo(CommandFailure.USAGE);
        }
        await().atMost(NodeProcess.TIMEOUT.multipliedBy(2)).until(() -> {
            try (Stream<Path> files = Files.list(cache.resolve("raftqueue"))) {
                List<String> names = files.map(Path::toString).toList();
                return names.size() == 2 && names.stream().allMatch(name -> name.endsWith(".jsa"));
            }
        });
        CommandResult prepared = run(
                Map.of("XDG_CACHE_HOME", cache.toString(), "JAVA_TOOL_OPTIONS", "-Xshare:on"), SCRIPT, "context", "-h");
        assertThat(prepared.output()).contains("queue context save NAME");
        assertThat(prepared.code()).isZero();
        CommandResult node = run(
                Map.of("XDG_CACHE_HOME", cache.toString(), "JAVA_TOOL_OPTIONS", "-Xshare:on"),
                SCRIPT,
                "-leader",
                "-id=a",
                "-jmx=b");
        assertThat(node.output()).contains("-jmx needs -tls");
        assertThat(node.code()).isEqualTo(CommandFailure.USAGE);
    }

    /** The archive is built by {@code mvn package}. */
    @Test
    @Tag("gate")
    void archiveRunsWhereverItIsUnpacked() throws Exception {
        String name = "raftqueue-" + DistFiles.version();
        Path parent = Files.createDirectory(workingDirectory.resolve("my programs"));
        String archive = Path.of("target", name + ".tar.gz").toAbsolutePath().toString();
        assertThat(run(Path.of("tar"), "-xzf", archive, "-C", parent.toString()))
                .isEqualTo(new CommandResult(0, ""));
        Path home = parent.resolve(name);
        assertThat(home.toFile().list())
                .containsExactlyInAnyOrder(
                        "queue",
                        "queue.cmd",
                        "queue.jar",
                        "dist",
                        "LICENSE",
                        "README.txt",
                        "THIRD-PARTY.txt",
                        "licenses");
        assertThat(home.resolve("README.txt"))
                .content()
                .startsWith("RaftQueue " + DistFiles.version())
                .doesNotContain("${");
        assertThat(home.resolve("THIRD-PARTY.txt"))
                .content()
                .containsPattern("ch.qos.logback:logback-core:.*\\R  E")
                .containsPattern("org.jboss.xnio:xnio-api:.*\\R  Apache")
                .doesNotContain("junit", "jspecify", "io.raftqueue");
        assertThat(home.resolve("licenses/slf4j-api/META-INF/LICENSE.txt"))
                .content()
                .contains("Copyright");
        assertThat(home.resolve("dist").toFile().list())
                .containsExactlyInAnyOrder(Path.of("dist").toFile().list());
        assertThat(Files.readString(Path.of("docs/install.md"))).contains("tar -xzf " + name + ".tar.gz");

        assertThat(run(home.resolve("queue"), "--version").output()).startsWith("RaftQueue " + DistFiles.version());

        // A relative link in a directory that is itself a link, as /bin is on many systems.
        Path bin = Files.createDirectory(parent.resolve("bin"));
        Files.createSymbolicLink(bin.resolve("queue"), Path.of("..", name, "queue"));
        Path linkedBin = Files.createSymbolicLink(workingDirectory.resolve("bin"), bin);
        CommandResult node = run(
                Map.of("XDG_CACHE_HOME", "/dev/null", "JAVA_TOOL_OPTIONS", "-XX:+PrintCommandLineFlags"),
                linkedBin.resolve("queue"),
                "-id=a",
                "-leader",
                "-jmx=b");
        assertThat(node.output()).contains("-XX:MaxInlineLevel=5").contains("-jmx needs -tls");
    }

    /** They may open a port, such as the JVM's own for JMX, that the node is about to need. */
    @ParameterizedTest
    @ValueSource(strings = {"-id=a", "status"})
    void trainingRunDoesNotInheritJvmOptions(String argument) throws Exception {
        Path java = Files.createDirectory(workingDirectory.resolve("bin")).resolve("java");
        Files.writeString(java, """
                #!/bin/sh
                case $* in
                  *demo* | *rehearse*) run=training ;;
                  *) run=command ;;
                esac
                printf %s "$JAVA_TOOL_OPTIONS$JDK_JAVA_OPTIONS$_JAVA_OPTIONS" >$run.tmp && mv $run.tmp $run
                exit 1
                """);
        assertThat(java.toFile().setExecutable(true)).isTrue();

        run(
                Map.of(
                        "JAVA_HOME", workingDirectory.toString(),
                        "XDG_CACHE_HOME", workingDirectory.toString(),
                        "JAVA_TOOL_OPTIONS", "-Da",
                        "JDK_JAVA_OPTIONS", "-Db",
                        "_JAVA_OPTIONS", "-Dc"),
                SCRIPT,
                argument);

        assertThat(workingDirectory.resolve("command")).hasContent("-Da-Db-Dc");
        Path training = workingDirectory.resolve("training");
        eventually().until(() -> Files.exists(training));
        assertThat(training).isEmptyFile();
    }

    /** Renaming the flags makes them as unknown to this JVM as they are to one that was built without C2. */
    @Test
    void jitOptionsThatTheJvmLacksAreIgnored() throws Exception {
        Files.writeString(
                workingDirectory.resolve("jit.options"),
                DistFiles.file("jit.options").replaceAll("(?m)^-XX:(\\w+)=", "-XX:No$1="));

        assertThat(run(Path.of(ChildJvm.JAVA), "@jit.options", "-version").code())
                .isZero();
    }

    @Test
    void explainsHowToBuildMissingJar() throws Exception {
        Path copy =
                Files.copy(SCRIPT, workingDirectory.resolve("queue"), java.nio.file.StandardCopyOption.COPY_ATTRIBUTES);
        CommandResult result = run(copy, "status");
        assertThat(result.code()).isEqualTo(1);
        assertThat(result.output()).contains("mvn -q -DskipTests package");
    }
}
