package io.raftqueue.internal.log;

import io.raftqueue.internal.log.disk.DiskDirectory;
import io.raftqueue.internal.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The optional file {@value #NAME}: the Raft addresses, one on each line, that this node does not contact, because its
 * directory may be a copy from the cluster that runs there. Releases up to 0.6.0 ignore it.
 */
final class FormerAddressesFile {
    static final String NAME = "former-addresses";

    private static final int MAX_BYTES = 64 << 10;

    private FormerAddressesFile() {}

    static Set<String> read(DiskDirectory disk) throws IOException {
        if (!disk.list().contains(NAME)) {
            return Set.of();
        }
        try (DiskFile file = disk.open(NAME)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(MAX_BYTES, file.size()));
            file.readFully(bytes, 0);
            return new String(bytes.array(), StandardCharsets.UTF_8).lines().collect(Collectors.toSet());
        }
    }

    /** Durably replaces the file, or deletes it if there is no address. */
    static void write(DiskDirectory disk, Set<String> addresses) throws IOException {
        if (addresses.isEmpty()) {
            disk.delete(NAME);
        } else {
            String temporary = NAME + DataDirectory.TEMPORARY;
            String text = addresses.stream().sorted().collect(Collectors.joining("\n", "", "\n"));
            try (DiskFile file = disk.create(temporary)) {
                file.writeFully(ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)), 0);
                file.force();
            }
            disk.rename(temporary, NAME);
        }
        disk.sync();
    }
}
