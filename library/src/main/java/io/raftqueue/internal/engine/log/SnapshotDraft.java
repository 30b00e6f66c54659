package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.SnapshotFile.LiveQueue;
import java.util.List;
import java.util.Set;

/**
 * A snapshot that is not yet on disk, with the queues at that moment. Writing it may take long, and queues may be
 * created and deleted meanwhile.
 *
 * @param live the queues and their waiting messages
 * @param dropped queues that were deleted before, and still have readable messages
 */
public record SnapshotDraft(StoredSnapshot snapshot, List<LiveQueue> live, Set<Long> dropped) {}
