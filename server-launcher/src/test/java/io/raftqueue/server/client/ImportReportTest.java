package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that an import reports accurately what it stored. */
class ImportReportTest extends ProxiedNodeFixture {
    private String line(String state, String payload) {
        return "{\"queue\":\"" + name + "\",\"state\":\"" + state + "\",\"id\":\"1\"," + payload + "}";
    }

    @Test
    void batchWithUnknownOutcomeIsReported() {
        injectFaults(containing("1000001"), ProxiedNodeFixture::dropResponse, ProxiedNodeFixture::tooLarge);

        CommandRun imported = runWithStdin(numbers(3), "import", "--to=" + name);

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
        numbers(1_500).forEach(n -> lines.add(line("ready", "\"payload\":" + n)));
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
        CommandRun imported = runWithStdin(List.of(line("dead", "\"payloadBase64\":\"?\"")), "import");

        assertThat(imported.out()).contains("\"stored\":0,\"known\":0,\"dead\":0,\"refused\":1");
    }
}
