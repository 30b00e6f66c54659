package io.raftqueue.internal.engine.log;

import io.raftqueue.fuzz.FuzzTarget;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;

/** Fuzzes a node's small metadata files: identity, term and vote, watermarks, clock and format. */
public final class NodeFuzzTargets {
    private static final long HIGH_TERM = 1L << 40;

    private NodeFuzzTargets() {}

    public static Map<String, Supplier<FuzzTarget>> all() {
        Map<String, Supplier<FuzzTarget>> all = new TreeMap<>();
        all.put(
                "vote",
                () -> new FileFuzzTarget(
                        FileFuzzTarget.files(StoppedNode.withMessages(), TermAndVote.NAME),
                        file -> ChecksumFixups.slots(file, TermAndVote.MAGIC, ChecksumFixups.FIXTURE_CHECKSUM),
                        NodeFuzzTargets::vote));
        all.put(
                "identity",
                () -> new FileFuzzTarget(
                        FileFuzzTarget.files(StoppedNode.withMessages(), IdentityFile.NAME),
                        file -> ChecksumFixups.slots(file, IdentityFile.MAGIC, Checksum.UNSALTED),
                        NodeFuzzTargets::identity));
        all.put(
                "mark",
                () -> new FileFuzzTarget(
                        FileFuzzTarget.files(StoppedNode.withMessages(), DurableWatermark.NAME),
                        file -> {},
                        NodeFuzzTargets::watermark));
        all.put(
                "clock",
                () -> new FileFuzzTarget(
                        FileFuzzTarget.files(StoppedNode.withMessages(), ClockFile.NAME),
                        file -> {},
                        NodeFuzzTargets::clock));
        all.put(
                "format",
                () -> new FileFuzzTarget(
                        FileFuzzTarget.files(StoppedNode.withMessages(), DataDirectory.FORMAT_FILE),
                        file -> {},
                        NodeFuzzTargets::format));
        return all;
    }

    private static boolean vote(byte[] file) throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        disk.put(TermAndVote.NAME, file);
        long term;
        try (TermAndVote found = TermAndVote.open(disk, ChecksumFixups.FIXTURE_CHECKSUM)) {
            term = found.term();
            if (term < HIGH_TERM) {
                found.save(HIGH_TERM, LogFixture.INCARNATION);
            }
        }
        try (TermAndVote again = TermAndVote.open(disk.crash(n -> false), ChecksumFixups.FIXTURE_CHECKSUM)) {
            FileFuzzTarget.check(again.term() == Math.max(term, HIGH_TERM), "the last saved term");
        }
        return true;
    }

    private static boolean identity(byte[] file) throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        disk.put(IdentityFile.NAME, file);
        try (IdentityFile found = IdentityFile.openNextEpoch(disk, "", new UUID(0, 0))) {
            FileFuzzTarget.check(IdentityFile.read(disk.crash(n -> false)).equals(found.identity()), "the new epoch");
        }
        return true;
    }

    private static boolean watermark(byte[] file) throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        disk.put(DurableWatermark.NAME, file);
        try (DurableWatermark found = DurableWatermark.open(disk, ChecksumFixups.FIXTURE_CHECKSUM)) {
            found.read(0);
            found.write(7, 9);
            FileFuzzTarget.check(found.read(7) == 9, "the watermark that was written");
        }
        return true;
    }

    private static boolean clock(byte[] file) throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        disk.put(ClockFile.NAME, file);
        try (ClockFile found = ClockFile.open(disk, ChecksumFixups.FIXTURE_CHECKSUM)) {
            found.read();
            ClockCheckpoint checkpoint = new ClockCheckpoint(7, 9, -1, true);
            found.write(checkpoint);
            FileFuzzTarget.check(checkpoint.equals(found.read()), "the time that was written");
        }
        return true;
    }

    private static boolean format(byte[] file) throws IOException {
        SimulatedDisk disk = new SimulatedDisk();
        disk.put(DataDirectory.FORMAT_FILE, file);
        DataDirectory.checkFormat(disk, disk.list());
        return true;
    }
}
