package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.MessageOutcome;
import io.raftqueue.Subscription;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.Threads;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Outcomes on the command line, also through a proxy that forwards only the plain routes. */
@Tag("gate")
class OutcomeCommandsTest extends ProxiedNodeFixture {
    private void keepOutcomes(boolean plainRoutes) {
        queue.changeSettings(Map.of("keepOutcomes", "1h"));
        usePlainRoutes(plainRoutes);
    }

    private CommandRun exiting(int code, String... arguments) {
        return run(arguments).exitedWith(code);
    }

    @Test
    void aSendPrintsItsResultDespiteAnOutage() throws InterruptedException {
        keepOutcomes(false);
        var polled = new CompletableFuture<Void>();
        injectFaults(containing("wait=20000ms"), request -> "", request -> proxyResponse(502, ""), request -> {
            polled.complete(null);
            return forward(request);
        });
        CompletableFuture<CommandRun> sending =
                CompletableFuture.supplyAsync(() -> exiting(0, "send", name, "--wait", "hello"), Threads::startDaemon);
        CompletableFuture.anyOf(polled, sending).join();
        var job = queue.lease();
        job.setResult(job.payload() + " é\r\n", PayloadCodec.string());
        job.ack();

        assertThat(sending.join().out()).isEqualTo("hello é\r\n");
        String id = Long.toString(job.id());
        assertThat(exiting(0, "outcome", name, "--wait", id, "--result").out()).isEqualTo("hello é\r\n");
        assertThat(exiting(0, "outcome", name, id, "--json=false").out())
                .isEqualTo("message " + id + " is done\nhello é\r\n");
        assertThat(exiting(0, "outcome", name, id, "--json").out()).contains("\"result\":\"hello é");
    }

    @Test
    void theExitCodeTellsTheState() throws InterruptedException {
        keepOutcomes(false);
        CommandRun pending = exiting(4, "send", name, "a", "--key=A", "--wait", "10ms");
        assertThat(pending.out()).isEmpty();
        assertThat(pending.err()).contains("is still ready");
        queue.lease().reject("no customer");
        assertThat(exiting(5, "send", name, "a", "--key=A", "--wait").err()).contains("is dead: no customer");
        assertThat(exiting(5, "send", name, "a", "--key=A", "--wait", "--json").out())
                .contains("\"state\":\"dead\"");
        queue.deadLetters().purge();
        exiting(7, "outcome", name, "--key=A");
        exiting(6, "send", name, "b", "--ttl=1ms", "--wait=1m");
        exiting(3, "outcome", name, "--key=B");
        exiting(3, "outcome", name + "-no", "1");
        exiting(2, "outcome", name);
        exiting(2, "send", name, "c", "--wait=soon");
        exiting(2, "send", name, "--wait");
    }

    @Test
    void nothingIsSentIfItsOutcomeCouldNotBeLookedUp() {
        assertThat(exiting(1, "send", name, "a", "--wait").err()).contains("nothing was sent", "keepOutcomes=1h");
        queue.changeSettings(Map.of("lease", "1m"));
        assertThat(exiting(1, "send", name, "a", "--wait").err()).contains("does not keep outcomes");
        keepOutcomes(false);
        queue.addSubscription(Subscription.of(name + "-next"));
        assertThat(exiting(1, "send", name, "a", "--wait").err()).contains("is a topic");
        assertThat(stored()).isEmpty();
        assertThat(node.queue(name + "-next", PayloadCodec.string()).size()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void whatIsOnlyPrintedOrMovedIsNotDone(boolean plainRoutes) {
        keepOutcomes(plainRoutes);
        List<Long> ids = queue.sendAll(List.of("printed", "moved", "published"));
        var target = node.queue(name + "-next", PayloadCodec.string());
        node.queue(name + "-topic", PayloadCodec.string()).addSubscription(Subscription.of(target.name()));

        exiting(0, "receive", name);
        exiting(0, "move", name, target.name(), "--max=1");
        exiting(0, "move", name, name + "-topic");

        assertThat(ids).map(id -> queue.outcome(id).state()).containsOnly(MessageOutcome.State.TAKEN);
        assertThat(ids).map(id -> queue.outcome(id).movedTo()).containsExactly(null, target.name(), null);
        assertThat(exiting(8, "outcome", name, ids.get(1).toString(), "--json=false")
                        .out())
                .contains("is now message " + target.browse(1).get(0).id() + " of queue " + target.name());
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void aResultThatAProxyRefusesDoesNotLeaveItsMessageDone() {
        queue.changeSettings(Map.of("keepOutcomes", "1h"));
        onEveryRequest(request -> request.startsWith("POST /client")
                ? proxyResponse(404, "")
                : request.contains("resultBase64") ? proxyResponse(400, "") : forward(request));
        long id = queue.send("job");

        CommandRun run = run("work", name, "--result", "--until-empty", "--", "cat");

        assertThat(queue.outcome(id).state()).as(run.err()).isEqualTo(MessageOutcome.State.DEAD);
        assertThat(queue.outcome(id).error()).contains("its result was refused", "400");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @DisabledOnOs(OS.WINDOWS)
    void workStoresTheOutputOnlyIfAsked(boolean plainRoutes) {
        keepOutcomes(plainRoutes);
        long unasked = queue.send("true; echo");
        exiting(0, "work", name, "--until-empty", "--", "sh");
        List<Long> ids = queue.sendAll(List.of(
                "echo '{\"n\": 1}'",
                "printf '\\377\\000'",
                "true",
                "head -c 1048577 /dev/zero",
                "head -c 17000000 /dev/zero",
                "echo a; exit 100"));

        exiting(0, "work", name, "--result", "--until-empty", "--parallel=3", "--", "sh");

        EncodedMessage json = queue.outcome(ids.get(0)).result(PayloadCodec.raw());
        assertThat(json.contentType()).isEqualTo("application/json");
        assertThat(json.payload()).asString().isEqualTo("{\"n\": 1}\n");
        assertThat(queue.outcome(ids.get(1)).result(PayloadCodec.raw()).payload())
                .containsExactly(-1, 0);
        for (long id : List.of(unasked, ids.get(2))) {
            assertThat(queue.outcome(id).state()).isEqualTo(MessageOutcome.State.DONE);
            assertThat(queue.outcome(id).result(PayloadCodec.raw())).isNull();
        }
        assertThat(ids.subList(3, 5))
                .allSatisfy(id -> assertThat(queue.outcome(id).error()).contains("output is too large"));
        assertThat(queue.deadLetters().size()).isEqualTo(3);
    }

    @Test
    void progressIsShownAndAJobIsCancelledByItsId() throws InterruptedException {
        keepOutcomes(false);
        queue.send("export");
        var job = queue.lease();
        job.progress(new TreeMap<>(Map.of("done", 3, "total", 9)));
        job.nack(Duration.ZERO, "no disk");

        assertThat(exiting(0, "peek", name, "--json=false").out()).contains("PROGRESS", "3 of 9");
        assertThat(exiting(0, "peek", name, "--json").out()).contains("\"progress\":{\"done\":3");
        assertThat(exiting(4, "outcome", name, "1", "--json").out()).contains("\"progress\":{\"done\":3");
        assertThat(exiting(4, "outcome", name, "1", "--json=false").out())
                .contains("is still ready, with progress {\"done\":3,\"total\":9}; its last error was no disk");
        exiting(2, "cancel", name);
        exiting(2, "cancel", name, "reminder", "--id=1");
        assertThat(exiting(0, "cancel", name, "--id=1", "--json").out()).contains("removed");
        assertThat(exiting(3, "cancel", name, "--id=1").err()).contains("already ended");
        exiting(3, "cancel", name + "-no", "--id=1");
        exiting(7, "outcome", name, "1");
    }

    @Test
    void aCancelledLeaseIsShownAndANumberIsTakenForAnId() throws InterruptedException {
        keepOutcomes(false);
        queue.send("export");
        var unused = queue.lease();

        assertThat(exiting(3, "cancel", name, "1").err()).contains("queue cancel " + name + " --id=1");
        assertThat(exiting(3, "cancel", name, "a1").err()).doesNotContain("--id");
        exiting(0, "cancel", name, "--id=1");

        assertThat(exiting(4, "outcome", name, "1", "--json=false").toString())
                .contains("is still leased, but was cancelled");
        assertThat(exiting(0, "peek", name, "--state=leased", "--json=false").out())
                .contains("cancelled");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @DisabledOnOs(OS.WINDOWS)
    void workTerminatesTheCommandOfACancelledMessage(boolean plainRoutes) {
        keepOutcomes(plainRoutes);
        queue.sendAll(List.of("sleep 1000", "true"));
        var working = CompletableFuture.supplyAsync(
                () -> exiting(0, "work", name, "--lease=3s", "--until-empty", "--", "sh"), Threads::startDaemon);
        await().until(() -> queue.outcome(1).state() == MessageOutcome.State.LEASED);

        exiting(0, "cancel", name, "--id=1");

        assertThat(working.join().err()).isEmpty();
        assertThat(queue.outcome(1).state()).isEqualTo(MessageOutcome.State.CANCELLED);
        assertThat(queue.outcome(2).state()).isEqualTo(MessageOutcome.State.DONE);
        assertThat(node.queueStats(name).failed()).isZero();
    }
}
