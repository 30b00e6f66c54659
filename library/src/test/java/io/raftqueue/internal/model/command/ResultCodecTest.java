package io.raftqueue.internal.model.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.base.wire.MalformedBytesException;
import io.raftqueue.simulation.Threads;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A run of results takes a few bytes, and little more memory until its elements are accessed. */
@Tag("deterministic")
class ResultCodecTest {
    private static final int MAX_RESULTS = CommandCodec.MAX_COMMANDS;

    @Test
    void longRunIsDecodedInLittleMemory() {
        byte[] bytes = ResultCodec.encode(Collections.nCopies(MAX_RESULTS, new Result.Taken(63, 13, 0)));
        assertThat(bytes).hasSizeLessThan(16);
        assertThat(ResultCodec.decode(bytes)).hasSize(MAX_RESULTS); // also loads the classes
        assertThat(Threads.allocatedBy(() -> ResultCodec.decode(bytes)))
                .as("bytes allocated to decode %d bytes", bytes.length)
                .isLessThan(10_000);
    }

    @Test
    void longRunRoundTrips() {
        List<Result> sent = new ArrayList<>();
        sent.add(new Result.Configured());
        for (int i = 0; i < MAX_RESULTS - 2; i++) {
            sent.add(new Result.Sent(10 + 3L * i, 3));
        }
        sent.add(new Result.Deleted(true));
        List<Result> read = ResultCodec.decode(ResultCodec.encode(sent));
        assertThat(read).isEqualTo(sent);
        assertThat(read.get(MAX_RESULTS - 2)).isEqualTo(new Result.Sent(10 + 3L * (MAX_RESULTS - 3), 3));
        assertThatThrownBy(() -> read.get(MAX_RESULTS)).isInstanceOf(IndexOutOfBoundsException.class);
    }

    @Test
    void runThatOverflowsIdsIsRejected() {
        byte[] last =
                ResultCodec.encode(List.of(new Result.Sent(Long.MAX_VALUE - 1, 1), new Result.Sent(Long.MAX_VALUE, 1)));
        assertThat(ResultCodec.decode(last)).hasSize(2);
        last[1]++;
        last[last.length - 1]++;
        assertThatThrownBy(() -> ResultCodec.decode(last))
                .as(HexFormat.of().formatHex(last))
                .isInstanceOf(MalformedBytesException.class)
                .hasMessageContaining("past the last id");
    }
}
