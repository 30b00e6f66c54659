package io.raftqueue;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The progress of a {@linkplain DeadLetters#redrive redrive} at one moment. Immutable: {@link DeadLetters#redrives()}
 * returns the current one.
 *
 * @since 0.4.0
 */
public interface RedriveStatus {
    /** The states of a redrive. In each of them, the messages that it has not redriven are still dead letters. */
    enum State {
        /** It is redriving messages. */
        RUNNING,
        /** Its target is full, or the nodes lack disk space or heap. It continues by itself when there is capacity. */
        WAITING,
        /** It has examined all messages. */
        COMPLETED,
        /** It was cancelled. */
        CANCELLED,
        /** It has ended for the {@link RedriveStatus#reason()}. */
        FAILED
    }

    /** Returns the number of this redrive among those of its queue, from 1. */
    long id();

    /** Returns whether it is running, or how it ended. */
    State state();

    /** Returns whether it will move no more messages. */
    boolean hasEnded();

    /** Returns why it waits or has failed, with the remedy; null in other states. */
    @Nullable
    String reason();

    /** Returns the queue that the messages move to, or null if they return to their own. */
    @Nullable
    String target();

    /** Returns the id of the selected error, or null. */
    @Nullable
    String error();

    /** Returns the maximum number of messages per second, or 0 for no limit. */
    int rate();

    /** Returns when it was started, by the clock of the node or Java client that started it. */
    Instant startedAt();

    /** Returns how many messages it has to examine, selected or not. Others may remove some before it does. */
    long total();

    /** Returns how many messages it has examined. */
    long examined();

    /** Returns how many messages it has requeued or moved. */
    long redriven();

    /** Returns how many selected messages stayed: leased or too large for the target, or behind such a one in their group. */
    long skipped();
}
