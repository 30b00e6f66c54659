package io.raftqueue.internal.model.spi;

import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What happened to the queues of a node since an observer last looked. It costs nothing for idle queues, unlike
 * {@link RaftNode#queues}.
 *
 * @param version the argument of the next call of {@link InternalNode#queueChanges}
 * @param changed the queues that were created, or whose replicated stats changed
 * @param deleted the queues that no longer exist
 * @param complete whether {@code changed} has all queues. Any other is then deleted, although it is not listed
 */
public record QueueChanges(long version, List<QueueStats> changed, List<String> deleted, boolean complete) {
    /** Returns the result of a node that does not track changes. */
    public static QueueChanges all(List<QueueStats> queues) {
        return new QueueChanges(0, queues, List.of(), true);
    }

    /** Returns those of the observer's queues that no longer exist. */
    public List<String> deletedOf(Set<String> known) {
        if (!complete) {
            return deleted.stream().filter(known::contains).toList();
        }
        Set<String> existing = changed.stream().map(QueueStats::name).collect(Collectors.toSet());
        return known.stream().filter(queue -> !existing.contains(queue)).toList();
    }
}
