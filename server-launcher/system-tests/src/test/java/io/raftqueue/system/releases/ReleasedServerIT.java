package io.raftqueue.system.releases;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.released.RecordedResponses;
import io.raftqueue.released.Releases;
import io.raftqueue.released.ReleasesSince;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessFixture;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;

/** Checks that scripts, dashboards and clients written for an earlier release still work with this build. */
@Tag("compatibility")
class ReleasedServerIT extends ProcessFixture {
    private static final Path RECORDED = Path.of("../library/src/test/resources/released");

    private static final Pattern STATUS = Pattern.compile("(request .* is answered )(\\d{3})");

    /** Recorded results that were bugs, by line prefix, with the reason. */
    private static final Map<String, String> CORRECTED = Map.of(
            "request 12 PUT /queues/orders {\"maxMessages\":1000,\"maxBytes\":0} is answered 204",
            "it creates the queue, which is 201 from release 97e8cd0 on");

    @Test
    void releasedSurfaceIsStillSupported() throws Exception {
        SortedSet<String> now = OperatorSurface.of(processes.directory());
        SortedSet<String> missing = new TreeSet<>();
        for (String release : Releases.all()) {
            List<String> recorded = Files.readAllLines(RECORDED.resolve(release + "-server.txt"));
            Set<String> supportedSince = newlySupported(statuses(recorded), statuses(now));
            for (String line : recorded) {
                if (!now.contains(line)
                        && supportedSince.stream().noneMatch(line::startsWith)
                        && CORRECTED.keySet().stream().noneMatch(line::startsWith)) {
                    missing.add(release + ": " + line);
                }
            }
        }
        assertThat(missing)
                .as("released scripts, dashboards and clients rely on these: restore them. If one was a bug "
                        + "that nobody can rely on, add it to CORRECTED with the reason, and to the changelog")
                .isEmpty();
    }

    private NodeProcess nodeAfter(String command, String export) throws InterruptedException {
        NodeProcess node = processes.startSingleNode();
        processes.run(command + " --server=" + node.http(), Launch.plain().withInput(RECORDED.resolve(export)));
        return node;
    }

    @ParameterizedTest
    @ReleasesSince("740f17c7")
    void anExportWithSettingsImportsAsItDidInItsRelease(String release) throws Exception {
        NodeProcess node = nodeAfter("import --settings", release + "-export.jsonl");

        RecordedResponses.assertSame(
                RECORDED.resolve(release + "-import-responses.jsonl"),
                node.http().toString());
    }

    @Test
    void anExportOfAReleaseImportsCompletely() throws Exception {
        NodeProcess node = nodeAfter("import", "2d4fa509-export.jsonl");

        var orders = node.get("/queues/orders/messages?limit=100").json().path("messages");
        assertThat(orders)
                .extracting(order -> order.at("/payload/id").asText())
                .containsExactly("A-3", "A-4", "A-5", "A-6", "A-7");
        assertThat(orders.findValuesAsText("group")).containsExactly("c42", "c42");
        assertThat(orders.findValuesAsText("source")).containsExactly("shop");
        assertThat(List.of("orders", "orders.dead", "mails", "reminders"))
                .map(queue -> node.get("/queues/" + queue).json().path("sent").asInt())
                .containsExactly(5, 1, 19, 1);
    }

    private static Map<String, Integer> statuses(Collection<String> lines) {
        return lines.stream()
                .map(STATUS::matcher)
                .filter(Matcher::matches)
                .collect(Collectors.toMap(line -> line.group(1), line -> Integer.valueOf(line.group(2))));
    }

    /** Returns the requests that the release did not know or rejected, and that succeed now. */
    private static Set<String> newlySupported(Map<String, Integer> before, Map<String, Integer> now) {
        return before.keySet().stream()
                .filter(request -> before.get(request) == 404
                        || (before.get(request) >= 400 && now.getOrDefault(request, 500) < 400))
                .collect(Collectors.toSet());
    }
}
