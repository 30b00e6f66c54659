package io.raftqueue.internal.engine.log;

import java.util.ArrayList;
import java.util.List;

/** Reads the missing bodies in steps, and tells {@link LogDamage} which are unreadable. It writes nothing. For one thread at a time. */
public final class DamageSurvey {
    private final LogDamage damage;
    private final BodyRepair repair;
    private final List<MessageRange> missing;
    private final List<MessageRange> readable = new ArrayList<>();
    private List<MessageRange> remaining;
    private long readableBytes;

    /** It blocks. */
    public DamageSurvey(SegmentedLog log) {
        this.damage = log.damage();
        this.repair = log.repair();
        this.missing = repair.missing();
        this.remaining = missing;
    }

    /** Reads some bodies, and returns whether the survey is complete. */
    public boolean step() {
        BodyCopies found = repair.read(BodyRepair.firstOf(remaining));
        for (byte[] record : found.intact()) {
            readable.add(BodyCopies.rangeOf(record));
            readableBytes += record.length;
        }
        remaining = BodyCopies.after(remaining, found.covered());
        if (remaining.isEmpty()) {
            damage.onSurveyed(missing, MessageRange.without(missing, readable));
        }
        return remaining.isEmpty();
    }

    /** Returns the size of copies of the readable bodies. A body that queues share counts once for each. */
    public long readableBytes() {
        return readableBytes;
    }
}
