package io.raftqueue.internal.engine.log;

import static io.raftqueue.internal.engine.log.LogFixture.runUntilPowerCut;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk.Fault;
import java.util.Random;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A power cut before each file operation of recorded runs, with several patterns of losing unsynced data. */
@Tag("campaign")
class CrashAtEveryOperationTest {
    private static final int STEPS = 60;

    /**
     * Selects the unsynced data that survives: none, all, a seeded half, quarter or three quarters, only the newest, or
     * only the oldest.
     */
    private static IntPredicate survivalPattern(int pattern, long seed) {
        Random random = new Random(seed * 31 + pattern);
        return switch (pattern) {
            case 0 -> n -> false;
            case 1 -> n -> true;
            case 2 -> n -> random.nextBoolean();
            case 3 -> n -> random.nextInt(4) == 0;
            case 4 -> n -> random.nextInt(4) != 0;
            case 5 -> n -> n > 6;
            default -> n -> n < 3;
        };
    }

    @Test
    @Tag("gate")
    void recoveredLogIsPrefixWithAllDurableEntries() {
        assertThat(checkRecoveries(1, 1)).isGreaterThan(500);
    }

    @Test
    void recoveredLogsOfMoreRunsArePrefixes() {
        assertThat(checkRecoveries(2, 6)).isGreaterThan(4_500);
    }

    /** Returns the number of recoveries that it checked. */
    private static int checkRecoveries(long firstSeed, long lastSeed) {
        int recoveries = 0;
        for (long seed = firstSeed; seed <= lastSeed; seed++) {
            long operations = RecordedRun.operations(seed, STEPS);
            for (long n = 1; n <= operations; n++) {
                SimulatedDisk disk = new SimulatedDisk().faultIn(n, Fault.POWER_CUT);
                RecordedRun run = new RecordedRun(seed, STEPS);
                runUntilPowerCut(n, () -> run.run(disk));
                for (int pattern = 0; pattern < 7; pattern++) {
                    run.check(
                            disk.crash(survivalPattern(pattern, n)),
                            "seed " + seed + " operation " + n + " pattern " + pattern);
                    recoveries++;
                }
            }
        }
        return recoveries;
    }

    /**
     * The next process reads what a killed one left in the page cache, and must fsync it before treating it as durable.
     */
    @Test
    void powerCutAfterKillLosesNoRecoveredEntry() {
        for (long seed = 13; seed <= 14; seed++) {
            long operations = RecordedRun.operations(seed, STEPS);
            for (long n = 20; n <= operations; n += 2) {
                for (long m = 1; m <= 4; m++) {
                    killThenCutPower(seed, n, m);
                }
            }
        }
    }

    private static void killThenCutPower(long seed, long n, long m) {
        SimulatedDisk disk = new SimulatedDisk().faultIn(n, Fault.POWER_CUT);
        runUntilPowerCut(n, () -> new RecordedRun(seed, STEPS).run(disk));
        LogFixture next = LogFixture.open(disk.restarted());
        long last = next.log.durableIndex();
        long term = next.log.term();
        disk.faultIn(m, Fault.POWER_CUT);
        try {
            next.log.saveTermAndVote(term + 1, null);
        } catch (SimulatedDisk.PowerCut cut) {
            assertThat(cut).hasMessageContaining("operation");
        }
        for (int pattern = 0; pattern < 4; pattern++) {
            String context = "seed " + seed + " killed at " + n + ", cut " + m + " later, pattern " + pattern;
            try (LogFixture after = LogFixture.open(disk.crash(survivalPattern(pattern, n)))) {
                assertThat(after.log.lastIndex()).as(context).isEqualTo(last);
                assertThat(after.log.term()).as(context).isBetween(term, term + 1);
            }
        }
    }

    @Test
    void aSecondPowerCutDuringRecoveryLosesNothingEither() {
        for (long seed = 11; seed <= 12; seed++) {
            long operations = RecordedRun.operations(seed, STEPS);
            for (long n = 1; n <= operations; n += 3) {
                SimulatedDisk disk = new SimulatedDisk().faultIn(n, Fault.POWER_CUT);
                RecordedRun run = new RecordedRun(seed, STEPS);
                runUntilPowerCut(n, () -> run.run(disk));
                for (long m = 1; ; m++) {
                    SimulatedDisk second = disk.crash(survivalPattern(2, n)).faultIn(m, Fault.POWER_CUT);
                    try {
                        LogFixture.open(second);
                        break;
                    } catch (SimulatedDisk.PowerCut stopped) {
                        run.check(
                                second.crash(survivalPattern((int) (m % 7), m)),
                                "seed " + seed + " cuts " + n + ", " + m);
                    }
                }
            }
        }
    }
}
