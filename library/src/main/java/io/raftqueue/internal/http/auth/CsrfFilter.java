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
 * Rejects cross-site requests made through a user's browser. Authentication does not stop them, because the browser
 * adds the credentials automatically.
 */
public final class CsrfFilter {
    private static final Pattern IP_ADDRESS = Pattern.compile("[0-9]{1,3}(\\.[0-9]{1,3}){3}|\\[[0-9a-f:.%]+]");
    private static final String FORWARD_HOST =
            "the proxy in front of this server must forward the Host header (nginx: proxy_set_header Host $http_host)";

    private final Set<String> names = new HashSet<>();

    /** @param names host names of this server, besides localhost and IP addresses */
    public CsrfFilter(Set<String> names) {
        names.forEach(name -> this.names.add(name.toLowerCase(Locale.ROOT)));
    }

    /**
     * Whether a browser is requesting a web page. Java's HttpURLConnection also accepts HTML, but should get plain text
     * like curl.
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
     * Rejects the request with 403 if another site may have caused it.
     *
     * @param unsafeGet whether the request is a GET that can change a queue
     * @param hostTrusted whether DNS rebinding is ruled out, by a certificate or because a browser sends its token only
     *     to this host
     */
    public void check(HttpServerExchange exchange, boolean unsafeGet, boolean hostTrusted) {
        HeaderMap headers = exchange.getRequestHeaders();
        String site = headers.getFirst("Sec-Fetch-Site");
        if (site != null && !site.equals("none") && !site.equals("same-origin")) {
            throw Problem.CROSS_SITE_REQUEST.reject("the browser reports a cross-site request (Sec-Fetch-Site)");
        }
        String host = headers.getFirst(Headers.HOST);
        String origin = headers.getFirst(Headers.ORIGIN);
        // A proxy may have rewritten Host; with Sec-Fetch-Site, the browser has already compared the origins.
        boolean sameOrigin = "same-origin".equals(site);
        if (!sameOrigin && origin != null && (host == null || !origin.endsWith("//" + host))) {
            throw Problem.CROSS_SITE_REQUEST.reject(
                    "the browser reports a cross-site request (Origin); if it came from this server's web UI, "
                            + FORWARD_HOST);
        }
        if (!isBrowser(headers)) {
            return;
        }
        if (host != null && !hostTrusted && !isAllowedHost(host)) {
            // DNS rebinding: the owner of a host name can point it at this server, making their pages same-origin.
            throw Problem.CROSS_SITE_REQUEST.reject("the request is for the host name " + Uri.abbreviate(host)
                    + ", which is not a name of this server: use localhost or an IP address, or start the server with"
                    + " -host and that name (in Java, names(..)); if the browser shows another name, " + FORWARD_HOST);
        }
        if (site == null && unsafeGet) {
            // Browsers send Sec-Fetch-Site only to HTTPS and loopback addresses.
            throw Problem.CROSS_SITE_REQUEST.reject(
                    "this request can change a queue, and the browser does not say which site sent it: use curl");
        }
    }

    /**
     * Over plain HTTP, browsers send neither Sec-Fetch-Site nor, for a GET, Origin. They always send Accept-Language
     * and a Mozilla user agent. Other clients send only one of the two: PowerShell and WinHTTP the user agent; Deno,
     * Node.js and Apple's URLSession the language.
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

    private boolean isAllowedHost(String hostAndPort) {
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
