package io.raftqueue.internal.engine.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.io.IOException;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("deterministic")
class FormerAddressesFileTest {
    private static final Set<String> ADDRESSES = Set.of("prod2:3001", "prod1:3001");
    private static final String GOLDEN = "version 1 checksum 91b76eee\nprod1:3001\nprod2:3001\n";

    private final SimulatedDisk disk = new SimulatedDisk();

    @Test
    void theBytesArePinned() throws IOException {
        FormerAddressesFile.write(disk, ADDRESSES);

        assertThat(disk.bytes(FormerAddressesFile.NAME)).asString(UTF_8).isEqualTo(GOLDEN);
        assertThat(FormerAddressesFile.read(disk)).isEqualTo(ADDRESSES);
    }

    /** Otherwise the node would contact the address that was damaged. */
    @Test
    void everyFlippedBitIsRefusedWithARemedy() {
        for (int bit = 0; bit < GOLDEN.length() * Byte.SIZE; bit++) {
            byte[] damaged = GOLDEN.getBytes(UTF_8);
            damaged[bit / Byte.SIZE] ^= (byte) (1 << (bit % Byte.SIZE));
            disk.put(FormerAddressesFile.NAME, damaged);

            assertThatIOException()
                    .isThrownBy(() -> FormerAddressesFile.read(disk))
                    .withMessageContaining("delete the file");
        }
    }
}
