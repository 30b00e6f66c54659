package io.raftqueue.fuzz;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Jazzer's entry point: passes one input to the target named by the system property {@value #TARGETS}. With a
 * comma-separated list of targets, the first byte of the input selects one.
 */
public final class Fuzzer {
    static final String TARGETS = "fuzz.targets";

    private static final int ATTEMPTS = 3;

    private static final List<Running> RUNNING = new ArrayList<>();

    private static final class Running {
        final String name;
        final FuzzTarget target;
        final CRC32C crc = new CRC32C();
        long inputs;

        Running(String name) {
            this.name = name;
            this.target = FuzzTargets.named(name);
        }
    }

    private Fuzzer() {}

    public static void fuzzerInitialize() {
        for (String name : System.getProperty(TARGETS, "").split(",")) {
            Running running = new Running(name);
            // Loads classes, so that this is not counted as the input's allocation.
            running.target.seeds().forEach(running.target::accepts);
            RUNNING.add(running);
        }
    }

    public static void fuzzerTestOneInput(byte[] input) {
        if (RUNNING.size() == 1) {
            read(RUNNING.get(0), input);
        } else if (input.length > 0) {
            read(RUNNING.get((input[0] & 0xFF) % RUNNING.size()), Arrays.copyOfRange(input, 1, input.length));
        }
    }

    public static void fuzzerTearDown() {
        RUNNING.forEach(running ->
                System.err.printf("tried %s: %d inputs, %08x%n", running.name, running.inputs, running.crc.getValue()));
    }

    private static void read(Running running, byte[] input) {
        running.inputs++;
        running.crc.update(input);
        read(running.name, running.target, input);
    }

    /** Returns the input in the corpus format for these targets. */
    static byte[] inCorpus(List<String> names, String name, byte[] input) {
        if (names.size() == 1) {
            return input;
        }
        byte[] chosen = new byte[1 + input.length];
        chosen[0] = (byte) names.indexOf(name);
        System.arraycopy(input, 0, chosen, 1, input.length);
        return chosen;
    }

    /** Parses the input within the target's allocation limit; returns whether it was accepted. */
    static boolean read(String name, FuzzTarget target, byte[] input) {
        try {
            return readWithinLimit(target, input);
        } catch (RuntimeException | Error e) {
            throw new AssertionError(
                    name + " on " + input.length + " bytes " + HexFormat.of().formatHex(input), e);
        }
    }

    private static boolean readWithinLimit(FuzzTarget target, byte[] input) {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long limit = target.maxAllocatedBytes(input.length);
        for (int attempt = 1; ; attempt++) {
            long before = threads.getCurrentThreadAllocatedBytes();
            boolean accepted = target.accepts(input);
            long allocated = threads.getCurrentThreadAllocatedBytes() - before;
            if (allocated <= limit) {
                return accepted;
            }
            // The first attempt may load and instrument classes; only the input's own allocation recurs.
            if (attempt == ATTEMPTS) {
                throw new AssertionError(
                        "reading " + input.length + " bytes allocated " + allocated + ", over " + limit);
            }
        }
    }
}
