package io.raftqueue.internal.base.text;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Formats the id of a cluster. */
public final class ClusterId {
    private ClusterId() {}

    /** Returns the first four hex digits, for display. */
    public static String shortId(@Nullable UUID clusterId) {
        return clusterId == null ? "none" : clusterId.toString().substring(0, 4);
    }
}
