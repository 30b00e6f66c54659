package io.raftqueue.server.client;

import com.fasterxml.jackson.core.JsonProcessingException;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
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
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Sends what {@code queue export} printed, or any lines of JSON, to a running cluster. */
@Command(
        name = "import",
        sortOptions = false,
        customSynopsis = "queue import [--to=QUEUE] [OPTIONS] < lines.json",
        description =
                "Send the messages that \"queue export\" printed to their queues, in order; or each line of JSON as a"
                        + " message to the queue of --to. An import that was interrupted can be repeated within 10 minutes: what is"
                        + " stored is not stored again.",
        footer = {
            "",
            "Messages that a worker had come as ready ones. Dead letters of a queue go to a queue of their own, QUEUE.dead:",
            "\"queue move QUEUE.dead QUEUE\" lets them be delivered again.",
            "",
            "Exit codes: 0 when all is stored; 1 when not, and stderr says which lines; 2 for a wrong command line."
        })
public final class ImportCommand implements Callable<Integer> {
    private static final String DEAD = ".dead";
    private static final int MOST_TOLD = 20;
    /** Longer than keys are known, which may be too many. */
    private static final long PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(11);

    @Option(names = "--to", paramLabel = "QUEUE", description = "Send all to this queue. Needed for plain JSON.")
    private @Nullable String to;

    @Option(names = "--again", description = "Store the messages also if the same input was just imported.")
    private boolean again;

    @Mixin
    private final ServerOptions server = new ServerOptions();

    @Spec
    private @Nullable CommandSpec spec;

    private final Map<String, Batch> batches = new LinkedHashMap<>();
    private final Progress progress = new Progress("messages");
    private long held;
    private long stored;
    private long known;
    private long dead;
    private long refused;

    /** What goes to one queue next: all with keys of their own, or none. */
    private static final class Batch {
        final BatchSender sender;
        final List<byte[]> messages = new ArrayList<>();
        final List<Long> lines = new ArrayList<>();
        /** Of all its keyed messages until now. */
        final Set<String> keys = new HashSet<>();

        final MessageDigest digest;
        boolean keyed;
        long bytes;
        long lastId;

        Batch(BatchSender sender, MessageDigest digest) {
            this.sender = sender;
            this.digest = digest;
        }
    }

    @Override
    public @Nullable Integer call() throws InterruptedException, IOException {
        ClusterClient client = server.connect().patient(Duration.ofSeconds(30));
        read(System.in, client);
        progress.end();
        Output out = server.output();
        if (out.isJson()) {
            out.done("{\"stored\":" + stored + ",\"known\":" + known + ",\"dead\":" + dead + ",\"refused\":" + refused
                    + "}");
        } else {
            out.done(stored + " messages stored" + (known == 0 ? "" : ", " + known + " were there already")
                    + (dead == 0 ? "" : ", " + dead + " dead letters among them are in QUEUE" + DEAD)
                    + (refused == 0 ? "" : ", " + refused + " lines were not imported"));
        }
        return refused == 0 ? 0 : CommandFailure.RUNTIME;
    }

    private void read(InputStream in, ClusterClient client) throws IOException, InterruptedException {
        var lines = new Lines(in);
        for (byte[] line = lines.next(); line != null; line = lines.next()) {
            if (new String(line, StandardCharsets.ISO_8859_1).isBlank()) {
                continue;
            }
            try {
                add(ImportedLine.parse(line), lines.number(), client);
            } catch (JsonProcessingException e) {
                refuse(lines.number(), "it is no JSON: " + e.getOriginalMessage());
            }
        }
        for (Batch batch : batches.values()) {
            send(batch);
        }
    }

    private void add(ImportedLine given, long number, ClusterClient client) throws IOException, InterruptedException {
        String queue = to != null ? to : given.queue();
        if (queue == null) {
            throw CommandFailure.usage("line " + number + " names no queue: say where it goes by --to=QUEUE");
        }
        boolean wasDead = given.state().equals("dead");
        dead += wasDead ? 1 : 0;
        String target = wasDead ? queue + DEAD : queue;
        Batch batch = batches.computeIfAbsent(target, name -> new Batch(new BatchSender(client, name), sha256()));
        // The same key after its window is that of another message. Both would be one if they came again with it now.
        ImportedLine line = given.key() == null || batch.keys.add(given.key()) ? given : given.withoutKey();
        if (batch.keyed != (line.key() != null)) {
            send(batch);
            batch.keyed = line.key() != null;
        }
        batch.messages.add(line.message());
        batch.lines.add(number);
        batch.bytes += line.same().length;
        batch.digest.update(line.same());
        held += line.same().length;
        if (batch.messages.size() == BatchSender.MESSAGES || batch.bytes >= BatchSender.BYTES) {
            send(batch);
        } else if (held >= 4L * BatchSender.BYTES) { // of many queues
            for (Batch each : batches.values()) {
                send(each);
            }
        }
    }

    /** Waits while the cluster has no room for keys, messages or requests. */
    private void send(Batch batch) throws InterruptedException {
        if (batch.messages.isEmpty()) {
            return;
        }
        send(batch, "import-" + HexFormat.of().formatHex(digest(batch), 0, 12));
    }

    /** @param key of these messages alone, and the same when they are imported again */
    private void send(Batch batch, String key) throws InterruptedException {
        long began = System.nanoTime();
        for (boolean told = false; ; told = true) {
            try {
                count(batch, key);
                break;
            } catch (CommandFailure e) {
                if (e.isTemporary() && System.nanoTime() - began < PATIENCE_NANOS) {
                    if (!told) {
                        complain("waiting: " + CommandFailure.oneLine(e));
                    }
                    TimeUnit.SECONDS.sleep(1);
                    continue;
                }
                if (!e.isOfContent()) {
                    throw CommandFailure.runtime(CommandFailure.oneLine(e) + "; " + stored
                            + " messages were stored: a repeated import leaves out what was stored within the last 10"
                            + " minutes, or within the deduplicationWindow of its queue");
                }
                refuse(batch, key, e);
                break;
            }
        }
        held -= batch.bytes;
        batch.messages.clear();
        batch.lines.clear();
        batch.bytes = 0;
        progress.at(stored + known);
    }

    private void count(Batch batch, String key) throws InterruptedException {
        if (!batch.keyed) {
            boolean isNew = batch.sender.sendOnce(batch.messages, key);
            stored += isNew ? batch.messages.size() : 0;
            known += isNew ? 0 : batch.messages.size();
            return;
        }
        for (String id : batch.sender.send(batch.messages)) { // the queue may keep no keys
            boolean isNew = Long.parseLong(id) > batch.lastId; // else its key is that of an earlier message
            stored += isNew ? 1 : 0;
            known += isNew ? 0 : 1;
            batch.lastId = Math.max(batch.lastId, Long.parseLong(id));
        }
    }

    /** One of them is refused, and so all are: finds it. */
    private void refuse(Batch batch, String key, CommandFailure cause) throws InterruptedException {
        if (batch.messages.size() == 1) {
            refuse(batch.lines.get(0), CommandFailure.oneLine(cause));
            return;
        }
        List<byte[]> messages = List.copyOf(batch.messages);
        List<Long> lines = List.copyOf(batch.lines);
        for (int half = 0; half < 2; half++) {
            int from = half == 0 ? 0 : messages.size() / 2;
            int end = half == 0 ? messages.size() / 2 : messages.size();
            var part = new Batch(batch.sender, batch.digest);
            part.keyed = batch.keyed;
            part.lastId = batch.lastId;
            part.messages.addAll(messages.subList(from, end));
            part.lines.addAll(lines.subList(from, end));
            send(part, key + (half == 0 ? "a" : "b")); // its messages may be the same as those of another part
        }
    }

    private byte[] digest(Batch batch) {
        byte[] digest = batch.digest.digest();
        batch.digest.update(digest); // so that two equal batches of one input differ
        return again ? UUID.randomUUID().toString().getBytes(StandardCharsets.US_ASCII) : digest;
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JVM has it", e);
        }
    }

    private void refuse(long line, String why) {
        refused++;
        if (refused <= MOST_TOLD) {
            complain("line " + line + " was not imported: " + why);
        } else if (refused == MOST_TOLD + 1) {
            complain("more lines were not imported, which are only counted from here on");
        }
    }

    private void complain(String text) {
        progress.end();
        PrintWriter err = Objects.requireNonNull(spec).commandLine().getErr();
        err.println(text);
        err.flush();
    }
}
