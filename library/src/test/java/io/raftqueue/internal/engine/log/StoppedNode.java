package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.util.List;
import java.util.UUID;

/** Builds directories of stopped nodes for tests to corrupt, and checks the outcome of starting from them. */
final class StoppedNode {
    static final UUID CANDIDATE = new UUID(77, 88);
    static final long LAST = 120;

    private StoppedNode() {}

    static SimulatedDisk withEntries(boolean graceful) {
        SimulatedDisk disk = new SimulatedDisk();
        LogFixture f = LogFixture.open(disk);
        f.log.saveTermAndVote(3, CANDIDATE);
        for (long i = 1; i <= LAST; i += 4) {
            f.log.append(LogFixture.entries(i, i + 3, 3, 150));
            f.log.sync();
        }
        if (graceful) {
            f.close();
        }
        return disk.killed();
    }

    /** Returns whether the node starts. Asserts that either all data is intact or the error explains the rejection. */
    static boolean starts(SimulatedDisk corrupted, String scenario) {
        SimulatedDisk before = corrupted.killed();
        try (LogFixture f = LogFixture.open(corrupted)) {
            List<Entry> all = f.all();
            assertThat(all).as(scenario).hasSize((int) LAST);
            for (Entry entry : all) {
                LogFixture.assertSame(entry, LogFixture.entry(entry.index(), 3, 150), scenario);
            }
            assertThat(f.log.term()).as(scenario).isEqualTo(3);
            assertThat(f.log.votedFor()).as(scenario).isEqualTo(CANDIDATE);
            return true;
        } catch (CorruptLogException e) {
            // The epoch has already advanced, and unreadable slot copies are rewritten.
            assertThat(e).as(scenario).hasMessageContainingAll("/simulated/", "Nothing in it was changed");
            if (SegmentHeader.sequenceOf(e.file()) >= 0 && before.list().contains(e.file())) {
                assertThat(corrupted.bytes(e.file())).as(scenario).isEqualTo(before.bytes(e.file()));
            }
        } catch (WrongDirectoryException e) {
            assertThat(e).as(scenario).hasMessageContaining("/simulated");
        }
        return false;
    }

    /** Returns a directory with full segments, a snapshot, summaries and a compacted file. */
    static SimulatedDisk withMessages() {
        SimulatedDisk disk = new SimulatedDisk();
        LogQueueModel scenario = LogQueueModel.open(disk);
        for (int i = 0; i < 90; i++) {
            scenario.send(i % 10 == 0 ? 2 : 1, 1, 150);
        }
        scenario.take(1, 40);
        scenario.snapshot();
        LogFixture.reclaim(scenario.log, 4);
        scenario.send(2, 3, 100);
        scenario.take(1, 1);
        scenario.close();
        assertThat(disk.list()).anyMatch(n -> n.startsWith("carried-")).anyMatch(n -> n.endsWith(".idx"));
        return disk.killed();
    }

    /**
     * Returns whether all bodies are served. They are verified when read, so corruption surfaces at startup or on the
     * first read, never as a wrong body.
     */
    static boolean servesMessages(SimulatedDisk corrupted, String scenario) {
        try {
            LogQueueModel found = LogQueueModel.open(corrupted);
            assertThat(found.queues.get(1L)).as(scenario).containsExactly(42, 82);
            assertThat(found.queues.get(2L)).as(scenario).containsExactly(1, 13);
            found.checkBodies(scenario);
            return true;
        } catch (CorruptLogException | WrongDirectoryException e) {
            assertThat(e).as(scenario).hasMessageContaining("/simulated");
        }
        return false;
    }
}
