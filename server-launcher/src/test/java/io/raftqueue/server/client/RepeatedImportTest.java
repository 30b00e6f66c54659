package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** An interrupted import can be rerun with the same input without storing duplicates. */
class RepeatedImportTest extends ProxiedNodeFixture {
    /**
     * The first run splits the batch because of a proxy's size limit, and fails after one half. Then the limit is
     * raised.
     */
    @Test
    void rerunAfterSplitBatchStoresNoDuplicates() {
        injectFaults(containing("1000079"), request -> proxyResponse(413, "too large"), ProxiedNodeFixture::forbid);
        runWithStdin(numbers(80), "import", "--to=" + name);
        assertThat(stored().size()).isEqualTo(40);

        CommandRun repeated = runWithStdin(numbers(80), "import", "--to=" + name);

        assertThat(stored().size()).as(repeated.toString()).isEqualTo(80);
    }
}
