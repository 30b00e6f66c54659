package io.raftqueue.internal.model.command;

import io.raftqueue.fuzz.FuzzTarget;
import io.raftqueue.internal.base.wire.MalformedBytesException;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** Fuzz targets for the command, result and message codecs. */
public final class CommandFuzzTargets {
    private CommandFuzzTargets() {}

    public static Map<String, Supplier<FuzzTarget>> all() {
        return Map.of(
                "command",
                () -> codec(CommandFuzzTargets::command, GoldenBytes.commands()),
                "message",
                () -> codec(
                        bytes -> MessageCodec.encode(MessageCodec.decode(bytes)),
                        GoldenBytes.all("/golden/messages-v1.txt")),
                "result",
                () -> codec(CommandFuzzTargets::results, GoldenBytes.all("/golden/results-v1.txt")));
    }

    private static FuzzTarget codec(UnaryOperator<byte[]> readAndWrite, List<byte[]> seeds) {
        UnaryOperator<byte[]> checked = bytes -> {
            try {
                return readAndWrite.apply(bytes);
            } catch (MalformedBytesException e) {
                checkOffset(e, bytes);
                throw e;
            }
        };
        return FuzzTarget.codec(seeds, checked, MalformedBytesException.class);
    }

    private static void checkOffset(MalformedBytesException rejection, byte[] input) {
        if (rejection.offset() < 0 || rejection.offset() > input.length) {
            throw new AssertionError("the offset lies outside of the " + input.length + " bytes", rejection);
        }
    }

    /** Decoded results are stored as runs; short lists are copied, so that the encoder has to rebuild the runs. */
    private static byte[] results(byte[] bytes) {
        List<Result> results = ResultCodec.decode(bytes);
        return ResultCodec.encode(results.size() <= 1000 ? List.copyOf(results) : results);
    }

    /** Also decodes each slot individually, as a take does. */
    private static byte[] command(byte[] bytes) {
        try {
            int slots = EncodedBatches.messageCount(bytes);
            for (int slot = 0; slot < slots; slot++) {
                MessageCodec.decode(EncodedBatches.message(bytes, slot));
            }
        } catch (MalformedBytesException e) {
            checkOffset(e, bytes); // the decoder of whole batches must cope with these bytes too
        }
        byte[] written = CommandCodec.encode(CommandCodec.decode(bytes));
        written[0] = CommandCodec.isInterim(bytes[0]) ? bytes[0] : written[0]; // interim levels are read as level 5
        return written;
    }
}
