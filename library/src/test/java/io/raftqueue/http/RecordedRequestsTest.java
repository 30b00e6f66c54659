package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueue;
import io.raftqueue.internal.http.server.Routes;
import io.raftqueue.simulation.TestFiles;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Replays requests recorded from curl, fetch, PowerShell and other tools byte for byte on every route of a real node.
 * The requests and their expected outcomes are in {@code requests/}.
 */
@Tag("slow")
class RecordedRequestsTest extends ServedNodeFixture {
    /** The id of a message that has not been received yet. */
    private long lastId;

    /** The expected outcome of one request on one route; {@code *} is a wildcard in the first two components. */
    private record Outcome(String request, String route, int status, String expectedText) {
        boolean appliesTo(String name, String line) {
            return matchesGlob(request, name) && matchesGlob(route, line);
        }

        private static boolean matchesGlob(String pattern, String text) {
            return text.matches(Pattern.quote(pattern).replace("*", "\\E.*\\Q"));
        }
    }

    private static List<Path> requests() throws IOException, URISyntaxException {
        var directory = Path.of(Objects.requireNonNull(RecordedRequestsTest.class.getResource("requests"))
                .toURI());
        return TestFiles.list(directory);
    }

    private static List<Outcome> outcomes(Path table) throws IOException {
        var outcomes = new ArrayList<Outcome>();
        for (String line : Files.readAllLines(table)) {
            if (!line.startsWith("#")) {
                String[] cells = line.split("\t");
                outcomes.add(new Outcome(cells[0], cells[1], Integer.parseInt(cells[2]), cells[3]));
            }
        }
        return outcomes;
    }

    private List<String> routes() {
        Routes routes = RestApiRoutes.of(node);
        var lines = new TreeSet<String>();
        routes.served().forEach((path, methods) -> methods.forEach(method -> lines.add(method + " " + path)));
        lines.remove("POST /client"); // only the Java client speaks its binary protocol
        return List.copyOf(lines);
    }

    private static boolean suitsMethod(String request, String method) {
        String kind = request.replaceAll(".*\\.(.*)\\.http", "$1");
        return switch (method) {
            case "GET" -> kind.equals("get");
            case "POST", "PUT" -> !kind.equals("get");
            case "DELETE" -> kind.equals("empty");
            default -> false;
        };
    }

    /** Fills in the path with a non-empty queue, the receipt of a leased message, or the id of a ready one. */
    private String resolvePath(String path) {
        RaftQueue<Integer> queue = node.queue("q", Integer.class);
        QueueStats stats = node.queueStats("q");
        if (stats == null || stats.depth() == 0) {
            lastId = queue.sendAll(Collections.nCopies(500, 1)).get(499);
        }
        if (path.equals("/queues/{}/dead/{}/requeue")) {
            RaftQueue<Integer> failing = node.queue("failing", Integer.class);
            failing.purge();
            long id = failing.send(1);
            failing.leaseAsync(Duration.ZERO).join().reject("unreadable");
            return "/queues/failing/dead/" + id + "/requeue";
        }
        if (path.contains("/deliveries/")) {
            return path.replaceFirst("\\{}", "q")
                    .replace("{}", queue.leaseAsync(Duration.ZERO).join().receipt());
        }
        return path.replace("/members/{}", "/members/" + node.id())
                .replaceFirst("\\{}", "q")
                .replace("{}", Long.toString(lastId--));
    }

    private RawHttp.RawResponse replay(byte[] request, String method, String path) throws IOException {
        String text = new String(request, StandardCharsets.ISO_8859_1);
        try (var client = new RawHttp(http.address())) {
            client.write(method + " " + path + text.substring(text.indexOf(" HTTP/1.1")));
            RawHttp.RawResponse response = client.read();
            if (path.equals("/backup")) { // read it to its end, because the next one is refused while it runs
                client.socket.shutdownOutput();
                client.socket.getInputStream().readAllBytes();
            }
            return response;
        }
    }

    @Test
    void everyRecordedRequestGetsItsExpectedOutcome() throws Exception {
        node.awaitReady(Duration.ofSeconds(60));
        var mismatches = new ArrayList<String>();
        List<Path> files = requests();
        List<Outcome> outcomes =
                outcomes(TestFiles.list(files.get(0).getParent(), ".tsv").get(0));
        var used = new ArrayList<Outcome>();
        for (Path file : files) {
            String name = file.getFileName().toString();
            for (String route : routes()) {
                String method = route.substring(0, route.indexOf(' '));
                if (!name.endsWith(".http") || !suitsMethod(name, method)) {
                    continue;
                }
                Outcome outcome = outcomes.stream()
                        .filter(candidate -> candidate.appliesTo(name.replace(".http", ""), route))
                        .findFirst()
                        .orElse(new Outcome("", "", 0, "a row of the table"));
                used.add(outcome);
                RawHttp.RawResponse response =
                        replay(Files.readAllBytes(file), method, resolvePath(route.substring(route.indexOf(' ') + 1)));
                String all = String.join("\n", response.head()) + "\n\n" + response.text();
                all = all.replace("\\\"", "\"");
                if (response.status() != outcome.status()
                        || !(outcome.expectedText().equals("-") || all.contains(outcome.expectedText()))) {
                    mismatches.add(name + " on " + route + " expects " + outcome.status() + " " + outcome.expectedText()
                            + "\n" + all);
                }
            }
        }
        assertThat(mismatches).isEmpty();
        assertThat(used).as("every row is used").containsAll(outcomes);
    }
}
