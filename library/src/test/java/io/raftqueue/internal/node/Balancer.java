package io.raftqueue.internal.node;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** An HTTP proxy before nodes, which does with each request what a test says. */
final class Balancer implements AutoCloseable {
    /** No answer: the connection stays open. */
    static final byte[] SILENCE = {};

    private static final Pattern LENGTH = Pattern.compile("(?i)content-length: (\\d+)");

    interface Rule {
        /** @param connection its number, from 0 */
        byte[] answer(int connection, byte[] request) throws IOException;
    }

    volatile Rule rule;

    /** The connections of clients. */
    final Set<Socket> open = ConcurrentHashMap.newKeySet();

    private final ServerSocket listening = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());

    Balancer(Rule rule) throws IOException {
        this.rule = rule;
        CuttingProxy.begin(() -> {
            for (int next = 0; ; next++) {
                Socket client = listening.accept();
                int connection = next;
                open.add(client);
                CuttingProxy.begin(() -> serve(connection, client));
            }
        });
    }

    String address() {
        return "localhost:" + listening.getLocalPort();
    }

    private void serve(int connection, Socket client) throws IOException {
        try (client) {
            var in = new BufferedInputStream(client.getInputStream());
            while (true) {
                byte[] request = read(in);
                client.getOutputStream().write(rule.answer(connection, request));
            }
        } finally {
            open.remove(client);
        }
    }

    /** What the server at this address answers. */
    static byte[] pass(String address, byte[] request) throws IOException {
        int port = Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
        try (var server = new Socket(InetAddress.getLoopbackAddress(), port)) {
            server.getOutputStream().write(request);
            return read(new BufferedInputStream(server.getInputStream()));
        }
    }

    /** An answer of the proxy itself. */
    static byte[] own(int status) {
        return ("HTTP/1.1 " + status + " No\r\nContent-Length: 2\r\n\r\nno").getBytes(StandardCharsets.US_ASCII);
    }

    private static byte[] read(InputStream in) throws IOException {
        var message = new ByteArrayOutputStream();
        while (!message.toString(StandardCharsets.US_ASCII).endsWith("\r\n\r\n")) {
            int next = in.read();
            if (next < 0) {
                throw new EOFException();
            }
            message.write(next);
        }
        Matcher length = LENGTH.matcher(message.toString(StandardCharsets.US_ASCII));
        message.write(in.readNBytes(length.find() ? Integer.parseInt(length.group(1)) : 0));
        return message.toByteArray();
    }

    @Override
    public void close() throws IOException {
        listening.close();
        for (Socket each : open) {
            each.close();
        }
    }
}
