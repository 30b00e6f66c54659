package io.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class FifoCheckerTest {
    private final FifoChecker checker = new FifoChecker();

    @Test
    void acceptsFifoHistory() {
        checker.sent(1, 1, 2);
        checker.sent(2, 3, 4);
        checker.taken(1, 5, 6);
        checker.taken(2, 7, 8);
        checker.foundEmpty(9, 10);
        assertThat(checker.violations()).isEmpty();
    }

    @Test
    void concurrentSendsMayComeOutInEitherOrder() {
        checker.sent(1, 1, 10);
        checker.sent(2, 2, 9);
        checker.taken(2, 11, 12);
        checker.taken(1, 13, 14);
        assertThat(checker.violations()).isEmpty();
    }

    @Test
    void concurrentSendsOfOneCallerMustKeepTheirOrder() {
        concurrentSendsMayComeOutInEitherOrder();
        checker.sentInOrder(2, 1);
        assertThat(checker.violations()).isEmpty();
        checker.sentInOrder(1, 2);
        assertThat(checker.violations()).singleElement().asString().startsWith("order");
    }

    @Test
    void detectsDeliveryOfRejectedSend() {
        checker.notSent(1);
        assertThat(checker.violations()).isEmpty();
        checker.taken(1, 1, 2);
        assertThat(checker.violations()).singleElement().asString().startsWith("applied");
    }

    @Test
    void detectsLostMessage() {
        checker.sent(1, 1, 2);
        checker.foundEmpty(3, 4);
        assertThat(checker.violations()).anyMatch(v -> v.startsWith("lost"));
    }

    @Test
    void anUnknownTakeExplainsOneMissingMessageAndNoMore() {
        checker.sent(1, 1, 2);
        checker.maybeTaken();
        assertThat(checker.violations()).isEmpty();
        checker.sent(2, 3, 4);
        assertThat(checker.violations()).anyMatch(v -> v.startsWith("lost"));
    }

    @Test
    void unknownSendMayOrMayNotBeDelivered() {
        checker.maybeSent(1, 1);
        checker.maybeSent(2, 2);
        checker.taken(2, 3, 4);
        checker.foundEmpty(5, 6);
        assertThat(checker.violations()).isEmpty();
    }

    @Test
    void detectsDuplicate() {
        checker.sent(1, 1, 2);
        checker.taken(1, 3, 4);
        checker.taken(1, 5, 6);
        assertThat(checker.violations()).anyMatch(v -> v.startsWith("doubled"));
    }

    @Test
    void detectsMessageThatWasNeverSent() {
        checker.taken(1, 3, 4);
        assertThat(checker.violations()).anyMatch(v -> v.startsWith("fresh"));
    }

    @Test
    void detectsReordering() {
        checker.sent(1, 1, 2);
        checker.sent(2, 3, 4);
        checker.taken(2, 5, 6);
        checker.taken(1, 7, 8);
        assertThat(checker.violations()).anyMatch(v -> v.startsWith("order"));
    }

    @Test
    void detectsFalseEmptySpanningTwoMessages() {
        checker.sent(1, 1, 2);
        checker.sent(2, 3, 6);
        checker.foundEmpty(4, 20);
        checker.taken(1, 10, 11);
        checker.taken(2, 21, 22);
        assertThat(checker.violations()).anyMatch(v -> v.startsWith("empty"));
    }

    @Test
    void acceptsEmptyBetweenTwoMessages() {
        checker.sent(1, 1, 2);
        checker.taken(1, 5, 6);
        checker.foundEmpty(3, 20);
        checker.sent(2, 8, 9);
        checker.taken(2, 21, 22);
        assertThat(checker.violations()).isEmpty();
    }

    @Test
    void randomHistoriesOfARealQueuePassAndPlantedFaultsDoNot() {
        for (int seed = 0; seed < 300; seed++) {
            assertThat(history(seed, 0).violations()).as("seed %d", seed).isEmpty();
            assertThat(history(seed, 1).violations()).as("loss, seed %d", seed).isNotEmpty();
            assertThat(history(seed, 2).violations())
                    .as("double, seed %d", seed)
                    .isNotEmpty();
            assertThat(history(seed, 3).violations()).as("swap, seed %d", seed).isNotEmpty();
            assertThat(history(seed, 4).violations())
                    .as("wrong empty, seed %d", seed)
                    .isNotEmpty();
        }
    }

    /** Operations take effect sequentially, with randomly overlapping call and return times. */
    private static FifoChecker history(long seed, int fault) {
        SplittableRandom random = new SplittableRandom(seed);
        FifoChecker checker = new FifoChecker();
        ArrayDeque<Long> queue = new ArrayDeque<>();
        List<long[]> out = new ArrayList<>();
        long time = 0;
        for (int i = 1; i <= 60; i++) {
            time += 10;
            long called = time - random.nextInt(40);
            long returned = time + 1 + random.nextInt(40);
            if (random.nextBoolean()) {
                queue.add((long) i);
                checker.sent(i, called, returned);
            } else if (queue.isEmpty()) {
                checker.foundEmpty(called, returned);
            } else {
                out.add(new long[] {queue.remove(), called, returned});
            }
        }
        time += 1000;
        for (int value = 1001; value <= 1004; value++) {
            checker.sent(value, time, time + 1);
            time += 2;
            queue.add((long) value);
        }
        if (fault == 4) {
            checker.foundEmpty(time, time + 1);
            time += 2;
        }
        while (!queue.isEmpty()) {
            out.add(new long[] {queue.remove(), time++, time++});
        }
        checker.foundEmpty(time, time + 1);
        time += 2;
        if (fault == 1) {
            out.remove(random.nextInt(out.size()));
        } else if (fault == 2) {
            out.add(new long[] {out.get(random.nextInt(out.size()))[0], time++, time++});
        } else if (fault == 3) {
            long[] last = out.get(out.size() - 1);
            long[] other = out.get(out.size() - 2);
            long value = last[0];
            last[0] = other[0];
            other[0] = value;
        }
        out.forEach(t -> checker.taken(t[0], t[1], t[2]));
        return checker;
    }
}
