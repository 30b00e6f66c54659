package io.raftqueue.internal.client.http;

import io.raftqueue.internal.base.text.HostPort;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;

/**
 * The base URL of a node, or of a proxy in front of it.
 *
 * @param pathPrefix prepended to the path of each request: empty, or percent-encoded with a leading and no trailing
 *     slash
 */
public record ServerAddress(boolean https, HostPort hostPort, String pathPrefix) {
    private static final int HTTP_PORT = 80;
    private static final int HTTPS_PORT = 443;

    /** Returns an address without a path prefix. */
    public static ServerAddress of(HostPort hostPort, boolean https) {
        return new ServerAddress(https, hostPort, "");
    }

    /**
     * Parses {@code [scheme://]host[:port][/prefix]}. Without a scheme the port is required, because it could mean 80
     * as well as a node's default.
     *
     * @throws IllegalArgumentException with the problem and the remedy, but not the text
     */
    static ServerAddress parse(String text) {
        if (text.indexOf('?') >= 0 || text.indexOf('#') >= 0) {
            throw new IllegalArgumentException("it has a query or a fragment, which requests cannot carry: "
                    + "remove the ? or # and everything after it");
        }
        int schemeEnd = text.indexOf("://");
        String scheme = schemeEnd < 0 ? "http" : text.substring(0, schemeEnd).toLowerCase(Locale.ROOT);
        boolean https = scheme.equals("https");
        if (!https && !scheme.equals("http")) {
            throw new IllegalArgumentException("it begins with neither http:// nor https://");
        }
        String rest = schemeEnd < 0 ? text : text.substring(schemeEnd + "://".length());
        int slash = rest.indexOf('/');
        String authority = slash < 0 ? rest : rest.substring(0, slash);
        if (schemeEnd >= 0 && (authority.indexOf(':') < 0 || authority.endsWith("]"))) {
            authority += ":" + defaultPort(https);
        }
        return new ServerAddress(
                https, HostPort.parse(authority, HostPort.Use.CONNECT), slash < 0 ? "" : prefix(rest.substring(slash)));
    }

    private static String prefix(String path) {
        try {
            return new URI(path.replaceAll("/+", "/").replaceFirst("/$", "")).toASCIIString();
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException(
                    "its path is not valid in a URL (" + e.getReason() + "): percent-encode special characters", e);
        }
    }

    private static int defaultPort(boolean https) {
        return https ? HTTPS_PORT : HTTP_PORT;
    }

    /** Returns the value of the Host header. It omits a default port, because proxies route by exact match. */
    String authority() {
        String full = hostPort.toString();
        return hostPort.port() == defaultPort(https) ? full.substring(0, full.lastIndexOf(':')) : full;
    }

    /** Returns the URL, which parses to an equal address. */
    public String url() {
        return (https ? "https://" : "http://") + authority() + pathPrefix;
    }

    /** Returns {@code host:port} and the path prefix, for messages. */
    @Override
    public String toString() {
        return hostPort + pathPrefix;
    }
}
