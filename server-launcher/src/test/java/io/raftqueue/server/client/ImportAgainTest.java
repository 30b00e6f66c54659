package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** An operator imports, purges, and imports again. */
class ImportAgainTest extends ProxiedNodeFixture {
    @Test
    void storedCountMatchesQueue() {
        var export =
                List.of("{\"queue\":\"" + name + "\",\"state\":\"ready\",\"id\":\"1\",\"key\":\"A-1\",\"payload\":7}");
        runWithStdin(export, "import");
        queue.purge();

        CommandRun again = runWithStdin(export, "import", "--again");

        assertThat(again.out()).as(again.toString()).contains("\"stored\":" + stored().size() + ",");
    }
}
