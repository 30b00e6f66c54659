package io.raftqueue.server.client.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.util.RawValue;
import io.raftqueue.internal.base.text.TenantName;
import io.raftqueue.internal.http.json.SettingsJson;
import io.raftqueue.internal.model.command.TenantStats;
import io.raftqueue.internal.model.settings.Effects;
import io.raftqueue.internal.model.settings.QueueSetting;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.SingleQueueCommand;
import io.raftqueue.server.client.messages.BatchReader;
import io.raftqueue.server.client.messages.DeadLetterChange;
import io.raftqueue.server.client.messages.Leased;
import io.raftqueue.server.client.messages.MovedOption;
import io.raftqueue.server.client.messages.QueueClient;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Confirmation;
import io.raftqueue.server.client.terminal.Output;
import io.raftqueue.server.client.terminal.Progress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that operate on whole queues. */
public final class QueueCommands {
    private static final String EXIT_CODES = "Exit codes: 0 on success; 1 on failure; 2 on a usage error;";

    private QueueCommands() {}

    private static QueueClient open(ServerOptions server, String roles) throws InterruptedException {
        return QueueClient.open(
                server.connect().retryingFor(QueueClient.RETRY_TIMEOUT), QueueClient.RETRY_TIMEOUT, roles);
    }

    private static void print(Output out, String done, String name, long number) {
        var json = JsonNodeFactory.instance.objectNode().put(name, number);
        out.printResult(json.toString(), number + " " + done);
    }

    /** Lists all queues with their stats. */
    @Command(
            name = "list",
            customSynopsis = "queue list [OPTIONS]",
            description = "List the queues and their stats.",
            footer = {"", EXIT_CODES, "3 if there are no queues."})
    public static final class ListQueues implements Callable<Integer> {
        @Mixin
        private final ServerOptions server = new ServerOptions();

        @Override
        public @Nullable Integer call() throws InterruptedException {
            ClusterClient client = server.connect();
            JsonNode queues = client.get("/queues").json().path("queues");
            Output out = server.output();
            if (queues.isEmpty()) {
                throw CommandFailure.notFound("there is no queue yet: the first send creates one");
            }
            Map<String, JsonNode> overview = out.isJson() ? Map.of() : overview(client);
            var rows = new ArrayList<List<String>>();
            for (JsonNode queue : queues) {
                out.json(queue);
                String age = queue.path("oldestAge").asText().replace("ms", "");
                rows.add(List.of(
                        queue.path("name").asText(),
                        queue.path("depth").asText(),
                        queue.path("leased").asText(),
                        queue.path("delayed").asText(),
                        queue.path("dead").asText(),
                        age.equals("0") ? "-" : Output.approximate(Long.parseLong(age)),
                        remarks(queue, overview.getOrDefault(queue.path("name").asText(), MissingNode.getInstance()))));
            }
            out.table(List.of("NAME", "READY", "LEASED", "DELAYED", "DEAD", "OLDEST", ""), rows);
            return 0;
        }

        /** Returns the queues of the overview by name; none if the node is too old to have one. */
        private static Map<String, JsonNode> overview(ClusterClient client) throws InterruptedException {
            var queues = new HashMap<String, JsonNode>();
            NodeClient.Response response = client.get("/overview").execute();
            if (response.isSuccess()) {
                response.json()
                        .path("queues")
                        .forEach(queue -> queues.put(queue.path("name").asText(), queue));
            }
            return queues;
        }

        private static String remarks(JsonNode queue, JsonNode overview) {
            var remarks = new ArrayList<String>();
            if (queue.path("settings").path("paused").asBoolean()) {
                remarks.add("paused");
            }
            if (overview.path("blocked").asLong() > 0) {
                remarks.add(overview.path("blocked").asLong() + " blocked");
            }
            if (overview.has("heldBackBy")) {
                remarks.add("held back by "
                        + Output.escapeControls(overview.path("heldBackBy").asText()));
            }
            JsonNode topic = overview.path("topic");
            if (topic.isObject()) {
                remarks.add("topic");
                topic.path("blocking").forEach(name -> remarks.add("blocked by " + name.asText()));
                topic.path("dropping").forEach(name -> remarks.add("drops for " + name.asText()));
            }
            if (overview.has("redriving")) {
                remarks.add("redriving");
            }
            if (overview.path("deadMoved").asLong() > 0) {
                remarks.add("up to " + overview.path("deadMoved").asLong() + " dead in "
                        + overview.path("deadLetterQueue").asText());
            }
            return String.join(", ", remarks);
        }
    }

    /** Shows and changes the settings of a queue. */
    @Command(
            name = "set",
            customSynopsis = "queue set QUEUE [NAME=VALUE ...] [OPTIONS]",
            description =
                    "Change a queue's settings, such as maxDeliveries=5, lease=5m or rateLimit=10/s, and show them. "
                            + "Optional settings, such as rateLimit and deadLetterQueue, are shown only while they are set; an empty value unsets them.",
            footer = {"", EXIT_CODES, "3 if the queue does not exist."})
    public static final class SetSettings implements Callable<Integer> {
        @Parameters(
                index = "0",
                paramLabel = "QUEUE",
                description = "Queue name. Changing a setting creates the queue if needed.")
        private String queue = "";

        @Parameters(
                index = "1..*",
                paramLabel = "NAME=VALUE",
                description = "Settings to change. Omit to show the current settings.")
        private List<String> changes = List.of();

        @Option(
                names = "--extend-waiting",
                description = "Apply a longer timeToLive to the waiting messages too, except those with their own.")
        private boolean extendWaiting;

        @Mixin
        private final ServerOptions server = new ServerOptions();

        @Override
        public @Nullable Integer call() throws InterruptedException {
            var json = JsonNodeFactory.instance.objectNode();
            for (String change : changes) {
                int equals = change.indexOf('=');
                if (equals < 1) {
                    throw CommandFailure.usage(
                            change + " is not a valid setting: write NAME=VALUE, such as maxDeliveries=5");
                }
                try {
                    QueueSetting setting = QueueSetting.named(change.substring(0, equals));
                    String text = change.substring(equals + 1).strip();
                    json.putRawValue(setting.name(), new RawValue(SettingsJson.value(setting, setting.checked(text))));
                } catch (IllegalArgumentException e) {
                    throw CommandFailure.usage(CommandFailure.oneLine(e));
                }
            }
            ClusterClient client = server.connect();
            if (!json.isEmpty() || extendWaiting) {
                var unused = client.skipUnresponsive()
                        .put(ClusterClient.queue(queue) + (extendWaiting ? "?extendWaiting=true" : ""))
                        .body(json.toString())
                        .json();
            }
            JsonNode settings = client.get(ClusterClient.queue(queue)).json().path("settings");
            Output out = server.output();
            out.json(settings);
            var rows = new ArrayList<List<String>>();
            for (var setting : settings.properties()) {
                if (setting.getValue().isValueNode()) {
                    rows.add(List.of(setting.getKey(), setting.getValue().asText()));
                }
            }
            for (var label : settings.path("labels").properties()) {
                rows.add(List.of(
                        "label " + Output.escapeControls(label.getKey()),
                        Output.escapeControls(label.getValue().asText())));
            }
            out.table(List.of("SETTING", "VALUE"), rows);
            return 0;
        }
    }

    /**
     * Requeues dead letters.
     *
     * <p>{@code queue requeue}, and {@code --requeue} of {@code queue dead} and {@code queue errors}, work only while the
     * command runs, unlike a redrive. Without an ID, {@code queue requeue} works in batches of 1,000, oldest first, also
     * requeues a message that dies again meanwhile, and exits with 1 if most fail again.
     */
    @Command(
            name = "requeue",
            customSynopsis = "queue requeue QUEUE [ID] [--moved] [OPTIONS]",
            description = "Requeue one or all dead letters for delivery.",
            footer = {"", EXIT_CODES, "3 if there is nothing to requeue."})
    public static final class Requeue extends SingleQueueCommand {
        private static final int BATCH_SIZE = 1_000;

        @Parameters(
                index = "1",
                arity = "0..1",
                paramLabel = "ID",
                description = "Message id, as shown by \"queue dead\". Default: all.")
        private @Nullable Long id;

        @Mixin
        private final ServerOptions server = new ServerOptions();

        @Mixin
        private final MovedOption moved = new MovedOption();

        @Override
        public @Nullable Integer call() throws InterruptedException {
            if (id != null && id < 1) {
                throw CommandFailure.usage(
                        id + " is not a valid message id: \"queue dead " + queue + "\" lists the ids");
            }
            ClusterClient.checkQueue(queue);
            if (moved.isSet()) {
                return new DeadLetterChange(server, new Confirmation(), queue).requeueMoved(id);
            }
            try (QueueClient client = open(server, "admin")) {
                int code = requeue(client);
                String holder = code == 0 ? null : MovedOption.holder(server.connect(), queue, server.output());
                if (holder != null) {
                    server.output().note(MovedOption.hint(queue, holder));
                }
                return code;
            }
        }

        private int requeue(QueueClient client) throws InterruptedException {
            // Messages that fail again are dead-lettered again and requeued first, so without a bound this might never
            // end.
            long atStart = client.counts(queue).dead();
            long total = 0;
            long batch;
            do {
                if (total > 2 * atStart + BATCH_SIZE) {
                    throw CommandFailure.runtime(total
                            + " messages were requeued, but they fail again immediately, and newer ones may still "
                            + "be dead-lettered: run \"queue set " + queue + " paused=true\" first, then retry");
                }
                try {
                    batch = client.requeue(queue, id, BATCH_SIZE);
                } catch (CommandFailure e) {
                    throw partialFailure(e, total);
                }
                total += batch;
            } while (batch == BATCH_SIZE);
            print(server.output(), "messages are ready again", "requeued", total);
            return total == 0 ? CommandFailure.NOT_FOUND : 0;
        }

        private static CommandFailure partialFailure(CommandFailure cause, long done) {
            boolean outcomeUnknown = cause.isOutcomeUnknown();
            if (done == 0 && !outcomeUnknown) {
                return cause;
            }
            String progressText = done == 0
                    ? "messages may or may not have been requeued"
                    : done + " messages were requeued" + (outcomeUnknown ? ", and possibly more" : "");
            return CommandFailure.runtime(progressText + ": " + CommandFailure.oneLine(cause));
        }
    }

    /** Removes the messages of a queue. */
    @Command(
            name = "purge",
            customSynopsis = "queue purge QUEUE [--dead | --tenant=NAME] [--yes] [OPTIONS]",
            description =
                    "Delete all ready, delayed and leased messages. A consumer can finish a leased message, but it is "
                            + "not redelivered, and the result does not count it. Dead letters are kept.",
            footer = {"", EXIT_CODES, "3 if there was nothing to delete."})
    public static final class Purge extends SingleQueueCommand {
        @Option(names = "--dead", description = "Delete the dead letters instead.")
        private boolean dead;

        @Option(names = "--tenant", paramLabel = "NAME", description = "Delete only the messages of this tenant.")
        private @Nullable String tenant;

        @Mixin
        private final Confirmation question = new Confirmation();

        @Mixin
        private final ServerOptions server = new ServerOptions();

        @Override
        public @Nullable Integer call() throws InterruptedException {
            ClusterClient.checkQueue(queue);
            long purged = tenant == null ? purgeQueue() : purgeTenant(tenant);
            print(server.output(), "messages removed", "purged", purged);
            return purged == 0 ? CommandFailure.NOT_FOUND : 0;
        }

        /** Warns before the question, and also if there is nothing to purge. */
        private void warnIfTopic(QueueClient client) throws InterruptedException {
            List<String> subscribers = client.subscribers(queue);
            if (!subscribers.isEmpty()) {
                server.warn(Effects.ofManaging(queue, subscribers));
            }
        }

        private long purgeQueue() throws InterruptedException {
            long purged = 0;
            try (QueueClient client = QueueClient.open(server.connect(), QueueClient.RETRY_TIMEOUT, "admin")) {
                warnIfTopic(client);
                QueueClient.Counts counts = client.counts(queue);
                long count = dead ? counts.dead() : counts.ready() + counts.delayed() + counts.leased();
                if (count > 0 || question.isAnswered()) { // messages that arrive after the count need a yes too
                    question.confirm("remove " + count + (dead ? " dead" : "") + " messages from " + queue
                            + (dead || counts.leased() == 0 ? "" : ", " + counts.leased() + " of them leased") + "?");
                    purged = client.purge(queue, dead);
                }
            }
            return purged;
        }

        private long purgeTenant(String name) throws InterruptedException {
            if (dead) {
                throw CommandFailure.usage(
                        "--dead removes the dead letters of all tenants: omit either it or --tenant");
            }
            try {
                TenantName.checked(name);
            } catch (IllegalArgumentException e) {
                throw CommandFailure.usage("--tenant is not usable: " + CommandFailure.oneLine(e));
            }
            ClusterClient cluster = server.connect();
            try (QueueClient client = QueueClient.open(cluster, QueueClient.RETRY_TIMEOUT, "admin")) {
                warnIfTopic(client);
                JsonNode largest = TenantsCommand.largest(cluster, queue, TenantStats.MAX_LISTED);
                String messages = largest.size() == TenantStats.MAX_LISTED ? "all messages" : null;
                for (JsonNode each : largest) {
                    if (each.path("name").asText().equals(name)) {
                        long leased = each.path("leased").asLong();
                        long count = each.path("ready").asLong()
                                + each.path("delayed").asLong()
                                + leased;
                        messages = count + " messages" + (leased == 0 ? "" : " (" + leased + " of them leased)");
                    }
                }
                if (messages == null && !question.isAnswered()) {
                    return 0;
                }
                question.confirm("remove " + Objects.requireNonNullElse(messages, "0 messages") + " of tenant "
                        + Output.escapeControls(name) + " from " + queue + "?");
                return client.purgeTenant(queue, name);
            }
        }
    }

    /** Removes a queue. */
    @Command(
            name = "delete",
            customSynopsis = "queue delete QUEUE [--yes] [OPTIONS]",
            description = "Delete a queue with all its messages and settings.",
            footer = {"", EXIT_CODES, "3 if the queue does not exist."})
    public static final class Delete extends SingleQueueCommand {
        @Mixin
        private final Confirmation question = new Confirmation();

        @Mixin
        private final ServerOptions server = new ServerOptions();

        @Override
        public @Nullable Integer call() throws InterruptedException {
            ClusterClient client = server.connect();
            JsonNode stats = client.get(ClusterClient.queue(queue)).json();
            long count = stats.path("depth").asLong()
                    + stats.path("leased").asLong()
                    + stats.path("delayed").asLong()
                    + stats.path("dead").asLong();
            NodeClient.Response listing = question.isAnswered()
                    ? null
                    : client.get(ClusterClient.queue(queue) + "/subscriptions").execute();
            int subscriptions = listing != null && listing.isSuccess()
                    ? listing.json().path("subscriptions").size()
                    : 0;
            question.confirm("remove queue " + queue + " with " + count + " messages"
                    + (subscriptions == 0 ? "" : " and " + subscriptions + " subscriptions")
                    + (question.isAnswered() ? "" : ownSubscriptions(client)) + "?");
            var unused = client.delete(ClusterClient.queue(queue)).json();
            return 0;
        }

        /** Names the queue's topics, as far as the token may see them. */
        private String ownSubscriptions(ClusterClient client) throws InterruptedException {
            List<String> topics = new ArrayList<>();
            for (JsonNode other : client.get("/overview").execute().json().path("queues")) {
                for (JsonNode subscriber : other.path("topic").path("subscribers")) {
                    if (subscriber.asText().equals(queue)) {
                        topics.add(other.path("name").asText());
                    }
                }
            }
            return topics.isEmpty() ? "" : " and its subscription to " + String.join(", ", topics);
        }
    }

    /**
     * Moves ready messages to another queue.
     *
     * <p>The source's {@code rateLimit} and {@code maxLeased}, and those of its tenants, apply to a move, which stops early and
     * says so; unset them first. Tenants take turns in a move, and each keeps its order.
     *
     * <p>Messages move in batches of up to 100. If the target queue is near its {@code maxMessages}, {@code maxBytes} or
     * {@code tenantMaxMessages}, or the token has neither the {@code browse} nor the {@code receive} role for it, they move one
     * at a time. If a node rejects one message, as for its size, later messages of its batch may still be moved.
     *
     * <p>A message that is moved to a topic loses its name, and a move from a subscriber to its own topic is refused.
     *
     * <p>A moved message keeps its name unless a message in the target has that name, or the token may not look it up in both
     * queues: a move never replaces a message.
     */
    @Command(
            name = "move",
            customSynopsis = "queue move FROM TO [--max=N] [OPTIONS]",
            description =
                    "Move ready messages to another queue, in order. Each message moves atomically, so "
                            + "none is lost or duplicated. A move from a topic to itself passes on what it still holds to its subscribers.",
            footer = {"", EXIT_CODES, "3 if there was nothing to move."})
    public static final class Move implements Callable<Integer> {
        private static final int BATCH_SIZE = 100;

        @Parameters(index = "0", paramLabel = "FROM", description = "Source queue.")
        private String from = "";

        @Parameters(index = "1", paramLabel = "TO", description = "Destination queue.")
        private String to = "";

        @Option(
                names = {"-n", "--max"},
                paramLabel = "N",
                description = "Maximum number of messages. Default: all.")
        private long max = Long.MAX_VALUE;

        @Mixin
        private final ServerOptions server = new ServerOptions();

        private long moved;
        private int batchSize = BATCH_SIZE;

        /** The number of messages that may or may not have been moved. */
        private long unknown;

        @Override
        public @Nullable Integer call() throws InterruptedException {
            SingleQueueCommand.checkMax(max, 1);
            ClusterClient.checkQueue(from);
            ClusterClient.checkName(to);
            var progress = new Progress("messages");
            try (QueueClient client = open(server, "receive,send");
                    BatchReader reader = BatchReader.open(client, from)) {
                if (from.equals(to)) {
                    limitToHeldMessages(client);
                } else if (client.subscribers(to).contains(from)) {
                    throw CommandFailure.usage(
                            from + " subscribes to " + to
                                    + ", so its messages would come back for ever: move them to another queue, or unsubscribe it first");
                }
                try {
                    while (moved < max && moveBatch(client, reader)) {
                        progress.update(moved);
                    }
                } finally {
                    progress.clear();
                }
                print(server.output(), "messages moved", "moved", moved);
                if (moved < max && client.isPaused(from)) {
                    server.output()
                            .note(from + " is paused, which also stops a move: \"queue set " + from
                                    + " paused=false\" resumes it");
                } else if (moved < max && reader.signalExitCode() == 0 && client.isHeldBack(from)) {
                    server.output()
                            .note(
                                    "more messages remain: the rateLimit or maxLeased of " + from
                                            + ", or that of its tenants, also applies to a move, so unset it with \"queue set\"");
                }
                return reader.signalExitCode() != 0
                        ? reader.signalExitCode()
                        : moved == 0 ? CommandFailure.NOT_FOUND : 0;
            }
        }

        /** Without a limit, the messages would go round for ever if the last subscriber left meanwhile. */
        private void limitToHeldMessages(QueueClient client) throws InterruptedException {
            if (client.subscribers(from).isEmpty()) {
                throw CommandFailure.usage(
                        "source and destination are both " + from + ": specify a different destination");
            }
            max = Math.min(max, client.counts(from).ready());
        }

        /** Returns false if there was nothing to move. */
        private boolean moveBatch(QueueClient client, BatchReader reader) throws InterruptedException {
            var remaining = new ArrayList<Leased>();
            List<Leased> early = List.of();
            try {
                List<Leased> batch = reader.next((int) Math.min(batchSize, max - moved), Duration.ZERO);
                int inOrder = countInOrder(batch);
                remaining.addAll(batch.subList(0, inOrder));
                early = batch.subList(inOrder, batch.size());
                batchSize = early.isEmpty() ? Math.min(BATCH_SIZE, 2 * batchSize) : inOrder;
                boolean any = !remaining.isEmpty();
                while (!remaining.isEmpty() && reader.signalExitCode() == 0) {
                    await(client.move(from, List.copyOf(remaining), to), remaining);
                }
                return any;
            } catch (CommandFailure e) {
                if (moved == 0 && remaining.isEmpty()) {
                    throw e; // keeps its exit code, such as the one for a missing queue
                }
                String count = moved + (unknown == 0 ? "" : (unknown == 1 ? " or " : " to ") + (moved + unknown));
                throw CommandFailure.runtime(
                        count + " messages were moved, the rest remain: " + CommandFailure.oneLine(e));
            } finally {
                remaining.addAll(early);
                reader.release(remaining);
            }
        }

        /**
         * Returns how many messages can be moved without overtaking another. A lease skips those that wait for their
         * group, so a gap in the ids after a grouped message may hide one.
         */
        private static int countInOrder(List<Leased> batch) {
            boolean grouped = false;
            for (int i = 1; i < batch.size(); i++) {
                Leased previous = batch.get(i - 1);
                grouped |= previous.group() != null;
                if (grouped && batch.get(i).message().id() != previous.message().id() + 1) {
                    return i;
                }
            }
            return batch.size();
        }

        /** Waits for all moves, removes the completed ones from {@code remaining}, and throws the first failure. */
        private void await(List<CompletableFuture<Boolean>> moves, List<Leased> remaining) {
            CommandFailure first = null;
            int failed = 0;
            for (CompletableFuture<Boolean> move : moves) {
                try {
                    moved += move.join() ? 1 : 0;
                    remaining.remove(failed);
                } catch (CompletionException e) {
                    if (!(e.getCause() instanceof CommandFailure failure)) {
                        throw e;
                    }
                    failed++;
                    unknown += failure.isOutcomeUnknown() ? 1 : 0;
                    first = first == null ? failure : first;
                }
            }
            if (first != null) {
                throw first;
            }
        }
    }
}
