package io.raftqueue.system.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.pages.FreeAddresses;
import io.raftqueue.pages.Page;
import io.raftqueue.system.harness.ProcessGroup;
import io.raftqueue.system.harness.Processes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs every command in the README and the server manual line by line, changing only the ports, and checks that it
 * prints the output shown on the page. The build and the demo are skipped; DemoIT covers the demo.
 */
@EnabledOnOs(OS.LINUX)
class PagesIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /**
     * Output that varies between runs: times, terms, cluster ids, hashes, and the number of entries an election takes.
     */
    private static final Pattern VARIABLE_OUTPUT =
            Pattern.compile("\\d{4}-\\d\\d-\\d\\dT[\\d:.]+Z|(?<=cluster )[0-9a-f]+"
                    + "|(?<=term )\\d+|[\\d.]+m?s\\b"
                    + "|(?<=\"(?:cluster|last_contact|term|last_log_term|state_hash|receipt|applied_index|commit_index|last_log_index"
                    + "|latest_configuration_index|state_hash_index)\":\")[^\"]+");

    /** The order matters: each page continues with the cluster that the previous ones leave. */
    private static final List<String> PAGES = List.of(
            "README.md",
            "server-launcher/docs/metrics.md",
            "server-launcher/docs/install.md",
            "server-launcher/docs/configuration.md",
            "server-launcher/docs/security.md",
            "server-launcher/docs/http-api.md",
            "server-launcher/docs/membership.md",
            "server-launcher/docs/backup-restore.md",
            "server-launcher/docs/export-import.md",
            "server-launcher/docs/cli.md");

    private static final String TUTORIAL = "server-launcher/README.md";

    /** Read-only commands that print a node's periodically published view of the cluster. */
    private static final Pattern STATUS_COMMAND = Pattern.compile("\\S*queue status .*|curl .*/stats");

    private static final Pattern RECEIPT = Pattern.compile("(?<=\"receipt\":\")[^\"]+");

    @TempDir
    Path directory;

    private final FreeAddresses addresses = new FreeAddresses();
    private final List<Terminal> terminals = new ArrayList<>();

    @AutoClose
    private ProcessGroup programs;

    private String shownReceipt = "none yet";
    private String receipt = "";

    /** A process started by a command, and its output. */
    private record Terminal(String command, Process process, Path output) {
        String printed() throws IOException {
            return Files.readString(output);
        }

        /** Whether this is a running node, which first prints its listen addresses. */
        boolean isNode() throws IOException {
            return process.isAlive() && printed().contains(", http http");
        }

        @Override
        public String toString() {
            try {
                return "$ " + command + "\n" + printed();
            } catch (IOException e) {
                return "$ " + command + "\n" + e;
            }
        }
    }

    @BeforeEach
    void createGroup() throws IOException {
        programs = new ProcessGroup(directory);
    }

    private void install() throws IOException {
        Path jar = Files.createDirectories(directory.resolve("server-launcher/target"))
                .resolve("queue.jar");
        Files.copy(Path.of(System.getProperty("queue.jar")), jar);
        Files.copy(Path.of("queue"), directory.resolve("server-launcher/queue"), StandardCopyOption.COPY_ATTRIBUTES);
        Files.writeString(directory.resolve(".curlrc"), "silent\nshow-error\nfail\n");
        Files.writeString(directory.resolve("exports"), "");
        Path java = Files.createDirectories(directory.resolve("java/bin")).resolve("java");
        // As in NodeProcess: otherwise JIT compilation takes half of a short run.
        Files.writeString(
                java,
                "#!/bin/sh\nexec '%s/bin/java' -XX:TieredStopAtLevel=1 \"$@\"\n"
                        .formatted(System.getProperty("java.home")));
        assertThat(java.toFile().setExecutable(true)).isTrue();
        Files.writeString(directory.resolve("logback.xml"), """
                <configuration>
                  <appender name="out" class="ch.qos.logback.core.ConsoleAppender"><encoder><pattern>%msg%n</pattern></encoder></appender>
                  <root level="INFO"><appender-ref ref="out"/></root>
                </configuration>
                """);
    }

    @Test
    @Tag("slow")
    void theTutorialsMessageSurvivesItsFirstNode() throws Exception {
        install();
        List<Page.Block> steps = Page.of(TUTORIAL).blocks("sh");
        int last = steps.size() - 1;
        paste(steps.subList(0, last));
        ProcessGroup.kill(terminals.get(0).process());
        paste(steps.subList(last, steps.size()));
    }

    @Test
    @Tag("slow")
    void everyCommandDoesWhatThePagesShow() throws Exception {
        install();
        for (String page : PAGES) {
            paste(Page.of(page).blocks());
        }

        assertThat(terminals.stream().filter(terminal -> terminal.process().isAlive()))
                .hasSize(6);
    }

    @Test
    void everyPageWithCommandsIsRun() throws Exception {
        assertThat(Page.all().stream()
                        .filter(page -> page.blocks("sh").stream()
                                .anyMatch(block -> !block.text().startsWith(".ci/")))
                        .map(Page::toString)
                        .filter(page -> !page.equals(TUTORIAL)))
                .containsExactlyInAnyOrderElementsOf(PAGES);
    }

    private void paste(List<Page.Block> blocks) throws Exception {
        for (Page.Block block : blocks) {
            if (block.language().equals("sh")
                    && STATUS_COMMAND.matcher(block.text().strip()).matches()) {
                awaitStatus(block);
            } else if (block.language().equals("sh")) {
                String printed = "";
                for (String command : block.text().replace("\\\n", "").split("\n")) {
                    printed = paste(command);
                }
                if (!block.output().isEmpty()) {
                    assertThat(normalize(printed)).as("%s", block).isEqualTo(normalize(block.output()));
                    readReceipt(printed, block.output());
                }
            } else if (block.language().isEmpty() && block.page().toString().equals("README.md") && !block.isOutput()) {
                awaitLines(block);
            }
        }
    }

    /** Waits until the cluster is in the state that the page shows. A single slow fsync is reported for a long time. */
    private void awaitStatus(Page.Block block) {
        await().pollInSameThread().atMost(TIMEOUT).untilAsserted(() -> {
            makeFirstNodeLead();
            String printed = paste(block.text().strip()).replaceAll("! The disk of \\S+ is slow.*\n", "");
            assertThat(normalize(printed)).as("%s", block).isEqualTo(normalize(block.output()));
        });
    }

    /** The pages show node01 as the leader, but a stall of one second may elect another node. Followers refuse this. */
    private void makeFirstNodeLead() throws IOException, InterruptedException {
        for (String node : List.of("localhost:3002", "localhost:3004")) {
            Processes.curl(directory, Stream.of("-XPOST", addresses.free(node) + "/members/node01/lead"));
        }
    }

    /** Waits until a running node has printed the lines of the block. */
    private void awaitLines(Page.Block block) {
        for (String line : normalize(block.text()).split("\n")) {
            await("a node that prints: " + line).atMost(TIMEOUT).until(() -> {
                var printed = new StringBuilder();
                for (Terminal terminal : terminals) {
                    printed.append(normalize(terminal.printed())).append('\n');
                }
                boolean found = printed.toString().contains(line + "\n");
                if (!found && printed.toString().contains("3 members)")) {
                    makeFirstNodeLead();
                }
                return found;
            });
        }
    }

    private void readReceipt(String printed, String shown) {
        var shownMatch = RECEIPT.matcher(shown);
        var actualMatch = RECEIPT.matcher(printed);
        if (shownMatch.find() && actualMatch.find()) {
            shownReceipt = shownMatch.group();
            receipt = actualMatch.group();
        }
    }

    /** Runs a command until it exits or turns out to be a running node, and returns its output. */
    private String paste(String line) throws Exception {
        if (line.startsWith("mvn ")) {
            return "";
        }
        if (line.startsWith("export ")) {
            Files.writeString(directory.resolve("exports"), addresses.free(line) + "\n", StandardOpenOption.APPEND);
            return "";
        }
        String command = addresses.free(line.replace(shownReceipt, receipt));
        String name = "terminal" + terminals.size();
        Process process = programs.start(name, environmentFor(command), "sh", "-c", ". ./exports; " + command);
        var terminal = new Terminal(command, process, programs.log(name));
        terminals.add(terminal);
        await(line).atMost(TIMEOUT).until(() -> !terminal.process().isAlive() || terminal.isNode());
        if (!terminal.process().isAlive()) {
            assertThat(terminal.process().exitValue()).as("%s", terminal).isZero();
        }
        return terminal.printed();
    }

    /** Returns a separate directory and addresses for each node, which would otherwise all share the defaults. */
    private Map<String, String> environmentFor(String command) {
        String number = Integer.toString(terminals.size());
        Map<String, String> all = new HashMap<>(Map.of(
                "HOME", directory.toString(),
                "XDG_CACHE_HOME", "/dev/null", // disables background archiving, which would outlive the test
                "JAVA_HOME", directory.resolve("java").toString(),
                "PATH", directory.resolve("java/bin") + ":" + System.getenv("PATH"),
                "RAFTQUEUE_DIR", directory.resolve("data" + number).toString()));
        if (!command.contains("-members=")) {
            all.put("RAFTQUEUE_RADDR", new FreeAddresses().free("localhost:3001"));
        }
        all.put("RAFTQUEUE_HADDR", new FreeAddresses().free("localhost:3000"));
        return all;
    }

    private String normalize(String text) {
        return VARIABLE_OUTPUT
                .matcher(addresses.restore(text))
                .replaceAll("~")
                .replaceAll(" +", " ")
                .strip();
    }
}
