package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.engine.packed.Image;
import java.util.function.LongSupplier;

/**
 * The bodies of one queue that were written after the original send: returned messages, error texts, results and
 * rewritten bodies. The log stores them under a separate uid, numbered from 1.
 */
final class SecondaryBodies {
    /** Its uid is 0 until the first body is added. */
    private BodyQueue bodies;

    private long next;

    SecondaryBodies() {
        this(new BodyQueue(0, 1), 1);
    }

    private SecondaryBodies(BodyQueue bodies, long next) {
        this.bodies = bodies;
        this.next = next;
    }

    long uid() {
        return bodies.uid();
    }

    BodyQueue bodies() {
        return bodies;
    }

    /** Returns the number of the next body. */
    long next() {
        return next;
    }

    /** Adds the body in the given slot of the current batch, and returns its number. */
    long add(int slot, LongSupplier uids, ChangeRuns runs) {
        if (uid() == 0) {
            bodies = new BodyQueue(uids.getAsLong(), 1);
        }
        runs.stored(uid(), next, 1, slot);
        return next++;
    }

    void write(Image image) {
        image.out().putVarint(uid());
        if (uid() > 0) {
            image.out().putVarint(next);
            bodies.write(image, next);
        }
    }

    static SecondaryBodies read(WireReader in, long nextUid) {
        long uid = in.getVarint(0, nextUid - 1, "uid of secondary bodies");
        if (uid == 0) {
            return new SecondaryBodies();
        }
        long next = in.getVarint(2, Long.MAX_VALUE, "next secondary body");
        return new SecondaryBodies(BodyQueue.read(in, uid, next), next);
    }

    long readBody(WireReader in) {
        return in.getVarint(1, next - 1, "number of a secondary body");
    }
}
