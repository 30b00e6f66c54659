package io.raftqueue.internal.client;

import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** One client's connections to the nodes of a {@link DemandSimulation}, through a load balancer that has faults. */
final class SimulatedProxy {
    private static final int NONE = -1;
    private static final long TIMEOUT_MILLIS = 2_000;
    private static final int BYTES_PER_MILLI = 20_000;

    /** A request in flight. Its callback gets null if it has timed out or was aborted. */
    final class Request {
        private final ClientRequest content;
        private final Consumer<ProtocolResponse> then;
        private int node;
        private CompletableFuture<Void> disconnected = new CompletableFuture<>();
        private boolean arrived;
        private boolean answered;
        boolean downloading;

        private Request(ClientRequest content, Consumer<ProtocolResponse> then) {
            this.content = content;
            this.then = then;
        }

        /** Closes its connection. */
        void abort() {
            if (open.remove(this)) {
                disconnected.complete(null);
                then.accept(null);
            }
        }
    }

    private final DemandSimulation world;
    private final boolean picksForEachRequest;
    private final Set<Request> open = new LinkedHashSet<>();

    /** The nodes of the idle connections, most recently used first. */
    private final ArrayDeque<Integer> idle = new ArrayDeque<>();

    private int lost = NONE;
    private int next;
    private boolean swallows;

    SimulatedProxy(DemandSimulation world, boolean picksForEachRequest) {
        this.world = world;
        this.picksForEachRequest = picksForEachRequest;
    }

    private int pick(int avoided) {
        do {
            next = (next + 1) % world.nodes.size();
        } while (next == lost || next == avoided);
        return next;
    }

    Request send(ClientRequest content, Consumer<ProtocolResponse> then) {
        var request = new Request(content, then);
        request.node = picksForEachRequest || idle.isEmpty() ? pick(NONE) : idle.pop();
        open.add(request);
        world.overTheLink(() -> {
            request.arrived = true;
            forward(request);
        });
        world.after(content.waitMillis() + TIMEOUT_MILLIS, () -> {
            if (open.contains(request) && !request.downloading) {
                failOver();
                request.abort();
            }
        });
        return request;
    }

    /** See {@link Servers#failOver}. */
    void failOver() {
        idle.clear();
    }

    /** See {@link Servers#rotateConnections}. */
    void rotate() {
        if (!idle.isEmpty()) {
            idle.addLast(idle.pop());
        }
    }

    private void forward(Request request) {
        // One that is still on the link is forwarded when it arrives: a proxy has only one copy open at a time.
        if (!request.arrived || request.node == lost || !open.contains(request)) {
            return;
        }
        CompletableFuture<Void> disconnected = new CompletableFuture<>();
        request.disconnected = disconnected;
        var envelope = ClientRequest.decode(request.content.encode(ClientRequest.VERSION, null));
        var unused = world.nodes
                .get(request.node)
                .respond(envelope, CommandCodec.LEVEL, (role, queue) -> true, disconnected)
                .whenComplete((bytes, failure) -> world.after(0, () -> {
                    if (failure != null) {
                        throw new AssertionError(failure);
                    } else if (!disconnected.isDone()) {
                        onResponse(request, bytes);
                    }
                }));
    }

    private void onResponse(Request request, byte[] bytes) {
        ProtocolResponse response = ProtocolResponse.decode(bytes);
        if (swallows && response.demands() != null && !response.queues().isEmpty()) {
            swallows = false;
            repeat(request);
            return;
        }
        request.answered = true;
        world.overTheLink(() -> {
            request.downloading = true;
            world.after(bytes.length / BYTES_PER_MILLI, () -> {
                if (open.remove(request)) {
                    idle.push(request.node);
                    request.then.accept(response);
                }
            });
        });
    }

    private void repeat(Request request) {
        request.node = pick(request.node);
        forward(request);
    }

    /** Discards the next response that has a lease or a signal, and repeats its poll on another node. */
    void swallowNextResponse() {
        swallows = true;
    }

    /**
     * Ends a node, and stops choosing it. The previous one is back.
     *
     * @param noticed whether its connections are reset, so that their requests are repeated; otherwise they fall silent
     */
    void lose(int node, boolean noticed) {
        if (lost != NONE) {
            idle.removeIf(each -> each == lost);
        }
        lost = node;
        for (Request request : List.copyOf(open)) {
            if (request.node == node) {
                request.disconnected.complete(null);
                if (noticed && !request.answered) {
                    repeat(request);
                }
            }
        }
        if (noticed) {
            idle.removeIf(each -> each == node);
        }
    }
}
