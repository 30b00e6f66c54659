package io.raftqueue.internal.node.fetch;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.internal.model.backend.BodyUnavailableException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A retry of a take would remove the next message, so the error for an unreadable one advises none. */
@Tag("deterministic")
class FetchedMessageTest {
    private static final String LOST = "message 7 was removed from queue orders, and cannot be read any more";

    private static FetchedMessage taken(Throwable unreadable) {
        return new FetchedMessage("orders", 1, 7, null, unreadable, null, null);
    }

    @Test
    void theDamageIsNamedWithoutTheAdviceForOtherReads() {
        var repairing = BodyUnavailableException.forCaller("node01", new IllegalStateException("a file is damaged"));
        assertThatThrownBy(taken(repairing)::readBody)
                .isInstanceOf(OutcomeUnknownException.class)
                .hasMessage(LOST + ": a file is damaged");
    }

    @Test
    void theAdviceOfAServerIsOmitted() {
        assertThatThrownBy(taken(new OverloadedException("retry, or try another node"))::readBody)
                .hasMessage(LOST);
    }
}
