package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.auth.Permission;
import io.raftqueue.internal.http.json.ProblemJson;
import io.raftqueue.internal.http.server.Protocol;
import io.raftqueue.internal.http.server.Route;
import io.raftqueue.internal.http.server.Routes;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.RawQueues;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The SQS protocol of a node. It recognizes its requests among those that the REST API has no route for. */
public record SqsApi(InternalNode node) implements Protocol {
    static final String TARGET = "X-Amz-Target";

    private static final String TARGET_PREFIX = "AmazonSQS.";
    private static final String FORM = "application/x-www-form-urlencoded";

    /** A message of 1 MiB can take six times as much once it is escaped. */
    private static final int BODY_BYTES = 8 << 20;

    @Override
    public void install(Context server) {
        RawQueues queues = node.rawQueues();
        if (queues != null && !node.isWrapped()) {
            server.routes().add((method, path, query, header) -> switch (method) {
                case "POST" -> matchPost(server, queues, path, query, header);
                case "GET" -> matchGet(server, queues, path, query, header);
                default -> null;
            });
        }
    }

    private static @Nullable Route matchGet(
            Context server,
            RawQueues queues,
            List<String> path,
            String query,
            Function<String, @Nullable String> header) {
        if (!Identifiers.isSqsPath(path)) {
            return null;
        } else if (hasAction(query)) {
            // Not for a POST: HTTP libraries send this header by default, and programs written for 0.3.0 expect XML.
            boolean json = startsWith(header.apply("Accept"), Response.JSON);
            return SqsExchange.get(server, queues, json ? QueryJsonWriter.INSTANCE : XmlWriter.INSTANCE)
                    .route(0);
        }
        return path.isEmpty()
                ? null
                : new Route(
                        call -> CompletableFuture.completedFuture(XmlWriter.unknownOperation()),
                        Permission.PUBLIC,
                        ProblemJson.FORMAT,
                        0,
                        Set.of());
    }

    private static boolean hasAction(String query) {
        return QueryReader.actionName(QueryReader.bytes(query)) != null;
    }

    private static @Nullable Route matchPost(
            Context server,
            RawQueues queues,
            List<String> path,
            String query,
            Function<String, @Nullable String> header) {
        if (!Identifiers.isSqsPath(path)) {
            return null;
        }
        String target = header.apply(TARGET);
        if (target != null && target.startsWith(TARGET_PREFIX)) {
            return SqsExchange.json(server, queues, target.substring(TARGET_PREFIX.length()))
                    .route(BODY_BYTES);
        }
        String type = header.apply("Content-Type");
        boolean form = startsWith(type, FORM);
        if (hasAction(query)
                || ((form || type == null) && startsWith(header.apply("Authorization"), Authorization.ALGORITHM))) {
            return SqsExchange.form(server, queues).route(BODY_BYTES);
        }
        // Only its body tells whether an unsigned form is SQS, and the server reads little from unknown clients.
        return form && (!server.accessControl().hasAccessFile() || isSmall(header.apply("Content-Length")))
                ? SqsExchange.unsignedForm(server, queues).route(server.routes().bodyLimit())
                : null;
    }

    private static boolean startsWith(@Nullable String value, String prefix) {
        return value != null && value.regionMatches(true, 0, prefix, 0, prefix.length());
    }

    private static boolean isSmall(@Nullable String length) {
        return length != null
                && length.matches("[0-9]{1,9}")
                && Integer.parseInt(length) <= Routes.UNAUTHENTICATED_BODY_BYTES;
    }
}
