package io.raftqueue.internal.remote;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.remote.Servers.Told;
import io.raftqueue.internal.replica.call.OpenCall;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Batches a client's read barriers into stats requests. One request serves all callers that arrived before it started,
 * up to the limit on queues per request.
 */
final class Looks {
    /**
     * @param queue null for a caller that needs no stats
     */
    private record Looking(@Nullable String queue, OpenCall<Void> call) {}

    private final Servers servers;

    private final Consumer<Told> onAnswer;

    @GuardedBy("this")
    private final Queue<Looking> waiting = new ArrayDeque<>();

    @GuardedBy("this")
    private boolean underWay;

    /**
     * Creates the batcher of one client.
     *
     * @param onResponse receives each response before the callers do
     */
    Looks(Servers servers, Consumer<Told> onAnswer) {
        this.servers = servers;

        this.onAnswer = onAnswer;
    }

    /** Adds a call that {@code OpenCalls} has admitted. */
    void add(@Nullable String queue, OpenCall<Void> call) {
        call.enqueue();
        synchronized (this) {
            waiting.add(new Looking(queue, call));
            if (underWay) {
                return;
            }
            underWay = true;
        }
        next();
    }

    private void next() {
        List<Looking> now = new ArrayList<>();
        Map<String, Integer> places = new LinkedHashMap<>();
        synchronized (this) {
            while (!waiting.isEmpty() && places.size() < ClientRequest.MOST_QUEUES) {
                Looking next = waiting.remove();

                if (next.call.begin()) {
                    now.add(next);
                    if (next.queue != null) {
                        places.putIfAbsent(next.queue, places.size() + 1);
                    }
                }
            }
            underWay = !now.isEmpty();
            if (now.isEmpty()) {
                return;
            }
        }
        var unused = servers.ask(
                        new ClientRequest.Look(List.copyOf(places.keySet())),
                        0,
                        () -> !now.stream().allMatch(each -> each.call.isOver()))
                .whenComplete((told, failure) -> {
                    try {
                        if (failure == null) {
                            onAnswer.accept(told);
                        }
                        for (Looking each : now) {
                            if (failure == null) {
                                answered(each, places, told.answer().failures());
                            } else {
                                each.call.caller.completeExceptionally(failure);
                            }
                        }
                    } finally {
                        next();
                    }
                });
    }

    private static void answered(Looking looking, Map<String, Integer> places, Map<Integer, ClientFailure> failures) {
        ClientFailure refusal = failures.get(0);
        if (refusal == null && looking.queue != null) {
            refusal = failures.get(places.get(looking.queue));
        }
        if (refusal == null) {
            looking.call.caller.complete(null);
        } else {
            looking.call.fail(refusal.exception());
        }
    }
}
