package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** An import that was interrupted can be repeated with the same input, and stores nothing twice. */
class RepeatedImportTest extends BehindProxy {
    /** The first run halves the batch for a proxy with a limit, and ends after one half. Then the limit is raised. */
    @Test
    void afterItsBatchWasHalved() {
        proxy(with("1000079"), request -> page(413, "too large"), request -> page(404, "ends the first run"));
        piped(numbers(80), "import", "--to=" + name);
        assertThat(stored().size()).isEqualTo(40);

        Typed repeated = piped(numbers(80), "import", "--to=" + name);

        assertThat(stored().size()).as(repeated.toString()).isEqualTo(80);
    }
}
