package io.raftqueue.server.client.messages;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.raftqueue.SendResult;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.text.TextInput;
import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.http.json.JsonText;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.messages.ImportedLine.Kind;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.CommandFailure.Rejection;
import io.raftqueue.server.client.terminal.Output;
import io.raftqueue.server.client.terminal.Progress;
import io.raftqueue.server.client.terminal.Signals;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Sends the output of {@code queue export}, or any JSON, to a running cluster.
 *
 * <p>Messages are sent in batches of up to 1,000. A batch is split in half if the queue is too full for it or rejects one of
 * its messages. If splitting would consume more keys, the command first waits 2 s for capacity. A single message waits up to 11
 * minutes.
 *
 * <p>Messages with keys, batches of fewer than 32 and split batches use one of the cluster's idempotency keys per message, and
 * a repeated import may report them as stored although they were already present. Any other batch uses a single key.
 */
@Command(
        name = "import",
        sortOptions = false,
        customSynopsis = "queue import [--to=QUEUE] [OPTIONS] < lines.json",
        description = "Import the output of \"queue export\" into the original queues, in order, or send each "
                + "JSON value as a message to the queue given by --to. An interrupted import can be rerun "
                + "with identical input without storing duplicates, from 30 seconds after it ended until 10"
                + " minutes after it started.",
        footer = {
            "",
            "Leased messages are imported as ready. Dead letters go to a separate queue, QUEUE.dead;",
            "\"queue move QUEUE.dead QUEUE\" requeues them.",
            "",
            "Exit codes: 0 if everything was stored; 1 if not (stderr lists the lines); 2 on a usage " + "error;",
            "129, 130 or 143 after SIGHUP, SIGINT or SIGTERM."
        })
public final class ImportCommand implements Callable<Integer> {
    private static final String DEAD_SUFFIX = ".dead";
    private static final int MAX_REPORTED_LINES = 20;
    /** Smaller batches skip the probe for known keys, and give each message its own key. */
    private static final int MIN_PROBED_BATCH = 32;
    /** Longer than the deduplication window, because the key table may be full. */
    private static final Duration RETRY_TIMEOUT = Duration.ofMinutes(11);
    /**
     * How long to wait for capacity before splitting a batch. Split batches use one key per message, so this limits
     * keys to 500 per second.
     */
    private static final Duration SPLIT_DELAY = Duration.ofSeconds(2);

    @Option(
            names = "--to",
            paramLabel = "QUEUE",
            description = "Send all messages to this queue. Required for plain JSON.")
    private @Nullable String to;

    @Option(
            names = "--again",
            description = "Store the messages even if the same input was just imported. Drops their idempotency keys.")
    private boolean again;

    @Option(names = "--split", description = "Import each element of a JSON array as a message.")
    private boolean split;

    @Option(
            names = "--raw",
            description = "Import each value as it is, even if it is the output of export, receive, peek or dead.")
    private boolean raw;

    @Option(
            names = "--settings",
            description = "Apply the settings and subscriptions written by \"queue export --settings\".")
    private boolean withSettings;

    @Mixin
    private final EncodingOption encoding = new EncodingOption();

    @Mixin
    private final ServerOptions server = new ServerOptions();

    @Spec
    private @Nullable CommandSpec spec;

    private final Map<String, Batch> batches = new LinkedHashMap<>();
    private final Progress progress = new Progress("messages");
    /** Atomic because the signal handler reads it. */
    private final AtomicLong stored = new AtomicLong();

    private final Set<String> ignoredFields = new HashSet<>();

    private long bufferedBytes;
    private long known;
    private long dead;
    private long rejected;
    private long expired;
    private long unnamed;
    private long skippedSettings;

    private record Line(long number, boolean dead) {}

    /** The next messages for one queue. Either all of them have their own keys, or none. */
    private static final class Batch {
        final BatchSender sender;
        final String queue;
        final List<Outgoing> messages = new ArrayList<>();
        final List<Line> lines = new ArrayList<>();
        /** The keys of all keyed messages for this queue so far. */
        final Set<String> keys = new HashSet<>();

        /** The names of all named messages for this queue so far. */
        final Set<String> names = new HashSet<>();

        final MessageDigest digest;
        boolean keyed;
        long bytes;
        long lastId;

        /** Null until the cluster has been asked. */
        @Nullable
        Boolean isTopic;

        Batch(BatchSender sender, String queue, MessageDigest digest) {
            this.queue = queue;
            this.sender = sender;
            this.digest = digest;
        }
    }

    @Override
    public @Nullable Integer call() throws InterruptedException, IOException {
        ClusterClient cluster = server.connect();
        Signals.onSignal(signal -> {
            warn("stopped, and up to 1,000 in-flight messages may or may not be stored; " + progressText());
            Runtime.getRuntime().halt(Signals.exitCode(signal));
        });
        try (var sender = new BatchSender(cluster, RETRY_TIMEOUT)) {
            var settings = new ImportedSettings(cluster);
            read(System.in, sender, settings);
            finish(settings);
        }
        progress.clear();
        Output out = server.output();
        if (out.isJson()) {
            out.printResult(JsonText.object(json -> {
                json.writeNumberField("stored", stored.get());
                json.writeNumberField("known", known);
                json.writeNumberField("dead", dead);
                json.writeNumberField("refused", rejected);
            }));
        } else {
            out.printResult(stored + " messages stored" + (known == 0 ? "" : ", " + known + " were there already")
                    + (dead == 0 ? "" : ", " + dead + " dead letters among them are in QUEUE" + DEAD_SUFFIX)
                    + (rejected == 0 ? "" : ", " + rejected + " lines were not imported"));
        }
        return rejected == 0 ? 0 : CommandFailure.RUNTIME;
    }

    private void read(InputStream in, BatchSender sender, ImportedSettings settings)
            throws IOException, InterruptedException {
        var sink = new JsonValues.Sink() {
            @Override
            public void accept(long line, byte[] json) throws IOException, InterruptedException {
                if (!Json.isUtf8(json)) {
                    rejectLine(line, "it is not UTF-8: " + EncodingOption.REMEDY);
                    return;
                }
                try {
                    ImportedLine parsed =
                            raw ? ImportedLine.plain(json) : ImportedLine.parse(json, field -> onIgnored(line, field));
                    if (parsed.kind() == Kind.SETTINGS) {
                        configure(parsed, line, settings);
                    } else {
                        add(parsed, line, sender);
                    }
                } catch (JsonProcessingException e) {
                    rejectLine(line, "it is not valid JSON: " + e.getOriginalMessage());
                }
            }

            @Override
            public void reject(long line, String reason) {
                rejectLine(line, reason);
            }
        };
        // A value is copied several times on its way to a request.
        int maxBytes = (int) Math.min(JsonValues.MAX_BYTES, Runtime.getRuntime().maxMemory() / 6);
        try {
            new JsonValues(TextInput.openDocument(in, encoding.charset()), split, maxBytes, sink, this::warn).read();
        } catch (TextInput.UnreadableException e) {
            rejected++;
            warn(e.getMessage() + "; only the lines before it are imported");
        }
        for (Batch batch : batches.values()) {
            send(batch);
        }
    }

    private void configure(ImportedLine parsed, long number, ImportedSettings settings)
            throws InterruptedException, IOException {
        String queue = to != null ? to : Objects.requireNonNull(parsed.queue());
        boolean subscribes = ImportedSettings.hasSubscriptions(parsed.message());
        if (subscribes && (!withSettings || !queue.equals(parsed.queue()))) {
            warn("warning: the subscriptions of " + parsed.queue()
                    + " were skipped: --settings applies them, without --to");
        } else if (!withSettings) {
            skippedSettings++;
        } else if (to == null && !Name.isValid(queue)) {
            rejectLine(number, "invalid queue name " + Json.quote(queue));
        } else {
            ClusterClient.checkQueue(queue);
            try {
                if (subscribes) {
                    settings.subscribeLater(queue, parsed.message());
                } else {
                    settings.begin(queue, parsed.message());
                }
            } catch (IOException e) {
                rejectLine(number, CommandFailure.oneLine(e));
            } catch (CommandFailure e) {
                throw partialFailure(CommandFailure.oneLine(e));
            }
        }
    }

    private void finish(ImportedSettings settings) throws InterruptedException {
        try {
            if (settings.finish() == 0 && withSettings) {
                warn("warning: the input has no usable queue settings: \"queue export --settings\" writes them");
            }
        } catch (CommandFailure e) {
            throw partialFailure(CommandFailure.oneLine(e));
        }
        if (skippedSettings > 0) {
            warn("warning: the settings of " + skippedSettings + " queues were skipped: --settings applies them");
        }
        if (unnamed > 0) {
            warn(
                    "warning: " + unnamed
                            + " messages were imported without their names, because earlier lines for their queues have the same names");
        }
        if (expired > 0) {
            warn("warning: the time to live of " + expired + " messages was over, so they expire at once: a queue with "
                    + "keepExpired=true keeps them as dead letters");
        }
    }

    private void add(ImportedLine parsed, long number, BatchSender sender) throws IOException, InterruptedException {
        String queue = to != null ? to : parsed.queue();
        if (queue == null || (to == null && queue.isEmpty())) {
            String reason = "names no queue: specify one with --to=QUEUE";
            if (batches.isEmpty()) { // scripts take this exit code to mean that nothing was done
                throw CommandFailure.usage("line " + number + " " + reason);
            }
            rejectLine(number, "it " + reason);
            return;
        }
        boolean wasDead = parsed.kind() == Kind.DEAD_LETTER;
        String target = wasDead ? queue + DEAD_SUFFIX : queue;
        if (!target.equals(to) && !Name.isValid(target)) { // the lines for other queues can still be imported
            rejectLine(number, "invalid queue name " + Json.quote(target));
            return;
        }
        ClusterClient.checkQueue(target);
        Batch batch = batches.computeIfAbsent(target, name -> new Batch(sender, name, sha256()));
        // A key that was reused after its deduplication window belongs to a different message, and importing both with
        // the key would merge them. With --again, the queue would drop a message whose key it knows.
        ImportedLine line =
                parsed.key() == null || (!again && batch.keys.add(parsed.key())) ? parsed : parsed.withoutKey();
        Outgoing message;
        try {
            message = line.toOutgoing();
        } catch (IOException e) {
            rejectLine(number, CommandFailure.oneLine(e));
            return;
        }
        String name = message.options().name();
        if (name != null && !batch.names.add(name)) { // it would replace the earlier line
            message = message.withoutName();
            unnamed++;
        }
        if (batch.keyed != (line.key() != null)) {
            send(batch);
            batch.keyed = line.key() != null;
        }
        expired += line.kind() == Kind.EXPIRED ? 1 : 0;
        batch.messages.add(message);
        batch.lines.add(new Line(number, wasDead));
        batch.bytes += line.stableFields().length;
        batch.digest.update(line.stableFields());
        bufferedBytes += line.stableFields().length;
        if (batch.messages.size() == BatchSender.MAX_MESSAGES || batch.bytes >= BatchSender.MAX_BYTES) {
            send(batch);
        } else if (bufferedBytes >= 4L * BatchSender.MAX_BYTES) { // spread over many queues
            for (Batch pending : batches.values()) {
                send(pending);
            }
        }
    }

    private void send(Batch batch) throws InterruptedException {
        if (batch.messages.isEmpty()) {
            return;
        }
        if (to == null && isTopic(batch)) {
            String reason =
                    batch.queue + " is a topic here, and would forward the message to its subscribers; unless an"
                            + " earlier run stored it, import the lines of this queue with --to=" + batch.queue
                            + " to publish them";
            batch.lines.forEach(line -> rejectLine(line.number(), reason));
        } else if (batch.keyed || again) {
            store(batch, 0, batch.messages.size());
        } else {
            storeOnce(batch);
        }
        bufferedBytes -= batch.bytes;
        batch.messages.clear();
        batch.lines.clear();
        batch.bytes = 0;
    }

    /**
     * Stores a batch, skipping what an earlier run stored. A key per message would fill the cluster-wide table, so a
     * large batch has one key, on its first message. Each message gets its own key only if the batch is split, because
     * the next run may split it differently.
     */
    private void storeOnce(Batch batch) throws InterruptedException {
        byte[] digest = batch.digest.digest();
        batch.digest.update(digest); // so that identical batches in one input get different keys
        String key = "import-" + HexFormat.of().formatHex(digest, 0, 12);
        int size = batch.messages.size();
        // If an earlier run split the batch, its first lines may have been rejected.
        boolean asWhole =
                size >= MIN_PROBED_BATCH && !knowsAny(batch, key, key + "-0", key + "-1", key + "-" + (size - 1));
        if (asWhole) {
            var marked = new ArrayList<>(batch.messages);
            marked.set(0, marked.get(0).withKey(key));
            if (storeWhole(batch, 0, marked, SPLIT_DELAY)) {
                return;
            }
        } else if (size >= MIN_PROBED_BATCH && knowsAny(batch, key)) {
            batch.lines.forEach(line -> count(line, false));
            return;
        }
        for (int i = 0; i < size; i++) {
            batch.messages.set(i, batch.messages.get(i).withKey(key + "-" + i));
        }
        if (asWhole) {
            storeHalves(batch, 0, size);
        } else {
            store(batch, 0, size);
        }
    }

    private boolean isTopic(Batch batch) throws InterruptedException {
        try {
            if (batch.isTopic == null) {
                batch.isTopic = withRetries(() -> batch.sender.isTopic(batch.queue));
            }
            return batch.isTopic;
        } catch (CommandFailure e) {
            throw partialFailure(CommandFailure.oneLine(e));
        }
    }

    private boolean knowsAny(Batch batch, String... keys) throws InterruptedException {
        try {
            return withRetries(() -> batch.sender.knowsAny(batch.queue, keys));
        } catch (CommandFailure e) {
            throw partialFailure(CommandFailure.oneLine(e));
        }
    }

    /** Stores a range, splitting it in half if the queue lacks capacity or a message is rejected. */
    private void store(Batch batch, int from, int end) throws InterruptedException {
        if (!storeWhole(batch, from, batch.messages.subList(from, end), Duration.ZERO)) {
            storeHalves(batch, from, end);
        }
    }

    private void storeHalves(Batch batch, int from, int end) throws InterruptedException {
        store(batch, from, (from + end) / 2);
        store(batch, (from + end) / 2, end);
    }

    /** Returns false if there are several messages and none was stored. */
    private boolean storeWhole(Batch batch, int from, List<Outgoing> messages, Duration capacityTimeout)
            throws InterruptedException {
        List<Line> lines = batch.lines.subList(from, from + messages.size());
        List<Long> ids;
        try {
            ids = withRetries(() -> trySend(batch, messages, capacityTimeout));
        } catch (CommandFailure e) {
            String reason = CommandFailure.oneLine(e);
            long first = lines.get(0).number();
            if (e.rejection() == null || e.rejection() == Rejection.NO_CAPACITY) {
                long last = lines.get(lines.size() - 1).number();
                String unknownOutcome =
                        lines.size() + " messages of lines " + first + " to " + last + " may or may not be stored: ";
                throw partialFailure(e.isOutcomeUnknown() ? unknownOutcome + reason : reason);
            }
            if (lines.size() == 1) {
                rejectLine(first, reason);
            }
            return lines.size() == 1;
        }
        for (int i = 0; i < ids.size(); i++) {
            long id = ids.get(i);
            count(lines.get(i), !batch.keyed || id > batch.lastId); // otherwise it is a duplicate of an earlier message
            batch.lastId = batch.keyed ? Math.max(batch.lastId, id) : batch.lastId;
        }
        return !ids.isEmpty();
    }

    /** Returns no ids if there are several messages and the queue lacks capacity, because it may never have enough. */
    private static List<Long> trySend(Batch batch, List<Outgoing> messages, Duration capacityTimeout)
            throws InterruptedException {
        boolean single = messages.size() == 1;
        try {
            return batch
                    .sender
                    .send(batch.queue, messages, single ? QueueClient.RETRY_TIMEOUT : capacityTimeout)
                    .stream()
                    .map(SendResult::id)
                    .toList();
        } catch (CommandFailure e) {
            if (single || e.rejection() != Rejection.NO_CAPACITY) {
                throw e;
            }
            return List.of();
        }
    }

    private interface Attempt<T> {
        T run() throws InterruptedException;
    }

    /** Waits while the cluster is not running yet, or has no capacity for keys, messages or requests. */
    private <T> T withRetries(Attempt<T> attempt) throws InterruptedException {
        long startNanos = System.nanoTime();
        for (boolean warned = false; ; warned = true) {
            try {
                return attempt.run();
            } catch (CommandFailure e) {
                if (!e.isTemporary()
                        || e.isOutcomeUnknown()
                        || System.nanoTime() - startNanos >= RETRY_TIMEOUT.toNanos()) {
                    throw e;
                }
                if (!warned) {
                    warn("waiting: " + CommandFailure.oneLine(e));
                }
                TimeUnit.SECONDS.sleep(1);
            }
        }
    }

    private void count(Line line, boolean isNew) {
        known += isNew ? 0 : 1;
        dead += line.dead() ? 1 : 0;
        progress.update(stored.addAndGet(isNew ? 1 : 0) + known);
    }

    private CommandFailure partialFailure(String reason) {
        progress.clear();
        return CommandFailure.runtime(reason + "; " + progressText());
    }

    private String progressText() {
        return stored + " messages are known to be stored: "
                + (again
                        ? "a repeated import stores them again"
                        : "rerunning the import with the same input skips them within 10 minutes of the "
                                + "start of this run, or within the deduplicationWindow of their queue");
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JVM supports SHA-256", e);
        }
    }

    private void onIgnored(long line, String field) {
        if (ignoredFields.size() < MAX_REPORTED_LINES && ignoredFields.add(field)) {
            warn("warning: the field " + Json.quote(field) + " is ignored, in line " + line
                    + " and any later ones: check its spelling and case against the output of \"queue export\"");
        }
    }

    private void rejectLine(long line, String reason) {
        rejected++;
        if (rejected <= MAX_REPORTED_LINES) {
            warn("line " + line + " was not imported: " + reason);
        } else if (rejected == MAX_REPORTED_LINES + 1) {
            warn("more lines were not imported; further ones are only counted");
        }
    }

    private void warn(String text) {
        progress.clear();
        PrintWriter err = Objects.requireNonNull(spec).commandLine().getErr();
        err.println(Output.escapeControls(text));
        err.flush();
    }
}
