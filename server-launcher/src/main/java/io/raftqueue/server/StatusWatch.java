package io.raftqueue.server;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.raftqueue.internal.text.TimeText;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Output;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Polls a cluster and shows its problems, nodes and queues. Redraws the screen on a terminal, and prints one JSON line
 * per poll to a pipe.
 */
final class StatusWatch {
    private static final int MOST_QUEUES = 20;
    private static final String HOME = "\u001b[H";
    private static final String END_OF_LINE = "\u001b[K";
    private static final String REST_OF_SCREEN = "\u001b[J";

    private final ClusterClient client;
    private final Output out;
    private final Duration every;
    /** The sent and received totals of each queue at the last poll. */
    private Map<String, long[]> before = new HashMap<>();

    private long lookedAt;

    StatusWatch(ClusterClient client, Output out, Duration every) {
        this.client = client;
        this.out = out;
        this.every = every;
    }

    /** Runs until the process exits or stdout is closed. */
    int run() throws InterruptedException {
        ExecutorService threads = Executors.newCachedThreadPool(task -> {
            var thread = new Thread(task, "watch");
            thread.setDaemon(true);
            return thread;
        });
        for (boolean first = true; ; first = false) {
            ObjectNode round;
            try {
                round = round(ClusterView.look(client, threads));
            } catch (CommandFailure failure) {
                if (first) {
                    throw failure; // the address is probably wrong
                }
                round = JsonNodeFactory.instance.objectNode().put("time", now());
                round.putArray("wrong").add(CommandFailure.oneLine(failure));
            }
            if (out.isJson()) {
                out.json(round);
            } else {
                String screen = String.join(END_OF_LINE + "\n", lines(round));
                out.line(HOME + screen + END_OF_LINE + REST_OF_SCREEN);
            }
            TimeUnit.MILLISECONDS.sleep(every.toMillis());
        }
    }

    private static String now() {
        return Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
    }

    /** Converts a view into the JSON that is printed to a pipe. */
    ObjectNode round(ClusterView seen) {
        long at = System.nanoTime();
        double seconds = before.isEmpty() ? 0 : (at - lookedAt) / 1e9;
        lookedAt = at;
        var counts = new HashMap<String, long[]>();
        var queues = JsonNodeFactory.instance.arrayNode();
        for (JsonNode queue : seen.queues()) {
            String name = queue.path("name").asText();
            long[] count = {
                queue.path("sent").asLong(),
                queue.path("taken").asLong() + queue.path("acked").asLong()
            };
            counts.put(name, count);
            long[] last = before.get(name);
            ObjectNode row = queues.addObject().put("name", name);
            row.put("ready", queue.path("depth").asLong());
            for (String figure : List.of("leased", "delayed", "dead")) {
                row.put(figure, queue.path(figure).asLong());
            }
            row.put("oldestAge", queue.path("oldestAge").asText());
            row.put("sentPerSecond", rate(last, count, 0, seconds));
            row.put("receivedPerSecond", rate(last, count, 1, seconds));
        }
        before = counts;
        ObjectNode round = JsonNodeFactory.instance.objectNode().put("time", now());
        round.put("cluster", seen.stats().path("cluster").asText());
        round.put("leader", seen.stats().path("leader").asText());
        var wrong = round.putArray("wrong");
        Troubles.of(seen).forEach(wrong::add);
        var members = round.putArray("members");
        for (JsonNode member : seen.members()) {
            members.add(member(member, seen.nodes().get(member.path("id").asText())));
        }
        round.set("queues", queues);
        return round;
    }

    private static long rate(long @Nullable [] last, long[] count, int which, double seconds) {
        return last == null || seconds <= 0 ? 0 : Math.round((count[which] - last[which]) / seconds);
    }

    private static ObjectNode member(JsonNode member, ClusterView.@Nullable Node itself) {
        ObjectNode row = JsonNodeFactory.instance
                .objectNode()
                .put("id", member.path("id").asText())
                .put("role", member.path("role").asText())
                .put("lag", member.path("lag").isNumber() ? member.path("lag").asLong() : null);
        if (itself != null) {
            row.put("ready", itself.notReady() == null)
                    .put("release", itself.release())
                    .put("diskFreeBytes", (long) itself.figure("disk_free_bytes"))
                    .put("logBytes", (long) itself.figure("log_bytes"));
        }
        return row;
    }

    /** Formats the JSON of a poll for a terminal. */
    static List<String> lines(JsonNode round) {
        var lines = new ArrayList<String>();
        lines.add("cluster " + Output.orDash(round.path("cluster").asText("")) + ", leader "
                + Output.orDash(round.path("leader").asText("")) + ", "
                + round.path("time").asText());
        lines.add("");
        round.path("wrong").forEach(text -> lines.add("! " + text.asText()));
        if (round.path("wrong").isEmpty()) {
            lines.add("no problems found");
        }
        if (round.path("members").isEmpty()) {
            return lines;
        }
        lines.add("");
        var members = new ArrayList<List<String>>();
        round.path("members").forEach(member -> members.add(row(member)));
        members.sort(Comparator.comparing(row -> row.get(0)));
        members.add(0, List.of("NODE", "ROLE", "RELEASE", "LAG", "DISK FREE", "LOG"));
        lines.addAll(Output.table(members));
        lines.add("");
        lines.addAll(queues(round.path("queues")));
        return lines;
    }

    private static List<String> row(JsonNode member) {
        return List.of(
                member.path("id").asText(),
                member.path("role").asText(),
                Output.orDash(member.path("release").asText("")),
                Output.orDash(member.path("lag").asText("")),
                bytes(member.path("diskFreeBytes").asDouble(-1)),
                bytes(member.path("logBytes").asDouble(-1)));
    }

    /** Formats the queues, those with the oldest messages first. */
    private static List<String> queues(JsonNode queues) {
        var sorted = new ArrayList<JsonNode>();
        queues.forEach(sorted::add);
        sorted.sort(Comparator.comparingLong(StatusWatch::age).reversed());
        var rows = new ArrayList<List<String>>();
        rows.add(List.of("QUEUE", "READY", "LEASED", "DELAYED", "DEAD", "OLDEST", "IN/S", "OUT/S"));
        for (JsonNode queue : sorted.subList(0, Math.min(MOST_QUEUES, sorted.size()))) {
            rows.add(List.of(
                    queue.path("name").asText(),
                    queue.path("ready").asText(),
                    queue.path("leased").asText(),
                    queue.path("delayed").asText(),
                    queue.path("dead").asText(),
                    age(queue) == 0 ? "-" : TimeText.about(age(queue)),
                    queue.path("sentPerSecond").asText(),
                    queue.path("receivedPerSecond").asText()));
        }
        List<String> lines = new ArrayList<>(Output.table(rows));
        if (sorted.size() > MOST_QUEUES) {
            lines.add("and " + (sorted.size() - MOST_QUEUES) + " more");
        }
        return lines;
    }

    /** Returns the age of the queue's oldest message, in milliseconds. */
    private static long age(JsonNode queue) {
        String age = queue.path("oldestAge").asText("0ms");
        return Long.parseLong(age.substring(0, age.length() - 2));
    }

    /** Formats a size, such as {@code 1.5 GiB}, or a dash if it is unknown. */
    private static String bytes(double count) {
        if (count < 0) {
            return "-";
        }
        double gibibytes = count / (1 << 30);
        return gibibytes >= 1
                ? String.format(Locale.ROOT, "%.1f GiB", gibibytes)
                : String.format(Locale.ROOT, "%.0f MiB", count / (1 << 20));
    }
}
