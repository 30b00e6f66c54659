package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk.Fault;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Sends, takes, snapshots, deletions and compactions, interrupted at every file operation: every waiting message keeps
 * its body.
 */
@Tag("campaign")
class CrashWithMessagesTest {
    private static final int STEPS = 70;

    /** A run and the state that it had observed when it stopped. */
    private static final class Run {
        final List<byte[]> stateAfter = new ArrayList<>(List.of(new byte[0]));
        long durable;

        void execute(SimulatedDisk disk, long seed) {
            LogQueueModel model = LogQueueModel.open(disk);
            Random random = new Random(seed);
            for (int step = 0; step < STEPS; step++) {
                try {
                    if (step % 23 == 22) {
                        model.dropThird();
                    } else {
                        model.step(random);
                    }
                } catch (NoSpaceException rejected) {
                    return;
                } finally {
                    // An entry that was being written at the crash may survive, so its resulting state is recorded too.
                    recordStates(model);
                    durable = model.log.durableIndex();
                }
            }
            model.close();
            if (model.log.failure() == null) { // the next segment is preallocated after the last step, which may fail
                durable = model.log.lastIndex();
            }
        }

        private void recordStates(LogQueueModel model) {
            while (stateAfter.size() <= model.applied) {
                stateAfter.add(LogQueueModel.encode(model.queues));
            }
        }
    }

    private static void check(SimulatedDisk crashed, Run run, String context) {
        LogQueueModel found = LogQueueModel.open(crashed);
        assertThat(found.applied).as(context).isGreaterThanOrEqualTo(run.durable);
        if (found.applied < run.stateAfter.size()) {
            assertThat(LogQueueModel.encode(found.queues)).as(context).isEqualTo(run.stateAfter.get((int)
                    found.applied));
        }
        found.checkBodies(context);
        found.send(1, 3, 40);
        found.take(2, 2);
        found.snapshot();
        LogFixture.reclaim(found.log, 3);
        found.checkBodies(context + ", later");
        LogQueueModel.open(crashed.crash(n -> false)).checkBodies(context + ", and again");
    }

    private static void injectAtEveryOperation(long seed, Fault fault) {
        SimulatedDisk reference = new SimulatedDisk();
        new Run().execute(reference, seed);
        for (long n = 1; n <= reference.operations(); n++) {
            SimulatedDisk disk = new SimulatedDisk().faultIn(n, fault);
            Run run = new Run();
            try {
                run.execute(disk, seed);
            } catch (SimulatedDisk.PowerCut | LogException stopped) {
                assertThat(stopped).isNotInstanceOf(CorruptLogException.class);
            }
            disk.faultIn(0, fault);
            for (int pattern = 0; pattern < 4; pattern++) {
                Random random = new Random(n);
                int kept = pattern;
                SimulatedDisk crashed =
                        disk.crash(i -> kept == 1 || (kept == 2 && random.nextBoolean()) || (kept == 3 && i > 0));
                check(crashed, run, fault + " seed " + seed + " operation " + n + " pattern " + pattern);
            }
        }
    }

    @Test
    @Tag("gate")
    void powerCutsInOneRun() {
        injectAtEveryOperation(1, Fault.POWER_CUT);
    }

    @ParameterizedTest
    @CsvSource({"POWER_CUT, 2, 6", "IO_ERROR, 31, 32", "NO_SPACE, 41, 42", "SHORT_WRITE, 51, 51"})
    void everyBodySurvives(Fault fault, long firstSeed, long lastSeed) {
        for (long seed = firstSeed; seed <= lastSeed; seed++) {
            injectAtEveryOperation(seed, fault);
        }
    }
}
