package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;

/**
 * The optional file {@value #NAME}: the Raft addresses, one on each line, that this node does not contact, because its
 * directory may be a copy from the cluster that runs there. Releases up to 0.6.0 ignore it. The first line has the version of
 * the format, and the CRC-32C of the other lines.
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
            Rereads.confirmed(file, bytes, 0);
            String text = new String(bytes.array(), StandardCharsets.UTF_8);
            Set<String> addresses = text.lines().skip(1).collect(Collectors.toSet());
            if (!text.equals(format(addresses))) {
                throw new IOException(
                        "the file " + NAME
                                + " is damaged, or from a newer release. It keeps a copied directory away from its original cluster: copy the directory again, or delete the file if this node is no such copy");
            }
            return addresses;
        }
    }

    private static String format(Set<String> addresses) {
        String lines = addresses.stream().sorted().collect(Collectors.joining("\n", "", "\n"));
        var checksum = new CRC32C();
        checksum.update(lines.getBytes(StandardCharsets.UTF_8));
        return "version 1 checksum %08x\n%s".formatted(checksum.getValue(), lines);
    }

    /** Durably replaces the file, or deletes it if there is no address. */
    static void write(DiskDirectory disk, Set<String> addresses) throws IOException {
        if (addresses.isEmpty()) {
            disk.delete(NAME);
        } else {
            String temporary = NAME + DataDirectory.TEMPORARY;
            String text = format(addresses);
            try (DiskFile file = disk.create(temporary)) {
                file.writeFully(ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)), 0);
                file.force();
            }
            disk.rename(temporary, NAME);
        }
        disk.sync();
    }
}
