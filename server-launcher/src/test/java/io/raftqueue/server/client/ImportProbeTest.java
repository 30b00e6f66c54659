package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Only a response from the state machine proves that a batch has not been imported. */
class ImportProbeTest extends BehindProxy {
    @Test
    void aQuestionThatWasCutIsNoNo() {
        piped(numbers(40), "import", "--to=" + name);
        proxy(with("import-"), BehindProxy::cuts);

        Typed repeated = piped(numbers(40), "import", "--to=" + name);

        assertThat(stored().size()).as(repeated.toString()).isEqualTo(40);
    }

    @Test
    void anAnswerWithoutItsBodyIsNoNo() {
        piped(numbers(40), "import", "--to=" + name);
        proxy(with("import-"), request -> page(status(pass(request)), ""));

        Typed repeated = piped(numbers(40), "import", "--to=" + name);

        assertThat(stored().size()).as(repeated.toString()).isEqualTo(40);
    }
}
