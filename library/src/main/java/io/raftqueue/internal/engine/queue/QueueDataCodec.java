package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.packed.Image;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.QueueMetadata;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Setting;
import org.jspecify.annotations.Nullable;

/** The snapshot format of one queue, as {@link StateSnapshot} describes it. */
final class QueueDataCodec {
    private QueueDataCodec() {}

    static void write(QueueData queue, Image image, int level) {
        WireWriter out = image.out();
        out.putString(queue.name());
        out.putVarint(queue.uid());
        out.putVarint(queue.range().firstId());
        queue.counters.write(out);
        queue.settings.write(out, 1);
        queue.range().writeBacklog(out);
        if (level >= CommandCodec.LEVEL_6) {
            queue.range().skipped.writeRuns(image, 0);
        }
        if (level > 1) {
            queue.settings.write(out, CommandCodec.LEVEL_5);
            writeLevel5(queue, image, level);
        }
        if (level >= CommandCodec.LEVEL_7) {
            queue.settings.write(out, CommandCodec.LEVEL_7);
            queue.counters.writeLevel7(out);
            queue.settings.writeDeadLetterQueue(out);
            queue.metadata().write(out, level);
            if (queue.rateLimit != null) {
                queue.rateLimit.write(out);
            }
        }
        if (level >= CommandCodec.LEVEL_8) {
            queue.settings.writeNumbered(out);
            out.putVarint(queue.purges.size());
            queue.purges.forEach(purge -> purge.write(image, queue.uid(), level));
            image.out().putVarint(queue.lastRequeueEntry);
            queue.redrives.write(image.out(), level);
        }
        if (level >= CommandCodec.LEVEL_9) {
            TopicRules.write(queue, image.out());
            TenantRules.write(queue, image);
            OutcomeRules.write(queue, image, level);
        }
    }

    private static void writeLevel5(QueueData queue, Image image, int level) {
        queue.returnable.write(image);
        queue.counters.writeLevel5(image.out());
        queue.bodies.write(image, queue.range().firstId(), queue.nextId(), level);
        TrackedMessagesCodec.write(queue.tracked.freeze(image), image, queue.uid(), level);
        queue.range().write(image, level);
    }

    /**
     * @param interim non-null if the snapshot has an interim level
     */
    static QueueData read(WireReader in, String name, Queues queues, @Nullable InterimLevels interim) {
        int level = queues.level();
        long uid = in.getVarint(1, queues.nextUid() - 1, "queue uid");
        long firstId = in.getVarint(1, Long.MAX_VALUE, "first id");
        Counters counters = Counters.read(in, level < CommandCodec.LEVEL_7 ? firstId : Long.MAX_VALUE);
        ReplicatedQueueStats.Settings settings = ReplicatedQueueStats.Settings.INITIAL.read(in, 1);
        Backlog backlog = Backlog.read(in, level, queues.bucketBudget);
        if (firstId + backlog.messages() < firstId) {
            throw in.malformed("ids of queue " + name + " past the largest number");
        }
        MessageIdRange range = new MessageIdRange(firstId, backlog);
        if (level >= CommandCodec.LEVEL_6) {
            range.readSkipped(in);
        }
        if (level > 1) {
            settings = settings.read(in, CommandCodec.LEVEL_5);
        }
        QueueData queue = level > 1
                ? readLevel5(in, name, uid, range, counters, queues, interim)
                : new QueueData(name, uid, range, counters, queues.settled);
        if (level >= CommandCodec.LEVEL_7) {
            settings = settings.read(in, CommandCodec.LEVEL_7);
            counters.readLevel7(in);
            settings = settings.readDeadLetterQueue(in);
            if (name.equals(settings.deadLetterQueue())) {
                throw in.malformed("queue " + name + " is its own dead-letter queue");
            }
            queue.setMetadata(QueueMetadata.read(in, level));
            queue.rateLimit = settings.get(Setting.RATE_MESSAGES) == 0 ? null : TokenBucket.read(in, settings);
        }
        if (level >= CommandCodec.LEVEL_8) {
            settings = settings.readNumbered(in, level);
        }
        int purges = level < CommandCodec.LEVEL_8 ? 0 : in.getCount(0, Integer.MAX_VALUE, 9, "number of purges");
        for (int i = 0; i < purges; i++) {
            queue.purges.add(PurgedMessages.read(in, uid, firstId, queue.bodies, level));
        }
        queue.lastRequeueEntry = level < CommandCodec.LEVEL_8 ? 0 : in.getNumber("entry of the last requeue");
        if (level >= CommandCodec.LEVEL_8) {
            queue.redrives.read(name, in, level);
        }
        queue.settings = settings;
        if (level >= CommandCodec.LEVEL_9) {
            TopicRules.read(queue, in);
            TenantRules.read(queue, in);
            OutcomeRules.read(queue, in, level);
        }
        if (queue.sent() < 0 || queue.sent() > queue.nextId() - 1) {
            throw in.malformed("more messages were removed from queue " + name + " than were sent");
        }
        return queue;
    }

    private static QueueData readLevel5(
            WireReader in,
            String name,
            long uid,
            MessageIdRange range,
            Counters counters,
            Queues queues,
            @Nullable InterimLevels interim) {
        ReturnableIds returnable = ReturnableIds.read(
                in,
                uid,
                range.firstId(),
                queues.rules().has(Rule.USES_RUNS),
                interim == null ? null : queues.recentTakes);
        counters.readLevel5(in, range, queues.level());
        long nextId = range.nextId();
        MessageBodies bodies = MessageBodies.read(in, uid, range, queues.nextUid(), queues.level());
        TrackedMessages tracked = TrackedMessagesCodec.read(in, uid, nextId, bodies, queues.level());
        QueueData queue = new QueueData(name, uid, range, tracked, bodies, counters, queues.settled);
        if (interim != null) {
            interim.readSettled(in, uid);
        }
        range.read(in, queues.level());
        queue.returnable = returnable;
        return queue;
    }
}
