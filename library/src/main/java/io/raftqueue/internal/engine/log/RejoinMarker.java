package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import java.io.IOException;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The file {@value #NAME}, a {@link SlotFile}: this node has given up a damaged log, and gets a new copy from its cluster. See
 * {@link RejoinFiles}. The fields are stored in this order, each string as its length (u16) and UTF-8.
 *
 * @param clusterId the only cluster that the node may enter
 * @param damagedIncarnation the incarnation whose log must never be opened again
 * @param leaderAddress the Raft address of the leader that responded
 * @param ownAddress this node's Raft address, which the new log does not record at first
 */
public record RejoinMarker(UUID clusterId, UUID damagedIncarnation, String leaderAddress, String ownAddress) {
    static final String NAME = "rejoin";
    private static final int MAGIC = 0x52514A01;

    /** Returns null if the directory has no marker. */
    static @Nullable RejoinMarker read(DiskDirectory disk) throws IOException {
        if (!disk.list().contains(NAME)) {
            return null;
        }
        try (SlotFile file = SlotFile.open(disk, NAME, MAGIC, Checksum.UNSALTED)) {
            byte[] content = file.content();
            var in = new WireReader("rejoin marker", content, 0, content.length);
            return new RejoinMarker(
                    in.getUuid(), in.getUuid(), in.getShortString("leader address"), in.getShortString("own address"));
        }
    }

    /** Durably creates or replaces the marker. */
    void write(DiskDirectory disk) throws IOException {
        WireWriter out = new WireWriter(128).putUuid(clusterId).putUuid(damagedIncarnation);
        byte[] content =
                out.putShortString(leaderAddress).putShortString(ownAddress).toByteArray();
        SlotFile.create(disk, NAME, MAGIC, Checksum.UNSALTED, content).close();
    }
}
