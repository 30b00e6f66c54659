package io.raftqueue.internal.heap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.math.BigInteger;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("deterministic")
class ShareRuleTest {
    private static final int CASES = 2_000;

    private final Random random = new Random(1);

    /** Returns an amount of any magnitude. */
    private long amount() {
        return random.nextLong() >>> (1 + random.nextInt(63));
    }

    private ShareRule rule() {
        return new ShareRule(1 + random.nextInt(64));
    }

    @Test
    void userMayGrowExactlyWhileItHoldsAtMostTheMultipleOfWhatRemains() {
        for (int i = 0; i < CASES; i++) {
            ShareRule rule = rule();
            long held = amount();
            long remaining = random.nextInt(8) == 0 ? -amount() : amount();
            long room = rule.room(held, remaining);
            for (long more : new long[] {Math.max(1, room), room + 1, Math.max(1, amount())}) {
                BigInteger holds = BigInteger.valueOf(held).add(BigInteger.valueOf(more));
                BigInteger remains = BigInteger.valueOf(remaining).subtract(BigInteger.valueOf(more));

                assertThat(rule.allows(held, more, remaining))
                        .as("%s: %d and %d more, of %d", rule, held, more, remaining)
                        .isEqualTo(holds.compareTo(remains.multiply(BigInteger.valueOf(rule.factor()))) <= 0);
            }
        }
    }

    @Test
    void addingNothingIsAlwaysAllowed() {
        assertThat(rule().allows(Long.MAX_VALUE, 0, Long.MIN_VALUE)).isTrue();
    }

    @Test
    void largerUserIsRefusedFirst() {
        for (int i = 0; i < CASES; i++) {
            ShareRule rule = rule();
            long one = amount();
            long other = amount();
            long remaining = amount();

            assertThat(rule.room(Math.max(one, other), remaining))
                    .isBetween(0L, rule.room(Math.min(one, other), remaining));
        }
    }

    @Test
    void sizeOfTheStepsDoesNotChangeWhatAUserGets() {
        for (int i = 0; i < CASES; i++) {
            ShareRule rule = rule();
            long capacity = amount();
            long room = rule.room(0, capacity);
            long step = random.nextLong(room + 1);

            assertThat(step + rule.room(step, capacity - step)).isEqualTo(room);
        }
    }

    @Test
    void usersThatGrowTogetherGetEqualSharesAndLeaveRoomForANewOne() {
        for (int i = 0; i < 20; i++) {
            ShareRule rule = rule();
            long[] held = new long[1 + random.nextInt(100)];
            long remaining = 100_000;
            for (int user = 0; rule.allows(held[user], 1, remaining); user = (user + 1) % held.length) {
                held[user]++;
                remaining--;
            }

            long share = 100_000L * rule.factor() / ((long) held.length * rule.factor() + 1);
            assertThat(Arrays.stream(held)).allMatch(each -> Math.abs(each - share) <= 1);
            assertThat(rule.allows(0, 1, remaining)).isTrue();
        }
    }

    @Test
    void factorBelowOneIsRefused() {
        assertThatIllegalArgumentException().isThrownBy(() -> new ShareRule(0));
    }

    @Test
    void tenThousandEqualUsersLeaveTheMarginToANewOne() {
        var rule = new ShareRule(16);
        long capacity = 10_000_000;
        long each = 0;
        while (rule.roomWithMargin(each, capacity - 10_000 * each, capacity) > 0) {
            each++;
        }

        assertThat(rule.roomWithMargin(0, capacity - 10_000 * each, capacity)).isBetween(capacity / 80, capacity / 64);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 500_000})
    void largeRequestsOfEmptyUsersLeaveHalfOfARationedMargin(long overdraft) {
        var rule = new ShareRule(2);
        long capacity = 64_000_000;
        long remaining = capacity;
        while (rule.roomWithRationedMargin(0, remaining, capacity, overdraft, 1) >= 10_000) {
            remaining -= 10_000;
        }

        assertThat(remaining).isBetween(500_000L, 520_000L);
        assertThat(rule.roomWithRationedMargin(0, remaining / 10, capacity, overdraft, 1))
                .isEqualTo(8 << 10);
        assertThat(rule.roomWithRationedMargin(10_000, remaining, capacity, 0, 1))
                .isZero();
        assertThat(rule.roomWithRationedMargin(10_000, remaining, capacity, 750_000, 1))
                .isGreaterThan(150_000);
    }
}
