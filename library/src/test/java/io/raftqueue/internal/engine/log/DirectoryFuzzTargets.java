package io.raftqueue.internal.engine.log;

import io.raftqueue.fuzz.FuzzTarget;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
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
            public boolean accepts(byte[] input) {
                SimulatedDisk corrupted = stopped.killed();
                if (input.length > 0) {
                    corrupt(corrupted, ByteBuffer.wrap(input));
                }
                boolean starts = serves.test(corrupted.killed(), "damaged");
                if (input.length % 4 == 1) { // only sometimes, because the inspector reads everything again
                    checkInspector(corrupted, starts);
                }
                return starts;
            }

            @Override
            public long maxAllocatedBytes(int length) {
                return 64L << 20; // segment and scan buffers, independent of the input
            }
        };
    }

    /** Checks that the inspector never throws and never reports as intact a directory that a node would reject. */
    private static void checkInspector(SimulatedDisk corrupted, boolean starts) {
        LogInspector.Report report = LogInspector.of(corrupted).verify();
        if (report.intact() && !starts) {
            throw new AssertionError(
                    "the inspector reports as intact a directory that does not start: " + report.lines());
        }
        LogInspector.of(corrupted).dump(line -> {});
    }

    private static void corrupt(SimulatedDisk disk, ByteBuffer instructions) {
        List<String> names = disk.list();
        String name = names.get((instructions.get() & 0xFF) % names.size());
        byte[] bytes = disk.bytes(name);
        while (instructions.remaining() >= 4 && bytes.length > 0) {
            int operation = instructions.get() & 0xFF;
            int at = (instructions.getShort() & 0xFFFF) * 2 % bytes.length;
            int operand = instructions.get() & 0xFF;
            switch (operation % 8) {
                case 0 -> bytes[at] ^= (byte) operand;
                case 1 -> bytes[at] = (byte) operand;
                case 2 -> bytes = Arrays.copyOf(bytes, at);
                case 3 -> bytes = Arrays.copyOf(bytes, bytes.length + operand * 64);
                case 4 -> Arrays.fill(bytes, at, Math.min(bytes.length, at + 1 + operand * 8), (byte) 0);
                case 5 -> bytes[(at + 1) % bytes.length] ^= (byte) operand;
                case 6 -> System.arraycopy(bytes, at, bytes, 0, Math.min(operand, bytes.length - at));
                default -> System.arraycopy(bytes, 0, bytes, at, Math.min(operand, bytes.length - at));
            }
        }
        disk.put(name, bytes);
    }
}
