package io.raftqueue.internal.client.http;

import java.util.List;

/**
 * A request to a server.
 *
 * @param target the path and query, percent-encoded
 * @param headers alternating names and values, in printable ASCII
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
public record HttpRequest(String method, String target, List<String> headers, byte[] body) {
    public HttpRequest {
        check(target, '!');
        headers.forEach(header -> check(header, ' '));
    }

    /** The exception omits the text, which may be a token. */
    private static void check(String text, char lowest) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) < lowest || text.charAt(i) > '~') {
                throw new IllegalArgumentException("a path or a header has a character that HTTP does not allow there");
            }
        }
    }

    /**
     * @param prefix prepended to the target: a proxy needs the scheme and authority there
     */
    String head(String prefix, String host) {
        var head = new StringBuilder(method).append(' ').append(prefix).append(target);
        head.append(" HTTP/1.1\r\nHost: ").append(host).append("\r\nUser-Agent: raftqueue\r\n");
        for (int i = 0; i < headers.size(); i += 2) {
            head.append(headers.get(i)).append(": ").append(headers.get(i + 1)).append("\r\n");
        }
        if (body.length > 0 || method.equals("POST") || method.equals("PUT")) {
            head.append("Content-Length: ").append(body.length).append("\r\n");
        }
        return head.append("\r\n").toString();
    }

    @Override
    public String toString() {
        return method + " " + target;
    }
}
