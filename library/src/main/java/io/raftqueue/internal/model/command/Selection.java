package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.text.MessageName;

/** A lookup of messages in one queue that is not by state and id. */
public sealed interface Selection {
    /** The waiting message with this name or, if there is none, the newest leased one. */
    record Named(String name) implements Selection {
        public Named {
            MessageName.checked(name);
        }
    }

    /**
     * Up to {@code limit} ready messages by descending priority and then by id, starting at this priority and id.
     * Includes those that are blocked by their group.
     */
    record InDeliveryOrder(int priority, long fromId, int limit) implements Selection {}
}
