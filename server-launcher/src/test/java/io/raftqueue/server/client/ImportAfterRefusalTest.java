package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** The first line of a batch exceeds a limit. The operator raises the limit and reruns the import. */
class ImportAfterRefusalTest extends BehindProxy {
    @Test
    void theOtherLinesAreNotStoredTwice() {
        for (int halvings = 0; halvings <= 6; halvings++) {
            proxy(with("\"payload\":1000000"), request -> page(413, "too large"));
        }
        piped(numbers(80), "import", "--to=" + name);
        assertThat(stored().size()).isEqualTo(79);

        Typed repeated = piped(numbers(80), "import", "--to=" + name);

        assertThat(stored().size()).as(repeated.toString()).isEqualTo(80);
    }
}
