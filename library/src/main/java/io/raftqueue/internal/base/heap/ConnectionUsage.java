package io.raftqueue.internal.base.heap;

import java.util.Map;

/**
 * What the clients of one HTTP server hold.
 *
 * @param waiting the number of long polls
 * @param maxWaiting the limit for the long polls of all queues; one queue gets six sevenths of it
 * @param heapBytes the connections with their requests, waits, bodies and unread responses
 * @param waitBytes the part of {@code heapBytes} that long polls hold
 * @param maxWaitBytes its current limit, which falls as the state grows; one queue gets six sevenths of it
 * @param waitsByQueue the number of long polls, except for those over several queues
 */
public record ConnectionUsage(
        int open,
        int maxOpen,
        int waiting,
        int maxWaiting,
        long heapBytes,
        long waitBytes,
        long maxWaitBytes,
        Map<String, Integer> waitsByQueue) {
    /** How the queues share the long polls. */
    public static final ShareFactor WAIT_RULE = new ShareFactor(6);

    /** Returns how many long polls like the current ones fit, by their number and by their heap. */
    public long waitLimit() {
        return waiting == 0 || waitBytes <= 0 ? maxWaiting : Math.min(maxWaiting, maxWaitBytes * waiting / waitBytes);
    }
}
