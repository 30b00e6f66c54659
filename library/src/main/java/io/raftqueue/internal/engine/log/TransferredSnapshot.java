package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.SnapshotFile.LiveQueue;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot that is sent with the bodies of all its waiting messages, and of some that were taken before it.
 *
 * @param taken taken messages, by queue and id, disjoint, each before the first waiting id of its queue
 */
record TransferredSnapshot(SnapshotFile file, List<MessageRange> taken) {
    /** All messages that are sent, by queue and id. */
    List<MessageRange> messages() {
        List<MessageRange> all = new ArrayList<>();
        int next = 0;
        for (LiveQueue queue : file.queues()) {
            while (next < taken.size() && taken.get(next).queueUid() == queue.uid()) {
                all.add(taken.get(next++));
            }
            if (queue.head() < queue.next()) {
                all.add(queue.waiting());
            }
        }
        return all;
    }

    /** Returns a description of the first invalid value, or null if there is none. */
    @Nullable
    String findInvalidField() {
        SnapshotFile.InvalidField inFile = file.findInvalidField();
        if (inFile != null) {
            return inFile.description();
        }
        long messages = 0;
        for (LiveQueue queue : file.queues()) {
            messages += queue.next() - queue.head();
        }
        int queue = 0;
        long end = 1;
        for (MessageRange range : taken) {
            while (queue < file.queues().size() && file.queues().get(queue).uid() < range.queueUid()) {
                queue++;
                end = 1;
            }
            boolean known =
                    queue < file.queues().size() && file.queues().get(queue).uid() == range.queueUid();
            long head = known ? file.queues().get(queue).head() : 0;
            messages += range.count();
            if (range.count() < 1 || range.firstId() < end || range.count() > head - range.firstId() || messages < 0) {
                return "taken messages " + range;
            }
            end = range.end();
        }
        return null;
    }
}
