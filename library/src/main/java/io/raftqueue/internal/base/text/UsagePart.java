package io.raftqueue.internal.base.text;

import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;

/**
 * What takes the heap or the disk, and the remedy that frees it. A refusal or an alert gives only the remedy of the largest
 * part, so that it never advises deleting messages that are not the cause. {@code RemediesTest} follows each remedy.
 */
public enum UsagePart {
    KEYS("idempotency keys", "Shorten its deduplicationWindow"),
    TRACKED_MESSAGES(
            "leased, delayed, grouped, named, prioritized or tenants' messages",
            "Resume or add consumers, or purge the messages that nobody needs"),
    MESSAGES("waiting messages", "Resume or add consumers, or purge the messages that nobody needs"),
    DEAD_LETTERS("dead letters", "Requeue and consume the dead letters, or delete them"),
    RESULTS("results of acknowledged messages", "Shorten its keepOutcomes"),
    LABELS("tags and subscriptions", "Remove tags or subscriptions"),
    REQUESTS("requests in flight", "Send smaller batches or fewer at once"),
    QUEUES("the queues themselves", "Delete unused queues"),
    LOG_INDEX("the log's index of waiting messages", "Consume the longest queues"),
    RETRY_RECORDS("the records that make retries safe", "Wait about 20 minutes until those records expire"),
    APPLICATION("the application's own objects", "Reduce the application's own memory"),
    OTHER_FILES("other files", "Free some space by removing other files");

    /** The alternative to every remedy for the heap. */
    public static final String MORE_HEAP = "give all nodes more heap";

    /** The alternative to every remedy for the disk. */
    public static final String MORE_DISK = "enlarge the disks";

    private final String noun;
    private final String remedy;

    UsagePart(String noun, String remedy) {
        this.noun = noun;
        this.remedy = remedy;
    }

    /** Returns the part with the most bytes; among equal ones, the first. The map must not be empty. */
    public static UsagePart largest(Map<UsagePart, Long> bytes) {
        return Collections.max(new EnumMap<>(bytes).entrySet(), Map.Entry.comparingByValue())
                .getKey();
    }

    public String noun() {
        return noun;
    }

    /** Returns the remedy as a sentence without its period. */
    public String remedy() {
        return remedy;
    }

    /** Returns the remedy followed by {@link #MORE_HEAP} or {@link #MORE_DISK}, as a sentence without its period. */
    public String remedyOr(String more) {
        return remedy + "; or " + more;
    }
}
