package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.Subscription;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.RawHttp;
import io.raftqueue.simulation.Prerequisites;
import io.raftqueue.simulation.SystemCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks that {@code dist/alerts.yml} uses only metrics that a node exports. A rule on a missing metric would never
 * fire.
 */
class AlertsTest {
    /** Metrics that only the leader of a multi-node cluster exports. */
    private static final Set<String> LEADER_ONLY_METRICS = Set.of("raftqueue_member_lag");

    private static Set<String> findAll(String pattern, String text) {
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

    /** The same Prometheus monitors other programs, which also export {@code up} and a start time. */
    @Test
    void noRuleMatchesOtherPrograms() throws Exception {
        assertThat(expressions().stream().flatMap(expression -> Stream.of(expression.split(" or "))))
                .allSatisfy(alternative -> assertThat(alternative).contains("raftqueue_"));
    }

    /** Runs the failure scenarios in {@code alerts_test.yml} through promtool. */
    @Test
    void eachFailureFiresItsAlert() throws Exception {
        SystemCommand.run(Prerequisites.executable("promtool"), "test", "rules", "src/test/resources/alerts_test.yml");
    }

    @Test
    void everyMetricUsedByARuleIsExported() throws Exception {
        String expressions = String.join("\n", expressions());
        Set<String> referenced = findAll("\\b((?:raftqueue|process|jvm)_[a-z0-9_]+)", expressions);
        assertThat(referenced).hasSizeGreaterThan(10);
        referenced.remove("raftqueue_certificate_expiring"); // exported only by nodes with certificates
        try (RaftNode node = RaftNode.temporary();
                HttpAdapter http =
                        HttpAdapter.builder(node).address("localhost:0").start()) {
            node.queue("orders", PayloadCodec.string()).send("one");
            node.queue("events", PayloadCodec.string()).addSubscription(Subscription.of("orders"));
            String metrics = RawHttp.once(http.address(), "GET /metrics", null).text();
            assertThat(findAll("(?m)^([a-z0-9_]+)[{ ]", metrics))
                    .containsAll(referenced.stream()
                            .filter(name -> !LEADER_ONLY_METRICS.contains(name))
                            .filter(name ->
                                    !name.equals("raftqueue_http_responses_total")) // this is the first response
                            .toList());
            assertThat(findAll("(?m)^# TYPE ([a-z0-9_]+)", metrics))
                    .containsAll(referenced.stream()
                            .map(name -> name.replaceFirst("_bucket$", "")) // histogram suffix
                            .toList());
        }
    }
}
