package io.raftqueue.internal.log;

import io.raftqueue.fuzz.FuzzTarget;
import io.raftqueue.internal.log.disk.SimulatedDisk;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.Supplier;

/**
 * Corrupts one file of a stopped node's directory, as the input describes:
 *
 * <pre>
 * u8 file, then any number of: u8 operation, u16 offset (times 2, modulo the file size), u8 operand
 * </pre>
 */
public final class DirectoryFuzzTargets {
    private DirectoryFuzzTargets() {}

    public static Map<String, Supplier<FuzzTarget>> all() {
        return Map.of(
                "directory-closed",
                () -> target(StoppedNode.withEntries(true), StoppedNode::starts),
                "directory-killed",
                () -> target(StoppedNode.withEntries(false), StoppedNode::starts),
                "directory-messages",
                () -> target(StoppedNode.withMessages(), StoppedNode::servesMessages));
    }

    private static FuzzTarget target(SimulatedDisk stopped, BiPredicate<SimulatedDisk, String> serves) {
        return new FuzzTarget() {
            @Override
            public List<byte[]> seeds() {
                // No change, and a zero written over a zero.
                return List.of(new byte[] {0}, new byte[] {3, 1, 0x7F, (byte) 0xFF, 0});
            }

            @Override
            public boolean takes(byte[] input) {
                SimulatedDisk damaged = stopped.killed();
                if (input.length > 0) {
                    damage(damaged, ByteBuffer.wrap(input));
                }
                boolean starts = serves.test(damaged.killed(), "damaged");
                if (input.length % 4 == 1) { // only sometimes, because the inspector reads everything again
                    inspects(damaged, starts);
                }
                return starts;
            }

            @Override
            public long mostAllocated(int length) {
                return 64L << 20; // segment and scan buffers, independent of the input
            }
        };
    }

    /** Checks that the inspector never throws and never reports as intact a directory that a node would reject. */
    private static void inspects(SimulatedDisk damaged, boolean starts) {
        LogInspector.Report report = LogInspector.of(damaged).verify();
        if (report.whole() && !starts) {
            throw new AssertionError(
                    "the inspector reports as intact a directory that does not start: " + report.lines());
        }
        LogInspector.of(damaged).dump(line -> {});
    }

    private static void damage(SimulatedDisk disk, ByteBuffer how) {
        List<String> names = disk.list();
        String name = names.get((how.get() & 0xFF) % names.size());
        byte[] bytes = disk.bytes(name);
        while (how.remaining() >= 4 && bytes.length > 0) {
            int what = how.get() & 0xFF;
            int at = (how.getShort() & 0xFFFF) * 2 % bytes.length;
            int with = how.get() & 0xFF;
            switch (what % 8) {
                case 0 -> bytes[at] ^= (byte) with;
                case 1 -> bytes[at] = (byte) with;
                case 2 -> bytes = Arrays.copyOf(bytes, at);
                case 3 -> bytes = Arrays.copyOf(bytes, bytes.length + with * 64);
                case 4 -> Arrays.fill(bytes, at, Math.min(bytes.length, at + 1 + with * 8), (byte) 0);
                case 5 -> bytes[(at + 1) % bytes.length] ^= (byte) with;
                case 6 -> System.arraycopy(bytes, at, bytes, 0, Math.min(with, bytes.length - at));
                default -> System.arraycopy(bytes, 0, bytes, at, Math.min(with, bytes.length - at));
            }
        }
        disk.put(name, bytes);
    }
}
