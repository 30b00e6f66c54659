package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * The file {@value #NAME}, a {@link SlotFile} with the fields below. It is rewritten in place, so a node can start on a
 * full disk.
 *
 * <pre>
 *  0  16   incarnation
 * 16  i64  epoch
 * 24  u8   1 = the cluster is known; 2 = and this node's next start bootstraps it
 * 25  16   cluster id, else zeros
 * 41  u16  length of the name
 * 43  …    name of the node, UTF-8
 * </pre>
 */
final class IdentityFile implements AutoCloseable {
    static final String NAME = "node.id";
    static final int MAGIC = 0x52514901;
    private static final byte BOOTSTRAP_PENDING = 2;
    private static final int MAX_NAME_BYTES = 1024;
    private static final int MAX_EPOCH_STEP = 1 << 20;

    private final SlotFile file;
    private volatile NodeIdentity identity;

    private IdentityFile(SlotFile file, NodeIdentity identity) {
        this.file = file;
        this.identity = identity;
    }

    static IdentityFile create(DiskDirectory disk, String name, UUID incarnation) throws IOException {
        if (name.getBytes(StandardCharsets.UTF_8).length > MAX_NAME_BYTES) {
            throw new IllegalArgumentException("the node's name is longer than " + MAX_NAME_BYTES + " bytes");
        }
        NodeIdentity identity = new NodeIdentity(name, incarnation, 1, null, false);
        return new IdentityFile(SlotFile.create(disk, NAME, MAGIC, Checksum.UNSALTED, encode(identity)), identity);
    }

    /** Atomically and durably creates or replaces an identity file. */
    static void replace(DiskDirectory disk, String fileName, NodeIdentity identity) throws IOException {
        SlotFile.create(disk, fileName, MAGIC, Checksum.UNSALTED, encode(identity))
                .close();
    }

    /**
     * Opens the file and advances the epoch by a random step, so that a restored older copy of the directory does not
     * repeat an epoch.
     *
     * @param name the node's name, or empty to use the stored one; a directory without a name adopts it
     */
    static IdentityFile openNextEpoch(DiskDirectory disk, String name, UUID random) throws IOException {
        SlotFile file = SlotFile.open(disk, NAME, MAGIC, Checksum.UNSALTED);
        boolean opened = false;
        try {
            NodeIdentity found = decode(disk, file.content());
            if (name.isEmpty() && found.name().isEmpty()) {
                throw new WrongDirectoryException("data directory " + disk.path()
                        + " was made from a backup, and belongs to no node yet: give this node an id");
            }
            if (!name.isEmpty() && !found.name().isEmpty() && !found.name().equals(name)) {
                throw new WrongDirectoryException("data directory " + disk.path() + " belongs to node " + found.name()
                        + ", not to " + name + ": if it is this node, start it with the id " + found.name()
                        + ", whatever its host is called now; a new node needs a directory of its own");
            }
            IdentityFile identity = new IdentityFile(file, found);
            long epoch = found.epoch() + 1 + Math.floorMod(random.hashCode(), MAX_EPOCH_STEP);
            String nodeName = found.name().isEmpty() ? name : found.name();
            identity.write(new NodeIdentity(
                    nodeName, found.incarnation(), epoch, found.clusterId(), found.bootstrapPending()));
            opened = true;
            return identity;
        } finally {
            if (!opened) {
                file.close();
            }
        }
    }

    /** Reads the identity for inspection, without advancing the epoch. */
    static NodeIdentity read(DiskDirectory disk) throws IOException {
        try (SlotFile file = SlotFile.open(disk, NAME, MAGIC, Checksum.UNSALTED)) {
            return decode(disk, file.content());
        }
    }

    private static byte[] encode(NodeIdentity identity) {
        UUID cluster = identity.clusterId();
        UUID written = cluster == null ? new UUID(0, 0) : cluster;
        byte[] name = identity.name().getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(43 + name.length)
                .putLong(identity.incarnation().getMostSignificantBits())
                .putLong(identity.incarnation().getLeastSignificantBits())
                .putLong(identity.epoch())
                .put(cluster == null ? 0 : identity.bootstrapPending() ? BOOTSTRAP_PENDING : 1)
                .putLong(written.getMostSignificantBits())
                .putLong(written.getLeastSignificantBits())
                .putShort((short) name.length)
                .put(name)
                .array();
    }

    private static NodeIdentity decode(DiskDirectory disk, byte[] content) {
        try {
            ByteBuffer b = ByteBuffer.wrap(content);
            UUID incarnation = new UUID(b.getLong(), b.getLong());
            long epoch = b.getLong();
            byte clusterState = b.get();
            UUID cluster = new UUID(b.getLong(), b.getLong());
            byte[] name = new byte[b.getShort() & 0xFFFF];
            b.get(name);
            return new NodeIdentity(
                    new String(name, StandardCharsets.UTF_8),
                    incarnation,
                    epoch,
                    clusterState == 0 ? null : cluster,
                    clusterState == BOOTSTRAP_PENDING);
        } catch (BufferUnderflowException e) {
            throw new CorruptLogException(disk.path(), NAME, 0, "its record is too short", e);
        }
    }

    NodeIdentity identity() {
        return identity;
    }

    void adoptCluster(UUID clusterId, boolean bootstrapPending) throws IOException {
        NodeIdentity current = identity;
        write(new NodeIdentity(current.name(), current.incarnation(), current.epoch(), clusterId, bootstrapPending));
    }

    private void write(NodeIdentity next) throws IOException {
        file.write(encode(next));
        identity = next;
    }

    @Override
    public void close() {
        file.close();
    }
}
