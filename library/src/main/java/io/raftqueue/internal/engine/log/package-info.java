/**
 * A node's persistent storage: the Raft log, term and vote, snapshots, and the bodies of all messages (payload and
 * headers). The state machine holds only message ids and reads the bodies from here. To "force" a file is to fsync it.
 *
 * <p>Read in this order:
 *
 * <ol>
 *   <li>{@link io.raftqueue.internal.engine.log.SegmentedLog}, the interface to the rest of the node, and
 *       {@link io.raftqueue.internal.engine.log.DataDirectory}, which lists the files.
 *   <li>Entries: {@code RecordFormat}, {@code Segment}, {@code LogWriter} (append, force, truncate),
 *       {@code SegmentPreallocator} (creates the next segment in advance). {@code LogReader} reads them, the newest ones from
 *       {@code TailCache}.
 *   <li>Bodies: {@link io.raftqueue.internal.engine.log.MessageIndex} (which entry has a body, and whether it is still
 *       needed), with {@code QueueBodies} for one queue. The newest locations are in a {@code RunList}; the others are
 *       on disk in the {@code RunTable} of the file that {@code Extents} names. {@code BodyStore} reads the bodies.
 *       {@code BodyOffsets}, {@code PartialRecord}, {@code BlockChecksums} and {@code ReadAhead} keep a scattered read
 *       small.
 *   <li>{@code SnapshotStore} and {@code SnapshotFile}; then {@code Reclaimer} and {@code Compaction}, which free disk
 *       space.
 *   <li>Damage: {@code LogVerifier} finds it, {@link io.raftqueue.internal.engine.log.LogDamage} and {@code DamageFile} remember it,
 *       {@code DamageSurvey} finds the unreadable bodies, and
 *       {@link io.raftqueue.internal.engine.log.BodyRepair} replaces them with the {@code BodyCopies} of other members.
 *   <li>Startup: {@code LogComponents}, {@code LogRecovery}, {@code RecoveredLog}.
 *   <li>Snapshots for a lagging member: {@link io.raftqueue.internal.engine.log.OutgoingSnapshot}, {@code TransferFormat},
 *       {@link io.raftqueue.internal.engine.log.IncomingSnapshot}. The same stream as a backup file: {@code BackupFormat},
 *       {@link io.raftqueue.internal.engine.log.OutgoingBackup}, {@link io.raftqueue.internal.engine.log.BackupReader}.
 * </ol>
 *
 * {@code disk} abstracts the few file system operations that this package needs.
 *
 * <p><b>Deleting and forgetting.</b> A node discards confirmed data, or its location, only if its state no longer needs it or another
 * copy is known to be intact. An I/O error or an absent file proves nothing about the bytes, and a checksum mismatch counts only if a
 * fresh read repeats it ({@code Rereads}). These are all the places, each with the evidence that it requires:
 *
 * <ul>
 *   <li>{@code MessageIndex.release} forgets the locations of messages: a durable snapshot lacks them, and nobody reads them.
 *   <li>{@code MessageIndex.assign} and {@code onRunsStored} replace a location: the new file is fsynced, and its table was read back. Of two
 *       files, a start prefers the one without recorded damage, and then the copy.
 *   <li>{@code Reclaimer.removeDead} and {@code delete} delete a file with its indexes, damaged or not: no message is assigned to it, the
 *       snapshot covers its entries, and no kept snapshot ends in it. {@code delete} fails the log if a segment still has live messages.
 *   <li>{@code SnapshotStore.release} and {@code deleteLeftovers} delete a snapshot: a newer one is durable, and it is
 *       neither read nor kept.
 *   <li>{@code SnapshotStore.dropUnreadableRuns} forgets locations: their messages have left, or the block has failed its checksum
 *       repeatedly. In that case the snapshot is kept until no body is missing.
 *   <li>{@code LogDamage.clearIfRepaired} deletes quarantined files and kept snapshots, and {@code LogComponents.removeOrphans} the indexes
 *       of absent files: no body is missing.
 *   <li>{@code LogComponents.replaceAll} deletes the whole log, as does {@code LogRecovery.findSegments} after a crash: an installed
 *       snapshot is durable with all its bodies.
 *   <li>{@code Reclaimer.discardBodies} deletes the files before the snapshot: the leader has read every body of a newer one.
 *   <li>{@code RejoinFiles} renames a log that does not open: a leader serves without this node. It deletes that log when the new one has
 *       caught up, or for space when the replacement is committed and the leader vouches for the bodies. It deletes a new log that is
 *       damaged before it has caught up.
 *   <li>{@code LogRecovery.read} zeroes a torn tail: two reads find it broken, and no snapshot, watermark or later record shows that it was
 *       durable.
 *   <li>{@code LogWriter.truncateFrom}, and {@code LogRecovery.finishTruncation} after a crash, remove entries: they conflict with the
 *       leader's, and are not committed.
 *   <li>{@code IncomingSnapshot.discard} and {@code CompactedFiles.recover} delete received files: their snapshot was not installed. The
 *       watermark fails a start whose installed snapshot is merely absent.
 *   <li>These hold no confirmed data: temporary files, segments without entries, offsets, the reserve, the markers of a finished restore,
 *       rejoin or move, and what {@code DeferredDeletes} could not delete at once.
 * </ul>
 *
 * <p>A log that has failed or is closed deletes only temporary files ({@code GatedDirectory}), and the next start cleans up. An
 * installation that ends in any error but a full disk fails the log. Three places outside this package delete a whole directory's files,
 * also after a failure:
 *
 * <ul>
 *   <li>{@code ReplicaStack.close}: the application has asked for a temporary directory ({@code deleteOnClose}).
 *   <li>{@code ReplicaStack.deleteFilesIfRejected}: the cluster has rejected the node during its first start. Files that existed before
 *       that start stay.
 *   <li>{@code BackupRestore.empty}: a restore has not finished, and began in an empty directory. The backup has the data.
 * </ul>
 *
 * <p><b>A new generation.</b> To recover from a directory whose cluster is lost (a survivor's, or one restored from a
 * backup), stop its node and run the following. The next start completes the recovery, whatever its flags:
 *
 * <pre>{@code
 * try (DataDirectory directory = DataDirectory.open(NioDirectory.open(path), "", UUID::randomUUID)) {
 *     directory.beginGeneration(UUID.randomUUID());
 * }
 * }</pre>
 *
 * <p><b>Threads.</b> The Raft thread appends, truncates, saves term and vote, reports stored and removed messages to
 * the index, and drafts and installs snapshots. Either it or one other thread fsyncs the log. One thread writes and
 * sends snapshots and frees space; another preallocates the next segment. Any thread may read. There are two locks,
 * always taken in this order: {@code SnapshotStore.publishing} to publish, install, copy or delete, then
 * {@code LogWriter.files} to force or truncate. Appending takes neither.
 *
 * <p><b>Invariants</b>, and the tests that check them:
 *
 * <ul>
 *   <li>Fsynced entries survive a power loss at any moment, and truncated entries never reappear:
 *       {@code CrashAtEveryOperationTest}, {@code CrashAsFollowerTest}; also while another thread writes a snapshot:
 *       {@code BackgroundWorkTest}, {@code BusyDiskTest}; on a real file system: {@code PowerCutTest}.
 *   <li>Every waiting message has its body, after any command, crash or copy: {@code CrashWithMessagesTest},
 *       {@code RestartAfterEveryCommandTest}, {@code LogConcurrencyTest}.
 *   <li>Corruption is reported and never mistaken for a torn write: {@code LogCorruptionTest}, {@code InvalidSnapshotTest}.
 *   <li>After a disk error nothing more is acknowledged, but a full disk is not a failure: {@code DiskErrorTest},
 *       {@code FullDiskTest}.
 *   <li>A lost body is never reported as removed, and a repair survives a crash: {@code MissingBodiesTest}, {@code BodyRepairTest}.
 *   <li>A transient fault loses nothing: {@code TransientFaultSweepTest}, {@code HarmlessRepairTest}.
 *   <li>A new generation starts atomically: {@code RecoveryScenariosTest}.
 *   <li>A snapshot is installed atomically: {@code SnapshotTransferTest}; also if the log fails: {@code FailedLogDeletionsTest}.
 *   <li>Disk usage is proportional to the waiting messages: {@code SpaceAmplificationTest}.
 *   <li>Bytes read are proportional to the messages read, in any order and with bounded memory:
 *       {@code ScatteredReadsTest}; also with thousands of queues, whose heap is small and counted: {@code WideLogTest}.
 *   <li>Data written by older releases is readable: {@code GoldenBytesTest}.
 * </ul>
 */
@NullMarked
package io.raftqueue.internal.engine.log;

import org.jspecify.annotations.NullMarked;
