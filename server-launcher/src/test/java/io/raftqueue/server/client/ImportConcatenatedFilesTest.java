package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Imports two exports that were saved with a byte order mark and concatenated. */
class ImportConcatenatedFilesTest extends ProxiedNodeFixture {
    private String firstLine(int payload) {
        return "\uFEFF{\"queue\":\"" + name + "\",\"state\":\"ready\",\"id\":\"1\",\"payload\":" + payload + "}";
    }

    @Test
    void firstLineOfEachFileIsImported() {
        CommandRun imported = runWithStdin(List.of(firstLine(7), firstLine(8)), "import");

        assertThat(stored()).as(imported.toString()).containsExactly("7", "8");
    }
}
