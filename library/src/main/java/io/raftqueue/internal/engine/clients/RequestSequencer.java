package io.raftqueue.internal.engine.clients;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.model.protocol.ClientRequest.Apply;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Restores the order of a client's pipelined requests, which arrive on separate connections. This is an optimization:
 * the state machine never applies a position after a later one, but the overtaken calls would fail. Thread-safe.
 */
final class RequestSequencer {
    /** After this time the previous request has probably gone to another node. */
    private static final long MAX_WAIT_MILLIS = 250;

    /** Progress is needed only while requests are in flight, so forgetting the least recent sessions is harmless. */
    private static final int MAX_SESSIONS = 4_096;

    /** This node has submitted the positions before {@code end}. */
    private record Progress(long request, int end) {
        boolean covers(Apply next) {
            return request == next.batch().serial() && end >= next.after();
        }
    }

    private static final class Held {
        final Apply request;
        final CompletableFuture<Boolean> inOrder = new CompletableFuture<>();

        Held(Apply request) {
            this.request = request;
        }
    }

    private final ScheduledExecutorService timer;

    @GuardedBy("this")
    private final Map<Long, Progress> progress = new LinkedHashMap<>(16, 0.75f, true);

    @GuardedBy("this")
    private final Map<Long, List<Held>> held = new HashMap<>();

    RequestSequencer(ScheduledExecutorService timer) {
        this.timer = timer;
    }

    /** Completes with true when the request may be submitted, or with false if its predecessor did not arrive. */
    CompletableFuture<Boolean> awaitPredecessor(Apply request) {
        var waiting = new Held(request);
        if (request.after() == 0 || !hold(waiting)) {
            return CompletableFuture.completedFuture(true);
        }
        Future<?> timeout = timer.schedule(() -> timeOut(waiting), MAX_WAIT_MILLIS, TimeUnit.MILLISECONDS);
        return waiting.inOrder.whenComplete((inOrder, never) -> timeout.cancel(false));
    }

    private synchronized boolean hold(Held waiting) {
        Progress known = progress.get(waiting.request.session());
        if (known != null && known.covers(waiting.request)) {
            return false;
        }
        return held.computeIfAbsent(waiting.request.session(), session -> new ArrayList<>())
                .add(waiting);
    }

    private void timeOut(Held waiting) {
        synchronized (this) {
            held.computeIfPresent(waiting.request.session(), (session, all) -> {
                all.remove(waiting);
                return all.isEmpty() ? null : all;
            });
        }
        waiting.inOrder.complete(false);
    }

    /** Records that the commands of this request have been submitted, and releases its successor. */
    void onSubmitted(Apply request) {
        var reached = new Progress(
                request.batch().serial(),
                request.firstPosition() + request.batch().commands().size());
        List<Held> released = new ArrayList<>(0);
        synchronized (this) {
            progress.merge(request.session(), reached, RequestSequencer::later);
            if (progress.size() > MAX_SESSIONS) {
                progress.remove(progress.keySet().iterator().next());
            }
            held.computeIfPresent(request.session(), (session, all) -> {
                all.removeIf(each -> reached.covers(each.request) && released.add(each));
                return all.isEmpty() ? null : all;
            });
        }
        released.forEach(each -> each.inOrder.complete(true));
    }

    /** A proxy may repeat an old request. */
    private static Progress later(Progress one, Progress other) {
        boolean first = one.request == other.request ? one.end > other.end : one.request > other.request;
        return first ? one : other;
    }
}
