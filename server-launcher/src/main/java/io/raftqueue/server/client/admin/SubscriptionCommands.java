package io.raftqueue.server.client.admin;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.Subscription;
import io.raftqueue.internal.base.text.SubscriptionText;
import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.http.json.JsonText;
import io.raftqueue.internal.http.json.SubscriptionJson;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Confirmation;
import io.raftqueue.server.client.terminal.Output;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands for the subscriptions of a topic. */
public final class SubscriptionCommands {
    private static final String EXIT_CODES = "Exit codes: 0 on success; 1 on failure; 2 on a usage error";

    private SubscriptionCommands() {}

    /** A command whose first argument is a topic. */
    abstract static class TopicCommand implements Callable<Integer> {
        @Parameters(index = "0", paramLabel = "TOPIC", description = "The queue to which publishers send.")
        String topic = "";

        @Mixin
        final ServerOptions server = new ServerOptions();

        String path() {
            return ClusterClient.queue(topic) + "/subscriptions";
        }

        String path(String subscriber) {
            ClusterClient.checkQueue(topic);
            ClusterClient.checkQueue(subscriber);
            return path() + "/" + subscriber;
        }
    }

    /** Adds or changes subscriptions. */
    @Command(
            name = "subscribe",
            sortOptions = false,
            customSynopsis = "queue subscribe TOPIC QUEUE... [--filter=CONDITION]... [OPTIONS]",
            description = "Forward each later send to TOPIC to these queues. Creates missing queues, and replaces "
                    + "their earlier subscriptions to TOPIC.",
            footer = {"", EXIT_CODES + "."})
    public static final class Subscribe extends TopicCommand {
        @Parameters(index = "1..*", arity = "1..*", paramLabel = "QUEUE", description = "The subscribers.")
        private List<String> queues = List.of();

        @Option(
                names = "--filter",
                paramLabel = "CONDITION",
                description = "Forward only messages with such a header: type=paid,refunded, 'region=eu-*' or '!test'. "
                        + "Repeat it for further headers, or give the JSON of the HTTP API.")
        private List<String> filters = List.of();

        @Option(
                names = "--drop-when-full",
                description = "Skip a full subscriber. By default it refuses the send, and no subscriber gets it.")
        private boolean dropWhenFull;

        @Option(
                names = "--convert",
                description = "Subscribe all queues in one step, even if TOPIC is in use: its consumers then get only "
                        + "what it still holds. Needs the role admin.")
        private boolean convert;

        @Override
        public @Nullable Integer call() throws InterruptedException {
            ClusterClient.checkQueue(topic);
            queues.forEach(ClusterClient::checkQueue);
            List<Subscription> all = queues.stream().map(this::subscription).toList();
            ClusterClient client = server.connect().skipUnresponsive();
            if (convert) {
                String body = JsonText.object(
                        json -> JsonText.writeObjects(json, SubscriptionJson.LIST, all, SubscriptionJson::write));
                var unused =
                        client.post(path() + ":convert").idempotent().body(body).json();
            }
            Output out = server.output();
            for (Subscription subscription : all) {
                String body = JsonText.object(json -> SubscriptionJson.write(json, subscription));
                if (!convert) {
                    var unused =
                            client.put(path(subscription.queue())).body(body).json();
                }
                out.printResult(body, subscription.queue() + " subscribes to " + topic + ": " + describe(subscription));
            }
            return 0;
        }

        private Subscription subscription(String queue) {
            try {
                Subscription subscription = Subscription.of(queue).dropWhenFull(dropWhenFull);
                for (String filter : filters) {
                    subscription = subscription.filter(
                            filter.stripLeading().startsWith("{")
                                    ? SubscriptionJson.readFilter(filter.getBytes(StandardCharsets.UTF_8))
                                    : List.of(filter));
                }
                return subscription;
            } catch (IOException e) {
                throw CommandFailure.usage("--filter is not like {\"type\":[\"paid\"]}: " + Json.errorMessage(e));
            } catch (IllegalArgumentException e) {
                throw CommandFailure.usage("--filter is invalid: " + CommandFailure.oneLine(e));
            }
        }
    }

    private static String describe(Subscription subscription) {
        return Output.escapeControls(SubscriptionText.filter(subscription.filter()));
    }

    /** Removes a subscription. */
    @Command(
            name = "unsubscribe",
            customSynopsis = "queue unsubscribe TOPIC QUEUE [--yes] [OPTIONS]",
            description =
                    "Stop forwarding to a queue, which keeps its messages. Without subscribers, a topic stores its sends.",
            footer = {"", EXIT_CODES + ";", "3 if there is no such subscription."})
    public static final class Unsubscribe extends TopicCommand {
        @Parameters(index = "1", paramLabel = "QUEUE", description = "The subscriber.")
        private String queue = "";

        @Mixin
        private final Confirmation question = new Confirmation();

        @Override
        public @Nullable Integer call() throws InterruptedException {
            String path = path(queue);
            question.confirm("let " + queue + " miss all later messages of " + topic + "?");
            var unused = server.connect().skipUnresponsive().delete(path).json();
            return 0;
        }
    }

    /** Lists the subscribers of a topic. */
    @Command(
            name = "subscriptions",
            customSynopsis = "queue subscriptions TOPIC [OPTIONS]",
            description = "List the subscribers of a topic, their backlogs, and which of them blocks or drops.",
            footer = {"", EXIT_CODES + ";", "3 if there are no subscribers."})
    public static final class ListSubscriptions extends TopicCommand {
        @Override
        public @Nullable Integer call() throws InterruptedException, IOException {
            JsonNode listing = server.connect().get(path()).json();
            if (listing.path(SubscriptionJson.LIST).isEmpty()) {
                throw CommandFailure.notFound("queue " + topic + " has no subscribers: \"queue subscribe\" adds one");
            }
            Output out = server.output();
            var rows = new ArrayList<List<String>>();
            for (JsonNode each : listing.path(SubscriptionJson.LIST)) {
                out.json(each);
                byte[] filter = each.path("filter").toString().getBytes(StandardCharsets.UTF_8);
                rows.add(List.of(
                        each.path("queue").asText(),
                        each.path("backlog").asText(),
                        each.path("forwarded").asText(),
                        each.path("dropped").asText(),
                        each.path("refused").asText(),
                        Output.escapeControls(SubscriptionText.filter(SubscriptionJson.readFilter(filter))),
                        SubscriptionText.state(
                                each.path("blocking").asBoolean(),
                                each.path("dropping").asBoolean(),
                                each.path("dropWhenFull").asBoolean())));
            }
            out.table(List.of("SUBSCRIBER", "BACKLOG", "FORWARDED", "DROPPED", "REFUSED", "FILTER", ""), rows);
            if (!out.isJson()) {
                out.note(listing.path("published") + " published, of which " + listing.path("unmatched")
                        + " matched no filter");
            }
            return 0;
        }
    }
}
