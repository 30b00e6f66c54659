package io.raftqueue.internal.engine.log;

import static io.raftqueue.internal.engine.log.ChecksumFixups.FIXTURE_CHECKSUM;
import static io.raftqueue.internal.engine.log.ChecksumFixups.slots;

import io.raftqueue.fuzz.FuzzTarget;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.io.IOException;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Fuzzes a node's small metadata files: identity, term and vote, watermarks, clock and format. */
public final class NodeFuzzTargets {
    private static final long HIGH_TERM = 1L << 40;

    private NodeFuzzTargets() {}

    public static Map<String, Supplier<FuzzTarget>> all() {
        Consumer<byte[]> voteFixer = file -> slots(file, TermAndVote.MAGIC, FIXTURE_CHECKSUM);
        Consumer<byte[]> identityFixer = file -> slots(file, IdentityFile.MAGIC, Checksum.UNSALTED);
        return Map.of(
                "vote",
                () -> target(TermAndVote.NAME, voteFixer, NodeFuzzTargets::vote),
                "identity",
                () -> target(IdentityFile.NAME, identityFixer, NodeFuzzTargets::identity),
                "mark",
                () -> target(DurableWatermark.NAME, file -> {}, NodeFuzzTargets::watermark),
                "clock",
                () -> target(ClockFile.NAME, file -> {}, NodeFuzzTargets::clock),
                "format",
                () -> target(DataDirectory.FORMAT_FILE, file -> {}, NodeFuzzTargets::format));
    }

    /** Reads the only file of a directory, and throws if it rejects that. */
    private interface Reader {
        void read(SimulatedDisk disk) throws IOException;
    }

    private static FuzzTarget target(String name, Consumer<byte[]> fixer, Reader reader) {
        return new FileFuzzTarget(FileFuzzTarget.files(StoppedNode.withMessages(), name), fixer, file -> {
            var disk = new SimulatedDisk();
            disk.put(name, file);
            reader.read(disk);
            return true;
        });
    }

    private static void vote(SimulatedDisk disk) throws IOException {
        long term;
        try (TermAndVote found = TermAndVote.open(disk, FIXTURE_CHECKSUM)) {
            term = found.term();
            if (term < HIGH_TERM) {
                found.save(HIGH_TERM, LogFixture.INCARNATION);
            }
        }
        try (TermAndVote again = TermAndVote.open(disk.crash(n -> false), FIXTURE_CHECKSUM)) {
            FileFuzzTarget.check(again.term() == Math.max(term, HIGH_TERM), "the last saved term");
        }
    }

    private static void identity(SimulatedDisk disk) throws IOException {
        try (IdentityFile found = IdentityFile.openNextEpoch(disk, "", new UUID(0, 0))) {
            FileFuzzTarget.check(IdentityFile.read(disk.crash(n -> false)).equals(found.identity()), "the new epoch");
        }
    }

    private static void watermark(SimulatedDisk disk) throws IOException {
        try (DurableWatermark found = DurableWatermark.open(disk, FIXTURE_CHECKSUM)) {
            found.read(0);
            found.write(7, 9);
            FileFuzzTarget.check(found.read(7) == 9, "the watermark that was written");
        }
    }

    private static void clock(SimulatedDisk disk) throws IOException {
        try (ClockFile found = ClockFile.open(disk, FIXTURE_CHECKSUM)) {
            found.read();
            ClockCheckpoint checkpoint = new ClockCheckpoint(7, 9, -1, true);
            found.write(checkpoint);
            FileFuzzTarget.check(checkpoint.equals(found.read()), "the time that was written");
        }
    }

    private static void format(SimulatedDisk disk) throws IOException {
        DataDirectory.checkFormat(disk, disk.list());
    }
}
