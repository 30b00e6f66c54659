package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.model.command.SendingCommand;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads the parts of a level 2 or 3 snapshot whose format differs from level 5.
 *
 * <p>No release enters these levels deliberately: the second release went from 1 to 5. But it gave a batch the level of
 * its commands if a member joined between their submission and the creation of the batch, because the level of a new
 * member is unknown. The state then had that level until the next batch. The rules of level 5 now apply to such batches
 * too.
 */
final class InterimLevels {
    private static final int MAX_SETTLED = 65_536;

    private record Ack(long queue, long id, long entry, long fingerprint, List<Long> sent) {}

    private final SettledDeliveries settled;
    private final List<Ack> acks = new ArrayList<>();

    InterimLevels(SettledDeliveries settled) {
        this.settled = settled;
    }

    /**
     * Reads a varint count of acks with sends, then for each: varint queue uid, id, entry; an 8-byte fingerprint of the
     * sends; varint count, ids; at level 3, varint time.
     */
    void readAcks(WireReader in, int level) {
        int count = in.getCount(0, Integer.MAX_VALUE, 13, "number of acks with sends");
        for (int i = 0; i < count; i++) {
            long queue = in.getVarint(1, Long.MAX_VALUE, "queue uid");
            long id = in.getVarint(1, Long.MAX_VALUE, "id");
            long entry = in.getVarint(1, Long.MAX_VALUE, "entry of a delivery");
            long fingerprint = in.getLong();
            int sends = in.getCount(1, SendingCommand.AckAndSend.MAX_SENDS, 1, "number of sends");
            List<Long> sent = new ArrayList<>(sends);
            for (int j = 0; j < sends; j++) {
                sent.add(in.getVarint(1, Long.MAX_VALUE, "id"));
            }
            if (level > 2) {
                in.getNumber("time of an ack");
            }
            acks.add(new Ack(queue, id, entry, fingerprint, sent));
        }
    }

    /**
     * Reads the queue's newest evicted delivery as a varint, and a varint count of settled deliveries, each: varint id,
     * signed entry.
     */
    void readSettled(WireReader in, long queue) {
        settled.register(queue, in.getNumber("newest evicted delivery"));
        int count = in.getCount(0, MAX_SETTLED, 2, "number of settled deliveries");
        for (int i = 0; i < count; i++) {
            settled.add(queue, in.getVarint(1, Long.MAX_VALUE, "id"), in.getSigned(), 0, List.of());
        }
    }

    /**
     * Adds the acks with sends. Called after all queues are read, so that these records supersede the plain ones for
     * the same deliveries.
     */
    void finish() {
        acks.forEach(ack -> settled.add(ack.queue(), ack.id(), ack.entry(), ack.fingerprint(), ack.sent()));
    }
}
