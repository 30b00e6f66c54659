package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RateLimit;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.settings.QueueDefinition;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.RawQueues;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Priorities, names, times and the settings for job queues on the command line. */
@Tag("slow")
class JobCommandsTest extends ProxiedNodeFixture {
    @Test
    void aSendSaysWhenNothingWasStored() {
        assertThat(run("send", name, "a", "--name=n", "--json").out()).contains("{\"id\":\"1\",\"status\":\"stored\"}");
        assertThat(run("send", name, "b", "--name=n").err()).contains("replaced message 1");
        CommandRun kept = run("send", name, "c", "--name=n", "--keep-existing", "--json=false")
                .exitedWith(0);
        assertThat(kept.lines()).containsExactly("2");
        assertThat(kept.err()).contains("nothing was stored: message 2 has this name");

        CommandRun first = run("send", name, "d", "--key=k");
        CommandRun again = run("send", name, "d", "--key=k");
        assertThat(first.err()).isEmpty();
        assertThat(again.out()).isEqualTo(first.out());
        assertThat(again.err()).contains("nothing was stored: message 3 was already sent");
        runWithStdin(List.of("e"), "send", name, "--key=lines");
        assertThat(runWithStdin(List.of("e", "f"), "send", name, "--key=lines").err())
                .contains("1 of them were not stored");
        assertThat(stored()).containsExactly("b", "d", "e", "f");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNamedMessageIsFoundAndCancelled(boolean plainRoutes) {
        usePlainRoutes(plainRoutes);
        run("send", name, "old", "--name=a b&c");
        assertThat(run(
                                "send",
                                name,
                                "new",
                                "--name=a b&c",
                                "--priority=7",
                                "--at=" + Instant.now().plusSeconds(999))
                        .err())
                .contains("replaced message 1");

        CommandRun found = run("find", name, "a b&c", "--json");
        assertThat(found.out()).contains("\"priority\":7,\"name\":\"a b&c\"", "\"state\":\"delayed\"");
        assertThat(run("search", name, "--name=a b&c", "--json").out()).contains("\"payload\":\"new\"");
        assertThat(run("cancel", name, "a b&c", "--json=false").out()).contains("message 2 is cancelled");
        run("cancel", name, "a b&c").exitedWith(3);
        run("find", name, "a b&c").exitedWith(3);
    }

    @Test
    void impossibleOptionsAreUsageErrors() {
        for (String options : List.of(
                "--priority=10",
                "--name=",
                "--keep-existing",
                "--at=soon",
                "--priority=1 --group=g",
                "--at=2030-01-01T00:00:00Z --delay=1s")) {
            CommandRun refused = run(("send " + name + " a " + options).split(" ", -1));
            assertThat(refused.code()).as(options).isEqualTo(2);
            assertThat(refused.err().lines().findFirst().orElseThrow()).contains(options.replaceAll("^--|=.*", ""));
        }
        runWithStdin(List.of("a", "b"), "send", name, "--name=n").exitedWith(2);
        assertThat(node.queueStats(name)).isNull();
    }

    @Test
    void settingsAreShownUntilUnset() {
        String defaults = run("set", name + "-dead", "paused=false").out();
        assertThat(run(
                                "set",
                                name,
                                "rateLimit=10/s",
                                "maxLeased=3",
                                "deadLetterQueue=" + name + "-dead",
                                "maxMessageBytes=9",
                                "--json")
                        .out())
                .contains("\"rateLimit\":\"10/s\",\"maxLeased\":3,\"deadLetterQueue\":\"" + name
                        + "-dead\",\"maxMessageBytes\":9");
        run("set", name, "rateLimit=fast").exitedWith(2);
        CommandRun unset = run("set", name, "rateLimit=", "maxLeased=", "deadLetterQueue=", "maxMessageBytes=0");
        assertThat(unset.out()).as(unset.err()).isEqualTo(defaults);
    }

    private static EncodedMessage message(String payload, Map<String, String> headers) {
        return new EncodedMessage(
                0, payload.getBytes(StandardCharsets.UTF_8), "text/plain", headers, Instant.EPOCH, null);
    }

    private static List<String> describe(String queue) {
        return node.queue(queue, PayloadCodec.string()).browse(99).stream()
                .map(message -> message.payload() + " " + new TreeMap<>(message.headers()))
                .toList();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMoveKeepsReservedHeadersAndReplacesNothing(boolean plainRoutes) {
        usePlainRoutes(plainRoutes);
        var target = node.queue(name + "-2", PayloadCodec.string());
        target.send("there", SendOptions.none().name("taken"));
        node.queue(name, PayloadCodec.raw())
                .send(
                        message("a", Map.of(":error", "e", "h", "1")),
                        SendOptions.none().name("free").priority(2));
        queue.send("b", SendOptions.none().name("taken").priority(2));

        assertThat(run("move", name, target.name()).err()).isEmpty();

        assertThat(describe(target.name()))
                .containsExactlyInAnyOrder(
                        "there {:name=taken}", "a {:error=e, :name=free, :priority=2, h=1}", "b {:priority=2}");
        assertThat(target.cancel("free").cancelled()).isTrue();
    }

    @Test
    void aMoveKeepsTheOrderOfInterleavedGroups() {
        List<String> payloads = List.of("a1", "a2", "b1", "c1", "b2", "a3", "d1", "d2");
        queue.sendAll(payloads, payload -> SendOptions.none().group(payload.substring(0, 1)));

        assertThat(run("move", name, name + "-2").err()).isEmpty();

        assertThat(stored(name + "-2")).isEqualTo(payloads);
    }

    @Test
    void workUntilEmptyWaitsForTheRateLimit() {
        run("set", name, "rateLimit=1/2s");
        queue.sendAll(List.of("a", "b"));

        run("work", name, "--until-empty", "--", "true").exitedWith(0);

        assertThat(stored()).isEmpty();
    }

    @Test
    void aMoveSaysThatARateLimitStoppedIt() {
        run("set", name, "rateLimit=1/h");
        queue.sendAll(List.of("a", "b"));

        assertThat(run("move", name, name + "-2").err()).contains("more messages remain");
    }

    @Test
    void exportAndImportLoseNothing(@TempDir Path directory) throws IOException, InterruptedException {
        var reserved = Map.of(
                ":types", "t", ":tenant", "n", ":dedup", "d", ":trace", "r", ":origin", "q 1 2 q", ":error", "e");
        var named = SendOptions.none().name("n");
        String fifo = name + ".fifo";
        Map<String, QueueDefinition> definitions = new TreeMap<>();
        String idSalt;
        try (RaftNode old = standalone(directory)) {
            RaftQueue<String> source = old.queue(name, PayloadCodec.string());
            for (String payload : List.of("dead", "also dead")) {
                source.send(payload, named);
                source.leaseAsync(Duration.ofSeconds(30)).join().reject("no");
            }
            source.send("leased", named);
            var unused = source.leaseAsync(Duration.ofSeconds(30)).join();
            old.queue(name, PayloadCodec.raw()).send(message("waiting", reserved), named.priority(5));

            // The target sorts after its source, and so follows it in the export.
            RawQueues raw = Objects.requireNonNull(InternalNode.of(old).rawQueues());
            raw.create(fifo + "-dead", new RawQueues.Change(Map.of(Setting.FIFO, 1L), null, Map.of(), Set.of()))
                    .join();
            raw.create(
                            fifo,
                            new RawQueues.Change(
                                    Map.of(Setting.FIFO, 1L), fifo + "-dead", Map.of("tag:a", "\"ä"), Set.of()))
                    .join();
            old.configureQueue(
                            name,
                            settings -> settings.rateLimit(RateLimit.perSecond(5))
                                    .maxLeased(2)
                                    .maxMessageBytes(1))
                    .join();
            raw.readBarrier().join();
            idSalt = raw.stats(name).metadata().idSaltText();
            raw.allStats().forEach(stats -> definitions.put(stats.name(), QueueDefinition.of(stats)));
        }

        runWithStdin(ExportImportTest.export(directory), "import", "--settings").exitedWith(0);
        var headers = new TreeMap<>(reserved);
        headers.putAll(Map.of(":name", "n", ":priority", "5", "aws.sqs.idSalt", idSalt));
        assertThat(describe(name)).containsExactlyInAnyOrder("leased {}", "waiting " + headers);
        assertThat(describe(name + ".dead")).hasSize(2);
        assertThat(queue.leaseAsync(Duration.ofSeconds(30)).join().payload()).isEqualTo("waiting");
        RawQueues raw = Objects.requireNonNull(InternalNode.of(node).rawQueues());
        definitions.forEach((queueName, definition) ->
                assertThat(QueueDefinition.of(raw.stats(queueName))).isEqualTo(definition));
    }

    @Test
    void linesWithOneNameAreAllImportedOnce() {
        String line = "{\"queue\":\"" + name + "\",\"state\":\"ready\",\"name\":\"n\",\"id\":";
        List<String> lines = List.of(line + "\"1\",\"payload\":1}", line + "\"2\",\"payload\":2}");

        for (int run = 0; run < 2; run++) {
            assertThat(runWithStdin(lines, "import").err()).contains("1 messages were imported without their names");
            assertThat(describe(name)).containsExactly("1 {:name=n}", "2 {}");
        }
    }

    @Test
    void anImportCreatesADeadLetterQueueThatWasNotExported() {
        String line = "{\"queue\":\"" + name + "\",\"queueSettings\":{\"fifo\":true,\"deadLetterQueue\":\"" + name
                + "-dead\"}}";

        assertThat(runWithStdin(List.of(line), "import", "--settings").err()).isEmpty();
        assertThat(run("set", name + "-dead", "--json").out()).contains("\"fifo\":true");
    }
}
