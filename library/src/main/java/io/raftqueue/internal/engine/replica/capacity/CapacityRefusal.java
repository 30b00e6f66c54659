package io.raftqueue.internal.engine.replica.capacity;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.OverloadedException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.StorageFullException;
import io.raftqueue.internal.base.text.ReleasedPhrase;
import org.jspecify.annotations.Nullable;

/**
 * Every refusal for lack of heap or disk space, with its code and the beginning of its message. {@link ShortageTexts} adds
 * the figures and the remedy. {@code RemediesTest} needs a case for each constant.
 */
enum CapacityRefusal {
    QUEUE_HEAP(
            ErrorCode.QUEUE_HEAP_FULL,
            "not stored: %1$s has used up its share of %2$s",
            "Plain sends, takes and leases still work"),
    TENANT_HEAP(
            ErrorCode.TENANT_HEAP_FULL,
            "not stored: %1$s has " + ReleasedPhrase.TENANT_HEAP_FULL + " in %2$s",
            "Other tenants can still send"),
    /** Even an empty queue would be refused. */
    NO_HEAP(
            ErrorCode.HEAP_FULL,
            "not stored: %2$s has no room for this request",
            "Plain sends, takes and leases still work"),
    LEASE(
            ErrorCode.QUEUE_HEAP_FULL,
            "nothing was leased: %1$s has used up its share of %2$s",
            "Its retries are still delivered, and takes still work"),
    FIRST_PROGRESS(
            ErrorCode.QUEUE_HEAP_FULL,
            "not stored: %1$s has used up its share of %2$s",
            "Jobs that have progress can still replace it"),
    EXPIRY_TIMES(
            ErrorCode.QUEUE_HEAP_FULL,
            "not stored: %1$s has used up its share of %2$s with the expiry times of its waiting messages",
            "Takes still work"),
    LOG_INDEX(
            ErrorCode.QUEUE_HEAP_FULL,
            "not stored: %1$s has used up its share of %2$s with the index of its waiting messages",
            "Takes still work"),
    NEW_QUEUE(
            ErrorCode.HEAP_FULL,
            "not applied: %1$s was not created, because %2$s has no room for it",
            "Existing queues still work"),
    JVM_HEAP(
            ErrorCode.HEAP_FULL,
            "not stored: the heap of this JVM is nearly full after garbage collection",
            "Plain sends, takes and leases still work"),
    LARGE_BATCH(ErrorCode.TOO_LARGE, "not applied: the batch is too large for %2$s", "Smaller batches still work"),
    QUEUE_DISK(
            ErrorCode.QUEUE_DISK_FULL,
            "not stored: %1$s has used up its share of %2$s",
            "Smaller queues can still send"),
    TENANT_DISK(
            ErrorCode.TENANT_DISK_FULL,
            "not stored: %1$s has used up its share of %2$s",
            "Smaller tenants can still send"),
    /** Even an empty queue would be refused. */
    NO_DISK(ErrorCode.STORAGE_FULL, "not stored: the disks have no room for this request", "Takes still work"),
    NOTES(
            ErrorCode.QUEUE_DISK_FULL,
            "not stored: the progress and the error texts of %1$s have used up a share of %2$s",
            "Acks and nacks still work"),
    WATERMARK(ErrorCode.STORAGE_FULL, "not stored: %2$s", "Takes still work");

    private final ErrorCode code;
    private final String start;
    private final String stillWorks;

    CapacityRefusal(ErrorCode code, String start, String stillWorks) {
        this.code = code;
        this.start = start;
        this.stillWorks = stillWorks;
    }

    /** Returns the beginning of the message, given the names of the refused user and of the resource. */
    String start(String user, String resource) {
        return start.formatted(user, resource);
    }

    String stillWorks() {
        return stillWorks;
    }

    /** @param user who is refused; the cause names that user only if the code concerns a queue or a tenant */
    RaftQueueException exception(Shares.@Nullable User user, String message) {
        String queue = user == null ? null : user.queue();
        String tenant = user == null || "".equals(user.tenant()) ? null : user.tenant();
        return switch (code) {
            case TOO_LARGE -> new MessageTooLargeException(message);
            case HEAP_FULL -> new OverloadedException(ErrorCause.of(code), message);
            case STORAGE_FULL -> new StorageFullException(message);
            case QUEUE_DISK_FULL, TENANT_DISK_FULL ->
                new StorageFullException(ErrorCause.of(code, queue, tenant), message);
            default -> new OverloadedException(ErrorCause.of(code, queue, tenant), message);
        };
    }
}
