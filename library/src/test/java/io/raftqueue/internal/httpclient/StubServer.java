package io.raftqueue.internal.httpclient;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.raftqueue.simulation.FaultProxy;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;

/** A loopback HTTP server that reads each request completely, and lets the test write the response. */
final class StubServer implements AutoCloseable {
    interface Responder {
        void respond(FaultProxy.Request request, OutputStream out) throws IOException, InterruptedException;
    }

    private final ServerSocket listening = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());

    StubServer(Responder responder) throws IOException {
        FaultProxy.startDaemon(() -> {
            while (true) {
                Socket client = listening.accept();
                FaultProxy.startDaemon(() -> {
                    try (client) {
                        var in = new BufferedInputStream(client.getInputStream());
                        while (true) {
                            FaultProxy.Request request = FaultProxy.readHead(in);
                            in.skipNBytes(request.bodyBytes());
                            responder.respond(request, client.getOutputStream());
                        }
                    }
                });
            }
        });
    }

    static StubServer responding(String body) throws IOException {
        return new StubServer((request, out) -> out.write(ok(body)));
    }

    static byte[] ok(String body) {
        return ("HTTP/1.1 200 OK\r\nContent-Length: " + body.length() + "\r\n\r\n" + body).getBytes(ISO_8859_1);
    }

    InetSocketAddress socketAddress() {
        return (InetSocketAddress) listening.getLocalSocketAddress();
    }

    String address() {
        return "localhost:" + listening.getLocalPort();
    }

    @Override
    public void close() throws IOException {
        listening.close();
    }
}
