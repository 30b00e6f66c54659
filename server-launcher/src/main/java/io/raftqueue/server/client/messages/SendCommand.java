package io.raftqueue.server.client.messages;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.SendOptions;
import io.raftqueue.SendResult;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.base.text.TextInput;
import io.raftqueue.internal.base.text.TimeLimits;
import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.http.json.JsonText;
import io.raftqueue.internal.http.json.MessageJson;
import io.raftqueue.internal.http.json.SendResultJson;
import io.raftqueue.internal.http.json.Timestamps;
import io.raftqueue.internal.http.routes.SendJson;
import io.raftqueue.internal.model.spi.SizeLimit;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.CommandFailure.Rejection;
import io.raftqueue.server.client.terminal.OptionValue;
import io.raftqueue.server.client.terminal.Output;
import io.raftqueue.server.client.terminal.Progress;
import io.raftqueue.server.client.terminal.Signals;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * Sends one message, or each line of stdin.
 *
 * <p>{@code queue send} sends its input in atomic batches of up to 1,000 lines and 16 MiB, stores each batch once, and skips
 * blank lines. A batch is split if the queue is too full for it, or a node or proxy rejects it as too large; a single line
 * waits up to 30 s for capacity.
 *
 * <p>If no node responds for about 30 s, the error says which lines have an unknown outcome. Without keys, inspect the queue
 * before you resend them.
 *
 * <p>CSV is not parsed: {@code --skip=1} omits a header row. A line longer than 16 MiB, or one that is invalid in the input's
 * encoding, ends the command after the lines before it are stored.
 */
@Command(
        name = "send",
        sortOptions = false,
        customSynopsis = {"queue send QUEUE MESSAGE [OPTIONS]", "       queue send QUEUE [OPTIONS] < lines.txt"},
        description =
                "Send a message, or each line of stdin as a message. Valid JSON is sent as JSON, anything"
                        + " else as text. Each message is stored once, even during a failover. With --wait, the command prints the result of the message instead of its id.",
        footer = {
            "",
            "Exit codes: 0 if everything was stored; 1 if not; 2 on a usage error.",
            "With --wait: 0 if the message is done; " + OutcomeLookups.EXIT_CODES
        })
public final class SendCommand implements Callable<Integer> {
    @Parameters(index = "0", paramLabel = "QUEUE", description = "Queue name. The first send creates the queue.")
    private String queue = "";

    @Parameters(index = "1", arity = "0..1", paramLabel = "MESSAGE", description = "Message body. Default: read stdin.")
    private @Nullable String message;

    @Option(
            names = "--key",
            paramLabel = "KEY",
            description = "Idempotency key: repeated sends with this key are stored once. Lines of stdin get KEY-1, "
                    + "KEY-2, ...")
    private @Nullable String key;

    @Option(
            names = "--group",
            paramLabel = "NAME",
            description = "Message group. Messages in a group are processed one at a time.")
    private @Nullable String group;

    @Option(
            names = "--tenant",
            paramLabel = "NAME",
            description = "Tenant. The tenants of a queue share its consumers fairly.")
    private @Nullable String tenant;

    @Option(names = "--delay", paramLabel = "TIME", description = "Delay delivery by this duration, such as 5m.")
    private @Nullable String delay;

    @Option(
            names = "--at",
            paramLabel = "TIMESTAMP",
            description = "Delay delivery until this time, such as 2027-01-31T09:00:00+01:00. A past time means now.")
    private @Nullable String at;

    @Option(
            names = "--priority",
            paramLabel = "N",
            description = "0 (the default) to 9. Higher priorities are delivered first.")
    private int priority;

    @Option(
            names = "--name",
            paramLabel = "NAME",
            description =
                    "Message name, for \"queue find\" and \"queue cancel\". The send replaces a waiting message of this name.")
    private @Nullable String name;

    @Option(names = "--keep-existing", description = "Store nothing if a message with the --name is waiting.")
    private boolean keepExisting;

    @Option(
            names = "--ttl",
            paramLabel = "TIME",
            description = "Time to live: drop the message if it is not received within this duration.")
    private @Nullable String ttl;

    @Option(names = "--header", paramLabel = "NAME=VALUE", description = "Message header. Can be repeated.")
    private Map<String, String> headers = new LinkedHashMap<>();

    @Option(
            names = "--content-type",
            paramLabel = "TYPE",
            description = "Content type, such as text/csv. Default: detected from the body.")
    private @Nullable String contentType;

    @Option(names = "--whole", description = "Send all of stdin as one message.")
    private boolean whole;

    @Option(names = "--skip", paramLabel = "N", description = "Skip the first N lines, to resume an interrupted send.")
    private long skip;

    @Mixin
    private final WaitOption wait = new WaitOption();

    @Mixin
    private final EncodingOption encoding = new EncodingOption();

    @Mixin
    private final ServerOptions server = new ServerOptions();

    @Spec
    private @Nullable CommandSpec spec;

    private final Object batchLock = new Object();
    private final AtomicInteger signals = new AtomicInteger();

    private long sent;
    private long duplicates;

    /** The size at which a batch is complete. It is lowered when a batch is too large, as for a proxy. */
    private long maxBatchBytes = BatchSender.MAX_BYTES;

    /** Volatile because the handler of a second signal reads it without waiting for the batch in flight. */
    private volatile long lastStoredLine;

    @GuardedBy("batchLock")
    private boolean failed;

    @Override
    public @Nullable Integer call() throws InterruptedException, IOException {
        if ("".equals(key)) { // the lines would share their keys with every other run that has this mistake
            throw CommandFailure.usage("--key is empty: specify it, or set the variable that it comes from");
        }
        if (skip < 0) {
            throw CommandFailure.usage("--skip=" + skip + " is not a valid line count: use 0 or more");
        }
        SendOptions options = withSchedule(options());
        message = "-".equals(message) ? null : message; // the conventional name for stdin
        if (encoding.isSet() && (whole || message != null)) {
            throw CommandFailure.usage("--encoding applies only to lines of stdin, and a single message is sent "
                    + "unchanged: declare its encoding, as in --content-type='text/plain; charset=" + encoding.charset()
                    + "'");
        }
        if (name != null && message == null && !whole) {
            throw CommandFailure.usage(
                    "--name applies to one message, and each line of stdin would replace the one before: pass the message as an argument, or use --whole");
        }
        if (wait.isSet() && message == null && !whole) {
            throw CommandFailure.usage(
                    "--wait applies to one message: pass it as an argument, or use --whole to read it from stdin");
        }
        ClusterClient.checkQueue(queue);
        ClusterClient cluster = server.connect();
        if (wait.isSet()) {
            return sendAndWait(cluster, options, wait.duration());
        }
        try (var sender = new BatchSender(cluster, QueueClient.RETRY_TIMEOUT)) {
            if (message == null && !whole) {
                sendLines(sender, System.in, options);
            } else {
                long unused = sendOne(sender, body(), options);
            }
        }
        return 0;
    }

    /** Sends nothing whose outcome could not be looked up. */
    private int sendAndWait(ClusterClient cluster, SendOptions options, Duration maxWait)
            throws InterruptedException, IOException {
        byte[] body = body();
        var outcomes = new OutcomeLookups(cluster.retryingFor(QueueClient.RETRY_TIMEOUT), queue, server.asksForJson());
        try {
            outcomes.checkAvailable();
        } catch (CommandFailure e) {
            throw CommandFailure.runtime("nothing was sent: "
                    + (e.exitCode() == CommandFailure.NOT_FOUND
                            ? "there is no queue " + queue + ": create it with \"queue set " + queue
                                    + " keepOutcomes=1h\""
                            : CommandFailure.oneLine(e)));
        }
        long id;
        try (var sender = new BatchSender(cluster, QueueClient.RETRY_TIMEOUT)) {
            id = sendOne(sender, body, options);
        }
        try {
            Output out = server.output();
            return outcomes.print(outcomes.byId(id, maxWait), out, out::untrusted);
        } catch (CommandFailure e) {
            throw e.exitCode() == 0
                    ? e
                    : CommandFailure.runtime("message " + id + " was sent, but its outcome is missing: "
                            + CommandFailure.oneLine(e) + "; \"queue outcome " + queue + " " + id + "\" looks it up");
        }
    }

    /** Returns the body of a single message. */
    private byte[] body() throws IOException {
        if (message != null && !whole) {
            byte[] body = message.getBytes(StandardCharsets.UTF_8);
            if (message.indexOf('\uFFFD') >= 0) {
                throw CommandFailure.usage(
                        "the message has characters that Java cannot read in this locale: set LC_ALL=C.UTF-8, or "
                                + "send it on stdin, as in printf %s ... | queue send " + queue);
            }
            if (new File(message).isFile()) {
                warn("warning: the message is the name " + message
                        + ": to send the lines of that file, use \"queue send " + queue + " < " + message + "\"");
            }
            return body;
        } else if (message != null) {
            throw CommandFailure.usage(
                    "--whole reads the message from stdin: remove either " + message + " or --whole");
        }
        return readWhole();
    }

    private byte[] readWhole() throws IOException {
        byte[] body = System.in.readNBytes(SizeLimit.MAX_PAYLOAD_BYTES + 1);
        if (body.length > SizeLimit.MAX_PAYLOAD_BYTES) {
            throw CommandFailure.runtime("the input is longer than 16 MiB, the limit for a message; nothing was sent");
        }
        var marked = TextInput.charsetOfBom(body);
        if (contentType == null && marked != null && !marked.equals(StandardCharsets.UTF_8)) {
            warn("warning: the input is " + marked + ", and --whole sends it unchanged, as bytes: convert it to UTF-8, "
                    + "or declare it with --content-type");
        }
        return body;
    }

    /** Returns the id of the message, or of the earlier one that stands for it. */
    private long sendOne(BatchSender sender, byte[] body, SendOptions options) throws InterruptedException {
        SendResult result;
        try {
            result = sender.send(queue, List.of(outgoing(body, options, key)), QueueClient.RETRY_TIMEOUT)
                    .get(0);
        } catch (CommandFailure e) {
            throw !e.isOutcomeUnknown()
                    ? e
                    : CommandFailure.runtime("the message may or may not be stored: " + CommandFailure.oneLine(e) + "; "
                            + (key == null
                                    ? "check the queue before you send it again"
                                    : "send it again with the same key"));
        }
        Output out = server.output();
        String json = name == null ? "{\"id\":\"" + result.id() + "\"}" : SendResultJson.of(result);
        if (!wait.isSet()) {
            out.printResult(json, Long.toString(result.id()));
        }
        switch (result.status()) {
            case STORED -> {}
            case REPLACED -> warn("it replaced message " + result.replacedId());
            case KEPT -> warn("nothing was stored: message " + result.id() + " has this name and is still waiting");
            case DUPLICATE -> warn("nothing was stored: message " + result.id() + " was already sent with this key");
        }
        if (result.leasedId() != 0) {
            warn("message " + result.leasedId() + " has the same name, but is leased and was left alone");
        }
        return result.id();
    }

    /** Adds priority, name, tenant and time. */
    private SendOptions withSchedule(SendOptions options) {
        if (keepExisting && name == null) {
            throw CommandFailure.usage("--keep-existing needs --name: it keeps the waiting message of that name");
        }
        try {
            SendOptions all = options.priority(priority).keepExisting(keepExisting);
            all = name == null ? all : all.name(name);
            all = tenant == null ? all : all.tenant(tenant);
            return at == null ? all : all.at(Timestamps.parse("--at", at));
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(CommandFailure.oneLine(e));
        }
    }

    private SendOptions options() {
        try {
            headers.keySet().forEach(ReservedHeaders::checkedNotReserved);
            var options = new SendOptions(null, headers, group, duration("--delay", delay), duration("--ttl", ttl));
            if (contentType != null) {
                SendJson.checkContentType(contentType);
            }
            return options;
        } catch (IllegalArgumentException | IOException e) {
            throw CommandFailure.runtime(CommandFailure.oneLine(e));
        }
    }

    private static @Nullable Duration duration(String flag, @Nullable String value) {
        return value == null ? null : OptionValue.duration(flag, value, Duration.ZERO, TimeLimits.MAX_DELAY);
    }

    /** Without a content type, the body is classified as a node would. JSON must not begin with a byte order mark. */
    private Outgoing outgoing(byte[] body, SendOptions options, @Nullable String messageKey) {
        String type = contentType != null ? contentType : MessageJson.contentType(null, body);
        byte[] bare = TextInput.stripBom(body);
        boolean jsonWithBom = bare.length < body.length && MessageJson.isJson(type) && Json.isJson(bare);
        try {
            return Outgoing.of(jsonWithBom ? bare : body, type, messageKey == null ? options : options.key(messageKey));
        } catch (IllegalArgumentException e) {
            throw CommandFailure.runtime(
                    CommandFailure.oneLine(e) + (lastStoredLine == 0 ? "" : "; " + progressText()));
        }
    }

    /**
     * Sends whatever input is available, so that a slow source such as {@code tail -f} does not wait for a full batch.
     */
    private void sendLines(BatchSender sender, InputStream in, SendOptions options)
            throws IOException, InterruptedException {
        if (Output.isTerminal(0)) {
            warn("each line is a message; press Ctrl-D to finish");
        }
        lastStoredLine = skip;
        Signals.onSignal(signal -> {
            if (signals.incrementAndGet() > 1) {
                warn("stopped during a batch: " + progressText()
                        + ", but up to 1,000 further lines may also be stored");
                Runtime.getRuntime().halt(CommandFailure.RUNTIME);
            }
            synchronized (batchLock) { // wait for the batch in flight, so that the reported line is accurate
                if (!failed) { // otherwise the command is exiting anyway, and reports whether that batch may be stored
                    stop();
                }
            }
        });
        var progress = new Progress("messages");
        var warnings = new LineWarnings(contentType, warning -> {
            progress.clear();
            warn(warning);
        });
        TextInput lines = TextInput.open(in, encoding.charset());
        String unreadable = null;
        boolean ended = false;
        while (!ended) {
            var batch = new ArrayList<Outgoing>();
            var numbers = new ArrayList<Long>();
            long bytes = 0;
            while (batch.size() < BatchSender.MAX_MESSAGES
                    && bytes < maxBatchBytes
                    && (batch.isEmpty() || lines.hasMore())) {
                byte[] line = null;
                try {
                    line = lines.readLine(SizeLimit.MAX_PAYLOAD_BYTES);
                } catch (TextInput.UnreadableException e) { // the lines before it are still sent
                    unreadable = e.getMessage();
                }
                if (line == null) {
                    ended = true;
                    break;
                }
                if (lines.line() > skip && !warnings.skips(lines.line(), line)) {
                    Outgoing next = outgoing(line, options, key == null ? null : key + "-" + lines.line());
                    warnings.check(lines.line(), line, next.message().contentType());
                    batch.add(next);
                    numbers.add(lines.line());
                    bytes += next.size();
                }
            }
            try {
                store(sender, batch, numbers);
            } catch (CommandFailure e) {
                progress.clear();
                throw e;
            }
            progress.update(sent);
        }
        progress.clear();
        if (unreadable != null) {
            throw CommandFailure.runtime(unreadable + ": correct or remove it; " + progressText());
        }
        warnings.finish(lines.hasMixedLineEnds());
        server.output().printResult(JsonText.count("sent", sent), sent + " messages sent");
        if (duplicates > 0) {
            warn(duplicates + " of them were not stored, because they were already sent with their keys");
        }
    }

    /**
     * Stores a batch, splitting it in half if it is too large or the queue lacks capacity. Only a single line waits for
     * capacity, because there may never be enough for more.
     */
    private void store(BatchSender sender, List<Outgoing> batch, List<Long> lines) throws InterruptedException {
        int size = batch.size();
        if (size > 0 && !storeWhole(sender, batch, lines.get(size - 1))) {
            store(sender, batch.subList(0, size / 2), lines.subList(0, size / 2));
            store(sender, batch.subList(size / 2, size), lines.subList(size / 2, size));
        }
    }

    private boolean storeWhole(BatchSender sender, List<Outgoing> batch, long lastLine) throws InterruptedException {
        synchronized (batchLock) {
            if (signals.get() > 0) { // the lock is unfair, so the signal handler could wait for many batches
                stop();
            }
            try {
                duplicates +=
                        sender
                                .send(queue, batch, batch.size() == 1 ? QueueClient.RETRY_TIMEOUT : Duration.ZERO)
                                .stream()
                                .filter(result -> !result.stored())
                                .count();
            } catch (CommandFailure e) {
                if (batch.size() > 1 && e.rejection() == Rejection.NO_CAPACITY) {
                    return false;
                } else if (batch.size() > 1 && e.rejection() == Rejection.TOO_LARGE) {
                    maxBatchBytes =
                            Math.max(1, batch.stream().mapToLong(Outgoing::size).sum() / 2);
                    return false;
                }
                failed = true;
                throw partialFailure(e, lastLine);
            }
            sent += batch.size();
            lastStoredLine = lastLine;
            return true;
        }
    }

    private void stop() {
        warn("stopped: " + progressText());
        Runtime.getRuntime().halt(CommandFailure.RUNTIME);
    }

    private CommandFailure partialFailure(CommandFailure cause, long lastLine) {
        String range = "lines " + (lastStoredLine + 1) + " to " + lastLine;
        String reason = CommandFailure.oneLine(cause) + "; ";
        if (!cause.isOutcomeUnknown()) {
            return CommandFailure.runtime(range + " were not sent: " + reason + progressText());
        }
        return CommandFailure.runtime(range + " may or may not be stored: " + reason
                + (lastStoredLine == 0 ? "send them again" : progressText())
                + (key == null ? " if they are not in the queue" : ", with the same key"));
    }

    private String progressText() {
        return lastStoredLine == 0
                ? "nothing was sent"
                : "everything up to line " + lastStoredLine + " is stored, so resume with --skip=" + lastStoredLine;
    }

    private void warn(String line) {
        var err = Objects.requireNonNull(spec).commandLine().getErr();
        err.println(line);
        err.flush();
    }
}
