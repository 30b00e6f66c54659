package io.raftqueue.internal.http.auth;

import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Uri;
import io.undertow.server.HttpServerExchange;
import io.undertow.util.HeaderMap;
import io.undertow.util.Headers;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Refuses requests that a page of another site makes through a user's browser: no log-in would stop them, because
 * the browser adds the password by itself.
 */
public final class CsrfFilter {
    private static final Pattern IP_ADDRESS = Pattern.compile("[0-9]{1,3}(\\.[0-9]{1,3}){3}|\\[[0-9a-f:.%]+]");

    private final Set<String> names = new HashSet<>();

    /** @param names host names of this server, besides localhost and IP addresses */
    public CsrfFilter(Set<String> names) {
        names.forEach(name -> this.names.add(name.toLowerCase(Locale.ROOT)));
    }

    /**
     * Whether a browser asks for a web page. Java's HttpURLConnection accepts HTML too, but should get plain text, as
     * curl does.
     */
    public static boolean wantsHtml(HttpServerExchange exchange) {
        String accept = exchange.getRequestHeaders().getFirst(Headers.ACCEPT);
        String agent = exchange.getRequestHeaders().getFirst(Headers.USER_AGENT);
        return accept != null
                && accept.toLowerCase(Locale.ROOT).contains("text/html")
                && agent != null
                && agent.startsWith("Mozilla/");
    }

    /**
     * Throws a refusal with 403 if another site may have caused the request.
     *
     * @param unsafeGet whether the request is a GET that removes a message
     * @param known whether the name of the host proves itself: by a certificate, or because a browser has no token for others
     */
    public void check(HttpServerExchange exchange, boolean unsafeGet, boolean known) {
        HeaderMap headers = exchange.getRequestHeaders();
        String site = headers.getFirst("Sec-Fetch-Site");
        if (site != null && !site.equals("none") && !site.equals("same-origin")) {
            throw Problem.FOREIGN_PAGE.refuse("the browser says that a page of another site sent it (Sec-Fetch-Site)");
        }
        String host = headers.getFirst(Headers.HOST);
        String origin = headers.getFirst(Headers.ORIGIN);
        // A proxy may have changed the host, which the browser compared itself if it names the site.
        boolean own = "same-origin".equals(site);
        if (!own && origin != null && (host == null || !origin.endsWith("//" + host))) {
            throw Problem.FOREIGN_PAGE.refuse("the browser says that a page of another site sent it (Origin); if it was"
                    + " this server's own, a proxy before this server has to pass on the header Host");
        }
        if (!isBrowser(headers)) {
            return;
        }
        if (host != null && !known && !isOurs(host)) {
            // The owner of a host name can point it at this server. Then the browser takes his pages for this server's
            // own.
            throw Problem.FOREIGN_PAGE.refuse("the browser used the host name " + Uri.shortened(host)
                    + ", which is not a name of this server: use localhost or an IP address, or start the server with"
                    + " -host and that name");
        }
        if (site == null && unsafeGet) {
            // Browsers name the asking site only to https and loopback addresses.
            throw Problem.FOREIGN_PAGE.refuse(
                    "this request removes a message, and the browser does not say which site" + " sent it: use curl");
        }
    }

    /**
     * Over plain HTTP, browsers name neither the site nor, with a GET, the origin. What they always send are a language
     * and an agent that begins like this. Each alone is also sent by programs: the agent by PowerShell and WinHTTP, the
     * language by Deno, Node.js and Apple's URLSession.
     */
    private static boolean isBrowser(HeaderMap headers) {
        if (headers.contains("Sec-Fetch-Mode") && !headers.contains("Sec-Fetch-Site")) {
            return false; // Node.js; browsers send both headers or none
        }
        String agent = headers.getFirst(Headers.USER_AGENT);
        return headers.contains("Sec-Fetch-Site")
                || headers.contains(Headers.ORIGIN)
                || (headers.contains(Headers.ACCEPT_LANGUAGE) && agent != null && agent.startsWith("Mozilla/"));
    }

    private boolean isOurs(String hostAndPort) {
        String host = withoutPort(hostAndPort).toLowerCase(Locale.ROOT);
        return host.equals("localhost")
                || host.endsWith(".localhost")
                || IP_ADDRESS.matcher(host).matches()
                || names.contains(host);
    }

    private static String withoutPort(String hostAndPort) {
        int colon = hostAndPort.lastIndexOf(':');
        return colon > hostAndPort.lastIndexOf(']') ? hostAndPort.substring(0, colon) : hostAndPort;
    }
}
