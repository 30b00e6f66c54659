package io.raftqueue.internal.engine.queue;

import java.util.List;

/**
 * The next messages to deliver that have consecutive ids and bodies, and equal delivery counts.
 *
 * @param tracked the messages, or an empty list if they are the first of the range
 * @param count 0 if no message is ready
 * @param maxBytes an upper bound on their payload bytes
 */
record HeadRun(List<TrackedMessage> tracked, int count, long maxBytes) {
    static final HeadRun NONE = new HeadRun(List.of(), 0, 0);

    long tenant() {
        return tracked.isEmpty() ? Tenants.NONE : tracked.get(0).tenant;
    }

    int deliveries() {
        return tracked.isEmpty() ? 0 : tracked.get(0).deliveries;
    }
}
