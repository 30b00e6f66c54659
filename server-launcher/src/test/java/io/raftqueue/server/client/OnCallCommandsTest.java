package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.MessageStatus;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Settlement;
import io.raftqueue.Worker;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.simulation.Resources;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** The commands that answer an operator's questions, and the steps that they advise. */
class OnCallCommandsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @AutoClose
    private final Resources resources = new Resources();

    private final RaftNode node = resources.add(RaftNode.temporary());
    private final HttpAdapter http =
            resources.add(HttpAdapter.builder(node).address("localhost:0").start());
    private final RaftQueue<String> orders = node.queue("orders", PayloadCodec.string());

    @BeforeEach
    void awaitReady() throws InterruptedException {
        node.awaitReady(TIMEOUT);
    }

    private CommandRun queue(String line) {
        return CommandRun.queue(Map.of("RAFTQUEUE_SERVER", http.address()), line.split(" "));
    }

    private void work(String script) {
        CommandRun.against(http.address(), "work", "orders", "--until-empty", "--", "sh", "-c", script)
                .exitedWith(0);
    }

    private void deadLetter(String error) {
        orders.send("order");
        orders.leaseAsync(TIMEOUT).join().reject(error);
    }

    @Test
    void aListingThatIsCutSaysSo() {
        for (int i = 0; i < 3; i++) {
            deadLetter("failed");
        }
        orders.sendAll(Collections.nCopies(11, "a"));

        CommandRun dead = queue("dead orders --max=2 --json");
        assertThat(dead.lines()).hasSize(2);
        assertThat(dead.err()).contains("first 2 dead letters", "--from=3");
        assertThat(queue("peek orders --json").err()).contains("first 10 messages", "--from=14");
        assertThat(queue("dead orders --max=3").err()).isEmpty();
        assertThat(queue("search orders a --max=2").err()).contains("there may be more");
    }

    @Test
    void aMessageIsFoundByTextKeyAndId() {
        deadLetter("boom\n\tat a.B.c\u001b[2J");
        orders.send("order A-17", SendOptions.none().key("k"));

        assertThat(queue("search orders a-17 --json").out()).startsWith("{\"id\":\"2\"");
        assertThat(queue("search orders --key=k --json=false").lines().get(1)).matches("2 .* ready +k +- +order A-17");
        assertThat(queue("search orders --id=1 --json=false").out())
                .containsPattern("error +boom\\R +at a.B.c")
                .doesNotContain("\u001b");
        queue("search orders A-18").exitedWith(3);
        queue("search orders --id=3").exitedWith(3);
        queue("search orders").exitedWith(2);
    }

    @Test
    void textIsFoundAlthoughTheSenderEscapedIt() {
        // As Python and PHP encode JSON by default.
        orders.send("{\"name\":\"M\\u00dcller\",\"invoice\":\"2026\\/17\",\"path\":\"C:\\\\new\"}");

        for (String text : List.of("müller", "2026/17", "C:\\new", "M\\u00dcller")) {
            assertThat(queue("search orders " + text).code()).as(text).isZero();
        }
    }

    @Test
    void errorsAreCountedWhetherOrNotTheBackoffHasEnded() {
        orders.sendAll(List.of("first", "second"));
        failForAnHour("database 1 is down");
        failForAnHour("database 2 is down");
        queue("set orders paused=true").exitedWith(0);
        queue("release orders 1").exitedWith(0);

        assertThat(queue("errors orders --state=ready,delayed --json").out()).contains("\"count\":2");
        assertThat(queue("errors orders").err()).contains("--state=ready,delayed");
        assertThat(queue("errors orders --state=ready,").code()).isNotZero();
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void longStackTracesOfCommandsAreGroupedByTheirError() {
        orders.sendAll(List.of("customer 1", "customer 22", "customer 333", "stock 4"));
        String script = "m=$(cat); { echo \"no $m\"; i=0; while [ $i -lt 60 ]; do i=$((i+1));"
                + " echo \"    at some.Class.method($m)\"; done; } >&2; exit 100";
        work(script);

        assertThat(queue("errors orders --json").lines())
                .satisfiesExactly(
                        first -> assertThat(first).contains("\"pattern\":\"no customer #\",\"count\":3"),
                        second -> assertThat(second).contains("\"pattern\":\"no stock #\",\"count\":1"));
    }

    @Test
    void aWorkerStoresTheCausesOfItsException() {
        orders.configure(settings -> settings.maxDeliveries(1));
        orders.send("order");
        try (Worker unused = orders.subscribe(1, delivery -> {
            var root = new IOException("refused");
            var failure = new IllegalStateException("cannot ship", root);
            root.initCause(failure);
            throw failure;
        })) {
            await().until(() -> orders.deadLetters().size() == 1);
        }

        assertThat(orders.deadLetters().browse(1))
                .extracting(MessageStatus::error)
                .containsExactly(
                        "java.lang.IllegalStateException: cannot ship\nCaused by: java.io.IOException: refused");
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void theRootCauseInTheMiddleOfACommandsOutputIsKept() {
        orders.sendAll(List.of("refused", "malformed"));
        String script =
                "frames() { i=0; while [ $i -lt 90 ]; do i=$((i+1)); echo '    at some.Class.method()'; done; };"
                        + " { echo cannot ship; for n in $(seq 50); do frames; done; echo \"Caused by: $(cat)\"; frames; } >&2; exit 100";

        work(script);
        assertThat(queue("errors orders --json=false").out())
                .contains("cannot ship … Caused by: refused", "cannot ship … Caused by: malformed");
    }

    @Test
    void deadLettersAreRequeuedAndDeletedByErrorOrSelection() throws IOException {
        for (String error : List.of("no customer 1", "timeout", "no customer 22", "HTTP 404", "HTTP 500")) {
            deadLetter(error);
        }
        List<String> errors = queue("errors orders --json").lines();
        assertThat(errors).hasSize(4);
        JsonNode first = new ObjectMapper().readTree(errors.get(0));
        assertThat(first.path("count").asInt()).isEqualTo(2);
        String id = first.path("id").asText();

        assertThat(queue("errors orders --delete=" + id).code())
                .as("without --yes")
                .isEqualTo(2);
        assertThat(queue("errors orders --json --requeue=" + id).lines()).containsExactly("{\"requeued\":2}");
        queue("errors orders --yes --delete=" + id).exitedWith(3);
        assertThat(queue("dead orders --json --yes --delete=1,2,4").lines()).containsExactly("{\"deleted\":2}");
        assertThat(queue("dead orders --json --requeue=5").lines()).containsExactly("{\"requeued\":1}");
        assertThat(orders.size()).isEqualTo(3);
        queue("errors orders").exitedWith(3);
    }

    private String firstProblem() {
        return queue("status").err().lines().findFirst().orElse("");
    }

    private String awaitProblem(String start) {
        return await().until(this::firstProblem, line -> line.startsWith("! " + start));
    }

    /** Runs the commands that the line advises. */
    private void follow(String line, String command) {
        var advice = Pattern.compile("\"queue (" + command + " [^\"]*)\"").matcher(line);
        assertThat(advice.find()).as(line).isTrue();
        queue(advice.group(1) + (command.equals("remove") ? " --yes" : "")).exitedWith(0);
    }

    private void failForAnHour(String error) {
        String receipt = orders.leaseAsync(TIMEOUT).join().receipt();
        orders.settleAsync(List.of(receipt), Settlement.nack(Duration.ofHours(1), error))
                .join();
    }

    @Test
    void statusNamesTheBlockerOfAGroupAndItsAdviceWorks() {
        orders.send("first", SendOptions.none().group("anna"));
        orders.send("second", SendOptions.none().group("anna"));
        failForAnHour("no address\u001b[2J");

        String problem = awaitProblem("In orders: group anna waits for message 1: no address\\u001b[2J. ");
        assertThat(queue("status").out()).startsWith("cluster ");
        follow(problem, "release");
        failForAnHour("still no address");
        follow(problem, "remove");

        assertThat(orders.leaseAsync(TIMEOUT).join().payload()).isEqualTo("second");
        await().until(() -> firstProblem().isEmpty());
    }

    @Test
    void statusNamesTheErrorWhenEveryDeliveryFails() {
        for (String error : List.of("rare", "database 1 is down", "database 2 is down")) {
            orders.send("order");
            failForAnHour(error);
        }

        follow(awaitProblem("All deliveries of orders fail: database 1 is down. "), "set");

        assertThat(node.queueStats("orders").settings().paused()).isTrue();
    }

    @Test
    void statusDoesNotAdviseReleasingAReadyBlocker() {
        orders.send("first", SendOptions.none().group("anna"));
        orders.send("second", SendOptions.none().group("anna"));
        failForAnHour("no address");
        assertThat(orders.release(1)).isTrue();

        String problem = awaitProblem("In orders: group anna waits for message 1: no address. It is ready");

        assertThat(problem).contains("workers are running").doesNotContain("queue release");
        follow(problem, "remove");
        assertThat(orders.leaseAsync(TIMEOUT).join().payload()).isEqualTo("second");
    }

    @Test
    void statusAdvisesResumingAFailingQueueThatIsPaused() {
        for (int i = 0; i < 3; i++) {
            orders.send("order");
            failForAnHour("down");
        }
        orders.configure(settings -> settings.paused(true));

        follow(await().until(this::firstProblem, line -> line.contains("Then resume")), "set");

        assertThat(node.queueStats("orders").settings().paused()).isFalse();
    }

    @Test
    void statusLeadsFromDeadLettersToTheirErrors() {
        deadLetter("boom");
        follow(awaitProblem("1 dead letter in orders. "), "errors");
        assertThat(queue("errors orders --json").out()).contains("\"lastDiedAt\"");
    }
}
