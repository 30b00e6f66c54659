package io.raftqueue.internal.model.command;

/**
 * The options of a message that need level 7. Priority and name are also stored in reserved headers, from which a
 * returned message gets them back.
 *
 * @param priority 0 to {@link MessageBody#MAX_PRIORITY}
 * @param fixedTime whether the delay was derived from a point in time, and so differs when the send is retried
 * @param ttlFromQueue whether the TTL is what remains of a queue's, and so does not count as the message's own. Needs level 8
 * @param hasTenant makes the send wait for level 9, below which its {@link MessageBody#tenant} would be ignored
 */
public record Scheduling(int priority, OnName onName, boolean fixedTime, boolean ttlFromQueue, boolean hasTenant) {
    public static final Scheduling NONE = new Scheduling(0, OnName.UNNAMED, false);

    /** Of a message that has a tenant, but no other of these options. */
    public static final Scheduling TENANT = new Scheduling(0, OnName.UNNAMED, false, false, true);

    private static final int PRIORITY_MASK = 15;
    private static final int ON_NAME_SHIFT = 4;
    private static final int FIXED_TIME = 64;
    static final int TTL_FROM_QUEUE = 128;
    static final int HAS_TENANT = 256;

    /** What happens if a message with the same {@link MessageBody#name} is waiting. */
    public enum OnName {
        UNNAMED(0),
        REPLACE(1),
        KEEP(2);

        private final int number;

        OnName(int number) {
            this.number = number;
        }
    }

    public Scheduling {
        if (priority < 0 || priority > MessageBody.MAX_PRIORITY) {
            throw new IllegalArgumentException(
                    "priority is " + priority + ": it must be 0 to " + MessageBody.MAX_PRIORITY);
        }
    }

    public Scheduling(int priority, OnName onName, boolean fixedTime) {
        this(priority, onName, fixedTime, false, false);
    }

    public boolean isNamed() {
        return onName != OnName.UNNAMED;
    }

    /** Returns the number used in the wire format, which is 0 for {@link #NONE}. */
    int number() {
        return priority
                | onName.number << ON_NAME_SHIFT
                | (fixedTime ? FIXED_TIME : 0)
                | (ttlFromQueue ? TTL_FROM_QUEUE : 0)
                | (hasTenant ? HAS_TENANT : 0);
    }

    static Scheduling of(long number) {
        if (number == 0) {
            return NONE;
        }
        for (OnName onName : OnName.values()) {
            if (number < 2 * HAS_TENANT && onName.number == (number >> ON_NAME_SHIFT & 3)) {
                return new Scheduling(
                        (int) number & PRIORITY_MASK,
                        onName,
                        (number & FIXED_TIME) != 0,
                        (number & TTL_FROM_QUEUE) != 0,
                        (number & HAS_TENANT) != 0);
            }
        }
        throw new IllegalArgumentException("unknown scheduling options " + number);
    }
}
