package io.raftqueue.internal.base.platform;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("deterministic")
class TransferBuffersTest {
    private final TransferBuffers buffers = new TransferBuffers(100, 10);

    /** Begins transfers inside each other, so that all are in progress at once. */
    private void overlap(int transfers, List<String> used) throws IOException {
        if (transfers > 0) {
            buffers.read(ByteBuffer.allocate(1_000), buffer -> {
                used.add((buffer.isDirect() ? "shared " : "own ") + buffer.remaining());
                overlap(transfers - 1, used);
                return 0;
            });
        }
    }

    @Test
    void aTransferIsSmallOnlyWhileAllSharedBuffersAreInUse() throws IOException {
        List<String> used = new ArrayList<>();
        overlap(9, used);
        overlap(1, used);
        assertThat(used.remove(8)).isEqualTo("own 10");
        assertThat(used).hasSize(9).containsOnly("shared 100");
    }

    @Test
    void aPartialWriteIsContinuedWhereItEnded() throws IOException {
        ByteBuffer source = ByteBuffer.allocate(250);
        for (int i = 0; i < source.limit(); i++) {
            source.put(i, (byte) i);
        }
        ByteBuffer written = ByteBuffer.allocate(250);
        while (source.hasRemaining()) {
            buffers.write(source, buffer -> {
                int count = Math.min(7, buffer.remaining());
                written.put(buffer.limit(count));
                return count;
            });
        }
        assertThat(written.array()).isEqualTo(source.array());
    }

    /** A channel reports an interrupt after it has filled the buffer, and a file then repeats the read. */
    @ParameterizedTest
    @ValueSource(ints = {10, 1_000})
    void aFailedReadCanBeRepeated(int size) {
        ByteBuffer target = ByteBuffer.allocate(size);
        assertThatIOException()
                .isThrownBy(() -> buffers.read(target, buffer -> {
                    buffer.put((byte) 1);
                    throw new ClosedByInterruptException();
                }));
        assertThat(target.position()).isZero();
    }
}
