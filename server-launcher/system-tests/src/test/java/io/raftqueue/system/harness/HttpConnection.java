package io.raftqueue.system.harness;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A connection to one node that reconnects after a failure. Unlike the JDK's client, it never retries a GET
 * automatically, which here could silently take a second message.
 */
public final class HttpConnection implements AutoCloseable {
    private static final int CONNECT_MILLIS = 2_000;

    private final String address;
    private final Optional<Secrets.ClientCredentials> secrets = Secrets.clientCredentials();
    private @Nullable Socket socket;
    private @Nullable InputStream in;

    public HttpConnection(String address) {
        this.address = address;
    }

    public record Response(int status, String body) {}

    /** Thrown when the request was definitely not sent. */
    public static final class NotConnectedException extends IOException {
        private static final long serialVersionUID = 1;

        NotConnectedException(IOException cause) {
            super(cause);
        }
    }

    /**
     * @throws NotConnectedException if nothing was sent; after any other {@link IOException} the request may have been
     *     applied
     */
    public Response exchange(String method, String path, String body, int timeoutMillis) throws IOException {
        boolean complete = false;
        try {
            send(method, path, body).setSoTimeout(timeoutMillis);
            Response response = read();
            complete = true;
            return response;
        } finally {
            if (!complete) {
                close();
            }
        }
    }

    /** Sends the request, half-closes the connection, and then reads the response. */
    public Response exchangeHalfClosed(String method, String path, int timeoutMillis) throws IOException {
        try {
            Socket connected = send(method, path, "");
            connected.shutdownOutput();
            connected.setSoTimeout(timeoutMillis);
            return read();
        } finally {
            close();
        }
    }

    /** Sends the request and closes the connection without reading the response. */
    public void abandon(String method, String path) throws IOException {
        try {
            send(method, path, "");
        } finally {
            close();
        }
    }

    private Socket send(String method, String path, String body) throws IOException {
        Socket connected = connected();
        byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
        String head = method + " " + path + " HTTP/1.1\r\nHost: " + address + "\r\n"
                + secrets.map(Secrets.ClientCredentials::header).orElse("") + "Content-Length: " + bytes.length
                + "\r\n\r\n";
        byte[] request = new byte[head.length() + bytes.length];
        System.arraycopy(head.getBytes(StandardCharsets.US_ASCII), 0, request, 0, head.length());
        System.arraycopy(bytes, 0, request, head.length(), bytes.length);
        connected.getOutputStream().write(request);
        return connected;
    }

    private Socket connected() throws NotConnectedException {
        Socket existing = socket;
        if (existing != null) {
            return existing;
        }
        Socket fresh = new Socket();
        try {
            int colon = address.lastIndexOf(':');
            fresh.setTcpNoDelay(true);
            fresh.connect(
                    new InetSocketAddress(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1))),
                    CONNECT_MILLIS);
            if (secrets.isPresent()) {
                fresh = secrets.get().wrap(fresh, address);
            }
            in = new BufferedInputStream(fresh.getInputStream());
            socket = fresh;
            return fresh;
        } catch (IOException e) {
            try {
                fresh.close();
            } catch (IOException suppressed) {
                e.addSuppressed(suppressed);
            }
            throw new NotConnectedException(e);
        }
    }

    private Response read() throws IOException {
        int status = Integer.parseInt(line().split(" ", 3)[1]);
        int length = 0;
        boolean closing = false;
        for (String header = line(); !header.isEmpty(); header = line()) {
            String lower = header.toLowerCase(Locale.ROOT);
            if (lower.startsWith("content-length:")) {
                length = Integer.parseInt(lower.substring(15).strip());
            } else if (lower.startsWith("transfer-encoding:")) {
                throw new IOException("chunked responses are not supported: " + header);
            } else if (lower.startsWith("connection:") && lower.contains("close")) {
                closing = true;
            }
        }
        byte[] body = stream().readNBytes(length);
        if (body.length < length) {
            throw new EOFException("response truncated after " + body.length + " of " + length + " bytes");
        }
        if (closing) {
            close();
        }
        return new Response(status, new String(body, StandardCharsets.UTF_8));
    }

    private InputStream stream() throws IOException {
        InputStream stream = in;
        if (stream == null) {
            throw new IOException("closed");
        }
        return stream;
    }

    private String line() throws IOException {
        var line = new StringBuilder();
        InputStream stream = stream();
        for (int b = stream.read(); b != '\n'; b = stream.read()) {
            if (b < 0) {
                throw new EOFException("connection closed before the response");
            }
            if (b != '\r') {
                line.append((char) b);
            }
        }
        return line.toString();
    }

    @Override
    public void close() throws IOException {
        Socket closing = socket;
        socket = null;
        in = null;
        if (closing != null) {
            closing.close();
        }
    }
}
