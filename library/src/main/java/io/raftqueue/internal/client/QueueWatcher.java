package io.raftqueue.internal.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.lifecycle.Lifecycle;
import io.raftqueue.internal.model.protocol.ClientFailure;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The fallback for clusters before 0.6.0, which hold no demands: long polls that only signal new messages. One poll covers
 * many queues. A poll changes nothing, so it can be aborted at any time to add more queues. Thread-safe.
 */
final class QueueWatcher {

    /** Queues are added in a poll of their own up to this number of polls, because aborting one closes its connection. */
    private static final int MAX_POLLS = 3;

    /** The time for which new queues are collected before a poll is aborted for them. */
    private static final long MERGE_DELAY_MILLIS = 5;

    private record Poll(Exchange exchange, List<ClientRequest.Watch> queues) {}

    private final Servers servers;
    private final Lifecycle lifecycle;
    private final ScheduledExecutorService timer;
    private final QueueStatsCache stats;
    private final BiConsumer<String, @Nullable Throwable> onWatchEnded;

    /** The queues that are pending or in a poll. */
    @GuardedBy("this")
    private final Set<String> watched = new HashSet<>();

    @GuardedBy("this")
    private final ArrayDeque<ClientRequest.Watch> pending = new ArrayDeque<>();

    @GuardedBy("this")
    private final List<Poll> polls = new ArrayList<>();

    @GuardedBy("this")
    private boolean mergeScheduled;

    /** @param onWatchEnded called with a queue that is no longer watched, and with the failure if there was one */
    QueueWatcher(
            Servers servers,
            Lifecycle lifecycle,
            ScheduledExecutorService timer,
            QueueStatsCache stats,
            BiConsumer<String, @Nullable Throwable> onWatchEnded) {
        this.servers = servers;
        this.lifecycle = lifecycle;
        this.timer = timer;
        this.stats = stats;
        this.onWatchEnded = onWatchEnded;
    }

    synchronized List<String> queues() {
        return List.copyOf(watched);
    }

    /** Watches a queue until its listeners are notified. They then check whether callers are still waiting. */
    void watch(String queue, boolean leases) {
        synchronized (this) {
            if (!watched.add(queue)) {
                return;
            }
            pending.add(new ClientRequest.Watch(queue, leases));
        }
        startPolls();
    }

    private void startPolls() {
        for (Poll poll = nextPoll(); poll != null; poll = nextPoll()) {
            Poll started = poll;
            servers.sendAsync(
                    poll.exchange,
                    new ClientRequest.Await(poll.queues, Demands.POLL_MILLIS),
                    () -> !lifecycle.isStopped(),
                    (reply, failure) -> onEnded(started, reply, failure));
        }
    }

    private synchronized @Nullable Poll nextPoll() {
        if (pending.isEmpty() || lifecycle.isStopped()) {
            return null;
        }
        int maxQueues = servers.protocol().maxQueuesPerWait();
        if (polls.size() >= MAX_POLLS + watched.size() / maxQueues) {
            if (!mergeScheduled) {
                mergeScheduled = true;
                var unused = timer.schedule(this::merge, MERGE_DELAY_MILLIS, TimeUnit.MILLISECONDS);
            }
            return null;
        }
        List<ClientRequest.Watch> queues = new ArrayList<>();
        while (!pending.isEmpty() && queues.size() < maxQueues) {
            queues.add(pending.remove());
        }
        var poll = new Poll(new Exchange(null, servers.clock), queues);
        polls.add(poll);
        return poll;
    }

    /** Aborts the smallest poll, which then restarts together with the pending queues. */
    private synchronized void merge() {
        mergeScheduled = false;
        if (!pending.isEmpty()) {
            polls.stream()
                    .min(Comparator.comparingInt(poll -> poll.queues.size()))
                    .ifPresent(poll -> poll.exchange.abort());
        }
    }

    private void onEnded(Poll poll, @Nullable ServerReply reply, @Nullable Throwable failure) {
        Map<String, Throwable> failed = new HashMap<>();
        Set<String> ended = new HashSet<>();
        boolean restarts =
                reply == null && (poll.exchange.isAborted() || failure instanceof UnsupportedOperationException);
        for (int i = 0; i < poll.queues.size() && !restarts; i++) {
            String queue = poll.queues.get(i).queue();
            Throwable cause = reply == null ? failure : rejection(reply.response(), i + 1);
            if (cause != null) {
                failed.put(queue, cause);
            }
            if (cause != null || (reply != null && concerns(reply.response(), queue))) {
                ended.add(queue);
            }
        }
        synchronized (this) {
            polls.remove(poll);
            watched.removeAll(ended);
            pending.addAll(poll.queues.stream()
                    .filter(watch -> !ended.contains(watch.queue()))
                    .toList());
        }
        try {
            if (reply != null) {
                stats.acceptArrivals(reply);
            }
            ended.forEach(queue -> onWatchEnded.accept(queue, failed.get(queue)));
        } finally {
            startPolls();
        }
    }

    private static @Nullable RuntimeException rejection(ProtocolResponse response, int position) {
        ClientFailure failure =
                response.failures().getOrDefault(0, response.failures().get(position));
        return failure == null ? null : failure.exception();
    }

    /** A response that names no queue is a timeout, which concerns all. */
    private static boolean concerns(ProtocolResponse response, String queue) {
        return response.queues().containsKey(queue)
                || (response.queues().isEmpty() && response.failures().isEmpty());
    }
}
