package io.raftqueue.internal.base.heap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.math.BigInteger;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class ShareFactorTest {
    private static final int CASES = 2_000;

    private final Random random = new Random(1);

    /** Returns an amount of any magnitude. */
    private long amount() {
        return random.nextLong() >>> (1 + random.nextInt(63));
    }

    private ShareFactor rule() {
        return new ShareFactor(1 + random.nextInt(64));
    }

    @Test
    void userMayGrowExactlyWhileItHoldsAtMostTheMultipleOfWhatRemains() {
        for (int i = 0; i < CASES; i++) {
            ShareFactor rule = rule();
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
            ShareFactor rule = rule();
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
            ShareFactor rule = rule();
            long capacity = amount();
            long room = rule.room(0, capacity);
            long step = random.nextLong(room + 1);

            assertThat(step + rule.room(step, capacity - step)).isEqualTo(room);
        }
    }

    @Test
    void usersThatGrowTogetherGetEqualSharesAndLeaveRoomForANewOne() {
        for (int i = 0; i < 20; i++) {
            ShareFactor rule = rule();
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
        assertThatIllegalArgumentException().isThrownBy(() -> new ShareFactor(0));
    }
}
