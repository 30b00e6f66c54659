package io.raftqueue;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Why a request failed, or why a node is not ready. Decide by these codes, because the wording of messages may change. Later
 * releases may add codes, so give a {@code switch} a default. {@link RaftQueueException#retry} says whether a retry is safe.
 *
 * @since 0.6.0
 */
public enum ErrorCode {
    /** The queue has reached {@code maxMessages} or {@code maxBytes}. */
    QUEUE_FULL,
    /** The tenant has reached {@code tenantMaxMessages}. Other tenants can still send. */
    TENANT_FULL,
    /** The cluster has its maximum number of queues. */
    TOO_MANY_QUEUES,
    /** The queue has used up its share of the node's heap. Other queues can still grow. */
    QUEUE_HEAP_FULL,
    /** The tenant has used up its share of the node's heap. Other tenants can still send. */
    TENANT_HEAP_FULL,
    /** The heap has no room, and the queue of the request is not to blame. */
    HEAP_FULL,
    /** The queue has used up its share of the idempotency keys. */
    TOO_MANY_KEYS,
    /** The queue has its maximum number of running redrives. */
    TOO_MANY_REDRIVES,
    /** The consumers that wait for the queue have used up their share of the node. Those of other queues can still wait. */
    TOO_MANY_WAITS,
    /** The node or client has too much work in flight. */
    OVERLOADED,
    /** The client has exceeded the request rate of its token. */
    TOO_OFTEN,
    /** The queue has used up its share of the disk. Smaller queues can still grow. */
    QUEUE_DISK_FULL,
    /** The tenant has used up its share of the disk. Other tenants can still send. */
    TENANT_DISK_FULL,
    /** Disk space is low. */
    STORAGE_FULL,
    /** A message, result or batch exceeds a size limit. */
    TOO_LARGE,
    /** The idempotency key, or the acknowledgement, was used with other content. */
    KEY_REUSED,
    /** The message was released, redelivered, dead-lettered or removed. */
    STALE_DELIVERY,
    /** The message was cancelled while it was leased. */
    CANCELLED,
    /** A message's time to live would end before its delay. */
    EXPIRES_BEFORE_DELIVERY,
    /** The request needs a queue that does not exist. */
    NO_SUCH_QUEUE,
    /** The queue has had consumers, so it becomes a topic only by a conversion. */
    QUEUE_IN_USE,
    /** Subscriptions, dead-letter queues or redrives could form a cycle through the queue. */
    QUEUE_CYCLE,
    /** The topic has its maximum number of subscriptions. */
    TOO_MANY_SUBSCRIBERS,
    /** An argument or a payload is invalid. */
    MALFORMED,
    /** The client's token is invalid, or lacks a role. */
    NOT_ALLOWED,
    /** The server has no such HTTP path. */
    NO_SUCH_ROUTE,
    /** There is no such member, or over HTTP no such message, redrive or subscription. */
    NOT_FOUND,
    /** No node responds at the address of the joining node. */
    UNREACHABLE,
    /** The membership does not allow the change. */
    CONFLICT,
    /** Another membership change is running. Retry when it has ended. */
    CHANGE_IN_PROGRESS,
    /** The joining node was removed before its join ended. */
    JOIN_CANCELLED,
    /** No leader, or no server, took the request in time. */
    NO_LEADER,
    /** The request needs a feature that not every member is known to have. */
    UPGRADE_REQUIRED,
    /** The node's disk is not responding, or its machine is overloaded. */
    STALLED,
    /** The node belongs to no cluster yet. */
    NO_CLUSTER,
    /** The node has not caught up with its cluster yet. */
    CATCHING_UP,
    /** The node was removed from its cluster, or is being removed. */
    REMOVED,
    /** The handle, client or node is closed or closing. */
    CLOSING,
    /** The node has stopped after a fatal error. */
    NODE_FAILED,
    /** The request may have been applied. */
    OUTCOME_UNKNOWN,
    /** None of the others, as in an application's own subclass of {@link RaftQueueException}. */
    OTHER;

    private final String text = name().toLowerCase(Locale.ROOT).replace('_', '-');

    /** Returns the code as it appears over HTTP, such as {@code tenant-full}. */
    public String text() {
        return text;
    }

    /** Returns the code with this {@link #text}, or null if this release has none. */
    public static @Nullable ErrorCode fromText(String text) {
        for (ErrorCode code : values()) {
            if (code.text.equals(text)) {
                return code;
            }
        }
        return null;
    }
}
