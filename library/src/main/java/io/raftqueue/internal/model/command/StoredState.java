package io.raftqueue.internal.model.command;

import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The state of a message in its queue. */
public enum StoredState {
    READY(0),
    /** Held by a worker, and invisible to other consumers until the lease expires. */
    LEASED(1),
    /** Waiting for a send delay or a retry backoff to elapse. */
    DELAYED(2),
    /** Dead-lettered after too many failed deliveries. */
    FAILED(3),
    /** Dead-lettered because a worker rejected it. */
    REJECTED(4),
    /** Dead-lettered because its TTL elapsed. */
    EXPIRED(5);

    /** The states of dead letters. */
    public static final Set<StoredState> DEAD = Collections.unmodifiableSet(EnumSet.of(FAILED, REJECTED, EXPIRED));

    private static final List<StoredState> BY_NUMBER = Stream.of(values())
            .sorted(Comparator.comparingInt(StoredState::number))
            .toList();

    private final int number;

    StoredState(int number) {
        this.number = number;
    }

    /** Returns the number used on disk. */
    public int number() {
        return number;
    }

    /** Returns the state with the given number. */
    public static StoredState of(int number) {
        return BY_NUMBER.get(number);
    }

    public boolean isDead() {
        return this == FAILED || this == REJECTED || this == EXPIRED;
    }

    /** Returns the error text for a dead letter whose consumer gave none. */
    public @Nullable String defaultError() {
        return switch (this) {
            case FAILED -> Origin.NO_ERROR;
            case EXPIRED -> "its time to live expired";
            case REJECTED -> "a worker rejected it without a reason";
            case READY, LEASED, DELAYED -> null;
        };
    }
}
