package io.raftqueue.internal.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.raftqueue.RedriveOptions;
import io.raftqueue.RedriveStatus;
import io.raftqueue.internal.base.access.Operation;
import io.raftqueue.internal.base.text.RedriveLimits;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.http.json.JsonText;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.spi.InternalNode;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;

/** The routes that start, list and cancel redrives. */
record RedriveRoutes(InternalNode node, QueueRoutes queues) {
    void addTo(RestRoutes routes) {
        routes.numbered("POST", "/queues/{}/redrives", Operation.MANAGE, this::start);
        routes.read("/queues/{}/redrives", Operation.BROWSE, this::list);
        routes.on("POST", "/queues/{}/redrives/{}/cancel", Operation.MANAGE, this::cancel);
    }

    private CompletableFuture<Response> start(Call call) {
        Duration timeout = TimeParameters.timeout(call, "all", "ids", "error", MovedParameter.NAME, "to", "rate");
        Unsupported.rejectBody(call);
        Unsupported.rejectConditions(call);
        Unsupported.rejectIdempotencyKey(call);
        RedriveOptions options = options(call);
        return queues.runBlocking(
                queues.queue(call, timeout),
                timeout,
                queue -> respond(202, node.startRedrive(queue, options, other -> {
                    Operation.MANAGE.authorize(call.principal()::check, queue.name(), other);
                    queues.checkExists(queue.name());
                })));
    }

    private static RedriveOptions options(Call call) {
        Uri uri = call.uri();
        List<Long> ids = SearchRoutes.selectedIds(call);
        String error = uri.parameter("error");
        RedriveOptions options = error != null
                ? RedriveOptions.byError(error)
                : ids.isEmpty() ? RedriveOptions.all() : RedriveOptions.byIds(ids);
        if (uri.parameter(MovedParameter.NAME) != null) {
            options = options.moved(uri.flag(MovedParameter.NAME));
        }
        String target = uri.parameter("to");
        return (target == null ? options : options.to(target)).rate(uri.number("rate", 0, RedriveLimits.MAX_RATE, 0));
    }

    private CompletableFuture<Response> list(Call call) {
        Duration timeout = TimeParameters.timeout(call);
        return queues.runBlocking(queues.queue(call, timeout), timeout, queue -> {
            List<RedriveStatus> redrives = queue.deadLetters().redrives();
            queues.checkExists(queue.name());
            String body = JsonText.object(json -> {
                json.writeBooleanField("supported", node.owns(queue) && node.supports(Feature.REDRIVES));
                JsonText.writeObjects(json, "redrives", redrives, RedriveRoutes::write);
            });
            return Response.json(200, body).with("Cache-Control", "no-store");
        });
    }

    private CompletableFuture<Response> cancel(Call call) {
        Duration timeout = TimeParameters.timeout(call);
        Unsupported.rejectBody(call);
        Unsupported.rejectConditions(call);
        long id = Uri.id("id", call.uri().path().get(3));
        return queues.runBlocking(queues.queue(call, timeout), timeout, queue -> {
            RedriveStatus status = queue.deadLetters().cancelRedrive(id);
            if (status == null) {
                throw Problem.NOT_FOUND.reject("queue " + queue.name() + " has no running or recent redrive " + id);
            }
            return respond(200, status);
        });
    }

    private static Response respond(int code, RedriveStatus status) {
        return Response.json(code, JsonText.object(json -> write(json, status)));
    }

    private static void write(JsonGenerator json, RedriveStatus status) throws IOException {
        json.writeStringField("id", Long.toString(status.id()));
        json.writeStringField("state", status.state().name().toLowerCase(Locale.ROOT));
        JsonText.writeIfPresent(json, "reason", status.reason());
        JsonText.writeIfPresent(json, "error", status.error());
        JsonText.writeIfPresent(json, "to", status.target());
        json.writeNumberField("rate", status.rate());
        json.writeStringField("startedAt", status.startedAt().toString());
        json.writeNumberField("total", status.total());
        json.writeNumberField("examined", status.examined());
        json.writeNumberField("redriven", status.redriven());
        json.writeNumberField("skipped", status.skipped());
    }
}
