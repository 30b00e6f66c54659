package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A node responds with 400 to a body that was truncated in transit. That says nothing about its content or an earlier
 * attempt.
 */
class CutRepetitionTest extends BehindProxy {
    @Test
    void sendDoesNotDenyWhatItsFirstTryStored() {
        proxy(with("1000000"), BehindProxy::loses, BehindProxy::cuts);

        Typed sent = piped(numbers(3), "send", name);

        assertThat(stored()).isEqualTo(numbers(3));
        assertThat(sent.err()).doesNotContain("were not sent", "nothing was sent");
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 40})
    void importStoresNothingTwice(int count) {
        proxy(with("1000000"), BehindProxy::loses, BehindProxy::cuts);

        Typed imported = piped(numbers(count), "import", "--to=" + name);

        assertThat(stored().size()).as(imported.toString()).isEqualTo(count);
    }
}
