package io.raftqueue.internal.engine.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.net.DuplicateProcesses.Verdict;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Two processes with the identity of one data directory: a successor is accepted, a duplicate is not. */
@Tag("deterministic")
class DuplicateProcessesTest {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    private static final UUID NODE = new UUID(1, 1);

    private final DuplicateProcesses duplicates = new DuplicateProcesses(NODE::equals);

    @Test
    void successorOfDisconnectedProcessIsAcceptedImmediately() {
        assertThat(duplicates.onMessage(NODE, 7, SECOND)).isEqualTo(Verdict.ACCEPT);
        duplicates.onDisconnected(NODE, 7);
        assertThat(duplicates.onMessage(NODE, 8, SECOND + 1)).isEqualTo(Verdict.ACCEPT);
    }

    @Test
    void successorOfCrashedProcessIsAcceptedAfterTimeoutAndNeverRejected() {
        duplicates.onMessage(NODE, 7, SECOND);
        assertThat(duplicates.onMessage(NODE, 8, 2 * SECOND)).isEqualTo(Verdict.IGNORE);
        assertThat(duplicates.onMessage(NODE, 8, 3 * SECOND)).isEqualTo(Verdict.IGNORE);
        assertThat(duplicates.onMessage(NODE, 8, 4 * SECOND)).isEqualTo(Verdict.ACCEPT);
        assertThat(duplicates.onMessage(NODE, 8, 5 * SECOND)).isEqualTo(Verdict.ACCEPT);
    }

    @Test
    void secondProcessIsRejectedWhileFirstIsActive() {
        duplicates.onMessage(NODE, 7, SECOND);
        assertThat(duplicates.onMessage(NODE, 8, 2 * SECOND)).isEqualTo(Verdict.IGNORE);
        for (int i = 3; i < 60; i++) {
            assertThat(duplicates.onMessage(NODE, 7, i * SECOND)).isEqualTo(Verdict.ACCEPT);
            assertThat(duplicates.onMessage(NODE, 8, i * SECOND + 1)).isEqualTo(Verdict.REJECT);
        }
        assertThat(duplicates.onMessage(NODE, 8, 70 * SECOND)).isEqualTo(Verdict.ACCEPT);
        assertThat(duplicates.onMessage(NODE, 7, 71 * SECOND)).isEqualTo(Verdict.IGNORE);
    }

    @Test
    void nonMembersDoNotEvictIdleMember() {
        assertThat(duplicates.onMessage(NODE, 7, SECOND)).isEqualTo(Verdict.ACCEPT);
        for (int i = 0; i < 10_000; i++) {
            duplicates.onMessage(new UUID(2, i), 9, SECOND + i);
        }
        assertThat(duplicates.onMessage(NODE, 8, SECOND + 10_000)).isEqualTo(Verdict.IGNORE);
        assertThat(duplicates.isMemberProcess(7)).isTrue();
        assertThat(duplicates.isMemberProcess(9)).isFalse();
    }
}
