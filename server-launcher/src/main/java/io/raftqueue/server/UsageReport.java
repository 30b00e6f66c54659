package io.raftqueue.server;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.NodeFigure;
import io.raftqueue.internal.base.text.ByteText;
import io.raftqueue.internal.base.text.Shortage;
import io.raftqueue.server.client.terminal.Output;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/** Formats what the queues use of a node's shared limits, from its {@code /overview}. */
final class UsageReport {
    static final List<String> HEADINGS = List.of("HEAP", "DISK", "WAITING");
    static final List<String> FIELDS = List.of("heapBytes", "diskBytes", "waitingConsumers");

    private UsageReport() {}

    /** Whether a problem of the overview is that a shared limit is nearly reached. */
    static boolean isShortage(JsonNode problem) {
        return problem.path("kind").asText().endsWith("-short");
    }

    /** Returns the totals, and the few queues that use the most of each limit; nothing for a release without the figures. */
    static List<String> lines(JsonNode overview) {
        JsonNode figures = overview.path("figures");
        if (!figures.has(NodeFigure.STATE_HEAP_BYTES.key())) {
            return List.of();
        }
        var lines = new ArrayList<>(List.of(
                "",
                "heap " + share(figures, NodeFigure.STATE_HEAP_BYTES, NodeFigure.STATE_HEAP_LIMIT_BYTES, ByteText::of)
                        + ", disk "
                        + share(
                                figures,
                                NodeFigure.BACKLOG_DISK_BYTES,
                                NodeFigure.BACKLOG_DISK_LIMIT_BYTES,
                                ByteText::of)
                        + ", queues " + share(figures, NodeFigure.QUEUES, NodeFigure.QUEUES_LIMIT, Long::toString),
                "connections "
                        + share(figures, NodeFigure.HTTP_CONNECTIONS, NodeFigure.HTTP_CONNECTIONS_LIMIT, Long::toString)
                        + ", long polls "
                        + share(figures, NodeFigure.HTTP_WAITS, NodeFigure.HTTP_WAITS_LIMIT, Long::toString)));
        var rows = new ArrayList<List<String>>();
        FIELDS.stream()
                .flatMap(field -> largest(overview.path("queues"), field))
                .distinct()
                .forEach(queue -> rows.add(row(queue.path("name").asText(), cells(queue))));
        if (!rows.isEmpty()) {
            rows.add(0, row("LARGEST", HEADINGS));
            lines.addAll(Output.table(rows));
        }
        return lines;
    }

    private static Stream<JsonNode> largest(JsonNode queues, String field) {
        var all = new ArrayList<JsonNode>();
        queues.forEach(all::add);
        long total = all.stream().mapToLong(queue -> queue.path(field).asLong()).sum();
        return all.stream()
                .filter(queue -> Shortage.standsOut(queue.path(field).asLong(), total))
                .sorted(Comparator.comparingLong(queue -> -queue.path(field).asLong()))
                .limit(Shortage.MAX_NAMED);
    }

    /** Returns a queue's cells for the {@link #HEADINGS}. */
    static List<String> cells(JsonNode queue) {
        return List.of(
                ByteText.orDash(queue.path("heapBytes").asLong()),
                ByteText.orDash(queue.path("diskBytes").asLong()),
                queue.path("waitingConsumers").asText("0"));
    }

    private static List<String> row(String first, List<String> others) {
        return Stream.concat(Stream.of(first), others.stream()).toList();
    }

    private static String share(JsonNode figures, NodeFigure used, NodeFigure limit, LongFunction<String> format) {
        return format.apply(figures.path(used.key()).asLong())
                + (figures.has(limit.key())
                        ? " of " + format.apply(figures.path(limit.key()).asLong())
                        : "");
    }
}
