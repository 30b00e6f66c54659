package io.raftqueue.system.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.pages.Page;
import io.raftqueue.server.DistFiles;
import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.SystemCommand;
import io.raftqueue.system.harness.NodeSpec;
import io.raftqueue.system.harness.ProcessGroup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands that create and use a class data sharing (CDS) archive. The JVM ignores an archive that does not fit, so only
 * its log of loaded classes shows that they work.
 */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class ClassArchiveIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @TempDir
    Path directory;

    @AutoClose
    private ProcessGroup programs;

    @BeforeEach
    void install() throws IOException {
        programs = new ProcessGroup(directory);
        Files.copy(Path.of(System.getProperty("queue.jar")), directory.resolve("queue.jar"));
        Files.copy(Path.of("dist/jit.options"), directory.resolve("jit.options"));
    }

    @Test
    void anApplicationThatFollowsTheManualLoadsTheLibraryFromItsArchive() throws Exception {
        packageTutorialProgram();
        List<String> commands = Page.of("library/docs/embedding.md")
                .blocks("bash")
                .get(0)
                .text()
                .lines()
                .toList();
        assertThat(commands).hasSize(2);

        for (String command : commands) {
            runUntil(command, "shipped A-1");
        }

        assertLibraryCameFromArchive();
    }

    @Test
    void theServiceLoadsTheLibraryFromItsArchive() throws Exception {
        String unit = DistFiles.file("raftqueue.service")
                .replace("/usr/bin/java", "java")
                .replace("/opt/raftqueue", directory.toString())
                .replace("/var/lib/raftqueue", "data");

        createArchiveAndStartNode(find("^#   (java .*)", unit), find("^ExecStart=(.*)", unit));

        assertLibraryCameFromArchive();
    }

    @Test
    void theImageLoadsTheLibraryFromItsArchive() throws Exception {
        String image = DistFiles.file("Dockerfile").replace("/opt", directory.toString());

        createArchiveAndStartNode(
                find("^RUN (java .*)", image),
                find("^ENTRYPOINT \\[(.*)]", image).replace(",", ""));

        assertLibraryCameFromArchive();
    }

    private static String find(String regex, String text) {
        Matcher line = Pattern.compile(regex, Pattern.MULTILINE).matcher(text);
        assertThat(line.find()).as("a line that matches %s", regex).isTrue();
        return line.group(1);
    }

    /** Builds {@code app.jar}, whose manifest names its dependency. */
    private void packageTutorialProgram() throws Exception {
        Files.writeString(
                directory.resolve("Shop.java"),
                Page.of("library/README.md").blocks("java").get(0).text());
        Files.writeString(directory.resolve("manifest"), "Main-Class: Shop\nClass-Path: queue.jar\n");
        run("javac -proc:none -cp queue.jar -d classes Shop.java");
        run("jar --create --file app.jar --manifest manifest -C classes .");
    }

    private void createArchiveAndStartNode(String create, String start) throws Exception {
        run(create);
        runUntil(start + " -leader " + NodeSpec.onFreePorts("node01").flags(), "node01 is leader");
    }

    private void run(String command) throws Exception {
        SystemCommand.run(shell(command), programs.log("output"));
    }

    /** Stops the program with SIGTERM once it has printed the text. */
    private void runUntil(String command, String text) throws IOException {
        Path output = programs.log("output");
        Process program =
                programs.start(shell(command).redirectErrorStream(true).redirectOutput(output.toFile()));
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(output).content().contains(text));
        program.destroy();
        await().atMost(TIMEOUT).until(() -> !program.isAlive());
    }

    /** Each JVM replaces the log of loaded classes. */
    private ProcessBuilder shell(String command) {
        var builder = new ProcessBuilder("/bin/sh", "-c", "exec " + command).directory(directory.toFile());
        builder.environment().put("PATH", System.getProperty("java.home") + "/bin");
        builder.environment()
                .put("JAVA_TOOL_OPTIONS", ChildJvm.QUICK_JIT + " -Xlog:class+load:file=classes.log:none:filecount=0");
        return builder;
    }

    private void assertLibraryCameFromArchive() throws IOException {
        List<String> loaded = Files.readAllLines(programs.log("classes")).stream()
                .filter(line -> line.startsWith("io.raftqueue.") && !line.contains("$$Lambda"))
                .toList();
        List<String> archived = loaded.stream()
                .filter(line -> line.contains(" source: shared objects file"))
                .toList();
        assertThat(archived).anyMatch(line -> line.startsWith(RaftNode.class.getName() + " "));
        // Some classes depend on timing, or on what the training run does not do.
        assertThat(archived.size()).as("archived classes, of %d", loaded.size()).isGreaterThan(loaded.size() * 9 / 10);
    }
}
