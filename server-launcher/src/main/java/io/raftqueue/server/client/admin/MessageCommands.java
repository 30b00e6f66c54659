package io.raftqueue.server.client.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.raftqueue.CancelResult;
import io.raftqueue.internal.base.text.TextInput;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.http.json.MessageJson;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.spi.CancelText;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.SingleQueueCommand;
import io.raftqueue.server.client.messages.MovedOption;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Confirmation;
import io.raftqueue.server.client.terminal.Output;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that repair single messages and show who holds them. */
public final class MessageCommands {
    private static final String EXIT_CODES = "Exit codes: 0 on success; 1 on failure; 2 on a usage error;";

    private MessageCommands() {}

    /** A command whose arguments are a queue and the id of one of its messages. */
    abstract static class SingleMessageCommand extends SingleQueueCommand {
        @Parameters(
                index = "1",
                paramLabel = "ID",
                description = "Message id, as shown by \"queue peek\" or \"queue dead\".")
        long id;

        @Mixin
        final ServerOptions server = new ServerOptions();

        /** Validates the arguments, and returns the path of the message in this collection of its queue. */
        String path(String collection) {
            if (id < 1) {
                throw CommandFailure.usage(
                        id + " is not a valid message id: \"queue peek " + queue + "\" lists the ids");
            }
            return ClusterClient.queue(queue) + "/" + collection + "/" + id;
        }

        /** Sends the request, and prints the result as a JSON field or as a sentence. */
        int execute(ClusterClient.Request request, String field, String outcome) throws InterruptedException {
            var unused = request.json();
            server.output()
                    .printResult(
                            JsonNodeFactory.instance.objectNode().put(field, 1).toString(),
                            "message " + id + " " + outcome);
            return 0;
        }
    }

    /**
     * Corrects a dead letter.
     *
     * <p>{@code queue edit} stores stdin unchanged, except that text with a byte order mark becomes plain UTF-8 unless you pass
     * {@code --content-type}. The message keeps its id, key, group, headers and content type, and malformed JSON is refused.
     * Only for plain text and bytes is the type detected anew, which the command reports.
     */
    @Command(
            name = "edit",
            customSynopsis = "queue edit QUEUE ID [--content-type=TYPE] [--moved] [OPTIONS] < PAYLOAD",
            description = "Replace a dead letter's payload with stdin and requeue it, in one atomic step. The message "
                    + "keeps its key, group and headers, and without --moved its id.",
            footer = {"", EXIT_CODES, "3 if there is no such dead letter."})
    public static final class Edit extends SingleMessageCommand {
        @Option(
                names = "--content-type",
                paramLabel = "TYPE",
                description =
                        "Content type, such as text/csv. Default: that of the dead letter; if it is plain text or bytes, detected from the payload.")
        private @Nullable String contentType;

        @Mixin
        private final MovedOption moved = new MovedOption();

        private boolean converted;

        @Override
        public @Nullable Integer call() throws InterruptedException {
            String path = path("dead") + "/requeue" + (moved.isSet() ? "?moved=true" : "");
            byte[] payload = readPayload();
            ClusterClient client = server.connect().skipUnresponsive();
            String before = contentType != null ? contentType : storedType(client);
            String after = contentType != null ? contentType : typeAfterEdit(before, payload);
            int code = execute(
                    client.post(path).header("Content-Type", after).body(payload),
                    "requeued",
                    "is edited and ready again");
            if (!after.equals(before)) {
                server.output()
                        .note("its content type changed from " + before + " to " + after
                                + ": --content-type sets another");
            }
            return code;
        }

        private String storedType(ClusterClient client) throws InterruptedException {
            String holder = moved.isSet() ? MovedOption.requireHolder(client, queue) : queue;
            JsonNode message =
                    client.get(ClusterClient.queue(holder) + "/messages/" + id).json();
            if (!moved.isSet() && !message.path("state").asText().equals("dead")) {
                throw CommandFailure.notFound("there is no dead letter " + id + " in queue " + queue);
            }
            return message.path("contentType").asText();
        }

        /** Plain text and bytes are what a send detects in malformed JSON, which the edit may have corrected. */
        private String typeAfterEdit(String before, byte[] payload) {
            if (MessageJson.isJson(before) && !Json.isJson(payload)) {
                throw CommandFailure.runtime("nothing was changed: the message is " + before
                        + ", and stdin is not valid JSON; correct it, or pass --content-type");
            }
            boolean detected = before.equals(Response.TEXT) || before.equals(MessageJson.OCTETS);
            String kept = converted ? before.replaceFirst("(?i)charset=[^;]*", "charset=utf-8") : before;
            return MessageJson.contentType(detected ? null : kept, payload);
        }

        private byte[] readPayload() {
            byte[] payload;
            try {
                payload = System.in.readNBytes(CommandCodec.MAX_BATCH_BYTES + 1);
                if (contentType == null
                        && payload.length <= CommandCodec.MAX_BATCH_BYTES
                        && TextInput.charsetOfBom(payload) != null) {
                    payload = toUtf8(payload);
                    converted = true;
                }
            } catch (IOException e) {
                throw CommandFailure.runtime("stdin cannot be read: " + CommandFailure.oneLine(e));
            }
            if (payload.length == 0) {
                throw CommandFailure.usage("stdin is empty: pass the new payload, or run \"queue requeue " + queue + " "
                        + id + "\" to keep the old one");
            } else if (payload.length > CommandCodec.MAX_BATCH_BYTES) {
                throw CommandFailure.usage(
                        "stdin has more than " + CommandCodec.MAX_BATCH_BYTES + " bytes: it must be a single payload");
            }
            return payload;
        }

        /** Editors on Windows add a byte order mark or save as UTF-16, which would turn corrected JSON into bytes. */
        private static byte[] toUtf8(byte[] marked) throws IOException {
            return TextInput.open(new ByteArrayInputStream(marked), StandardCharsets.UTF_8)
                    .readAll();
        }
    }

    /** Ends a delay or a lease. */
    @Command(
            name = "release",
            customSynopsis = "queue release QUEUE ID [OPTIONS]",
            description =
                    "Make a delayed or leased message ready now. A consumer that holds it is not stopped, but can "
                            + "no longer acknowledge it.",
            footer = {"", EXIT_CODES, "3 if the message is gone or a dead letter."})
    public static final class Release extends SingleMessageCommand {
        @Override
        public @Nullable Integer call() throws InterruptedException {
            String path = path("messages") + "/release";
            return execute(server.connect().skipUnresponsive().post(path), "released", "is ready");
        }
    }

    /** Deletes one message. */
    @Command(
            name = "remove",
            customSynopsis = "queue remove QUEUE ID [--yes] [OPTIONS]",
            description = "Delete one message or dead letter. To delete a leased message, pause the queue and run "
                    + "\"queue release\" first.",
            footer = {"", EXIT_CODES, "3 if there is no such message."})
    public static final class Remove extends SingleMessageCommand {
        @Mixin
        private final Confirmation question = new Confirmation();

        @Override
        public @Nullable Integer call() throws InterruptedException {
            String path = path("messages");
            question.confirm("remove message " + id + " from " + queue + "?");
            return execute(server.connect().skipUnresponsive().delete(path), "removed", "is removed");
        }
    }

    /** Cancels a message by its name or its id. */
    @Command(
            name = "cancel",
            customSynopsis = "queue cancel QUEUE NAME|--id=ID [OPTIONS]",
            description =
                    "Delete the ready or delayed message with this name. A leased message is left alone, unless it is cancelled by its id.",
            footer = {"", EXIT_CODES, "3 if no message with this name is waiting, or the one with this id has ended."})
    public static final class Cancel extends SingleQueueCommand {
        @Parameters(
                index = "1",
                arity = "0..1",
                paramLabel = "NAME",
                description = "The name given to \"queue send --name\".")
        private @Nullable String name;

        @Option(
                names = "--id",
                paramLabel = "ID",
                description = "Cancel this message, even while it is being processed.")
        private @Nullable Long id;

        @Mixin
        private final ServerOptions server = new ServerOptions();

        @Override
        public @Nullable Integer call() throws InterruptedException {
            if (name != null && id == null) {
                return byName(name);
            } else if (name != null || id == null || id < 1) {
                throw CommandFailure.usage(
                        "specify the message by either its name or --id, which \"queue peek " + queue + "\" lists");
            }
            return byId(id);
        }

        private int byId(long id) throws InterruptedException {
            ClusterClient.Request request = server.connect()
                    .skipUnresponsive()
                    .post(ClusterClient.queue(queue) + "/messages/" + id + "/cancel");
            JsonNode response = request.executeSince("0.6.0").json();
            CancelResult result =
                    CancelResult.valueOf(response.path("result").asText().toUpperCase(Locale.ROOT));
            if (result == CancelResult.GONE || result == CancelResult.DEAD) {
                throw CommandFailure.notFound(CancelText.of(queue, id, result));
            }
            server.output().printResult(response.toString(), CancelText.of(queue, id, result));
            return 0;
        }

        private int byName(String name) throws InterruptedException {
            String path = ClusterClient.queue(queue) + "/messages:cancel?name=" + ClusterClient.encoded(name);
            JsonNode result = server.connect().skipUnresponsive().post(path).json();
            String leased = result.has("leasedId")
                    ? "; message " + result.path("leasedId").asText()
                            + " has this name, but is leased and was left alone"
                    : "";
            if (!result.path("cancelled").asBoolean()) {
                String byId = leased.isEmpty() && CancelText.mayBeId(name)
                        ? "; if that is its id, run \"queue cancel " + queue + " --id=" + name + "\""
                        : "";
                throw CommandFailure.notFound("no message named " + name + " is waiting in " + queue + leased + byId);
            }
            server.output()
                    .printResult(
                            result.toString(), "message " + result.path("id").asText() + " is cancelled" + leased);
            return 0;
        }
    }

    /** Lists the holders of leases. */
    @Command(
            name = "consumers",
            customSynopsis = "queue consumers QUEUE [OPTIONS]",
            description = "List the consumers that hold leases now. Idle consumers are not listed.",
            footer = {"", EXIT_CODES, "3 if no message is leased."})
    public static final class Consumers extends SingleQueueCommand {
        @Mixin
        private final ServerOptions server = new ServerOptions();

        @Override
        public @Nullable Integer call() throws InterruptedException {
            String path = ClusterClient.queue(queue) + "/consumers";
            JsonNode consumers = server.connect().get(path).json().path("consumers");
            if (consumers.isEmpty()) {
                throw CommandFailure.notFound(
                        "no message of queue " + queue + " is leased: its consumers are idle or not running");
            }
            Output out = server.output();
            var rows = new ArrayList<List<String>>();
            for (JsonNode consumer : consumers) {
                out.json(consumer);
                rows.add(List.of(
                        Output.orDash(consumer.path("name").asText()),
                        Output.orDash(consumer.path("member").asText()),
                        consumer.path("leased").asText(),
                        consumer.path("firstId").asText()));
            }
            out.table(List.of("NAME", "NODE", "LEASED", "FIRST ID"), rows);
            return 0;
        }
    }
}
