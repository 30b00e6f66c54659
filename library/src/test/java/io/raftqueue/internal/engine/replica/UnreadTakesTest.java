package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.MessageRange;
import java.util.BitSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class UnreadTakesTest {
    @Test
    void manyTakesAreRetainedInFewRangesAndExpire() {
        UnreadTakes unread = new UnreadTakes();
        for (long id = 1; id <= 50_000; id++) {
            unread.retain(new MessageRange(7, 2 * id, 1), TimeUnit.MICROSECONDS.toNanos(100 * id));
        }

        assertThat(unread.messages(TimeUnit.SECONDS.toNanos(6)).size()).isLessThan(5_000);
        assertThat(retained(unread, 6))
                .matches(ids -> IntStream.rangeClosed(1, 50_000).allMatch(id -> ids.get(2 * id)));
        assertThat(retained(unread, 10).nextSetBit(0)).isBetween(20_000, 80_000);
        assertThat(retained(unread, 14).isEmpty()).isTrue();
    }

    private static BitSet retained(UnreadTakes unread, int second) {
        BitSet ids = new BitSet();
        unread.messages(TimeUnit.SECONDS.toNanos(second))
                .forEach(range -> ids.set((int) range.firstId(), (int) (range.firstId() + range.count())));
        return ids;
    }
}
