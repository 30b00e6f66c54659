package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Only a response from the state machine proves that a batch has not been imported. */
class ImportProbeTest extends ProxiedNodeFixture {
    @Test
    void truncatedProbeIsInconclusive() {
        runWithStdin(numbers(40), "import", "--to=" + name);
        injectFaults(containing("import-"), ProxiedNodeFixture::truncateRequest);

        CommandRun repeated = runWithStdin(numbers(40), "import", "--to=" + name);

        assertThat(stored().size()).as(repeated.toString()).isEqualTo(40);
    }

    @Test
    void responseWithoutBodyIsInconclusive() {
        runWithStdin(numbers(40), "import", "--to=" + name);
        injectFaults(containing("import-"), request -> proxyResponse(status(forward(request)), ""));

        CommandRun repeated = runWithStdin(numbers(40), "import", "--to=" + name);

        assertThat(stored().size()).as(repeated.toString()).isEqualTo(40);
    }
}
