package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.server.Main;
import io.raftqueue.simulation.ChildJvm;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what an import stores and reports when lines are invalid, requests fail, or it is repeated. */
class ImportFaultsTest extends ProxiedNodeFixture {
    private CommandRun importNumbers(int count) {
        return runWithStdin(numbers(count), "import", "--to=" + name);
    }

    @Test
    void batchWithUnknownOutcomeIsReported() {
        injectFaults(containing("1000001"), ProxiedNodeFixture::dropResponse, ProxiedNodeFixture::tooLarge);

        CommandRun imported = importNumbers(3);

        assertThat(stored()).hasSize(3);
        assertThat(imported.err()).contains("may or may not be stored");
    }

    /** With --again, an import leaves no keys that a later run could find. */
    @Test
    void againWarnsThatRerunDuplicates() {
        injectFaults(containing("1001000"), ProxiedNodeFixture::forbid);

        CommandRun first = runWithStdin(numbers(1_001), "import", "--to=" + name, "--again");
        assertThat(first.err()).contains("1000 messages are known to be stored: a repeated import stores them again");
    }

    /** Scripts take exit code 2 to mean that nothing was done. */
    @Test
    void lineWithoutQueueIsNotUsageErrorAfterStoring() {
        var lines = new ArrayList<String>();
        numbers(1_500).forEach(n -> lines.add(line(name, "ready", "\"payload\":" + n)));
        lines.add("{\"note\":\"end\"}");

        CommandRun imported = runWithStdin(lines, "import");

        assertThat(imported.code())
                .as(
                        "with %d stored: %s",
                        stored().size(), imported.err().lines().findFirst())
                .isEqualTo(stored().isEmpty() ? 2 : 1);
    }

    @Test
    void rejectedDeadLetterIsNotCounted() {
        CommandRun imported = runWithStdin(List.of(line(name, "dead", "\"payloadBase64\":\"?\"")), "import");

        assertThat(imported.out()).contains("\"stored\":0,\"known\":0,\"dead\":0,\"refused\":1");
    }

    /** The first line of a batch exceeds a limit. The operator raises the limit and reruns the import. */
    @Test
    void otherLinesAreNotDuplicated() {
        for (int halvings = 0; halvings <= 6; halvings++) {
            injectFaults(containing("1000000"), request -> proxyResponse(413, "too large"));
        }
        importNumbers(80);
        assertThat(stored().size()).isEqualTo(79);

        CommandRun repeated = importNumbers(80);

        assertThat(stored().size()).as(repeated.toString()).isEqualTo(80);
    }

    /**
     * The first run splits the batch because of a proxy's size limit, and fails after one half. Then the limit is
     * raised.
     */
    @Test
    void rerunAfterSplitBatchStoresNoDuplicates() {
        injectFaults(containing("1000079"), request -> proxyResponse(413, "too large"), ProxiedNodeFixture::forbid);
        importNumbers(80);
        assertThat(stored().size()).isEqualTo(40);

        CommandRun repeated = importNumbers(80);

        assertThat(stored().size()).as(repeated.toString()).isEqualTo(80);
    }

    /** An operator imports, purges, and imports again. */
    @Test
    void storedCountMatchesQueue() {
        var export = List.of(line(name, "ready", "\"key\":\"A-1\",\"payload\":7"));
        runWithStdin(export, "import");
        queue.purge();

        CommandRun again = runWithStdin(export, "import", "--again");

        assertThat(again.out()).as(again.toString()).contains("\"stored\":" + stored().size() + ",");
    }

    /** Only a response from the state machine proves that a batch has not been imported. */
    @Test
    void truncatedProbeIsInconclusive() {
        importNumbers(40);
        injectFaults(containing("import-"), ProxiedNodeFixture::truncateRequest);

        CommandRun repeated = importNumbers(40);

        assertThat(stored().size()).as(repeated.toString()).isEqualTo(40);
    }

    @Test
    void responseWithoutBodyIsInconclusive() {
        importNumbers(40);
        injectFaults(containing("import-"), request -> proxyResponse(status(forward(request)), ""));

        CommandRun repeated = importNumbers(40);

        assertThat(stored().size()).as(repeated.toString()).isEqualTo(40);
    }

    /**
     * An import outpaces the workers of a bounded queue. It must not fill the idempotency key table, which the whole
     * cluster shares.
     */
    @Test
    void brieflyFullQueueDoesNotCauseKeyPerMessage() {
        queue.configure(settings -> settings.maxMessages(1_500));
        injectFaults(containing("1001999"), request -> {
            String full = forward(request);
            queue.purge();
            return full;
        });

        CommandRun imported = importNumbers(2_000);

        assertThat(stored().size()).as(imported.toString()).isEqualTo(1_000);
        assertThat(queue.browse(1_000).stream().filter(m -> m.key() != null).count())
                .as("messages with a key")
                .isEqualTo(1);
    }

    /** Imports two exports that were saved with a byte order mark and concatenated. */
    @Test
    void firstLineOfEachFileIsImported() {
        CommandRun imported = runWithStdin(
                List.of(
                        "\uFEFF" + line(name, "ready", "\"payload\":7"),
                        "\uFEFF" + line(name, "ready", "\"payload\":8")),
                "import");

        assertThat(stored()).as(imported.toString()).containsExactly("7", "8");
    }

    /** A queue name is too long to take the ".dead" suffix for its dead letters. */
    @Test
    void otherQueuesAreImported() {
        var export = new ArrayList<String>();
        numbers(32).forEach(n -> export.add(line("a".repeat(128), "dead", "\"payload\":" + n)));
        export.add(line(name, "ready", "\"payload\":7"));

        CommandRun imported = runWithStdin(export, "import");

        assertThat(stored()).as(imported.toString()).containsExactly("7");
        assertThat(imported.out()).contains("\"refused\":32");
    }

    /**
     * A line of invalid JSON is reported, and the others are stored. Two values, as when a file without a final newline is
     * concatenated with another; NUL bytes, as after a crash; UTF-16.
     */
    @ParameterizedTest
    @ValueSource(strings = {"{\"a\":2}{\"a\":3}", "12 13", "\0\0\0\0\0\0\0{\"a\":2}", "{\0\"\0a\0\"\0:\0002\0}\0"})
    void malformedLineDoesNotAbortImport(String malformed) {
        CommandRun imported = runWithStdin(List.of("1", malformed, "3"), "import", "--to=" + name);

        assertThat(imported.err()).startsWith("line 2 was not imported").hasLineCount(1);
        assertThat(stored()).containsExactly("1", "3");
    }

    @Test
    void misspelledFieldIsReportedOnce() {
        String line = "{\"queue\":\"" + name
                + "\",\"state\":\"ready\",\"id\":\"%d\",\"payload\":1,\"Tenant\":\"a\",\"note\":null}";

        CommandRun imported = runWithStdin(List.of(line.formatted(1), line.formatted(2)), "import");

        assertThat(imported.err()).contains("\"Tenant\" is ignored, in line 1").hasLineCount(1);
        assertThat(imported.code()).isZero();
        assertThat(stored()).containsExactly("1", "1");
    }

    @Test
    void wholeNumberInSettingsMayHaveAFractionOfZero() {
        String line = "{\"queue\":\"" + name + "\",\"queueSettings\":{\"maxDeliveries\":%s}}";

        CommandRun imported =
                runWithStdin(List.of(line.formatted("4.0"), line.formatted("5.5")), "import", "--settings");

        assertThat(imported.err()).startsWith("line 2 was not imported").hasLineCount(1);
        assertThat(queue.settings()).containsEntry("maxDeliveries", "4");
    }

    private Process startImport() throws IOException {
        return ChildJvm.of(Main.class, "import", "--to=" + name, "--server=" + address())
                .start();
    }

    @Test
    @Tag("slow")
    void signalledImportReportsProgress() throws IOException, InterruptedException {
        Process command = startImport();
        injectFaults(containing("1001000"), request -> {
            command.toHandle().destroy();
            return proxyResponse(502, "ended with " + command.waitFor());
        });
        try (var stdin = command.getOutputStream()) {
            stdin.write(String.join("\n", numbers(1_001)).getBytes(StandardCharsets.UTF_8));
        }
        assertThat(new String(command.getErrorStream().readAllBytes(), StandardCharsets.UTF_8))
                .contains("may or may not be stored", "1000 messages are known to be stored");
        assertThat(command.waitFor()).isEqualTo(143);
    }

    /** As in {@code set -o pipefail; queue import 2>&1 | head -1}. */
    @Test
    @Tag("slow")
    void rejectedLineExitsWithOneEvenIfStdoutIsClosed() throws IOException, InterruptedException {
        Process command = startImport();
        command.getInputStream().close();
        try (var stdin = command.getOutputStream()) {
            stdin.write("no JSON\n1\n".getBytes(StandardCharsets.UTF_8));
        }

        assertThat(command.waitFor()).isEqualTo(1);
    }
}
