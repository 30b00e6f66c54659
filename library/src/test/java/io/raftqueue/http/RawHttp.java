package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** A raw HTTP client, for requests that a well-behaved client library would not send. */
public final class RawHttp implements AutoCloseable {
    /** The socket underneath TLS, if any. Closing it simulates a killed client. */
    final Socket raw;

    public final Socket socket;
    private final InputStream in;

    /** A response, with its head as received. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record RawResponse(int status, List<String> head, byte[] body) {
        public String text() {
            return new String(body, StandardCharsets.UTF_8);
        }

        public JsonNode json() throws IOException {
            return new ObjectMapper().readTree(body);
        }

        public String header(String name) {
            return head.stream()
                    .filter(line -> line.toLowerCase(Locale.ROOT).startsWith(name.toLowerCase(Locale.ROOT) + ":"))
                    .map(line -> line.substring(name.length() + 1).trim())
                    .findFirst()
                    .orElse(null);
        }
    }

    public RawHttp(Socket connected) throws IOException {
        raw = connected;
        socket = connected;
        in = new BufferedInputStream(socket.getInputStream());
    }

    public RawHttp(String address) throws IOException {
        raw = new Socket();
        int colon = address.lastIndexOf(':');
        String host = colon == 0 ? "localhost" : address.substring(0, colon);
        int port = Integer.parseInt(address.substring(colon + 1));
        raw.setTcpNoDelay(true);
        raw.setSoTimeout(60_000);
        raw.connect(new InetSocketAddress(host, port));
        socket = Https.isAt(address) ? Https.client().getSocketFactory().createSocket(raw, host, port, true) : raw;
        in = new BufferedInputStream(socket.getInputStream());
    }

    /** Sends one request, such as {@code GET /path}, on a new connection. The body may be null. */
    public static RawResponse once(String address, String request, String body, String... headers) throws IOException {
        byte[] bytes = body == null ? null : body.getBytes(StandardCharsets.UTF_8);
        return once(address, request + " HTTP/1.1", List.of(headers), bytes);
    }

    /** Sends one request on a new connection, adding {@code Host} unless it is given. */
    public static RawResponse once(String address, String requestLine, List<String> headers, byte[] body)
            throws IOException {
        try (var http = new RawHttp(address)) {
            var head = new StringBuilder(requestLine).append("\r\n");
            if (headers.stream().noneMatch(h -> h.toLowerCase(Locale.ROOT).startsWith("host:"))) {
                head.append("Host: ").append(address).append("\r\n");
            }
            headers.forEach(h -> head.append(h).append("\r\n"));
            if (body != null
                    && headers.stream()
                            .noneMatch(
                                    h -> h.toLowerCase(Locale.ROOT).matches("(content-length|transfer-encoding):.*"))) {
                head.append("Content-Length: ").append(body.length).append("\r\n");
            }
            http.write(head.append("\r\n").toString());
            if (body != null) {
                http.write(body);
            }
            return http.read(requestLine.startsWith("HEAD"));
        }
    }

    /** Calls an action of the SQS API in JSON. In the body, an apostrophe stands for a quotation mark. */
    public static RawResponse sqs(String address, String queue, String action, String body, String... headers)
            throws IOException {
        var all = new ArrayList<>(List.of(headers));
        all.add("X-Amz-Target: AmazonSQS." + action);
        return once(address, "POST /000000000000/" + queue, body.replace('\'', '"'), all.toArray(String[]::new));
    }

    /** Sends a request without a body on a new connection, and leaves the response to the caller. */
    static RawHttp begin(String address, String request) throws IOException {
        var http = new RawHttp(address);
        http.write(request + " HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n");
        return http;
    }

    /** Asserts the status of a response, and that its body has these texts. */
    public static void assertStatus(int expected, RawResponse response, String... texts) {
        assertThat(response.status()).as(response::text).isEqualTo(expected);
        List.of(texts).forEach(text -> assertThat(response.text()).contains(text));
    }

    public void write(String text) throws IOException {
        write(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    public void write(byte[] bytes) throws IOException {
        socket.getOutputStream().write(bytes);
        socket.getOutputStream().flush();
    }

    public RawResponse read() throws IOException {
        return read(false);
    }

    /** Reads the next response; returns null if the connection closed instead. */
    public RawResponse read(boolean headOnly) throws IOException {
        var head = new StringBuilder();
        while (head.indexOf("\r\n\r\n", head.length() - 4) < 0) {
            int b = in.read();
            if (b < 0) {
                return null;
            }
            head.append((char) b);
        }
        List<String> lines = Arrays.asList(head.toString().trim().split("\r\n"));
        var response = new RawResponse(Integer.parseInt(lines.get(0).split(" ")[1]), lines, new byte[0]);
        String length = response.header("Content-Length");
        byte[] body = headOnly || length == null ? new byte[0] : in.readNBytes(Integer.parseInt(length));
        return new RawResponse(response.status(), lines, body);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
