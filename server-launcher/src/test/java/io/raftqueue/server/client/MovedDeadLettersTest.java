package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.Delivery;
import io.raftqueue.Message;
import io.raftqueue.NoLeaderException;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.Settlement;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The commands of a queue reach the dead letters that were moved to its dead-letter queue, and no others there. */
class MovedDeadLettersTest extends ProxiedNodeFixture {
    private static final Duration WAIT = Duration.ofSeconds(30);

    private final RaftQueue<String> parked = node.queue(name + "-parked", PayloadCodec.string());
    private final RaftQueue<String> other = node.queue(name + "-other", PayloadCodec.string());

    /** The dead-letter queue then has a1, foreign, b and a2. */
    @BeforeEach
    void failInTwoQueues() {
        parked.configure(settings -> settings);
        List.of(queue, other).forEach(source -> source.configure(settings -> settings.deadLetterQueue(parked.name())));
        fail(queue, "a1", "HTTP 503 from host1");
        fail(other, "foreign", "HTTP 503 from host1");
        fail(queue, "b", "no customer 7");
        fail(queue, "a2", "HTTP 503 from host2");
    }

    private void fail(RaftQueue<String> source, String payload, String error) {
        long before = parked.size();
        source.send(payload, SendOptions.none().key(payload));
        source.leaseAsync(WAIT).join().reject(error);
        await().pollDelay(Duration.ZERO).until(() -> parked.size() == before + 1);
    }

    private List<String> parked() {
        return stored(parked.name());
    }

    private String idOf(String payload) {
        return parked.browse(9).stream()
                .filter(message -> message.payload().equals(payload))
                .map(message -> Long.toString(message.id()))
                .findFirst()
                .orElseThrow();
    }

    private String mostFrequentError() throws IOException {
        return new ObjectMapper()
                .readTree(run("errors", name).lines().get(0))
                .path("id")
                .asText();
    }

    @Test
    void theyAreReportedGroupedListedAndSearched() {
        assertThat(run("status").err()).contains("4 dead letters in " + parked.name());
        assertThat(run("errors", name).lines())
                .satisfiesExactly(
                        first -> assertThat(first).contains("\"HTTP 503 from #\",\"count\":2", parked.name()),
                        second -> assertThat(second).contains("\"no customer #\",\"count\":1"));
        assertThat(run("errors", parked.name(), "--state=ready").out()).contains("\"count\":3");
        assertThat(run("list", "--json=false").out()).containsPattern(name + " .* up to 3 dead in " + parked.name());
        assertThat(run("dead", name, "--json=false").out())
                .contains("a1", "no customer 7", "a2")
                .doesNotContain("foreign");
        assertThat(run("dead", name, "--moved", "--from=" + idOf("foreign"), "--max=1")
                        .lines())
                .singleElement()
                .asString()
                .contains("\"id\":\"" + idOf("b") + "\"", "\"state\":\"dead\"", "\"error\":\"no customer 7\"");
        assertThat(run("search", name, "host1", "--json=false").out())
                .contains("a1")
                .doesNotContain("foreign");
        assertThat(run("search", name, "host1", "--moved").lines()).hasSize(1);
    }

    /** That is the id which its sender and its worker have logged. */
    @Test
    void oneIsFoundByItsIdInTheSource() {
        String text = name + " " + queue.send("c") + " ";
        queue.leaseAsync(WAIT).join().reject("no");
        await().until(() -> parked.size() == 5);

        assertThat(run("search", name, "--id=" + text.split(" ")[1])
                        .exitedWith(CommandFailure.NOT_FOUND)
                        .err())
                .contains("queue search " + name + " --moved '" + text + "'");
        assertThat(run("search", name, "--moved", text).lines())
                .singleElement()
                .asString()
                .contains("\"payload\":\"c\"");
    }

    /** Behind a load balancer, a command has one address, and any page may reach a node that has failed. */
    @Test
    void aScanContinuesAfterALostPage() {
        injectFaults(containing("cursor="), ProxiedNodeFixture::dropResponse);
        onEveryRequest(request -> forward(request.replace("/errors?state=", "/errors?scan=1&state=")));

        CommandRun run = run("errors", name);

        assertThat(run.out())
                .as(run.err())
                .contains("\"HTTP 503 from #\",\"count\":2", "\"no customer #\",\"count\":1");
    }

    @Test
    void aQueueIsNotReportedForTheDeadLettersOfAnother() {
        run("redrive", name).exitedWith(0);

        await().untilAsserted(() ->
                assertThat(run("status").err()).contains("the dead-letter queue of " + other.name() + "."));
    }

    /** A script would take the ids of the dead-letter queue for those of this queue. */
    @Test
    void scriptsGetThemOnlyOnRequest() {
        for (CommandRun run : List.of(run("dead", name), run("search", name, "a1"), run("requeue", name))) {
            assertThat(run.code()).isEqualTo(CommandFailure.NOT_FOUND);
            assertThat(run.out()).doesNotContain("a1");
            assertThat(run.err()).contains("--moved");
        }
        assertThat(parked()).hasSize(4);
    }

    @Test
    void oneErrorIsRequeuedInOrderAlthoughTheKeysAreKnown() throws IOException {
        assertThat(run("errors", name, "--requeue=" + mostFrequentError()).out())
                .contains("\"requeued\":2");

        assertThat(stored()).containsExactly("a1", "a2");
        assertThat(queue.browse(9)).extracting(Message::headers).containsOnly(Map.of());
        assertThat(parked()).containsExactly("foreign", "b");
    }

    @Test
    void aLostResponseRequeuesNothingTwice() {
        injectFaults(containing("redrives?"), ProxiedNodeFixture::dropResponse);

        assertThat(run("requeue", name, "--moved").out()).contains("\"requeued\":3");

        assertThat(queue.deadLetters().redrives()).hasSize(1);

        assertThat(stored()).containsExactly("a1", "b", "a2");
    }

    @Test
    void aRedriveOfTheDeadLetterQueueNamesItsSources() {
        assertThat(run("redrive", parked.name())
                        .exitedWith(CommandFailure.NOT_FOUND)
                        .err())
                .contains("\"queue redrive " + name + "\"", other.name());
        assertThat(parked()).hasSize(4);
    }

    @Test
    void aFullQueueLosesNothing() {
        queue.configure(settings -> settings.maxMessages(2));

        run("redrive", name, "--detach").exitedWith(0);
        await().untilAsserted(() ->
                assertThat(run("redrive", name, "--list", "--json=false").out()).contains("waiting", "is full"));
        assertThat(run("redrive", name, "--cancel=1").out()).contains("\"cancelled\"", "\"redriven\":2");

        assertThat(stored()).containsExactly("a1", "b");
        assertThat(parked()).containsExactly("foreign", "a2");
    }

    @Test
    void theyAreEditedRequeuedAndDeletedById() throws IOException {
        runWithStdin(List.of("x"), "edit", name, idOf("foreign"), "--moved").exitedWith(CommandFailure.NOT_FOUND);
        run("dead", name, "--moved", "--delete=" + idOf("foreign"), "--yes").exitedWith(CommandFailure.NOT_FOUND);

        runWithStdin(List.of("fixed"), "edit", name, idOf("b"), "--moved").exitedWith(0);
        run("requeue", name, idOf("a2"), "--moved").exitedWith(0);
        assertThat(run("errors", name, "--yes", "--delete=" + mostFrequentError())
                        .out())
                .contains("\"deleted\":1");

        assertThat(stored()).containsExactly("fixed\n", "a2");
        assertThat(parked()).containsExactly("foreign");
    }

    @Test
    void oneThatIsTooLargeForTheDeadLetterQueueDoesNotBlockTheNext() {
        parked.configure(settings -> settings.maxBytes(100));
        queue.send("x".repeat(200));
        queue.leaseAsync(WAIT).join().reject("no customer 8");

        fail(queue, "small", "no customer 9");

        assertThat(run("errors", name).out()).contains("\"no customer #\",\"count\":3");
        await().untilAsserted(() -> assertThat(run("status").err()).contains("larger than its maxBytes"));
    }

    @Test
    void moreThanFitIntoOneCommandAreRequeuedInOrder() {
        List<String> large =
                Stream.of("x", "y", "z").map(text -> text.repeat(100_000)).toList();
        for (String payload : large) {
            queue.send(payload);
            queue.leaseAsync(WAIT).join().reject("no customer 8");
        }
        await().until(() -> parked.size() == 7);

        assertThat(run("requeue", name, "--moved").out()).contains("\"requeued\":6");

        assertThat(stored())
                .startsWith("a1", "b", "a2")
                .endsWith(large.toArray(String[]::new))
                .hasSize(6);
    }

    @Test
    void oneErrorIsRedrivenToAnotherQueue() throws IOException {
        run("redrive", name, "--moved=false").exitedWith(CommandFailure.NOT_FOUND);
        assertThat(run("redrive", name, "--error=" + mostFrequentError(), "--to=" + other.name(), "--rate=100/s")
                        .out())
                .contains("\"completed\"", "\"rate\":100", "\"redriven\":2");

        assertThat(other.browse(9)).extracting(Message::payload).containsExactly("a1", "a2");
        assertThat(parked()).containsExactly("foreign", "b");
    }

    @Test
    void anImpossibleRedriveIsExplained() {
        Map.ofEntries(
                        Map.entry("--to=missing", "there is no queue missing"),
                        Map.entry("--to=" + parked.name(), "where the messages are"),
                        Map.entry("--error=HTTP 503", "queue errors"),
                        Map.entry("--rate=fast", "rate"),
                        Map.entry("--ids=1,x", "ids"),
                        Map.entry("--cancel=7", "no running or recent redrive 7"))
                .forEach((option, reason) -> {
                    CommandRun run = run("redrive", name, option);
                    assertThat(run.code()).isNotZero();
                    assertThat(run.err()).contains(reason);
                });
        run("redrive", name, "--list").exitedWith(CommandFailure.NOT_FOUND);
        run("redrive", "missing").exitedWith(CommandFailure.NOT_FOUND);
    }

    @Test
    void aFrequentErrorIsListedAfterThousandsOfUniqueOnes() {
        int unique = 2_100;
        queue.sendAll(Collections.nCopies(unique + 50, "m"));
        for (int failed = 0; failed < unique + 50; ) {
            for (Delivery<String> delivery : queue.leaseAsync(1_000, WAIT).join()) {
                String error = failed++ < unique ? "KeyError: " + (char) (0x4e00 + failed) : "refused";
                var unused = queue.settleAsync(List.of(delivery.receipt()), Settlement.reject(error));
            }
        }
        await().until(() -> parked.size() == 4 + unique + 50);

        CommandRun run = run("errors", name);

        assertThat(run.lines()).hasSize(1_000).first().asString().contains("\"refused\",\"count\":50");
        assertThat(run.err()).contains("1103 more messages");
    }

    @Test
    void manyErrorsThatDifferInQuotedTextAreOneGroup() throws IOException {
        for (char key = 'a'; key < 'a' + 20; key++) {
            queue.send("m");
            queue.leaseAsync(WAIT).join().reject("can't find '" + key + "'");
        }
        await().until(() -> parked.size() == 24);
        assertThat(run("errors", name).lines()).hasSize(22);

        fail(queue, "m", "can't find 'O'Neill'");

        assertThat(run("errors", name).lines())
                .hasSize(3)
                .first()
                .asString()
                .contains("\"can't find '***'\",\"count\":21");
        assertThat(run("search", name, "--moved", "--max=99", "--error=" + mostFrequentError())
                        .lines())
                .hasSize(21);
        assertThat(run("redrive", name, "--error=" + mostFrequentError()).out()).contains("\"redriven\":21");
    }

    @AfterEach
    void deleteOwnQueues() {
        List.of(queue, other, parked)
                .forEach(each -> node.deleteQueue(each.name()).join());
    }

    @Test
    void aRedriveThatNeedsAnUpgradeIsNotRetried() {
        injectFaults(
                containing("GET /queues/" + name + "/redrives"),
                request -> proxyResponse(200, "{\"supported\":false}"));
        injectFaults(containing("POST /queues/" + name + "/redrives"), request -> proxyResponse(503, "upgrade"));
        queue.send("a");

        run("redrive", name).exitedWith(1);

        assertThat(queue.deadLetters().redrives()).isEmpty();
    }

    @Test
    void browsingTheDeadLetterQueueHasTheTimeoutOfTheHandle() {
        String holder = "unreachable-" + UUID.randomUUID();
        node.configureQueue(holder, settings -> settings).join();
        queue.configure(settings -> settings.deadLetterQueue(holder));
        onEveryRequest(request -> request.contains(holder) ? "" : forward(request));

        try (var client = RaftQueueClient.builder()
                .to(address().toString())
                .timeout(Duration.ofHours(1))
                .open()) {
            RaftQueue<String> remote = client.queue(name, PayloadCodec.string());
            assertThat(remote.settings()).containsEntry("deadLetterQueue", holder);

            assertThatThrownBy(() -> remote.withTimeout(Duration.ofSeconds(1))
                            .deadLetters()
                            .browseMoved(1))
                    .isInstanceOf(NoLeaderException.class);
        }
    }
}
