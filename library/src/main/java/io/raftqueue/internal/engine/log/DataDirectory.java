package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import io.raftqueue.internal.engine.log.disk.DiskFullException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A node's data directory. Opening it locks it for this process, checks its format and owner, and advances the epoch.
 *
 * <pre>
 * LOCK                        held while open; names the owner
 * FORMAT                      "raftqueue-data 1"; 2 since {@link #beginGeneration}, which release 0.1 would overlook;
 *                             3 and 4: see {@link StoredTransport}; 5 to 8: as 1 to 4, and bodies are missing;
 *                             9 to 16: as 1 to 8, and the node is rejoining
 * node.id                     {@link IdentityFile}: name, incarnation, epoch, cluster
 * raft-state                  {@link TermAndVote}: term, vote
 * durable                     {@link DurableWatermark}: the durable watermark of the log
 * clock                       {@link ClockFile}: the cluster time, for a full cluster outage
 * log-000000000001.seg        {@link SegmentHeader}, {@link RecordFormat}: the entries
 * log-000000000001.idx        {@link SegmentSummary} of a full segment
 * carried-000000000001.seg    {@link CompactedFile}: bodies without their entries
 * *.offsets                   {@link BodyOffsets} of a segment or compacted file; optional, rebuilt if lost
 * snapshot-000000000001.snap  {@link SnapshotFile}: the state without the bodies
 * repair-state                {@link DamageFile}: which bodies are missing, if FORMAT says so
 * reserve                     space that is released when the disk is full
 * restored                    {@link RestoredFile}: other nodes may have newer data
 * former-addresses            {@link FormerAddressesFile}: where the cluster ran before this node got another members list
 * rejoin                      {@link RejoinMarker}: the node is replacing a damaged log
 * damaged-*                   that log, see {@link RejoinFiles}
 * *.tmp                       leftovers of unpublished files; removed at start
 * </pre>
 */
public final class DataDirectory implements AutoCloseable {
    static final String FORMAT_FILE = "FORMAT";
    static final String TEMPORARY = ".tmp";
    static final int FORMAT = 16;
    /** Added to the format number while the {@link DamageFile} is valid. */
    private static final int DAMAGE_FLAG = 4;
    /** Added to the format number while there may be a {@link RejoinMarker}. */
    static final int REJOIN_FLAG = 8;

    private static final String FORMAT_PREFIX = "raftqueue-data ";
    private static final Pattern FORMAT_LINE = Pattern.compile(FORMAT_PREFIX + "[0-9]{1,6}");
    private static final int MAX_FORMAT_LINE_LENGTH = 64;
    private static final Set<String> NODE_FILES = Set.of(
            FORMAT_FILE,
            IdentityFile.NAME,
            TermAndVote.NAME,
            DiskReserve.NAME,
            RestoredFile.NAME,
            RejoinMarker.NAME,
            RejoinFiles.PREFIX + FORMAT_FILE,
            RejoinFiles.PREFIX + IdentityFile.NAME,
            DamageFile.NAME,
            FormerAddressesFile.NAME);

    private final DiskDirectory disk;
    private final IdentityFile identity;

    private DataDirectory(DiskDirectory disk, IdentityFile identity) {
        this.disk = disk;
        this.identity = identity;
    }

    public static boolean holdsData(DiskDirectory disk) {
        try {
            return disk.list().contains(IdentityFile.NAME);
        } catch (IOException e) {
            throw new LogFailedException("cannot list " + disk.path() + ": " + e, e);
        }
    }

    /**
     * Opens the directory; an empty one is initialized for the given node. Takes ownership of {@code disk} and closes
     * it on failure.
     *
     * @param nodeName the node's name, or empty to use the stored one
     * @param uuids random ids, for the incarnation of a new directory and the next epoch of an old one
     * @throws DirectoryInUseException if another process uses it
     * @throws WrongDirectoryException if it belongs to another node or has a newer format
     * @throws CorruptLogException if its identity cannot be read
     */
    public static DataDirectory open(DiskDirectory disk, String nodeName, Supplier<UUID> uuids) {
        return open(disk, nodeName, uuids, null);
    }

    /**
     * Opens the directory for a node that is about to be used.
     *
     * @param transportCheck called before anything is changed, if the directory is in a cluster; throws to refuse it
     */
    public static DataDirectory open(
            DiskDirectory disk,
            String nodeName,
            Supplier<UUID> uuids,
            @Nullable Consumer<StoredTransport> transportCheck) {
        boolean opened = false;
        try {
            String process = "process " + ProcessHandle.current().pid();
            String holder = disk.lock(nodeName.isEmpty() ? process : "node " + nodeName + ", " + process);
            if (holder != null) {
                throw new DirectoryInUseException(disk.path(), holder);
            }
            IdentityFile identity =
                    DiskReserve.useAtStart(disk, () -> openLocked(disk, nodeName, uuids, transportCheck));
            opened = true;
            return new DataDirectory(disk, identity);
        } catch (DiskFullException e) {
            throw noSpace(disk, e);
        } catch (IOException e) {
            throw new LogFailedException("cannot open data directory " + disk.path() + ": " + e, e);
        } finally {
            if (!opened) {
                disk.close();
            }
        }
    }

    private static NoSpaceException noSpace(DiskDirectory disk, DiskFullException full) {
        return new NoSpaceException(
                "cannot open data directory " + disk.path() + ": not enough disk space (" + full.getMessage()
                        + "); free some space and restart",
                full);
    }

    private static IdentityFile openLocked(
            DiskDirectory disk,
            String nodeName,
            Supplier<UUID> uuids,
            @Nullable Consumer<StoredTransport> transportCheck)
            throws IOException {
        disk.sync(); // directory entries left by a killed process may not be durable yet
        List<String> names = disk.list();
        StoredTransport transport = checkFormat(disk, names);
        if (transportCheck != null && names.contains(IdentityFile.NAME)) {
            NodeIdentity stored = IdentityFile.read(disk);
            // A restored directory starts a new cluster, which may use either transport.
            if (stored.clusterId() != null && !stored.bootstrapPending()) {
                transportCheck.accept(transport);
            }
        }
        for (String name : names) {
            if (isOurTemporary(name)) {
                disk.delete(name);
            }
        }
        if (names.contains(IdentityFile.NAME)) {
            RejoinMarker marker = RejoinMarker.read(disk);
            if (marker != null) {
                RejoinFiles.replaceIncarnation(disk, marker, uuids);
            } else if (readStoredFormat(disk, names) > REJOIN_FLAG) { // a crash came between the flag and the marker
                writeFormat(disk, readFormat(disk, names));
            }
            return IdentityFile.openNextEpoch(disk, nodeName, uuids.get());
        }
        checkUnused(disk, names);
        if (!names.contains(FORMAT_FILE)) {
            writeFormat(disk, 1);
        }
        return IdentityFile.create(disk, nodeName, uuids.get());
    }

    /** Throws if the directory has a node's files but no identity. */
    static void checkUnused(DiskDirectory disk, List<String> names) {
        for (String name : names) {
            if (SegmentHeader.sequenceOf(name) >= 0
                    || name.equals(TermAndVote.NAME)
                    || name.equals(RejoinMarker.NAME)) {
                throw new CorruptLogException(disk, IdentityFile.NAME, -1, "it is missing, though there is " + name);
            }
        }
    }

    /** Throws if the node belongs to a cluster, but its term and vote are missing. */
    static void checkTermAndVoteExist(DiskDirectory disk, NodeIdentity identity) throws IOException {
        if (identity.clusterId() != null && !disk.list().contains(TermAndVote.NAME)) {
            throw new CorruptLogException(
                    disk,
                    TermAndVote.NAME,
                    -1,
                    "it is missing, though this node is in cluster " + identity.clusterId());
        }
    }

    /**
     * Whether a node created this temporary file. Other files are kept, because the directory may have been specified
     * by mistake.
     */
    private static boolean isOurTemporary(String name) {
        if (!name.endsWith(TEMPORARY)) {
            return false;
        }
        String stem = name.substring(0, name.length() - TEMPORARY.length());
        return NODE_FILES.contains(stem)
                || SegmentHeader.sequenceOf(stem) >= 0
                || SegmentHeader.sequenceOf(SegmentHeader.Kind.LOG, stem, SegmentSummary.SUFFIX) >= 0
                || SegmentHeader.sequenceOf(SegmentHeader.Kind.COMPACTED, stem, ".seg") >= 0
                || SnapshotFile.isName(stem);
    }

    static void writeFormat(DiskDirectory disk, int format) throws IOException {
        writeFormatFile(disk, FORMAT_FILE, withRejoinFlag(disk, format));
    }

    private static int withRejoinFlag(DiskDirectory disk, int format) throws IOException {
        return format + (disk.list().contains(RejoinMarker.NAME) ? REJOIN_FLAG : 0);
    }

    static void writeFormatFile(DiskDirectory disk, String name, int format) throws IOException {
        disk.delete(name + TEMPORARY);
        try (DiskFile file = disk.create(name + TEMPORARY)) {
            file.writeFully(formatLine(format), 0);
            file.force();
        }
        disk.rename(name + TEMPORARY, name);
        disk.sync();
    }

    private static ByteBuffer formatLine(int format) {
        return ByteBuffer.wrap((FORMAT_PREFIX + format + "\n").getBytes(StandardCharsets.US_ASCII));
    }

    static boolean hasDamageFlag(DiskDirectory disk) throws IOException {
        return readFormat(disk, disk.list()) > DAMAGE_FLAG;
    }

    /** Changes one digit in place, which is atomic and needs no disk space. */
    static void writeDamageFlag(DiskDirectory disk, boolean damaged) throws IOException {
        int format = withDamageFlag(readFormat(disk, disk.list()), damaged);
        try (DiskFile file = disk.open(FORMAT_FILE)) {
            ByteBuffer line = formatLine(withRejoinFlag(disk, format));
            if (file.size() == line.remaining()) {
                file.writeFully(line, 0);
                file.force();
                return;
            }
        }
        writeFormat(disk, format); // the number has another length, or another program has changed the line end
    }

    private static int withDamageFlag(int format, boolean damaged) {
        return (format > DAMAGE_FLAG ? format - DAMAGE_FLAG : format) + (damaged ? DAMAGE_FLAG : 0);
    }

    static StoredTransport checkFormat(DiskDirectory disk, List<String> names) throws IOException {
        return StoredTransport.ofFormat(withDamageFlag(readFormat(disk, names), false));
    }

    /** Returns the format number without {@link #REJOIN_FLAG}. */
    static int readFormat(DiskDirectory disk, List<String> names) throws IOException {
        int stored = readStoredFormat(disk, names);
        return stored > REJOIN_FLAG ? stored - REJOIN_FLAG : stored;
    }

    private static int readStoredFormat(DiskDirectory disk, List<String> names) throws IOException {
        if (!names.contains(FORMAT_FILE)) {
            if (names.contains(IdentityFile.NAME)) {
                throw new CorruptLogException(
                        disk, FORMAT_FILE, -1, "it is missing, though there is " + IdentityFile.NAME);
            }
            return 1;
        }
        String line;
        try (DiskFile file = disk.open(FORMAT_FILE)) {
            ByteBuffer b = ByteBuffer.allocate((int) Math.min(MAX_FORMAT_LINE_LENGTH, file.size()));
            Rereads.confirmed(file, b, 0);
            line = new String(b.array(), StandardCharsets.US_ASCII).strip();
        }
        int format = FORMAT_LINE.matcher(line).matches() ? Integer.parseInt(line.substring(FORMAT_PREFIX.length())) : 0;
        if (format > FORMAT) {
            throw new WrongDirectoryException("data directory " + disk.path() + " has format " + format
                    + ", this release reads up to " + FORMAT + ": start the release that wrote it, or a newer one");
        }
        if (format < 1) {
            throw new CorruptLogException(disk, FORMAT_FILE, 0, "it names no format");
        }
        return format;
    }

    /** Reads the transport that a directory last used; the direct one if it is new. */
    public static StoredTransport transportOf(DiskDirectory disk) throws IOException {
        return checkFormat(disk, disk.list());
    }

    /** Durably records the transport that is about to be used. */
    public void recordTransport(StoredTransport transport) throws IOException {
        if (transport != transportOf(disk)) {
            writeFormat(disk, withDamageFlag(transport.format, hasDamageFlag(disk)));
        }
    }

    /** Returns the marker of an unfinished rejoin, or null. */
    public @Nullable RejoinMarker rejoinMarker() {
        try {
            return RejoinMarker.read(disk);
        } catch (IOException e) {
            throw new LogFailedException("cannot read " + disk.path() + "/" + RejoinMarker.NAME + ": " + e, e);
        }
    }

    /**
     * Durably gives up the damaged log, which must be closed. When the directory is opened again, it has a new incarnation and an
     * empty log, and can enter only its old cluster. See {@link RejoinFiles}.
     */
    public void beginRejoin(String leaderAddress, String ownAddress) {
        UUID cluster = Objects.requireNonNull(identity().clusterId(), "only a member of a cluster can rejoin");
        var marker = new RejoinMarker(cluster, identity().incarnation(), leaderAddress, ownAddress);
        try {
            DiskReserve.useAtStart(disk, () -> {
                RejoinFiles.begin(disk, marker);
                return marker;
            });
        } catch (DiskFullException e) {
            throw noSpace(disk, e);
        } catch (IOException e) {
            throw new LogFailedException("cannot write " + disk.path() + "/" + RejoinMarker.NAME + ": " + e, e);
        }
    }

    /** Returns the addresses that {@link #recordFormerAddresses} has recorded last. */
    public Set<String> formerAddresses() throws IOException {
        return FormerAddressesFile.read(disk);
    }

    /** Durably records the Raft addresses that this node must not contact. */
    public void recordFormerAddresses(Set<String> addresses) throws IOException {
        if (!addresses.equals(formerAddresses())) {
            FormerAddressesFile.write(disk, addresses);
        }
    }

    public NodeIdentity identity() {
        return identity.identity();
    }

    /** Durably records the cluster that this node joined. Throws if the directory belongs to another cluster. */
    public void adoptCluster(UUID clusterId) {
        @Nullable UUID storedClusterId = identity.identity().clusterId();
        if (clusterId.equals(storedClusterId) && !identity.identity().bootstrapPending()) {
            return;
        }
        if (storedClusterId != null && !clusterId.equals(storedClusterId)) {
            throw new WrongDirectoryException("data directory " + disk.path() + " belongs to cluster " + storedClusterId
                    + " and cannot enter cluster " + clusterId
                    + ": give this node an empty directory to join that one");
        }
        try {
            identity.adoptCluster(clusterId, false);
        } catch (IOException e) {
            throw new LogFailedException("cannot record cluster " + clusterId + " in " + disk.path() + ": " + e, e);
        }
    }

    /**
     * Starts a new generation: at its next start, this node becomes the only member of a new cluster that keeps all
     * data in this directory. Ids, receipts and terms resume far above any that were ever issued. The new cluster
     * rejects members of the old one until they rejoin with an empty directory.
     *
     * <p>Entries and snapshots are untouched, so this is fast regardless of the amount of data. It takes effect with
     * one atomic write: a crash leaves the directory in either the old or the new cluster, and the call can be retried.
     *
     * @param random the source of the new cluster's id
     * @throws WrongDirectoryException if the directory holds no cluster data
     */
    public void beginGeneration(UUID random) {
        UUID clusterId = NodeIdentity.idOfGeneration(random);
        try {
            if (!disk.list().contains(TermAndVote.NAME)) {
                throw new WrongDirectoryException("data directory " + disk.path() + " holds no data of a cluster");
            }
            // An older release would resume in the old cluster and drop the new one.
            writeFormat(disk, withDamageFlag(transportOf(disk).format, hasDamageFlag(disk)));
            // Skip past lost ids first. After a crash here, ids jump ahead in the old cluster, which is harmless.
            RestoredFile.create(disk);
            identity.adoptCluster(clusterId, true);
        } catch (IOException e) {
            throw new LogFailedException(
                    "cannot start a new generation as cluster " + clusterId + " in " + disk.path() + ": " + e, e);
        }
    }

    /**
     * Recovers the log.
     *
     * @param background runs preallocation and compaction; {@code Runnable::run} in simulations
     */
    public SegmentedLog openLog(LogOptions options, BodyReader bodies, Executor background) {
        try {
            checkTermAndVoteExist(disk, identity());
        } catch (IOException e) {
            throw new LogFailedException("cannot list " + disk.path() + ": " + e, e);
        }
        return SegmentedLog.open(disk, identity(), options, bodies, background);
    }

    /** Unlocks the directory. Close the log first. */
    @Override
    public void close() {
        identity.close();
        disk.close();
    }
}
