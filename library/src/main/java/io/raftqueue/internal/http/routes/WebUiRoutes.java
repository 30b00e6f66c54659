package io.raftqueue.internal.http.routes;

import static io.raftqueue.internal.base.access.ClientRole.BROWSE;

import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.http.auth.Permission;
import io.raftqueue.internal.http.monitoring.Overview;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.http.server.Route;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.zip.GZIPOutputStream;

/**
 * Serves the web UI, which browsers get from {@code GET /}. Its static files come from the jar and are public, because
 * they contain no data. The data comes from {@code GET /overview}, for which the web UI sends a token.
 */
record WebUiRoutes(Overview overview, QueueReports reports) {

    private static final Map<String, String> TYPES = Map.of(
            "html", "text/html; charset=utf-8",
            "css", "text/css; charset=utf-8",
            "js", "text/javascript; charset=utf-8",
            "svg", "image/svg+xml");

    /**
     * Allows scripts, styles and requests of this origin only, and forbids framing. Trusted Types make any script fail
     * that would turn a string into HTML.
     */
    private static final String POLICY = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self';"
            + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
            + " require-trusted-types-for 'script'; trusted-types 'none'";

    private static final int MIN_GZIP_BYTES = 1_400;
    private static final Map<String, Response> FILES = new ConcurrentHashMap<>();

    void addTo(RestRoutes routes) {
        routes.routes().homePage("/page");
        // Cross-site, because the web UI of one node links to that of another.
        routes.read("/page", Permission.PUBLIC, call -> file(call, "index.html"), Route.Trait.CROSS_SITE);
        routes.read(
                "/page/{}",
                Permission.PUBLIC,
                call -> file(call, call.uri().path().get(1)),
                Route.Trait.CROSS_SITE);
        routes.read(
                "/overview",
                Permission.onAnyQueue(BROWSE),
                call -> reports.build(() -> compress(call, overview.respond(call.uri(), call.principal()))));
    }

    private static CompletableFuture<Response> file(Call call, String name) {
        return CompletableFuture.completedFuture(compress(call, FILES.computeIfAbsent(name, WebUiRoutes::read)));
    }

    private static Response read(String name) {
        String type = TYPES.get(name.substring(name.lastIndexOf('.') + 1));
        // The directory holds no other files, and a path segment cannot contain a slash.
        if (type == null || !name.matches("[a-z]+\\.[a-z]+")) {
            throw noSuchFile(name);
        }
        try (InputStream file = WebUiRoutes.class.getResourceAsStream("/io/raftqueue/http/page/" + name)) {
            if (file == null) {
                throw noSuchFile(name);
            }
            return Response.of(200, type, file.readAllBytes())
                    .with("Content-Security-Policy", POLICY)
                    .with("Referrer-Policy", "no-referrer")
                    .with("Cache-Control", "no-cache");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Problem.Rejection noSuchFile(String name) {
        return Problem.NOT_FOUND.reject("the web UI has no file " + Uri.abbreviate(name));
    }

    /** Compresses the response if the client accepts gzip. The overview of many queues shrinks to a tenth. */
    private static Response compress(Call call, Response response) {
        String accepted = call.header("Accept-Encoding");
        String type = response.contentType();
        if (accepted == null || !accepted.contains("gzip") || type == null || response.length() < MIN_GZIP_BYTES) {
            return response;
        }
        var out = new ByteArrayOutputStream((int) response.length() / 4);
        try (var gzip = new GZIPOutputStream(out)) {
            for (byte[] chunk : response.body()) {
                gzip.write(chunk);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Response compressed = Response.of(response.status(), type, out.toByteArray())
                .with("Content-Encoding", "gzip")
                .with("Vary", "Accept-Encoding");
        for (var header : response.headers().entrySet()) {
            compressed = compressed.with(header.getKey(), header.getValue());
        }
        return compressed;
    }
}
