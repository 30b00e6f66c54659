package io.raftqueue.internal.model.command;

/**
 * The outcomes of one queue, counted in messages.
 *
 * @param kept those that it remembers now
 * @param forgotten those that it has given up before their time, because the heap budget was used up or a disk had no
 *     space for their results
 * @param bytes the approximate size of the results and error texts in the log
 */
public record OutcomeStats(long kept, long forgotten, long bytes) {
    /** Of a queue that has never kept outcomes. */
    public static final OutcomeStats NONE = new OutcomeStats(0, 0, 0);
}
