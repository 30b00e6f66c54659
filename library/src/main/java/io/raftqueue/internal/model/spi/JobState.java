package io.raftqueue.internal.model.spi;

import io.raftqueue.codec.EncodedMessage;
import org.jspecify.annotations.Nullable;

/**
 * What a listing shows about a long job beyond the status of its message.
 *
 * @param progress its last stored progress, or null
 * @param cancelled whether it was cancelled, and stays leased until its handler stops
 */
public record JobState(@Nullable EncodedMessage progress, boolean cancelled) {
    /** The state of a message that is no long job. */
    public static final JobState NONE = new JobState(null, false);
}
