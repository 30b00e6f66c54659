package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** An interrupted import can be rerun with the same input without storing duplicates. */
class RepeatedImportTest extends BehindProxy {
    /**
     * The first run splits the batch because of a proxy's size limit, and fails after one half. Then the limit is
     * raised.
     */
    @Test
    void afterItsBatchWasHalved() {
        proxy(with("1000079"), request -> page(413, "too large"), request -> page(404, "ends the first run"));
        piped(numbers(80), "import", "--to=" + name);
        assertThat(stored().size()).isEqualTo(40);

        Typed repeated = piped(numbers(80), "import", "--to=" + name);

        assertThat(stored().size()).as(repeated.toString()).isEqualTo(80);
    }
}
