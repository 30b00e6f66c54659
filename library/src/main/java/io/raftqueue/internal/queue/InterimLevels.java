package io.raftqueue.internal.queue;

import io.raftqueue.internal.wire.WireReader;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads what a snapshot of level 2 or 3 has in another form than one of level 5.
 *
 * <p>No release begins these levels by itself: the second one went from 1 to 5. But it gave a batch the level of its
 * commands if another member joined between their submission and the batch, since nothing is known of the level of a member
 * that has just joined. Until the next batch, the state had that level. The rules of level 5 now hold for such batches,
 * too.
 */
final class InterimLevels {
    private static final int MOST_SETTLED = 65_536;

    private record Ack(long queue, long id, long entry, long mark, List<Long> sent) {}

    private final SettledDeliveries settled;
    private final List<Ack> acks = new ArrayList<>();

    InterimLevels(SettledDeliveries settled) {
        this.settled = settled;
    }

    /** Whether a snapshot or a batch of this level is of such a moment. */
    static boolean has(int level) {
        return level > CommandCodec.FIRST_LEVEL && level < CommandCodec.SECOND_LEVEL;
    }

    /**
     * varint number of acks with sends, each: varint queue uid, id, entry, 8 bytes of the sends, varint count, ids; at
     * level 3: varint time.
     */
    void readAcks(WireReader in, int level) {
        int count = in.getCount(0, Integer.MAX_VALUE, 13, "number of acks with sends");
        for (int i = 0; i < count; i++) {
            long queue = in.getVarint(1, Long.MAX_VALUE, "queue uid");
            long id = in.getVarint(1, Long.MAX_VALUE, "id");
            long entry = in.getVarint(1, Long.MAX_VALUE, "entry of a delivery");
            long mark = in.getLong();
            int sends = in.getCount(1, SendingCommand.AckAndSend.MOST_SENDS, 1, "number of sends");
            List<Long> sent = new ArrayList<>(sends);
            for (int j = 0; j < sends; j++) {
                sent.add(in.getVarint(1, Long.MAX_VALUE, "id"));
            }
            if (level > 2) {
                in.getNumber("time of an ack");
            }
            acks.add(new Ack(queue, id, entry, mark, sent));
        }
    }

    /** varint newest delivery of a queue that is forgotten, varint number of settled ones, each: varint id, signed entry. */
    void readSettled(WireReader in, long queue) {
        settled.begin(queue, in.getNumber("newest delivery that is forgotten"));
        int count = in.getCount(0, MOST_SETTLED, 2, "number of settled deliveries");
        for (int i = 0; i < count; i++) {
            settled.add(queue, in.getVarint(1, Long.MAX_VALUE, "id"), in.getSigned(), 0, List.of());
        }
    }

    /** All queues were read: what an ack sent is newer than that it settled its delivery. */
    void end() {
        acks.forEach(ack -> settled.add(ack.queue(), ack.id(), ack.entry(), ack.mark(), ack.sent()));
    }
}
