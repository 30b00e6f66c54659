package io.raftqueue.system.launcher;

import static io.raftqueue.system.harness.NodeProcess.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.raftqueue.server.client.CommandRun;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.simulation.TestFiles;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.NodeSpec;
import io.raftqueue.system.harness.ProcessFixture;
import io.raftqueue.system.traffic.ClientThreads;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests every invalid command line, environment and directory in bad-input-flags.tsv. Rows that open a directory, and
 * the first row of each exit code, run the real jar. The rest run in-process, because a JVM for each would take a
 * minute and give the same result.
 */
class FlagsIT extends ProcessFixture {
    /** Number of rows run concurrently; many of them start a JVM. */
    private static final int PARALLEL = 2;

    private final Map<String, String> placeholders = new HashMap<>();

    /** One line of the table. */
    record Row(int number, String arguments, Map<String, String> environment, int exitCode, String substring) {}

    /** The exit code and output of a command. */
    private record CommandResult(int exitCode, List<String> out, List<String> err) {}

    @Test
    @Tag("slow")
    void everyRowExitsWithItsCodeAndExplanation() throws Exception {
        HttpServer foreignServer = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        foreignServer.start();
        try {
            NodeProcess live = prepare(foreignServer.getAddress().getPort());
            var checks = new ArrayList<Callable<List<String>>>();
            var exitCodes = new HashSet<Integer>();
            for (Row row : rows()) {
                boolean jar = exitCodes.add(row.exitCode()) || row.arguments().contains("-dir=");
                checks.add(() -> run(row, jar));
            }

            assertThat(ClientThreads.runAll(PARALLEL, checks).stream().flatMap(List::stream))
                    .isEmpty();
            assertThat(checks).hasSizeGreaterThanOrEqualTo(40);
            assertStatus(201, live.post("/send", "{\"content\":\"still here\"}"));
            assertThat(live.get("/recieve").body()).isEqualTo("{\"Data\":{\"content\":\"still here\"}}\n");
        } finally {
            foreignServer.stop(0);
        }
    }

    private NodeProcess prepare(int foreignPort) throws Exception {
        Path directory = processes.directory();
        NodeProcess live = processes.start(
                "-leader " + NodeSpec.onFreePorts("live", directory + "/live").flags());
        placeholders.put("live.dir", directory + "/live");
        placeholders.put("live.raft", port(live.raftAddress()));
        placeholders.put("live.http", port(live.http().toString()));

        NodeProcess stopped = processes.start("-leader "
                + NodeSpec.onFreePorts("stopped", directory + "/stopped").flags());
        stopped.awaitLeadership();
        assertThat(stopped.terminate()).isZero();
        placeholders.put("stopped.raft", port(stopped.raftAddress()));

        Path newer = TestFiles.copy(directory.resolve("stopped"), directory.resolve("newer"));
        Files.writeString(newer.resolve("FORMAT"), "raftqueue-data 99\n");
        placeholders.put("newer.dir", newer.toString());
        Path damaged = TestFiles.copy(directory.resolve("stopped"), directory.resolve("damaged"));
        Files.writeString(damaged.resolve("node.id"), "no identity");
        placeholders.put("damaged.dir", damaged.toString());
        placeholders.put(
                "file.dir", Files.writeString(directory.resolve("file"), "x").toString());
        placeholders.put("alien.http", Integer.toString(foreignPort));
        return live.awaitLeadership();
    }

    private static String port(String address) {
        return address.substring(address.indexOf(':') + 1);
    }

    private List<String> run(Row row, boolean jar) throws IOException, InterruptedException {
        var problems = new ArrayList<String>();
        Map<String, String> values = new HashMap<>(placeholders);
        if (row.arguments().contains("{stopped.dir}")) { // a copy for each row: two may run at once
            Path stopped = processes.directory().resolve("stopped");
            values.put(
                    "stopped.dir",
                    TestFiles.copy(stopped, Path.of(stopped + "-" + row.number()))
                            .toString());
        }
        values.put("raft", Integer.toString(processes.freePort()));
        values.put("http", Integer.toString(processes.freePort()));
        values.put("fresh.dir", processes.directory() + "/fresh" + row.number());
        String arguments = fill(row.arguments(), values);
        CommandResult result = jar ? runJar(arguments, row.environment()) : runInProcess(arguments, row.environment());
        String substring = fill(row.substring(), values);
        List<String> output = result.exitCode() == 0 ? result.out() : result.err();
        if (result.exitCode() != row.exitCode()) {
            problems.add("row " + row.number() + ": not exit code " + row.exitCode() + ": " + result);
        }
        if (output.stream().noneMatch(line -> line.contains(substring))) {
            problems.add("row " + row.number() + ": '" + substring + "' is missing: " + result);
        }
        if (result.exitCode() == CommandFailure.RUNTIME && result.err().size() != 1) {
            problems.add("row " + row.number() + ": a failure must be one line: " + result);
        }
        if (result.exitCode() == CommandFailure.USAGE
                && result.err().stream().noneMatch(l -> l.startsWith("Usage: queue"))) {
            problems.add("row " + row.number() + ": the usage text is missing: " + result);
        }
        return problems;
    }

    private CommandResult runJar(String arguments, Map<String, String> environment) throws InterruptedException {
        try (NodeProcess process = NodeProcess.start(
                processes.directory(), arguments, Launch.plain().with(environment))) {
            return new CommandResult(process.awaitExit(), process.out(), process.err());
        }
    }

    private static CommandResult runInProcess(String arguments, Map<String, String> environment) {
        CommandRun run = CommandRun.queue(environment, arguments.isEmpty() ? new String[0] : arguments.split(" +"));
        return new CommandResult(run.code(), run.lines(), run.err().lines().toList());
    }

    private static String fill(String text, Map<String, String> values) {
        String filled = text;
        for (Map.Entry<String, String> value : values.entrySet()) {
            filled = filled.replace("{" + value.getKey() + "}", value.getValue());
        }
        return filled;
    }

    private static List<Row> rows() throws IOException {
        try (InputStream table = FlagsIT.class.getResourceAsStream("/bad-input-flags.tsv")) {
            var rows = new ArrayList<Row>();
            int number = 0;
            for (String line : new String(table.readAllBytes(), StandardCharsets.UTF_8).split("\n")) {
                number++;
                if (line.startsWith("#")) {
                    continue;
                }
                String[] cells = line.split("\t");
                var environment = new HashMap<String, String>();
                Stream.of(cells[1].split(" "))
                        .filter(word -> word.contains("="))
                        .forEach(word -> environment.put(
                                word.substring(0, word.indexOf('=')), word.substring(word.indexOf('=') + 1)));
                rows.add(new Row(
                        number,
                        cells[0].equals("(none)") ? "" : cells[0],
                        environment,
                        Integer.parseInt(cells[2]),
                        cells[3]));
            }
            return rows;
        }
    }
}
