package io.raftqueue.internal.engine.log;

import static io.raftqueue.internal.engine.log.LogFixture.runUntilPowerCut;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk.Fault;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Votes, truncations, snapshots, installs and compactions, interrupted at every file operation. */
@Tag("campaign")
class CrashAsFollowerTest {
    private static final int STEPS = 45;

    private static SimulatedDisk afterCrash(SimulatedDisk disk, int pattern, long seed) {
        Random random = new Random(seed);
        return disk.crash(i -> switch (pattern) {
            case 0 -> false;
            case 1 -> true;
            case 2 -> random.nextBoolean();
            default -> i > 0;
        });
    }

    @Test
    @Tag("gate")
    void powerCuts() {
        int truncations = 0;
        int installs = 0;
        int recoveries = 0;
        for (long seed = 1; seed <= 3; seed++) {
            SimulatedDisk reference = new SimulatedDisk();
            FollowerRun faultFree = new FollowerRun(seed);
            faultFree.run(reference, STEPS, () -> {});
            truncations += faultFree.truncations;
            installs += faultFree.installs;
            for (long n = 1; n <= reference.operations(); n++) {
                SimulatedDisk disk = new SimulatedDisk().faultIn(n, Fault.POWER_CUT);
                FollowerRun run = new FollowerRun(seed);
                runUntilPowerCut(n, () -> run.run(disk, STEPS, () -> {}));
                for (int pattern = 0; pattern < 4; pattern++) {
                    run.check(afterCrash(disk, pattern, n), "seed " + seed + " operation " + n + " pattern " + pattern);
                    recoveries++;
                }
            }
        }
        assertThat(truncations).as("truncations in the runs").isGreaterThan(5);
        assertThat(installs).as("snapshots installed in the runs").isGreaterThan(3);
        assertThat(recoveries).as("recoveries").isGreaterThan(2_000);
    }

    @Test
    void powerCutsAfterAFullDisk() {
        assertThat(powerCutsAfter(Fault.NO_SPACE))
                .as("rejected for lack of space")
                .isGreaterThan(50);
    }

    @Test
    void powerCutsAfterOutOfMemory() {
        powerCutsAfter(Fault.NO_MEMORY);
    }

    /**
     * Injects the fault at one operation, lets the node continue if it can, and cuts the power a few operations later.
     */
    private static int powerCutsAfter(Fault fault) {
        int rejections = 0;
        int cutLater = 0;
        for (long seed = 11; seed <= 12; seed++) {
            SimulatedDisk reference = new SimulatedDisk();
            new FollowerRun(seed).run(reference, STEPS, () -> {});
            for (long n = 1; n <= reference.operations(); n++) {
                long faultAt = n;
                SimulatedDisk disk = new SimulatedDisk().faultIn(faultAt, fault);
                boolean[] armed = new boolean[1];
                FollowerRun run = new FollowerRun(seed);
                try {
                    run.run(disk, STEPS, () -> {
                        if (!armed[0] && disk.operations() >= faultAt) {
                            armed[0] = true;
                            disk.faultIn(1 + faultAt % 29, Fault.POWER_CUT);
                        }
                    });
                } catch (LogException stopped) {
                    assertThat(stopped).isNotInstanceOf(CorruptLogException.class);
                } catch (OutOfMemoryError stopped) {
                    assertThat(fault).isEqualTo(Fault.NO_MEMORY); // on the Raft thread, which then terminates
                } catch (SimulatedDisk.PowerCut stopped) {
                    cutLater++;
                }
                rejections += run.rejections;
                run.check(afterCrash(disk, (int) (n % 4), n), "seed " + seed + ", " + fault + " at " + n);
            }
        }
        assertThat(cutLater).as("power cuts after the fault").isGreaterThan(100);
        return rejections;
    }
}
