package io.raftqueue.fuzz;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.function.UnaryOperator;

/** A parser of untrusted bytes, with the properties that must hold for any input. */
public interface FuzzTarget {
    /** Returns valid inputs to start from. */
    List<byte[]> seeds();

    /**
     * Parses the input. Returns true if it was accepted and the result matches it, and false if it was rejected in the
     * documented way. Any exception is a finding.
     */
    boolean accepts(byte[] input);

    /** The allocation limit for one parse: a length field must not be trusted before its bytes have been read. */
    default long maxAllocatedBytes(int length) {
        return (1L << 20) + 256L * length;
    }

    /** A target for a canonical format: decoding and encoding must reproduce the input. */
    static FuzzTarget codec(
            List<byte[]> seeds, UnaryOperator<byte[]> roundTrip, Class<? extends RuntimeException> rejection) {
        return new FuzzTarget() {
            @Override
            public List<byte[]> seeds() {
                return seeds;
            }

            @Override
            public boolean accepts(byte[] input) {
                byte[] encoded;
                try {
                    encoded = roundTrip.apply(input);
                } catch (RuntimeException e) {
                    if (rejection.isInstance(e)) {
                        return false;
                    }
                    throw e;
                }
                if (!Arrays.equals(encoded, input)) {
                    HexFormat hex = HexFormat.of();
                    throw new AssertionError(
                            hex.formatHex(input) + " was accepted, but encodes as " + hex.formatHex(encoded));
                }
                return true;
            }
        };
    }
}
