package io.raftqueue.internal.node.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.heap.HeapBudget;
import org.junit.jupiter.api.Test;

class FetchedBytesTest {
    private static final long LIMIT = 16 << 20;

    private final FetchedBytes memory = new FetchedBytes(LIMIT, new HeapBudget(1L << 40).share());

    /** Two fetches of small messages may reserve half of a small client's limit. */
    @Test
    void reservationsLeaveRoomForWaitsUpToTheLimit() {
        memory.add(LIMIT - 1);
        assertThat(memory.hasRoomForWaits()).isTrue();

        memory.add(1);
        assertThat(memory.hasRoomForWaits()).isFalse();
    }

    /** One of them is more than the quarter of the limit that a queue leaves free for smaller ones. */
    @Test
    void messagesOfOverAThirdOfTheLimitLeaveRoomForAnotherQueue() {
        long max = LIMIT * 35 / 100;
        long size = max - 1_000;
        long held = 0;
        while (memory.reserve(max, max, true, held, null) > 0) {
            memory.hold(size);
            memory.release(max);
            held += size;
        }

        assertThat(held).isPositive();
        assertThat(memory.reserve(max, max, true, 0, null)).isEqualTo(max);
    }

    @Test
    void largeMessagesLeaveRoomForWaitsUpToHalfOfTheLimit() {
        memory.hold(LIMIT / 2 - 1);
        assertThat(memory.hasRoomForWaits()).isTrue();

        memory.hold(1);
        assertThat(memory.hasRoomForWaits()).isFalse();
    }
}
