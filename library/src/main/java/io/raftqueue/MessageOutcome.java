package io.raftqueue;

import io.raftqueue.codec.PayloadCodec;
import org.jspecify.annotations.Nullable;

/**
 * What has become of a message, at one moment. Immutable: {@link RaftQueue#outcome} returns the current one.
 *
 * <p>The state is never a guess. {@link State#DEAD} can still change, because a dead letter can be moved, requeued or
 * deleted, and so can {@link State#TAKEN}, because a message that reached no consumer is returned. The other final states
 * change only to {@link State#UNKNOWN}.
 *
 * <p>Jackson and Gson write it with the fields of the HTTP API, so a web controller can return it: {@code state} in lower case and, where
 * they apply, {@code id}, {@code error}, {@code movedTo}, {@code movedId}, {@code contentType} and {@code result} (JSON or text,
 * otherwise {@code resultBase64}). Ids are strings. A pending message may have
 * {@code deliveryCount}, {@code lastError}, {@code cancelled} and {@code progress} (or {@code progressBase64}).
 *
 * @since 0.5.0
 */
public interface MessageOutcome {
    /** The state of a message, in its queue or after it has left. */
    enum State {
        /** It waits for a consumer. */
        READY,
        /** It waits for a delivery delay or a retry backoff. */
        DELAYED,
        /** A consumer is processing it. */
        LEASED,
        /** It was acknowledged, perhaps with a result. */
        DONE,
        /** It is a dead letter: still in its queue, or moved and stored under a new id. */
        DEAD,
        /** It was dropped because its time to live expired. */
        EXPIRED,
        /** It was cancelled, replaced, deleted or purged. */
        CANCELLED,
        /**
         * It was removed without a report of success or failure: by a take or poll, or by the commands {@code queue receive} and
         * {@code queue move}.
         */
        TAKEN,
        /**
         * The queue has no record of it: it was never sent, ended before {@code keepOutcomes} was set or too long ago, or was
         * forgotten early for lack of heap or disk space. Also the state of any message of a queue that does not exist.
         */
        UNKNOWN
    }

    /** Returns the id of the message; 0 if it was looked up by a key that is unknown. */
    long id();

    /** Returns the state of the message. */
    State state();

    /** Returns whether the message is ready, delayed or leased, as after a wait that has timed out. */
    default boolean isPending() {
        return state() == State.READY || state() == State.DELAYED || state() == State.LEASED;
    }

    /**
     * Returns whether the message is {@link State#CANCELLED}, or was {@linkplain RaftQueue#cancel(long) cancelled} and stays
     * {@link State#LEASED} until its handler stops. The latter still becomes {@link State#DONE} if that handler acknowledges
     * it, and a client learns of it only from a node of 0.7.0 or later.
     *
     * @since 0.7.0
     */
    default boolean isCancelled() {
        return state() == State.CANCELLED;
    }

    /**
     * Decodes the result as JSON, or returns null unless the message is done and has one. A {@code String} or
     * {@code byte[]} may also have been stored as it is. A queue from the Spring Boot starter uses the application's codecs.
     * For a queue with its own mapper, see {@link io.raftqueue.codec.JsonCodec#forResults}.
     *
     * @throws CodecException with the result, if it cannot be decoded
     */
    default <R> @Nullable R result(Class<R> type) {
        return result(PayloadCodec.json(type));
    }

    /** Like {@link #result(Class)}, with any codec. {@link PayloadCodec#raw()} gives the bytes and their content type. */
    <R> @Nullable R result(PayloadCodec<R> codec);

    /** Returns the last error of a dead letter. Null in other states, and for a message that was redriven while it waited. */
    @Nullable
    String error();

    /**
     * Decodes the last stored {@linkplain Delivery#progress(Object) progress} as {@link #result(Class)} decodes a result. Returns
     * null unless the message is pending and has progress.
     *
     * @since 0.6.0
     */
    default <R> @Nullable R progress(Class<R> type) {
        return progress(PayloadCodec.json(type));
    }

    /**
     * Like {@link #progress(Class)}, with any codec.
     *
     * @since 0.6.0
     */
    default <R> @Nullable R progress(PayloadCodec<R> codec) {
        return null;
    }

    /**
     * Returns how often a pending message has been delivered, without released deliveries; 0 in other states.
     *
     * @since 0.6.0
     */
    default int deliveryCount() {
        return 0;
    }

    /**
     * Returns the last error that a handler of a pending message has reported, or null.
     *
     * @since 0.6.0
     */
    default @Nullable String lastError() {
        return null;
    }

    /**
     * Returns the queue that has stored the dead letter under a new id: its dead-letter queue, or the target of a redrive. After
     * a redrive back from the dead-letter queue, that is its own queue. For a taken message, it is the target of
     * {@code queue move}, unless that is a topic. Null if it has not moved, or that queue was deleted.
     */
    @Nullable
    String movedTo();

    /** Returns the id of the message in {@link #movedTo()}, where it has an outcome of its own; or 0. */
    long movedId();
}
