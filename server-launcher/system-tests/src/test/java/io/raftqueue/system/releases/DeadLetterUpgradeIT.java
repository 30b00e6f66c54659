package io.raftqueue.system.releases;

import static io.raftqueue.system.harness.NodeProcess.assertStatus;
import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.server.client.CommandRun;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.ProcessFixture;
import io.raftqueue.system.harness.ReleasedJars;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.assertj.core.api.SoftAssertions;
import org.assertj.core.api.junit.jupiter.InjectSoftAssertions;
import org.assertj.core.api.junit.jupiter.SoftAssertionsExtension;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Follows a queue and its dead-letter queue through an upgrade from 0.3.0. The stages share a cluster to save time. */
@Tag("slow")
@ExtendWith(SoftAssertionsExtension.class)
class DeadLetterUpgradeIT extends ProcessFixture {
    private static final String RELEASE = "740f17c7";
    private static final int OLD = 0;
    private static final int NEW = 1;

    @InjectSoftAssertions
    private SoftAssertions softly;

    private final ProcessCluster cluster = new ProcessCluster(processes, 2, Launch.plain());

    @Test
    void deadLettersAreManagedBeforeDuringAndAfterTheUpgrade() throws Exception {
        cluster.startAllWith(ReleasedJars.of(RELEASE), OLD);
        // Id 2 names one dead letter in each queue: "b" stays, because "a" has filled the dead-letter queue.
        succeeds(OLD, "set dead maxMessages=2");
        succeeds(OLD, "send dead unrelated");
        succeeds(OLD, "set orders deadLetterQueue=dead");
        for (String body : List.of("a", "b")) {
            succeeds(OLD, "send orders " + body);
            rejectNext();
        }
        awaitReady("dead", 2);

        oldNodeLeavesMovedDeadLettersAlone();
        mixedClusterRequeuesOnlyInPlace();
        oldNodeImportsADeadLetterWithFullHeaders();

        cluster.stop(OLD);
        cluster.start(OLD);
        eventually()
                .until(() ->
                        cluster.node(NEW).get("/queues/orders/redrives").body().contains("\"supported\":true"));

        upgradedClusterRedrivesWhatTheReleaseMoved();
        releasedCommandsCopyMessagesWithNewHeaders();
    }

    private void oldNodeLeavesMovedDeadLettersAlone() throws Exception {
        for (String command : List.of(
                "redrive orders",
                "requeue orders 2 --moved",
                "dead orders --moved",
                "dead orders --delete=2 --moved --yes",
                "search orders a --moved")) {
            CommandRun refused = run(OLD, command);
            softly.assertThat(refused.code()).as(command).isEqualTo(1);
            softly.assertThat(refused.err()).as(command).contains("requires release 0.4.0");
        }
        NodeProcess edit = start("edit orders 2 --moved", Launch.plain(), List.of("edited"));
        softly.assertThat(edit.awaitExit()).as(edit::toString).isEqualTo(1);
        softly.assertThat(edit.err()).asString().contains("requires release 0.4.0");

        for (String command : List.of("dead orders", "errors orders")) {
            softly.assertThat(succeeds(OLD, command).err()).as(command).contains("left out", "queue peek dead");
        }
        softly.assertThat(run(OLD, "dead dead").err()).doesNotContain("left out");
    }

    private void mixedClusterRequeuesOnlyInPlace() throws Exception {
        assertThat(succeeds(NEW, "errors orders").out()).contains("\"count\":2");

        assertThat(run(NEW, "redrive orders").err()).contains("not applied", "upgrade the others");

        String error = cluster.node(OLD)
                .get("/queues/orders/errors")
                .json()
                .at("/errors/0/id")
                .asText();
        for (int node : List.of(OLD, NEW)) {
            CommandRun requeued = succeeds(node, "errors orders --requeue=" + error);
            assertThat(requeued.lines()).containsExactly("{\"requeued\":1}");
            softly.assertThat(requeued.err()).contains("left out");
            rejectNext();
        }
    }

    private void oldNodeImportsADeadLetterWithFullHeaders() throws Exception {
        String line = "{'queue':'full','state':'dead','id':'%d','payload':1,'error':'no customer','headers':{'h':'%s'}}"
                .replace('\'', '"');
        List<String> export = List.of(line.formatted(1, "x"), line.formatted(2, "x".repeat(65_510)));
        for (int run = 0; run < 2; run++) {
            NodeProcess imported = start("import", Launch.plain(), export);
            softly.assertThat(imported.awaitExit()).as(imported::toString).isZero();
        }
        softly.assertThat(run(OLD, "peek full.dead").lines())
                .map(message -> message.contains("no customer"))
                .containsExactly(true, true);
    }

    private void upgradedClusterRedrivesWhatTheReleaseMoved() {
        assertThat(succeeds(NEW, "errors orders").out()).contains("\"count\":2");
        assertThat(succeeds(NEW, "redrive orders").out()).contains("\"redriven\":2");
        assertThat(succeeds(NEW, "receive orders --body --max=9").lines()).containsExactlyInAnyOrder("a", "b");
        assertThat(succeeds(NEW, "receive dead --body --max=9").lines()).containsExactly("unrelated");
    }

    /** The message gets the trace of its request, and the salt of its ID when it moves from a new queue to an old one. */
    private void releasedCommandsCopyMessagesWithNewHeaders() throws Exception {
        succeeds(NEW, "delete orders --yes");
        succeeds(NEW, "set orders deadLetterQueue=dead");
        HttpRequest send = HttpRequest.newBuilder(URI.create("http://" + cluster.httpAddress(NEW)))
                .header("Content-Type", "application/x-amz-json-1.0")
                .header("X-Amz-Target", "AmazonSQS.SendMessage")
                .header("X-Amzn-Trace-Id", "Root=1")
                .POST(HttpRequest.BodyPublishers.ofString("{\"QueueUrl\":\"orders\",\"MessageBody\":\"c\"}"))
                .build();
        assertThat(HttpClient.newHttpClient()
                        .send(send, HttpResponse.BodyHandlers.ofString())
                        .body())
                .contains("MessageId");
        rejectNext();
        awaitReady("dead", 1);

        List<String> listed = succeeds(NEW, "peek dead").lines();
        for (String command : List.of("import --to=copies", "move dead copies")) {
            NodeProcess copy = start(command, Launch.plain().running(ReleasedJars.of(RELEASE)), listed);
            softly.assertThat(copy.awaitExit()).as(copy::toString).isZero();
        }
        softly.assertThat(run(NEW, "peek copies").lines())
                .hasSize(2)
                .allMatch(line -> line.contains("Root=1") && line.contains("idSalt"));
    }

    private void rejectNext() throws Exception {
        NodeProcess node = cluster.node(NEW);
        String receipt = node.post("/queues/orders/lease", "")
                .json()
                .at("/messages/0/receipt")
                .asText();
        assertStatus(204, node.post("/queues/orders/deliveries/" + receipt + "/reject?reason=broken", ""));
    }

    private void awaitReady(String queue, int messages) {
        eventually().until(() -> run(NEW, "peek " + queue).lines().size() == messages);
    }

    private NodeProcess start(String command, Launch launch, List<String> input) throws Exception {
        Path file = Files.write(processes.directory().resolve("input"), input);
        return processes.start(command + " --server=" + cluster.httpAddress(OLD), launch.withInput(file));
    }

    private CommandRun run(int node, String command) {
        return CommandRun.against(cluster.httpAddress(node), command.split(" "));
    }

    private CommandRun succeeds(int node, String command) {
        CommandRun result = run(node, command);
        assertThat(result.code()).as(result::toString).isZero();
        return result;
    }
}
