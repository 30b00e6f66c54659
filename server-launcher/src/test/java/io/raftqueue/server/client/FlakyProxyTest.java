package io.raftqueue.server.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.server.Main;
import io.raftqueue.server.client.messages.QueueClient;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.simulation.ChildJvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests commands whose only server is a proxy that drops, truncates or duplicates traffic. */
class FlakyProxyTest extends ProxiedNodeFixture {
    private static final Predicate<String> LEASING = applying(DeliveryCommand.Lease.class);

    private static Fault rejectWith(int status) {
        return request -> proxyResponse(status, "no");
    }

    private static String duplicate(String request) throws IOException {
        forward(request);
        return forward(request);
    }

    private void assertLinesStoredOnce(int count) {
        List<String> lines = IntStream.range(0, count).mapToObj(i -> "m" + i).toList();
        assertThat(runWithStdin(lines, "send", name).lines()).containsExactly("{\"sent\":" + count + "}");
        assertThat(stored(name)).isEqualTo(lines);
    }

    @Test
    void duplicatedBatchIsStoredOnce() {
        injectFaults(sending(), FlakyProxyTest::duplicate);

        assertLinesStoredOnce(40);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 40})
    void linesAreStoredOnceDespiteLostResponses(int count) {
        injectFaults(sending(), ProxiedNodeFixture::loseResponse, ProxiedNodeFixture::loseResponse);

        assertLinesStoredOnce(count);
    }

    /** The cluster would replay its rejection for a request with the same sequence number. */
    @Test
    void sendWaitsForCapacity() {
        queue.configure(settings -> settings.maxMessages(1));
        queue.send("in the way");
        injectFaults(sending(), ProxiedNodeFixture::loseResponse, request -> {
            queue.take();
            return forward(request);
        });

        assertLinesStoredOnce(1);
    }

    /** The cluster keeps a limited number of sessions, and would evict those of other clients. */
    @Test
    void sendKeepsSessionWhileWaitingForCapacity() {
        queue.configure(settings -> settings.maxMessages(1));
        queue.send("in the way");
        var sessions = new CopyOnWriteArrayList<UUID>();
        Fault record = request -> {
            sessions.add(apply(request).batch().node());
            if (sessions.size() == 3) {
                queue.take();
            }
            return forward(request);
        };
        injectFaults(sending(), record, record, record);

        assertLinesStoredOnce(1);
        assertThat(sessions).hasSize(3).containsOnly(sessions.get(0));
    }

    /** A user who is told that nothing was sent will resend. And "queue work" continues only after temporary failures. */
    @ParameterizedTest
    @ValueSource(ints = {0, 502, 503, 504})
    void possiblyStoredBatchIsUnknownAndTemporary(int status) throws InterruptedException {
        try (QueueClient client = connect(Duration.ofMinutes(1))) {
            injectFaults(sending(), status == 0 ? request -> "" : rejectWith(status), ProxiedNodeFixture::tooLarge);

            assertThatThrownBy(() -> client.send(name, List.of(outgoing("1"))))
                    .isInstanceOfSatisfying(CommandFailure.class, failure -> {
                        assertThat(failure.isOutcomeUnknown())
                                .as("outcome unknown")
                                .isTrue();
                        assertThat(failure.isTemporary()).as("temporary").isTrue();
                    });
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"--key=A", "--skip=0"})
    void linesWithLostResponseAreNotReportedAsUnsent(String option) {
        injectFaults(
                sending(),
                ProxiedNodeFixture::loseResponse,
                rejectWith(404),
                rejectWith(400),
                ProxiedNodeFixture::tooLarge);

        CommandRun sent = runWithStdin(List.of("a", "b"), "send", name, option);

        assertThat(stored(name)).containsExactly("a", "b");
        assertThat(sent.code()).isEqualTo(1);
        assertThat(sent.err())
                .startsWith("lines 1 to 2 may or may not be stored")
                .doesNotContain("nothing was sent");
    }

    @ParameterizedTest
    @ValueSource(strings = {"1", "{\"queue\":\"q\",\"state\":\"ready\",\"id\":\"1\",\"key\":\"k\",\"payload\":1}"})
    void importIsStoredOnceWithoutDeduplicationWindow(String line) {
        queue.configure(settings -> settings.deduplicationWindow(Duration.ZERO));
        injectFaults(sending(), ProxiedNodeFixture::loseResponse);

        runWithStdin(List.of(line), "import", "--to=" + name).exitedWith(0);
        assertThat(stored(name)).containsExactly("1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"no", "{\"type\":\"urn:raftqueue:not-applied:storage-full\"}"})
    void failedBatchKeepsSequenceNumber(String errorBody) {
        injectFaults(sending(), request -> {
            forward(request);
            return proxyResponse(507, errorBody);
        });

        runWithStdin(numbers(40), "import", "--to=" + name, "--again");

        assertThat(stored(name)).hasSize(40);
    }

    /** An import gives up after more than ten minutes, when the keys of everything that it stored have expired. */
    @Test
    void failedImportReportsRerunWindow() {
        injectFaults(sending(), ProxiedNodeFixture::forbid);

        assertThat(runWithStdin(List.of("1"), "import", "--to=" + name).err()).contains("10 minutes");
    }

    /** The proxy completes its response normally although the node's response broke off. */
    @ParameterizedTest
    @ValueSource(ints = {0, 9})
    void truncatedResponseIsRetried(int length) {
        injectFaults(sending(), request -> {
            String response = forward(request);
            int body = response.indexOf("\r\n\r\n") + 4;
            return proxyResponse(200, response.substring(body, body + length));
        });

        assertLinesStoredOnce(3);
    }

    @ParameterizedTest
    @ValueSource(ints = {408, 429, 500})
    void workSurvivesTransientProxyErrors(int status) {
        queue.send("a");
        injectFaults(LEASING, rejectWith(status));

        run("work", name, "--until-empty", "--", "true").exitedWith(0);
        assertThat(stored(name)).isEmpty();
    }

    @Test
    @Tag("gate")
    @DisabledOnOs(OS.WINDOWS)
    void failedExtensionIsRetried(@TempDir Path directory) {
        queue.send("a");
        Path extended = directory.resolve("extended");
        injectFaults(applying(DeliveryCommand.Extend.class), rejectWith(502), request -> {
            String response = forward(request);
            Files.createFile(extended);
            return response;
        });

        work(List.of("--lease=3s"), "until [ -e \"$0\" ]; do sleep 0.1; done", extended);

        assertThat(node.queueStats(name).acked()).isEqualTo(1);
    }

    @Test
    void moveKeepsOrderWhenLeaseResponseIsLost() {
        queue.sendAll(List.of("a", "b"));
        injectFaults(LEASING, request -> {
            String lost = loseResponse(request);
            queue.send("c");
            return lost;
        });

        CommandRun moved = run("move", name, name + "-to");

        assertThat(moved.lines()).containsExactly("{\"moved\":3}");
        assertThat(moved.err()).isEmpty();
        assertThat(stored(name + "-to")).containsExactly("a", "b", "c");
    }

    @Test
    void receiveGetsMessageOfLostResponse() {
        queue.send("a");
        injectFaults(LEASING, ProxiedNodeFixture::loseResponse);

        assertThat(run("receive", name, "--body").lines()).containsExactly("a");
    }

    /** A second purge would delete messages sent in the meantime. */
    @Test
    void purgeWithLostResponseIsAppliedOnce() {
        queue.send("a");
        injectFaults(applying(Command.Purge.class), request -> {
            String lost = loseResponse(request);
            queue.send("kept");
            return lost;
        });

        assertThat(run("purge", name, "--yes").lines()).containsExactly("{\"purged\":1}");
        assertThat(stored(name)).containsExactly("kept");
    }

    @Test
    void moveReportsUnknownOutcomeOfLastMessage() {
        queue.sendAll(List.of("a", "b"));
        injectFaults(
                applying(SendingCommand.AckAndSend.class),
                ProxiedNodeFixture::loseResponse,
                ProxiedNodeFixture::tooLarge);

        assertThat(run("move", name, name + "-to", "--max=1").err()).startsWith("0 or 1 messages were moved");
        assertThat(stored(name + "-to")).containsExactly("a");
    }

    @Test
    void moveReportsProgressWhenLeasingFails() {
        queue.sendAll(numbers(101));
        injectFaults(LEASING, ProxiedNodeFixture::forward, ProxiedNodeFixture::forbid);

        assertThat(run("move", name, name + "-to").err()).startsWith("100 messages were moved");
    }

    @Test
    void receiveWarnsOfRedeliveryWhenAckFails() {
        queue.send("a");
        injectFaults(applying(DeliveryCommand.Ack.class), ProxiedNodeFixture::forbid);

        assertThat(run("receive", name).err()).startsWith("the last printed messages may be redelivered");
    }

    @Test
    void proxySizeLimitIsNotReportedAsWrongAddress() {
        injectFaults(sending(), rejectWith(413));

        assertThat(run("send", name, "a").err())
                .contains("raise its request size limit")
                .doesNotContain("--server");
    }

    /** Users press Ctrl-C when the command hangs, which is exactly when a batch has an unknown outcome. */
    @Test
    @Tag("gate")
    void signalDoesNotHideUnknownOutcome() throws IOException {
        var command = new CompletableFuture<Process>();
        Fault signals = request -> {
            command.join().toHandle().destroy();
            return loseResponse(request);
        };
        injectFaults(sending(), signals, rejectWith(502), rejectWith(502), ProxiedNodeFixture::tooLarge);
        command.complete(
                ChildJvm.of(Main.class, "send", name, "--server=" + address()).start());
        try (var stdin = command.join().getOutputStream()) {
            stdin.write("a\n".getBytes(UTF_8));
        }

        assertThat(new String(command.join().getErrorStream().readAllBytes(), UTF_8))
                .containsOnlyOnce("lines 1 to 1 may or may not be stored")
                .doesNotContain("nothing was sent");
    }
}
