package io.raftqueue.internal.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.protocol.ClientFailure;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.DemandReport;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import io.raftqueue.internal.model.protocol.ServerInfo;
import io.raftqueue.simulation.StubServer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;

/** A server whose responses the test writes, for the orders of events that a real cluster produces only rarely. */
final class ScriptedServer implements AutoCloseable {
    /** A request that waits for its response. */
    final class Received<R extends ClientRequest> {
        final R request;
        final ClientRequest.Envelope envelope;
        final String http;

        /** The number of the connection, counted from 0 in the order of acceptance. */
        final int connection;

        private final CompletableFuture<byte[]> response = new CompletableFuture<>();

        @SuppressWarnings("unchecked") // next() checks the type
        private Received(int connection, byte[] bytes) {
            this.connection = connection;
            envelope = ClientRequest.decode(StubServer.bodyOf(bytes));
            request = (R) envelope.request();
            http = new String(bytes, ISO_8859_1);
        }

        void respond(Result... results) {
            respond(Map.of(), List.of(), results);
        }

        void reject(int position, ClientFailure.Kind kind, Result... results) {
            respond(Map.of(position, new ClientFailure(kind, "rejected")), List.of(), results);
        }

        void respond(Map<Integer, ClientFailure> failures, List<ProtocolResponse.Body> bodies, Result... results) {
            send(failures, bodies, listing, null, results);
        }

        void report(DemandReport report, List<ProtocolResponse.Body> bodies, Result... results) {
            send(Map.of(), bodies, null, report, results);
        }

        private void send(
                Map<Integer, ClientFailure> failures,
                List<ProtocolResponse.Body> bodies,
                QueueBackend.Messages messages,
                DemandReport report,
                Result[] results) {
            List<Result> all = Arrays.asList(results);
            var built = new ProtocolResponse(
                    level, 0, info, waitedMillis, "", Map.of(), all, failures, bodies, messages, report);
            status(200, new String(built.encode(envelope.version()), ISO_8859_1));
        }

        void status(int status, String body) {
            String proxy = proxied ? ClientRequest.PEER_PORT_HEADER + ": 1\r\n" : "";
            response.complete(
                    ("HTTP/1.1 " + status + " X\r\n" + proxy + "Content-Length: " + body.length() + "\r\n\r\n" + body)
                            .getBytes(ISO_8859_1));
        }

        /** Responds as a proxy does that has lost the node's response. */
        void lose() {
            status(502, "");
        }
    }

    int level = CommandCodec.LEVEL;
    ServerInfo info = new ServerInfo(new UUID(0, 1), "", "", false);
    long waitedMillis;
    boolean proxied;
    QueueBackend.Messages listing;

    private final BlockingQueue<Received<?>> received = new LinkedBlockingQueue<>();
    private final CompletableFuture<byte[]> closed = new CompletableFuture<>();
    private final StubServer server = StubServer.withRule((connection, bytes) -> {
        Received<?> request = new Received<>(connection, bytes);
        received.add(request);
        return request.response.applyToEither(closed, response -> response).join();
    });

    String address() {
        return server.address();
    }

    /** Waits for the next request, which must have this type. */
    @SuppressWarnings("unchecked") // the type has been asserted
    <R extends ClientRequest> Received<R> next(Class<R> type) throws InterruptedException {
        Received<?> next = received.take();
        assertThat(next.envelope.request()).isInstanceOf(type);
        return (Received<R>) next;
    }

    @Override
    public void close() {
        closed.complete(StubServer.NO_RESPONSE);
        server.close();
    }
}
