package io.raftqueue.internal.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.raftqueue.Subscription;
import io.raftqueue.SubscriptionStatus;
import io.raftqueue.internal.base.access.Operation;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.http.auth.AccessControl;
import io.raftqueue.internal.http.auth.Permission;
import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.http.json.JsonText;
import io.raftqueue.internal.http.json.SubscriptionJson;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.model.command.TopicStats;
import io.raftqueue.internal.model.spi.InternalNode;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The routes for the subscriptions of a topic. */
record SubscriptionRoutes(InternalNode node, QueueRoutes queues, AccessControl accessControl) {
    void addTo(RestRoutes routes) {
        Permission subscribe = Permission.onQueueInPath(Operation.SUBSCRIBE).auditedByHandler();
        routes.read("/queues/{}/subscriptions", Operation.BROWSE, this::list);
        routes.read("/queues/{}/subscriptions/{}", Operation.BROWSE, this::show);
        routes.on("PUT", "/queues/{}/subscriptions/{}", subscribe, this::put);
        routes.on("DELETE", "/queues/{}/subscriptions/{}", subscribe, this::delete);
        routes.on("POST", "/queues/{}/subscriptions:convert", Operation.CONVERT, this::convert);
    }

    private CompletableFuture<Response> list(Call call) {
        Duration timeout = TimeParameters.timeout(call);
        return queues.runBlocking(queues.queue(call, timeout), timeout, topic -> {
            List<SubscriptionStatus> all = topic.subscriptions();
            queues.checkExists(topic.name());
            TopicStats counts = node.topic(topic.name());
            return ok(json -> {
                json.writeNumberField("published", counts.published());
                json.writeNumberField("unmatched", counts.unmatched());
                JsonText.writeObjects(json, SubscriptionJson.LIST, all, SubscriptionRoutes::write);
            });
        });
    }

    private CompletableFuture<Response> show(Call call) {
        Duration timeout = TimeParameters.timeout(call);
        String subscriber = subscriber(call);
        return queues.runBlocking(
                queues.queue(call, timeout),
                timeout,
                topic -> topic.subscriptions().stream()
                        .filter(each -> each.subscription().queue().equals(subscriber))
                        .findFirst()
                        .map(found -> ok(json -> write(json, found)))
                        .orElseThrow(() -> noSuchSubscription(topic.name(), subscriber)));
    }

    private CompletableFuture<Response> put(Call call) {
        Duration timeout = TimeParameters.timeout(call);
        Unsupported.rejectConditions(call);
        String subscriber = subscriber(call);
        authorize(call, Operation.SUBSCRIBE, subscriber);
        Subscription subscription;
        try {
            subscription = SubscriptionJson.read(subscriber, call.body());
        } catch (IOException e) {
            throw malformed("{\"filter\":{\"type\":[\"paid\",\"refunded\"]},\"dropWhenFull\":true}", e);
        }
        String action = call.summary() + " " + subscription;
        return queues.runBlocking(queues.queue(call, timeout), timeout, topic -> {
            List<SubscriptionStatus> before = topic.subscriptions();
            boolean exists =
                    before.stream().anyMatch(each -> each.subscription().queue().equals(subscriber));
            topic.addSubscription(subscription);
            node.subscriptionWarnings(topic.name(), before, List.of(subscription))
                    .forEach(call::warn);
            accessControl.auditAction(call, action);
            return Response.empty(exists ? 204 : 201);
        });
    }

    private CompletableFuture<Response> delete(Call call) {
        Duration timeout = TimeParameters.timeout(call);
        Unsupported.rejectBody(call);
        Unsupported.rejectConditions(call);
        String subscriber = subscriber(call);
        authorize(call, Operation.SUBSCRIBE, subscriber);
        String action = call.summary();
        return queues.runBlocking(queues.queue(call, timeout), timeout, topic -> {
            if (!topic.removeSubscription(subscriber)) {
                throw noSuchSubscription(topic.name(), subscriber);
            }
            accessControl.auditAction(call, action);
            return Response.empty(204);
        });
    }

    private CompletableFuture<Response> convert(Call call) {
        Duration timeout = TimeParameters.timeout(call);
        Unsupported.rejectConditions(call);
        List<Subscription> all;
        try {
            all = SubscriptionJson.readAll(call.body());
        } catch (IOException e) {
            throw malformed("{\"subscriptions\":[{\"queue\":\"billing\"},{\"queue\":\"emails\"}]}", e);
        }
        all.forEach(subscription -> authorize(call, Operation.CONVERT, subscription.queue()));
        return queues.runBlocking(queues.queue(call, timeout), timeout, topic -> {
            List<SubscriptionStatus> before = topic.subscriptions();
            topic.convertToTopic(all);
            node.subscriptionWarnings(topic.name(), before, all).forEach(call::warn);
            return Response.empty(204);
        });
    }

    private static String subscriber(Call call) {
        return Uri.queueName(call.uri().path().get(3));
    }

    private static void authorize(Call call, Operation operation, String subscriber) {
        operation.authorize(call.principal()::check, QueueRoutes.name(call), subscriber);
    }

    private static Problem.Rejection malformed(String example, IOException cause) {
        return Problem.MALFORMED.reject(
                "nothing was changed, because the body is not like " + example + ": " + Json.errorMessage(cause));
    }

    private static Problem.Rejection noSuchSubscription(String topic, String subscriber) {
        return Problem.NOT_FOUND.reject("queue " + subscriber + " does not subscribe to " + topic);
    }

    private static Response ok(JsonText.Fields fields) {
        return Response.json(200, JsonText.object(fields)).with("Cache-Control", "no-store");
    }

    private static void write(JsonGenerator json, SubscriptionStatus status) throws IOException {
        SubscriptionJson.write(json, status.subscription());
        json.writeNumberField("backlog", status.backlog());
        json.writeNumberField("forwarded", status.forwarded());
        json.writeNumberField("dropped", status.dropped());
        json.writeNumberField("refused", status.refused());
        json.writeBooleanField("blocking", status.isBlocking());
        json.writeBooleanField("dropping", status.isDropping());
    }
}
