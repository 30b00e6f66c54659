package io.raftqueue.simulation;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;

/**
 * A loopback HTTP/1.1 server that reads each request completely, and lets the test choose the response. With
 * {@link #forward} it stands in for a load balancer. Bodies need a Content-Length. Thread-safe.
 */
public final class StubServer implements AutoCloseable {
    /** Sends no response and keeps the connection open. */
    public static final byte[] NO_RESPONSE = {};

    /** Returns a whole response. */
    public interface Rule {
        /**
         * @param connection the connection number, starting at 0
         */
        byte[] respond(int connection, byte[] request) throws IOException, InterruptedException;
    }

    /** Writes a response at its own pace. */
    public interface Responder {
        void respond(FaultProxy.Request request, OutputStream out) throws IOException, InterruptedException;
    }

    /** The rule of a server from {@link #withRule}. It may be replaced at any time. */
    public volatile Rule rule = (connection, request) -> NO_RESPONSE;

    private final LoopbackServer server = new LoopbackServer();

    private StubServer() {}

    public StubServer(Responder responder) {
        server.start((number, client) -> {
            var in = new BufferedInputStream(client.getInputStream());
            while (true) {
                FaultProxy.Request request = FaultProxy.readHead(in);
                in.skipNBytes(request.bodyBytes());
                responder.respond(request, client.getOutputStream());
            }
        });
    }

    public static StubServer withRule(Rule first) {
        return start(first, true);
    }

    /** Closes each connection after the rule's first response, which may therefore be incomplete or empty. */
    public static StubServer closingAfter(Rule first) {
        return start(first, false);
    }

    private static StubServer start(Rule first, boolean keepsAlive) {
        var stub = new StubServer();
        stub.rule = first;
        stub.server.start((number, client) -> {
            var in = new BufferedInputStream(client.getInputStream());
            do {
                byte[] request = read(in);
                client.getOutputStream().write(stub.rule.respond(number, request));
            } while (keepsAlive);
        });
        return stub;
    }

    /** Returns the last response on a connection, which announces {@code missing} more bytes than its body has. */
    public static byte[] lastResponse(int status, byte[] body, int missing) {
        var response = new ByteArrayOutputStream();
        response.writeBytes(("HTTP/1.1 " + status + " X\r\nConnection: close\r\nContent-Length: "
                        + (body.length + missing) + "\r\n\r\n")
                .getBytes(ISO_8859_1));
        response.writeBytes(body);
        return response.toByteArray();
    }

    public static StubServer responding(String body) {
        return withRule((connection, request) -> ok(body));
    }

    public static byte[] ok(String body) {
        return ("HTTP/1.1 200 OK\r\nContent-Length: " + body.length() + "\r\n\r\n" + body).getBytes(ISO_8859_1);
    }

    /** Returns a response such as a proxy generates itself. */
    public static byte[] proxyResponse(int status) {
        return ("HTTP/1.1 " + status + " No\r\nContent-Length: 2\r\n\r\nno").getBytes(ISO_8859_1);
    }

    /** Returns what follows the headers of a request or response. */
    public static byte[] bodyOf(byte[] message) {
        return new String(message, ISO_8859_1).split("\r\n\r\n", 2)[1].getBytes(ISO_8859_1);
    }

    /** Forwards the request to the loopback address and returns the response. */
    public static byte[] forward(String address, byte[] request) throws IOException {
        try (Socket target = LoopbackServer.connect(address)) {
            target.getOutputStream().write(request);
            return read(new BufferedInputStream(target.getInputStream()));
        }
    }

    private static byte[] read(InputStream in) throws IOException {
        FaultProxy.Request head = FaultProxy.readHead(in);
        var message = new ByteArrayOutputStream();
        message.write(head.head().getBytes(ISO_8859_1));
        message.write(in.readNBytes(head.bodyBytes()));
        return message.toByteArray();
    }

    /** Returns {@code host:port}. */
    public String address() {
        return server.address();
    }

    public InetSocketAddress socketAddress() {
        return server.socketAddress();
    }

    public int openConnections() {
        return server.openConnections();
    }

    @Override
    public void close() {
        server.close();
    }
}
