package io.raftqueue.internal.base.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("deterministic")
class BytePartsTest {
    @ParameterizedTest
    @ValueSource(ints = {1, 7, 4_096, 4_100, 100_000})
    void sharedArraysGiveTheSameBytesAsCopiedOnes(int bufferBytes) {
        var random = new Random(bufferBytes);
        var copying = new WireWriter(1);
        var sharing = new WireWriter(1);
        for (int size : new int[] {4_096, 0, 4_095, 9_000, 5_000}) {
            byte[] bytes = new byte[size];
            random.nextBytes(bytes);
            copying.putInt(size).putBytes(bytes);
            sharing.putInt(size).putShared(bytes);
        }
        byte[] expected = copying.putByte(9).toByteArray();
        ByteParts parts = sharing.toParts().concat(ByteParts.of(new byte[] {9}));

        var written = new ByteArrayOutputStream();
        ByteBuffer buffer = ByteBuffer.allocate(bufferBytes);
        for (int offset = 0; offset < parts.size(); ) {
            offset = parts.copyTo(buffer.clear(), offset);
            written.write(buffer.array(), 0, buffer.position());
        }
        assertThat(written.toByteArray()).isEqualTo(expected).isEqualTo(parts.join());

        var ofParts = new CRC32C();
        var ofCopy = new CRC32C();
        parts.update(ofParts);
        ofCopy.update(expected);
        assertThat(ofParts.getValue()).isEqualTo(ofCopy.getValue());
    }
}
