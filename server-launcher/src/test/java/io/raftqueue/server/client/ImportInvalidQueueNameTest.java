package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import org.junit.jupiter.api.Test;

/** A queue name is too long to take the ".dead" suffix for its dead letters. */
class ImportInvalidQueueNameTest extends ProxiedNodeFixture {
    private static String line(String queue, String state, String payload) {
        return "{\"queue\":\"" + queue + "\",\"state\":\"" + state + "\",\"id\":\"1\",\"payload\":" + payload + "}";
    }

    @Test
    void otherQueuesAreImported() {
        var export = new ArrayList<String>();
        numbers(32).forEach(n -> export.add(line("a".repeat(128), "dead", n)));
        export.add(line(name, "ready", "7"));

        CommandRun imported = runWithStdin(export, "import");

        assertThat(stored()).as(imported.toString()).containsExactly("7");
        assertThat(imported.out()).contains("\"refused\":32");
    }
}
