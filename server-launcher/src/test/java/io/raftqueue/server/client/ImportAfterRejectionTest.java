package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** The first line of a batch exceeds a limit. The operator raises the limit and reruns the import. */
class ImportAfterRejectionTest extends ProxiedNodeFixture {
    @Test
    void otherLinesAreNotDuplicated() {
        for (int halvings = 0; halvings <= 6; halvings++) {
            injectFaults(containing("1000000"), request -> proxyResponse(413, "too large"));
        }
        runWithStdin(numbers(80), "import", "--to=" + name);
        assertThat(stored().size()).isEqualTo(79);

        CommandRun repeated = runWithStdin(numbers(80), "import", "--to=" + name);

        assertThat(stored().size()).as(repeated.toString()).isEqualTo(80);
    }
}
