package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.Result;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Whatever the ledger has missed, it never calls a genuine message forged. */
@Tag("deterministic")
class TakeLedgerTest {
    private boolean stored = true;
    private final TakeLedger ledger =
            new TakeLedger((queue, body) -> stored ? MessageCodec.encode(message(body)) : null, Runnable::run);

    private static MessageBody message(long id) {
        return new MessageBody(new byte[1], "text/plain", Map.of(), id, null);
    }

    private void take(long queue, long firstId, int count) {
        ledger.onTaken(new Result.Taken(queue, firstId, count, queue, firstId));
    }

    @Test
    void takeBeforeEnablingLeavesAGapOnlyInItsQueue() {
        take(1, 1, 1);
        ledger.enable();

        assertThat(ledger.isForged(1, 1, message(1))).isFalse();
        assertThat(ledger.isForged(2, 1, message(1))).isTrue();
    }

    @Test
    void evictedMessageIsAcceptedAndRecentOnesAreStillChecked() {
        ledger.enable();
        take(1, 1, 1);
        take(2, 1, TakeLedger.MAX_MESSAGES);

        assertThat(ledger.isForged(1, 1, message(1))).isFalse();
        assertThat(ledger.isForged(2, 5, message(5))).isFalse();
        assertThat(ledger.isForged(2, 5, message(6))).isTrue();
    }

    @Test
    void unreadableMessageLeavesAGapUnlessItIsKnown() {
        ledger.enable();
        take(1, 1, 1);
        stored = false;
        take(1, 1, 1);
        assertThat(ledger.isForged(1, 2, message(2))).isTrue();

        take(1, 2, 1);
        assertThat(ledger.isForged(1, 2, message(2))).isFalse();
    }
}
