package io.raftqueue.internal.engine.log;

import static io.raftqueue.simulation.Racing.check;
import static io.raftqueue.simulation.Racing.together;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.simulation.Race;
import io.raftqueue.simulation.Racing;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;

/**
 * The Raft thread appends and truncates while others fsync, preallocate, read and reclaim. The durable index is compared
 * with the fsynced bytes before each fsync and after each call, and the log must recover from a power cut at one of
 * those moments.
 */
class LogWriterRaces {
    private static final int[] PAYLOAD_BYTES = {40, 200, 1_500, 3_000, 5_000};

    /**
     * @param durable the entries that it must have
     * @param possible all that it may have
     */
    private record PowerCut(SimulatedDisk disk, List<Entry> durable, List<Entry> possible) {}

    private final SimulatedDisk disk = new SimulatedDisk();
    private final List<Thread> background = new ArrayList<>();

    /** Includes the entries that are being appended, and not those that are being truncated. */
    private final List<Entry> entries = new ArrayList<>();

    private SplittableRandom random;
    private LogComponents parts;
    private SegmentedLog log;
    private List<Entry> beingTruncated = List.of();
    private long term = 1;
    private int committed;
    private int verified;
    private int truncations;
    private int moments;
    private int largestPayload;
    private int failingFsyncs;
    private boolean faulty;
    private PowerCut powerCut;

    @Race(schedules = 120)
    void appendsAndTruncations(SplittableRandom seeded) throws Exception {
        open(seeded);
        race();
    }

    /** A failed fsync loses the written pages, so they must be written again. An I/O error fails the log. */
    @Race(schedules = 160)
    void diskErrors(SplittableRandom seeded) throws Exception {
        open(seeded);
        disk.onFault(fault -> faulty = true);
        if (random.nextBoolean()) {
            failingFsyncs = 1 + random.nextInt(2);
        } else {
            disk.faultIn(
                    1 + random.nextInt(4 << random.nextInt(3)),
                    random.nextInt(4) == 0 ? SimulatedDisk.Fault.IO_ERROR : SimulatedDisk.Fault.NO_SPACE);
        }
        race();
    }

    @Race(schedules = 40)
    void closeEndsThePreallocation(SplittableRandom seeded) throws Exception {
        open(seeded);
        append(3_000, 3_000, 3_000);
        log.close();
        long operations = disk.operations();
        awaitBackground();
        check(disk.operations() == operations, "the closed log changed its directory");
        check(disk.open() == 0, "%d files are still open", disk.open());
        check(log.failure() == null, "the log failed with %s", log.failure());
        checkRecovery(new PowerCut(disk.crash(write -> false), entries, entries));
    }

    private void open(SplittableRandom seeded) throws Exception {
        random = seeded;
        largestPayload = random.nextInt(PAYLOAD_BYTES.length);
        parts = components(
                PausingFile.allOf(disk, random, this::beforeForce),
                task -> background.add(Racing.start("preallocator", task::run)));
        log = new SegmentedLog(parts, null);
        if (random.nextInt(4) == 0) { // segments are sparse, until the load counts as light again after a few fsyncs
            parts.preallocation.load.onSync(32 * WriteLoad.HEAVY_BYTES);
            for (int i = 0; i < 19; i++) {
                parts.preallocation.load.onSync(0);
            }
        }
        if (random.nextInt(4) == 0) {
            parts.reserve.replenish();
        }
        append(randomBytes());
    }

    private void beforeForce(String file) {
        if (log != null) {
            checkDurable();
        }
        if (failingFsyncs > 0 && file.endsWith(".seg") && random.nextBoolean()) {
            failingFsyncs--;
            disk.faultIn(1, SimulatedDisk.Fault.NO_SPACE);
        }
    }

    private LogComponents components(DiskDirectory on, Executor executor) throws IOException {
        LogOptions options = LogFixture.SMALL.withTailCacheBytes(random.nextBoolean() ? 0 : 1 << 20);
        return new LogComponents(
                on, LogFixture.INCARNATION, options, LogFixture.BODIES, executor, LogComponents.Purpose.ALONE);
    }

    private void race() throws Exception {
        // The others follow the Raft thread, or they would often be done before it begins.
        var syncs = new Semaphore(0);
        var reads = new Semaphore(0);
        Runnable third = random.nextBoolean() ? this::read : log::reclaim;
        together(
                () -> repeat(this::stepOfRaftThread, () -> {
                    syncs.release();
                    reads.release();
                }),
                () -> repeat(this::sync, syncs::acquireUninterruptibly),
                () -> repeat(third, reads::acquireUninterruptibly));
        failingFsyncs = 0;
        disk.faultIn(0, SimulatedDisk.Fault.NO_SPACE);
        awaitBackground();
        checkDurable();
        if (log.failure() == null) {
            checkEnd();
        } else {
            check(faulty, "the log failed with %s", log.failure());
            checkRecovery(cutPower(log.durableIndex()));
        }
        if (powerCut != null) {
            checkRecovery(powerCut);
        }
    }

    private void repeat(Runnable step, Runnable before) {
        for (int i = 0; i < 5; i++) {
            before.run();
            try {
                if (log.failure() == null) {
                    step.run();
                    checkDurable();
                }
            } catch (LogFailedException e) {
                if (!faulty) {
                    throw e;
                }
            }
        }
    }

    private void stepOfRaftThread() {
        int choice = random.nextInt(10);
        if (choice < 2 && committed < entries.size()) {
            truncateFrom(committed + 1 + random.nextInt(entries.size() - committed));
        } else if (choice < 3) {
            sync();
        } else if (choice < 5) {
            append(randomBytes(), randomBytes(), randomBytes());
        } else {
            append(randomBytes());
        }
        if (random.nextInt(3) == 0 && committed < entries.size()) {
            log.committed(++committed);
        }
        if (!entries.isEmpty()) {
            checkReadable(entries.get(entries.size() - 1));
        }
    }

    private int randomBytes() {
        return PAYLOAD_BYTES[random.nextInt(largestPayload + 1)];
    }

    private void append(int... sizes) {
        List<Entry> added = new ArrayList<>();
        for (int bytes : sizes) {
            long index = entries.size() + added.size() + 1L;
            String text = "<entry " + index + " of term " + term + ">";
            byte[] payload = (text + ".".repeat(bytes - text.length() - 1) + "$").getBytes(ISO_8859_1);
            added.add(new Entry(index, term, false, index, payload));
        }
        entries.addAll(added);
        if (!log.tryAppend(added)) {
            check(faulty, "an append found no space");
            entries.subList(entries.size() - added.size(), entries.size()).clear();
        }
    }

    private void truncateFrom(int index) {
        List<Entry> tail = entries.subList(index - 1, entries.size());
        beingTruncated = List.copyOf(tail);
        tail.clear();
        verified = Math.min(verified, entries.size());
        truncations++;
        log.truncateFrom(index);
        beingTruncated = List.of();
        term++;
    }

    private void sync() {
        int before = beingTruncated.isEmpty() ? truncations : -1;
        long target = log.lastIndex();
        try {
            if (random.nextBoolean()) {
                log.sync();
            } else {
                log.syncUpTo(target);
            }
            long durable = log.durableIndex();
            check(durable >= target || truncations != before, "a sync up to %d ended at %d", target, durable);
        } catch (NoSpaceException e) {
            check(faulty, "a sync found no space");
        }
    }

    /** Other threads read only committed entries, but read ahead beyond them. */
    private void read() {
        for (int i = Math.max(0, committed - 2); i < committed; i++) {
            checkReadable(entries.get(i));
        }
    }

    private void checkReadable(Entry expected) {
        check(same(log.entry(expected.index()), expected), "entry %d is missing or wrong", expected.index());
    }

    private static boolean same(Entry actual, Entry expected) {
        return actual != null
                && actual.term() == expected.term()
                && Arrays.equals(actual.payload(), expected.payload());
    }

    private void checkDurable() {
        long durable = log.durableIndex();
        check(
                durable <= entries.size() + beingTruncated.size(),
                "entry %d counts as durable, but the log ends at %d",
                durable,
                entries.size());
        if (verified < Math.min(durable, entries.size())) {
            SimulatedDisk fsynced = disk.crash(write -> false);
            var bytes = new StringBuilder();
            fsynced.list("log-", ".seg").forEach(name -> bytes.append(new String(fsynced.bytes(name), ISO_8859_1)));
            for (; verified < Math.min(durable, entries.size()); verified++) {
                check(
                        bytes.indexOf(new String(entries.get(verified).payload(), ISO_8859_1)) >= 0,
                        "entry %d counts as durable before its fsync",
                        verified + 1);
            }
        }
        if (random.nextInt(++moments) == 0) { // each moment is equally likely to be the last one chosen
            powerCut = cutPower(durable);
        }
    }

    private PowerCut cutPower(long durable) {
        List<Entry> possible = new ArrayList<>(entries);
        possible.addAll(beingTruncated);
        int survivors = random.nextInt(5);
        return new PowerCut(
                disk.crash(write -> random.nextInt(4) < survivors),
                List.copyOf(entries.subList(0, (int) Math.min(durable, entries.size()))),
                possible);
    }

    private void checkEnd() throws Exception {
        log.sync();
        append(40);
        awaitBackground();
        check(log.missingSpareBytes() == 0, "no segment is preallocated");
        long bytes = disk.list("log-", ".seg").stream()
                .mapToLong(name -> disk.bytes(name).length)
                .sum();
        // A failed deletion leaves an empty segment.
        check(faulty || log.diskBytes() == bytes, "the log counts %d of its %d bytes", log.diskBytes(), bytes);
        entries.forEach(this::checkReadable);
        log.close();
        checkDurable();
        check(verified == entries.size(), "the closed log is durable only up to %d", verified);
        check(disk.open() == 0, "%d files are still open", disk.open());
        checkRecovery(new PowerCut(disk.crash(write -> false), entries, entries));
    }

    private void awaitBackground() throws InterruptedException {
        while (!background.isEmpty()) {
            background.remove(0).join();
        }
    }

    private void checkRecovery(PowerCut cut) throws IOException {
        var recovered = new SegmentedLog(components(cut.disk(), task -> {}), null);
        long last = recovered.lastIndex();
        check(
                last >= cut.durable().size() && last <= cut.possible().size(),
                "a power cut leaves %d entries, where %d of %d were durable",
                last,
                cut.durable().size(),
                cut.possible().size());
        for (Entry entry : cut.possible().subList(0, (int) last)) {
            check(same(recovered.entry(entry.index()), entry), "entry %d is wrong after a power cut", entry.index());
        }
    }
}
