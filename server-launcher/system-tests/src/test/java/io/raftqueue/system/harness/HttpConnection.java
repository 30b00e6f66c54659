package io.raftqueue.system.harness;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.http.RawHttp;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A connection to one node that reconnects after a failure. Unlike the JDK's client, it never retries a GET
 * automatically, which here could silently take a second message.
 */
public final class HttpConnection implements AutoCloseable {
    private static final int CONNECT_MILLIS = 2_000;

    private final String address;
    private final Optional<Secrets.ClientCredentials> secrets = Secrets.clientCredentials();
    private @Nullable RawHttp http;

    public HttpConnection(String address) {
        this.address = address;
    }

    public record Response(int status, String body) {
        /** The beginning of the problem types of requests that were definitely not applied. */
        public static final String NOT_APPLIED = "\"urn:raftqueue:not-applied:";

        private static final Pattern NUMBER = Pattern.compile("\"content\":\"([0-9]+)\"");

        public boolean isNotApplied() {
            return body.contains(NOT_APPLIED);
        }

        /** Returns the contents of the comments in the body that are numbers. */
        public List<Long> numbers() {
            return NUMBER.matcher(body)
                    .results()
                    .map(found -> Long.valueOf(found.group(1)))
                    .toList();
        }

        public JsonNode json() {
            try {
                return Json.MAPPER.readTree(body);
            } catch (IOException e) {
                throw new IllegalStateException("not JSON: " + this, e);
            }
        }
    }

    /** Loaded on first use, because worker processes that never parse JSON must start quickly. */
    private static final class Json {
        static final ObjectMapper MAPPER = new ObjectMapper();
    }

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
            Response response = read(send(method, path, body), timeoutMillis);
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
            RawHttp connected = send(method, path, "");
            connected.socket.shutdownOutput();
            return read(connected, timeoutMillis);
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

    private RawHttp send(String method, String path, String body) throws IOException {
        RawHttp connected = connected();
        byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
        String head = method + " " + path + " HTTP/1.1\r\nHost: " + address + "\r\n"
                + secrets.map(Secrets.ClientCredentials::header).orElse("") + "Content-Length: " + bytes.length
                + "\r\n\r\n";
        connected.write((head + body).getBytes(StandardCharsets.UTF_8));
        return connected;
    }

    private RawHttp connected() throws NotConnectedException {
        RawHttp existing = http;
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
            http = new RawHttp(fresh);
            return http;
        } catch (IOException e) {
            try {
                fresh.close();
            } catch (IOException suppressed) {
                e.addSuppressed(suppressed);
            }
            throw new NotConnectedException(e);
        }
    }

    private Response read(RawHttp connected, int timeoutMillis) throws IOException {
        connected.socket.setSoTimeout(timeoutMillis);
        RawHttp.RawResponse response = connected.read();
        if (response == null) {
            throw new EOFException("connection closed before the response");
        }
        String length = response.header("Content-Length");
        if (length == null
                ? response.header("Transfer-Encoding") != null
                : response.body().length < Integer.parseInt(length)) {
            throw new IOException("the response is chunked or truncated: " + response.head());
        }
        if ("close".equalsIgnoreCase(response.header("Connection"))) {
            close();
        }
        return new Response(response.status(), response.text());
    }

    @Override
    public void close() throws IOException {
        RawHttp closing = http;
        http = null;
        if (closing != null) {
            closing.close();
        }
    }
}
