package io.raftqueue.internal.base.access;

import org.jspecify.annotations.Nullable;

/** What a client can do to a queue, with the roles that it needs through any interface. */
public enum Operation {
    /** Sends messages, or cancels them by name. */
    SEND(ClientRole.SEND, ClientRole.SEND),
    /** Takes, leases or settles messages. An acknowledgement may send to other queues. */
    RECEIVE(ClientRole.RECEIVE, ClientRole.SEND),

    /** Cancels a message by its id. Ids can be guessed, so this needs the receive role too. */
    CANCEL(ClientRole.SEND, ClientRole.SEND),
    /** Reads messages, also those that were moved to the dead-letter queue. */
    BROWSE(ClientRole.BROWSE, ClientRole.BROWSE),
    /** Changes settings. The leader will send to a dead-letter queue on the client's behalf. */
    CONFIGURE(ClientRole.ADMIN, ClientRole.SEND),
    /** Requeues, edits, releases or deletes messages, also those in the dead-letter queue, or deletes the queue. */
    MANAGE(ClientRole.ADMIN, ClientRole.ADMIN),
    /** Adds, changes or removes the subscription of another queue, which then gets this one's messages. */
    SUBSCRIBE(ClientRole.RECEIVE, ClientRole.SEND),
    /** Like {@link #SUBSCRIBE}, but may take the messages away from the queue's consumers. */
    CONVERT(ClientRole.ADMIN, ClientRole.SEND);

    /** The client of one interface. */
    public interface Caller {
        /** Throws that interface's refusal unless the client has the role for the queue. */
        void require(ClientRole role, String queue);
    }

    private final ClientRole role;
    private final ClientRole roleForOtherQueue;

    Operation(ClientRole role, ClientRole roleForOtherQueue) {
        this.role = role;
        this.roleForOtherQueue = roleForOtherQueue;
    }

    /** Returns the role for the operation's own queue, which an interface can check before it reads the request. */
    public ClientRole role() {
        return role;
    }

    /** Whether the audit log records this operation whenever it is performed. The others are an application's traffic. */
    public boolean isAdministrative() {
        return this != SEND && this != RECEIVE && this != BROWSE;
    }

    /**
     * Throws the caller's refusal unless it may perform this operation.
     *
     * @param otherQueue a further queue that the operation involves; null or empty for none
     */
    public void authorize(Caller caller, String queue, @Nullable String otherQueue) {
        caller.require(role, queue);
        if (this == CANCEL) {
            caller.require(ClientRole.RECEIVE, queue);
        }
        if (otherQueue != null && !otherQueue.isEmpty()) {
            caller.require(roleForOtherQueue, otherQueue);
            if (this == SUBSCRIBE || this == CONVERT) {
                caller.require(ClientRole.RECEIVE, queue);
                caller.require(ClientRole.RECEIVE, otherQueue);
            }
        }
    }
}
