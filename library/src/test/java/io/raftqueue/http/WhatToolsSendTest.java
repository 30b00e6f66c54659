package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.internal.http.server.Routes;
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
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Replays requests recorded from curl, fetch, PowerShell and other tools byte for byte on every route of a real node.
 * The requests and their expected outcomes are in {@code requests/}.
 */
@Timeout(180)
@Tag("slow")
class WhatToolsSendTest {
    private final RaftNode node = RaftNode.temporary();
    private final HttpAdapter http =
            HttpAdapter.builder(node).address("localhost:0").start();

    /** The id of a message that has not been received yet. */
    private long lastId;

    @AfterEach
    void close() {
        http.close();
        node.close();
    }

    /** The expected outcome of one request on one route; {@code *} is a wildcard in the first two components. */
    private record Outcome(String request, String route, int status, String has) {
        boolean isOf(String name, String line) {
            return fits(request, name) && fits(route, line);
        }

        private static boolean fits(String pattern, String text) {
            return text.matches(Pattern.quote(pattern).replace("*", "\\E.*\\Q"));
        }
    }

    private static List<Path> requests() throws IOException, URISyntaxException {
        var directory = Path.of(Objects.requireNonNull(WhatToolsSendTest.class.getResource("requests"))
                .toURI());
        try (Stream<Path> files = Files.list(directory)) {
            return files.sorted().toList();
        }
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

    private static boolean isSentLike(String request, String method) {
        String kind = request.replaceAll(".*\\.(.*)\\.http", "$1");
        return switch (method) {
            case "GET" -> kind.equals("get");
            case "POST", "PUT" -> !kind.equals("get");
            case "DELETE" -> kind.equals("empty");
            default -> false;
        };
    }

    /** Fills in the path with a non-empty queue, the receipt of a leased message, or the id of a ready one. */
    private String real(String path) {
        RaftQueue<Integer> queue = node.queue("q", Integer.class);
        QueueStats left = node.queueStats("q");
        if (left == null || left.depth() == 0) {
            lastId = queue.sendAll(Collections.nCopies(500, 1)).get(499);
        }
        if (path.contains("/deliveries/")) {
            return path.replaceFirst("\\{}", "q")
                    .replace("{}", queue.leaseAsync(Duration.ZERO).join().receipt());
        }
        return path.replace("/members/{}", "/members/" + node.id())
                .replaceFirst("\\{}", "q")
                .replace("{}", Long.toString(lastId--));
    }

    private RawHttp.Answer replay(byte[] request, String method, String path) throws IOException {
        String text = new String(request, StandardCharsets.ISO_8859_1);
        try (var client = new RawHttp(http.address())) {
            client.write(method + " " + path + text.substring(text.indexOf(" HTTP/1.1")));
            return client.read();
        }
    }

    @Test
    void everyRequestOfEveryToolGetsWhatTheTableSays() throws Exception {
        var wrong = new ArrayList<String>();
        List<Path> files = requests();
        List<Outcome> outcomes = outcomes(files.stream()
                .filter(file -> file.toString().endsWith(".tsv"))
                .findFirst()
                .orElseThrow());
        var used = new ArrayList<Outcome>();
        for (Path file : files) {
            String name = file.getFileName().toString();
            for (String route : routes()) {
                String method = route.substring(0, route.indexOf(' '));
                if (!name.endsWith(".http") || !isSentLike(name, method)) {
                    continue;
                }
                Outcome outcome = outcomes.stream()
                        .filter(each -> each.isOf(name.replace(".http", ""), route))
                        .findFirst()
                        .orElse(new Outcome("", "", 0, "a row of the table"));
                used.add(outcome);
                RawHttp.Answer answer =
                        replay(Files.readAllBytes(file), method, real(route.substring(route.indexOf(' ') + 1)));
                String all = String.join("\n", answer.head()) + "\n\n" + answer.text();
                all = all.replace("\\\"", "\"");
                if (answer.status() != outcome.status()
                        || !(outcome.has().equals("-") || all.contains(outcome.has()))) {
                    wrong.add(
                            name + " on " + route + " expects " + outcome.status() + " " + outcome.has() + "\n" + all);
                }
            }
        }
        assertThat(wrong).isEmpty();
        assertThat(used).as("every row is used").containsAll(outcomes);
    }
}
