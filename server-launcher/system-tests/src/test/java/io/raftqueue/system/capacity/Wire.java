package io.raftqueue.system.capacity;

import io.raftqueue.system.harness.NodeProcess;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/**
 * Speaks HTTP to one server, with a connection for each request.
 *
 * @param tls null for plain HTTP
 */
record Wire(int port, SSLSocketFactory tls) {
    private static final int TIMEOUT_MILLIS = (int) NodeProcess.TIMEOUT.toMillis();

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    static byte[] request(String methodAndTarget) {
        return request(methodAndTarget, "", new byte[0]);
    }

    static byte[] request(String methodAndTarget, String headers, byte[] body) {
        byte[] head = bytes(methodAndTarget + " HTTP/1.1\r\nHost: localhost\r\n" + headers + "Content-Length: "
                + body.length + "\r\n\r\n");
        return ByteBuffer.allocate(head.length + body.length)
                .put(head)
                .put(body)
                .array();
    }

    /** Returns a plain socket. Closing it resets the connection, as when a client vanishes. */
    Socket connect() throws IOException {
        var socket = new Socket(java.net.Proxy.NO_PROXY);
        socket.setSoLinger(true, 0);
        socket.setTcpNoDelay(true);
        socket.setReceiveBufferSize(8 << 10);
        socket.setSoTimeout(TIMEOUT_MILLIS);
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        return socket;
    }

    /** Sends the first request of a connection, and returns the stream of the response. */
    InputStream send(Socket plain, byte[] request) throws IOException {
        Socket socket = plain;
        if (tls != null) {
            var secure = (SSLSocket) tls.createSocket(plain, "localhost", port, false);
            // Unlike its successor, this version resumes a session without a key exchange, at a tenth of the work.
            secure.setEnabledProtocols(new String[] {"TLSv1.2"});
            socket = secure;
        }
        socket.getOutputStream().write(request);
        return socket.getInputStream();
    }

    /** Returns the head and the body of the response. */
    String call(String methodAndTarget) throws IOException {
        return call(methodAndTarget, new byte[0]);
    }

    String call(String methodAndTarget, byte[] body) throws IOException {
        try (Socket socket = connect()) {
            return new String(
                    send(socket, request(methodAndTarget, "Connection: close\r\n", body))
                            .readAllBytes(),
                    StandardCharsets.UTF_8);
        }
    }

    /** Downloads a backup, and returns its size. Throws if it is refused or truncated. */
    long backup() throws IOException {
        var connection = URI.create((tls == null ? "http" : "https") + "://localhost:" + port + "/backup")
                .toURL()
                .openConnection(java.net.Proxy.NO_PROXY);
        if (connection instanceof javax.net.ssl.HttpsURLConnection secure) {
            secure.setSSLSocketFactory(tls);
        }
        connection.setReadTimeout(TIMEOUT_MILLIS);
        try (InputStream body = connection.getInputStream()) {
            return body.transferTo(OutputStream.nullOutputStream());
        }
    }
}
