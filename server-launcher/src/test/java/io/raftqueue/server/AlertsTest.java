package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.text.HostPort;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.simulation.Prerequisites;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** {@code dist/alerts.yml} asks for figures that a node has: a rule on one that it lacks would be silent for ever. */
class AlertsTest {
    /** A follower has no figure of its own for these. */
    private static final Set<String> ON_LEADERS_OF_MANY = Set.of("raftqueue_member_lag");

    private static Set<String> found(String pattern, String text) {
        return Pattern.compile(pattern)
                .matcher(text)
                .results()
                .map((MatchResult result) -> result.group(1))
                .collect(Collectors.toSet());
    }

    private static List<String> expressions() throws IOException {
        return Files.readAllLines(Path.of("dist", "alerts.yml")).stream()
                .filter(line -> line.strip().startsWith("expr:"))
                .toList();
    }

    /** The same Prometheus watches other programs, which have an {@code up} and a start time too. */
    @Test
    void noRuleIsAboutOtherPrograms() throws Exception {
        assertThat(expressions().stream().flatMap(expression -> Stream.of(expression.split(" or "))))
                .allSatisfy(alternative -> assertThat(alternative).contains("raftqueue_"));
    }

    /** Prometheus itself plays the failures in {@code alerts_test.yml}. */
    @Test
    void eachFailureIsToldByItsRule() throws Exception {
        Process promtool;
        try {
            promtool = new ProcessBuilder("promtool", "test", "rules", "src/test/resources/alerts_test.yml")
                    .redirectErrorStream(true)
                    .start();
        } catch (IOException e) {
            Prerequisites.missing("promtool");
            return;
        }
        String said = new String(promtool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(promtool.waitFor()).as(said).isZero();
    }

    @Test
    void everyFigureThatARuleNamesIsThere() throws Exception {
        String expressions = String.join("\n", expressions());
        Set<String> asked = found("\\b((?:raftqueue|process|jvm)_[a-z0-9_]+)", expressions);
        assertThat(asked).hasSizeGreaterThan(10);
        asked.remove("raftqueue_certificate_days_left"); // only of nodes with certificates
        try (RaftNode node = RaftNode.temporary();
                HttpAdapter http =
                        HttpAdapter.builder(node).address("localhost:0").start()) {
            node.queue("orders", PayloadCodec.string()).send("one");
            String metrics = new NodeClient(Duration.ofSeconds(10))
                    .get(HostPort.parse(http.address(), HostPort.Use.TO_REACH), "/metrics")
                    .body();
            assertThat(found("(?m)^([a-z0-9_]+)[{ ]", metrics))
                    .containsAll(asked.stream()
                            .filter(name -> !ON_LEADERS_OF_MANY.contains(name))
                            .filter(name ->
                                    !name.equals("raftqueue_http_responses_total")) // this very answer is the first
                            .toList());
            assertThat(found("(?m)^# TYPE ([a-z0-9_]+)", metrics))
                    .containsAll(asked.stream()
                            .map(name -> name.replaceFirst("_bucket$", "")) // of a histogram
                            .toList());
        }
    }
}
