package io.raftqueue.internal.engine.replica.capacity;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.replica.capacity.ShareRule.Claim;
import io.raftqueue.internal.engine.replica.capacity.ShareRule.Pool;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Pins each row of the table at its boundaries. The capacity has a margin of 2,560,000 bytes, and 10,000 bytes are tiny. */
@Tag("deterministic")
class ShareRuleTest {
    private static final long CAPACITY = 163_840_000;

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            # case                                 | held    | free     | aside  | limit    | records | overdraft | queues | room
            below the limit, whatever it holds     | 9000000 | 3000000  | 0      | 700      | 0       | 0         | 1      | 700
            the overdraft raises the limit         | 9000000 | 3000000  | 0      | -100     | 0       | 300       | 1      | 200
            beyond the limit                       | 9000000 | 3000000  | 0      | -100     | 0       | 0         | 1      | 0
            a share is twice what remains          | 300000  | 2860000  | 0      | -9000000 | 0       | 0         | 1      | 100000
            the last byte of a share               | 599997  | 2860000  | 0      | -9000000 | 0       | 0         | 1      | 1
            a share that is used up                | 599998  | 2860000  | 0      | -9000000 | 0       | 0         | 1      | 0
            a share omits what is earmarked        | 300000  | 2860000  | 30000  | -9000000 | 0       | 0         | 1      | 80000
            the overdraft opens the margin         | 300000  | 2560000  | 0      | -9000000 | 0       | 600000    | 1      | 300000
            half of the margin when tiny           | 10000   | 2560000  | 0      | -9000000 | 0       | 0         | 1      | 850000
            none of the margin unless tiny         | 10001   | 2560000  | 0      | -9000000 | 0       | 0         | 1      | 0
            half of the margin omits the earmarked | 10000   | 2560000  | 300000 | -9000000 | 0       | 0         | 1      | 650000
            no overdraft on half of the margin     | 10000   | 2560000  | 0      | -9000000 | 0       | 600000    | 1      | 850000
            a step of the second half              | 10000   | 1280000  | 0      | -9000000 | 0       | 0         | 1      | 10000
            a step for each queue                  | 10000   | 1280000  | 0      | -9000000 | 0       | 0         | 7      | 70000
            no step unless tiny                    | 10001   | 1280000  | 0      | -9000000 | 0       | 0         | 7      | 0
            a step obeys the factor                | 10000   | 11000    | 3000   | -9000000 | 0       | 0         | 1      | 2000
            a step from the overdraft              | 10000   | -1000    | 0      | -9000000 | 0       | 9000      | 1      | 2000
            the earmarked while it stays tiny      | 9000    | 500000   | 500000 | -9000000 | 0       | 0         | 1      | 1000
            none of it to become larger            | 10000   | 500000   | 500000 | -9000000 | 0       | 0         | 1      | 0
            the earmarked obeys the factor         | 0       | 300      | 500000 | -9000000 | 0       | 600       | 1      | 600
            nothing is left                        | 0       | 0        | 0      | -9000000 | 0       | 0         | 1      | 0
            an eighth of a share beside records    | 30000   | 0        | 0      | -9000000 | 4960000 | 0         | 1      | 190000
            that eighth omits the earmarked        | 30000   | 0        | 240000 | -9000000 | 4960000 | 0         | 1      | 170000
            an eighth of the overdraft             | 30000   | 0        | 0      | -9000000 | 4960000 | 240000    | 1      | 210000
            half of an eighth of the margin        | 1250    | 0        | 0      | -9000000 | 2560000 | 0         | 1      | 106250
            tiny is an eighth there too            | 1251    | 0        | 0      | -9000000 | 2560000 | 0         | 1      | 0
            a step has at least 8 KiB              | 1250    | 0        | 0      | -9000000 | 1280000 | 0         | 2      | 16384
            """)
    void roomOfAQueueOnTheHeap(
            String name,
            long held,
            long free,
            long earmarked,
            long belowLimit,
            long records,
            long overdraft,
            int queues,
            long room) {
        var pool = new Pool(CAPACITY, free, earmarked, belowLimit, records);

        assertThat(ShareRule.QUEUES_ON_HEAP.room(held, pool, new Claim(overdraft, overdraft, queues)))
                .isEqualTo(room);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            # case                                 | rule            | held     | free    | aside   | overdraft | room
            a share is 48 times what remains       | QUEUES_ON_DISK  | 490000   | 3050000 | 0       | 0         | 470000
            the last byte of a share               | QUEUES_ON_DISK  | 23519951 | 3050000 | 0       | 0         | 1
            a share that is used up                | QUEUES_ON_DISK  | 23519952 | 3050000 | 0       | 0         | 0
            a large queue leaves two segments      | QUEUES_ON_DISK  | 490000   | 3050000 | 49000   | 0         | 374000
            a smaller one a segment and its size   | QUEUES_ON_DISK  | 49000    | 3589000 | 490000  | 0         | 479000
            the overdraft opens the margin         | QUEUES_ON_DISK  | 490000   | 2560000 | 0       | 490000    | 470000
            the whole margin when tiny             | QUEUES_ON_DISK  | 10000    | 500000  | 0       | 0         | 489591
            none of the margin unless tiny         | QUEUES_ON_DISK  | 10001    | 2560000 | 0       | 0         | 0
            the margin omits the next segment      | QUEUES_ON_DISK  | 0        | 980000  | 539000  | 49000     | 480000
            the next segment while it stays tiny   | QUEUES_ON_DISK  | 9999     | 500000  | 500000  | 0         | 1
            none of it to become larger            | QUEUES_ON_DISK  | 10000    | 500000  | 500000  | 0         | 0
            the next segment obeys the factor      | QUEUES_ON_DISK  | 0        | 490     | 500000  | 490       | 960
            a tenant holds 8 times what remains    | TENANTS_ON_HEAP | 90000    | 2650000 | 0       | 0         | 70000
            a tiny tenant gets the margin          | TENANTS_ON_HEAP | 10000    | 800000  | 0       | 0         | 710000
            a larger tenant does not               | TENANTS_ON_HEAP | 10001    | 2560000 | 0       | 0         | 0
            on the disk it holds 48 times as much  | TENANTS_ON_DISK | 490000   | 3050000 | 0       | 0         | 470000
            a tiny tenant gets the disk's margin   | TENANTS_ON_DISK | 10000    | 500000  | 0       | 0         | 489591
            a larger tenant does not get it either | TENANTS_ON_DISK | 10001    | 2560000 | 0       | 0         | 0
            """)
    void roomOnTheDiskAndOfTenants(
            String name, ShareRule rule, long held, long free, long earmarked, long overdraft, long room) {
        assertThat(rule.room(held, new Pool(CAPACITY, free, earmarked), new Claim(overdraft, overdraft, 1)))
                .isEqualTo(room);
    }

    @ParameterizedTest
    @CsvSource({"false, false, 0", "true, false, 2000", "false, true, 3000", "true, true, 3000"})
    void smallTenantsHaveALargerOverdraftThanSmallQueues(boolean smallQueue, boolean smallTenant, long overdraft) {
        assertThat(ShareRule.overdraft(256_000, smallQueue, smallTenant)).isEqualTo(overdraft);
    }

    @Test
    void aFullHeapUsesTheOverdraftOfTinyQueues() {
        var pool = new Pool(CAPACITY, -1_300_000, 0, -9_000_000, 0);

        assertThat(ShareRule.QUEUES_ON_HEAP.room(5_000, pool, new Claim(1_920_000, 1_280_000, 1)))
                .isZero();
        assertThat(ShareRule.QUEUES_ON_HEAP.room(5_000, pool, new Claim(1_280_000, 1_600_000, 1)))
                .isEqualTo(10_000);
    }

    /** A larger overdraft would let large or concurrent sends to empty queues take the disk past its watermark. */
    @ParameterizedTest
    @CsvSource({"490000, 48000", "-49000, 0"})
    void theDiskIgnoresTheOverdraftOfTinyQueues(long free, long room) {
        var pool = new Pool(CAPACITY, free, 490_000);

        assertThat(ShareRule.QUEUES_ON_DISK.room(0, pool, new Claim(49_000, 73_500, 1)))
                .isEqualTo(room);
    }

    @ParameterizedTest
    @CsvSource({
        "0, false, 3000",
        "25, false, 2750",
        "75, false, 2250",
        "75, true, 2250",
        "100, false, 0",
        "100, true, 2000"
    })
    void aTinyQueueHasALargerOverdraftTheLessItWillHold(long own, boolean smallTenant, long overdraft) {
        assertThat(ShareRule.tinyOverdraft(256_000, ShareRule.emptiness(own, 4_000, 10), smallTenant))
                .isEqualTo(overdraft);
    }

    @ParameterizedTest
    @CsvSource({"99, 10, true", "100, 10, false", "999, 0, true", "1000, 0, false"})
    void aUserIsSmallBelowAQuarterOfTheAverage(long own, int users, boolean small) {
        assertThat(ShareRule.isSmall(own, 4_000, users)).isEqualTo(small);
    }

    @Test
    void aQueueHoldsSixteenTimesWhatRemainsOfTheIndex() {
        assertThat(ShareRule.LOG_INDEX.room(0, 1_700)).isEqualTo(1_600);
    }

    @Test
    void theExampleOfTheTableHolds() {
        long used = 0;
        for (long expectedMib : new long[] {512, 121, 40}) {
            var pool = new Pool(704L << 20, (704L << 20) - used, 0, (512L << 20) - used, 0);
            long held = 1 << 20;
            long room = ShareRule.QUEUES_ON_HEAP.room(
                    held, new Pool(pool.capacity(), pool.free() - held, 0, pool.belowLimit() - held, 0), Claim.NONE);
            used += held + room;

            assertThat(Math.round((held + room) / 1_048_576.0)).isEqualTo(expectedMib);
        }
    }

    @Test
    void tenThousandEqualUsersLeaveTheMarginToANewOne() {
        long each = 0;
        while (roomOnDisk(each, CAPACITY - 10_000 * each) > 0) {
            each++;
        }

        assertThat(roomOnDisk(0, CAPACITY - 10_000 * each)).isBetween(CAPACITY / 80, CAPACITY / 64);
    }

    private static long roomOnDisk(long held, long free) {
        return ShareRule.QUEUES_ON_DISK.room(held, new Pool(CAPACITY, free, 0), Claim.NONE);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1_280_000})
    void largeRequestsOfEmptyQueuesLeaveHalfOfTheMarginOfTheHeap(long overdraft) {
        long free = CAPACITY;
        while (ShareRule.QUEUES_ON_HEAP.room(
                        0, new Pool(CAPACITY, free, 0, -overdraft, 0), new Claim(overdraft, overdraft, 1))
                >= 20_000) {
            free -= 20_000;
        }

        assertThat(free).isBetween(1_280_000L, 1_320_000L);
    }
}
