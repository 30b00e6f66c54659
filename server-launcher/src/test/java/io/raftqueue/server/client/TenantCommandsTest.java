package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.TenantStatus;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tenants on the command line. */
@Tag("gate")
class TenantCommandsTest extends ProxiedNodeFixture {
    private static final SendOptions ACME = SendOptions.none().tenant("acme");

    /** SQS stores this header for a {@code MessageGroupId} that has no effect. */
    private static final EncodedMessage WITH_SQS_GROUP =
            new EncodedMessage(0, new byte[] {'s'}, "text/plain", Map.of(":tenant", "old"), Instant.EPOCH, null);

    private static List<String> cells(CommandRun run) {
        return run.lines().stream()
                .map(line -> line.strip().replaceAll(" {2,}", "|").replaceAll("\\|[<\\d.]+ ?m?s", "|age"))
                .toList();
    }

    private static List<String> tenants(RaftQueue<String> queue) {
        return queue.tenants(9).stream().map(TenantStatus::name).toList();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTenantIsSentShownFoundAndPurged(boolean plainRoutes) {
        usePlainRoutes(plainRoutes);
        String odd = "a/b ü&?%";
        run("set", name, "tenantMaxMessages=2");
        runWithStdin(List.of("1", "2"), "send", name, "--tenant=" + odd).exitedWith(0);
        run("send", name, "3", "--tenant=small");
        run("send", name, "4");

        assertThat(cells(run("tenants", name, "--json=false")))
                .containsExactly(
                        "TENANT|READY|LEASED|DELAYED|DEAD|OLDEST",
                        odd + "|2|0|0|0|age|refused by tenantMaxMessages",
                        "small|1|0|0|0|age");
        assertThat(run("tenants", name, "--max=1", "--json").lines())
                .singleElement()
                .asString()
                .contains("\"ready\":2");
        assertThat(cells(run("peek", name, "--from=3", "--json=false")))
                .containsExactly(
                        "ID|AGE|STATE|DELIVERIES|PRIORITY|NAME|TENANT|BODY",
                        "3|age|ready|-|-|-|small|3",
                        "4|age|ready|-|-|-|-|4");
        assertThat(run("peek", name, "--from=4", "--json=false").out()).doesNotContain("TENANT");
        assertThat(cells(run("search", name, "--tenant=small", "--json=false")))
                .containsExactly("ID|AGE|STATE|KEY|GROUP|TENANT|BODY", "3|age|ready|-|-|small|3");

        CommandRun unconfirmed = run("purge", name, "--tenant=" + odd);
        assertThat(unconfirmed.code()).isNotZero();
        assertThat(unconfirmed.err()).contains("2 messages of tenant " + odd, "--yes");
        assertThat(run("purge", name, "--tenant=" + odd, "--yes", "--json").lines())
                .containsExactly("{\"purged\":2}");
        run("purge", name, "--tenant=" + odd).exitedWith(3);
        assertThat(stored()).containsExactly("3", "4");

        assertThat(run("receive", name, "--max=2", "--json").out()).containsOnlyOnce("\"tenant\":\"small\"");
        run("tenants", name).exitedWith(3);
    }

    @Test
    void unusableArgumentsChangeNothing() {
        queue.send("a", ACME);
        for (String command : List.of(
                "send Q b --tenant=",
                "purge Q --yes --tenant=",
                "purge Q --yes --tenant=..",
                "purge Q --yes --tenant=acme --dead",
                "tenants Q --max=1001")) {
            CommandRun refused = run(command.replace("Q", name).split(" "));
            assertThat(refused.code()).as(command).isEqualTo(2);
            assertThat(refused.err().lines().findFirst().orElseThrow()).contains("tenant");
        }
        assertThat(stored()).containsExactly("a");
    }

    @Test
    void workUntilEmptyWaitsForATenantsRateLimitAndNamesTheTenant(@TempDir Path directory) throws IOException {
        run("set", name, "tenantRateLimit=1/2s");
        queue.sendAll(List.of("a", "b"), payload -> ACME);
        Path seen = directory.resolve("seen");

        run("work", name, "--until-empty", "--", "sh", "-c", "echo $MESSAGE_TENANT >> " + seen);

        assertThat(Files.readAllLines(seen)).containsExactly("acme", "acme");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMoveKeepsTenantsAndMakesNoneOfAnSqsGroup(boolean plainRoutes) {
        usePlainRoutes(plainRoutes);
        RaftQueue<String> target = node.queue(name + "-2", PayloadCodec.string());
        target.changeSettings(Map.of("fairReceives", "true"));
        queue.send("a", ACME);
        node.queue(name, PayloadCodec.raw()).send(WITH_SQS_GROUP);

        assertThat(run("move", name, target.name()).err()).isEmpty();

        assertThat(target.size()).isEqualTo(2);
        assertThat(tenants(target)).containsExactly("acme");
    }

    @Test
    void aMoveSaysThatATenantsLimitStoppedIt() {
        run("set", name, "tenantRateLimit=1/h");
        queue.sendAll(List.of("a", "b"), payload -> ACME);

        assertThat(run("move", name, name + "-2").err()).contains("more messages remain");
    }

    @Test
    void anImportKeepsTenantsBeyondTheirLimit(@TempDir Path directory) throws IOException, InterruptedException {
        Map<String, String> settings = Map.of(
                "tenantMaxLeased", "2", "tenantRateLimit", "5/s", "tenantMaxMessages", "1", "fairReceives", "true");
        try (RaftNode old = standalone(directory)) {
            RaftQueue<String> source = old.queue(name, PayloadCodec.string());
            source.sendAll(List.of("a", "b"), payload -> ACME);
            old.queue(name, PayloadCodec.raw()).send(WITH_SQS_GROUP);
            source.changeSettings(settings);
        }

        runWithStdin(ExportImportTest.export(directory), "import", "--settings").exitedWith(0);
        assertThat(queue.settings()).containsAllEntriesOf(settings);
        assertThat(queue.browse(9))
                .map(message -> message.payload() + " " + message.tenant())
                .containsExactly("a acme", "b acme", "s null");
        assertThat(tenants(queue)).containsExactly("acme");
    }
}
