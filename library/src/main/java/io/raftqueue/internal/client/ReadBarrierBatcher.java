package io.raftqueue.internal.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.model.backend.OpenCall;
import io.raftqueue.internal.model.protocol.ClientFailure;
import io.raftqueue.internal.model.protocol.ClientRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Batches a client's read barriers into stats requests. One request serves all callers that arrived before it started,
 * up to the limit on queues per request.
 */
final class ReadBarrierBatcher {
    /**
     * @param queue null for a caller that needs no stats
     */
    private record PendingRead(@Nullable String queue, OpenCall<Void> call) {}

    private final Servers servers;

    private final Consumer<ServerReply> onResponse;

    @GuardedBy("this")
    private final Queue<PendingRead> waiting = new ArrayDeque<>();

    @GuardedBy("this")
    private boolean inFlight;

    /**
     * Creates the batcher of one client.
     *
     * @param onResponse receives each response before the callers do
     */
    ReadBarrierBatcher(Servers servers, Consumer<ServerReply> onResponse) {
        this.servers = servers;

        this.onResponse = onResponse;
    }

    /** Adds a call that {@code OpenCalls} has admitted. */
    void add(@Nullable String queue, OpenCall<Void> call) {
        call.enqueue();
        synchronized (this) {
            waiting.add(new PendingRead(queue, call));
            if (inFlight) {
                return;
            }
            inFlight = true;
        }
        sendNext();
    }

    private void sendNext() {
        List<PendingRead> batch = new ArrayList<>();
        Map<String, Integer> positions = new LinkedHashMap<>();
        synchronized (this) {
            while (!waiting.isEmpty() && positions.size() < ClientRequest.MAX_QUEUES) {
                PendingRead next = waiting.remove();

                if (next.call.begin()) {
                    batch.add(next);
                    if (next.queue != null) {
                        positions.putIfAbsent(next.queue, positions.size() + 1);
                    }
                }
            }
            inFlight = !batch.isEmpty();
            if (batch.isEmpty()) {
                return;
            }
        }
        servers.sendAsync(
                new Exchange(null, servers.clock),
                new ClientRequest.GetStats(List.copyOf(positions.keySet())),
                () -> !batch.stream().allMatch(each -> each.call.isDone()),
                (reply, failure) -> {
                    try {
                        if (reply != null) {
                            onResponse.accept(reply);
                        }
                        for (PendingRead each : batch) {
                            if (reply != null) {
                                complete(each, positions, reply.response().failures());
                            } else {
                                each.call.caller.completeExceptionally(Objects.requireNonNull(failure));
                            }
                        }
                    } finally {
                        sendNext();
                    }
                });
    }

    private static void complete(
            PendingRead read, Map<String, Integer> positions, Map<Integer, ClientFailure> failures) {
        ClientFailure rejection = failures.get(0);
        if (rejection == null && read.queue != null) {
            rejection = failures.get(positions.get(read.queue));
        }
        if (rejection == null) {
            read.call.caller.complete(null);
        } else {
            read.call.fail(rejection.exception());
        }
    }
}
