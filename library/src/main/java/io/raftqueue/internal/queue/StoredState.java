package io.raftqueue.internal.queue;

import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;

/** The state of a message in its queue. */
public enum StoredState {
    READY(0),
    /** A worker has it, and nobody else receives it before its lease ends. */
    LEASED(1),
    /** It waits for the end of a delay: it was sent with one, or it failed. */
    DELAYED(2),
    /** A dead letter: it failed too often. */
    FAILED(3),
    /** A dead letter: a worker rejected it. */
    REJECTED(4),
    /** A dead letter: its time to live ended. */
    EXPIRED(5);

    /** The states of dead letters. */
    public static final Set<StoredState> DEAD = Collections.unmodifiableSet(EnumSet.of(FAILED, REJECTED, EXPIRED));

    private final int number;

    StoredState(int number) {
        this.number = number;
    }

    /** Its number on disk. */
    public int number() {
        return number;
    }

    /** The state with that number. */
    static StoredState of(int number) {
        for (StoredState state : values()) {
            if (state.number == number) {
                return state;
            }
        }
        throw new IllegalArgumentException("no state of a message has number " + number);
    }

    public boolean isDead() {
        return this == FAILED || this == REJECTED || this == EXPIRED;
    }
}
