package io.raftqueue.internal.http.routes;

import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.auth.AccessControl;
import io.raftqueue.internal.http.auth.Permission;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.protocol.ClientPermissions;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.Protocol;
import io.raftqueue.internal.model.spi.ClientEndpoint;
import io.raftqueue.internal.model.spi.InternalNode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Serves {@code POST /client}, the endpoint for all requests of {@link io.raftqueue.RaftQueueClient}. */
record ClientRoute(InternalNode node, AccessControl accessControl) {
    private static final int MAX_BODY_BYTES = 32 << 20;
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(15);
    private static final Duration LONG_POLL_TIMEOUT = Duration.ofSeconds(75);

    /** One copy for the messages, and one for the serialized response. */
    private static final int COPIES = 2;

    /** The heap of each queue that a request watches, with its entry among the waiters. */
    private static final long WATCH_BYTES = 700;

    private static final String BYTES = "application/octet-stream";

    void addTo(RestRoutes routes) {
        // Each command in the body needs its own role.
        routes.on(
                "POST",
                "/client",
                Permission.AUTHENTICATED,
                Math.max(MAX_BODY_BYTES, routes.bodyLimit()),
                this::handle);
    }

    private CompletableFuture<Response> handle(Call call) {
        ClientEndpoint service = node.clientService();
        if (service == null) {
            throw Problem.NOT_FOUND.reject(
                    "this node does not serve Java clients, because they would bypass the wrapper that the application has put around it; give the node itself to HttpAdapter");
        }
        return call.handleAsBatch(() -> respond(call, service));
    }

    private CompletableFuture<Response> respond(Call call, ClientEndpoint service) {
        ClientRequest.Envelope envelope = ClientRequest.decode(call.takeBody());
        ClientRequest request = envelope.request();
        boolean longPoll = request instanceof ClientRequest.Await
                || request instanceof ClientRequest.AwaitLease
                || request.waitMillis() > 0;
        if (longPoll) {
            markLongPoll(call, request);
        }
        call.setTimeout(longPoll ? LONG_POLL_TIMEOUT : DEFAULT_TIMEOUT);
        // Reserve before anything is applied: afterwards the request can no longer be rejected.
        call.responseMemory().expect(COPIES * service.estimateBytes(request));
        String peerPort = Protocol.of(envelope.version()).reportsPeerPort() ? Integer.toString(call.peerPort()) : null;
        var endWait = new CompletableFuture<Void>();
        CompletableFuture<byte[]> response =
                service.respond(envelope, clientLevel(call), new CallPermissions(call, accessControl), endWait);
        if (longPoll) {
            Runnable end = () -> endWait.complete(null);
            call.onDisconnect(true, end);
            call.onShutdown(end);
            call.onRevoke(rejection -> end.run());
        }
        return response.handle((bytes, failure) -> {
            if (failure != null && isCancelled(failure)) {
                throw Problem.CLOSING.reject("the wait was interrupted: use another node");
            } else if (failure != null) {
                throw new CompletionException(failure);
            }
            if (isLookup(request)) {
                // It has changed nothing, so it can still be rejected. The node's few reader threads bound those being
                // built.
                call.responseMemory().expect(bytes.length);
            }
            Response ok = Response.of(200, BYTES, bytes);
            return peerPort == null ? ok : ok.with(ClientRequest.PEER_PORT_HEADER, peerPort);
        });
    }

    private static void markLongPoll(Call call, ClientRequest request) {
        if (request instanceof ClientRequest.Await await) {
            List<String> queues =
                    await.queues().stream().map(ClientRequest.Watch::queue).toList();
            call.markLongPoll(queues, WATCH_BYTES * queues.size());
        } else if (request
                instanceof ClientRequest.AwaitDemand) { // it serves any demand, and the node charges those itself
            call.markLongPoll(List.of(), 0);
        } else if (request instanceof ClientRequest.GetOutcomes get) { // the node charges its lookups itself
            call.markLongPoll(get.lookups().stream().map(OutcomeLookup::queue).toList(), 0);
        } else {
            call.markLongPoll(((ClientRequest.AwaitLease) request).lease().queue());
        }
    }

    private static int clientLevel(Call call) {
        String level = call.header(ClientRequest.LEVEL_HEADER);
        try {
            return level == null ? 0 : Integer.parseInt(level);
        } catch (NumberFormatException e) {
            return 0; // a proxy has changed it, and every client can decode the oldest form
        }
    }

    private static boolean isLookup(ClientRequest request) {
        return request instanceof ClientRequest.Browse
                || request instanceof ClientRequest.Select
                || request instanceof ClientRequest.GetOutcomes
                || request instanceof ClientRequest.Read;
    }

    private static boolean isCancelled(Throwable failure) {
        return failure instanceof CancellationException || failure.getCause() instanceof CancellationException;
    }

    /** Asks for the principal each time, because it is replaced when the access file changes. */
    private record CallPermissions(Call call, AccessControl accessControl) implements ClientPermissions {
        @Override
        public boolean allows(ClientRole role, String queue) {
            return call.principal().may(role, queue);
        }

        @Override
        public boolean admits(String queue, ClientRole... sufficient) {
            return call.principal().admits(queue, sufficient);
        }

        @Override
        public void audit(String action) {
            accessControl.auditAction(call, action);
        }
    }
}
