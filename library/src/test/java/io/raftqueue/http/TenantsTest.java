package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.Delivery;
import io.raftqueue.Message;
import io.raftqueue.OverloadedException;
import io.raftqueue.QueueFullException;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.TenantStatus;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.command.PurgeTenant;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tenants on a real node: in Java, through the client, over HTTP and over SQS. */
class TenantsTest extends ServedNodeFixture {
    private static final Duration WAIT = Duration.ofMinutes(1);

    private final RaftQueue<String> local = node.queue(name, PayloadCodec.string());

    private static SendOptions of(String tenant) {
        return SendOptions.none().tenant(tenant);
    }

    private JsonNode sqs(String action, String fields) throws IOException {
        return json(
                "POST /",
                "{'QueueUrl':'http://localhost/000000000000/" + name + "'," + fields + "}",
                "X-Amz-Target: AmazonSQS." + action,
                "amz-sdk-invocation-id: repeated",
                "Content-Type: application/x-amz-json-1.0");
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("providers")
    void newcomerIsServedAheadOfAFlood(QueueProvider provider) throws InterruptedException {
        RaftQueue<String> queue = provider.queue(name, PayloadCodec.string());
        queue.sendAll(Collections.nCopies(100, "flood"), payload -> of("large"));
        Delivery<String> first = queue.lease();
        queue.send("hello", of("small"));

        assertThat(queue.tenants(9))
                .extracting(TenantStatus::name, TenantStatus::ready, TenantStatus::leased)
                .containsExactly(tuple("large", 99L, 1L), tuple("small", 1L, 0L));
        assertThat(first.message().tenant()).isEqualTo("large");
        assertThat(queue.peek())
                .extracting(Message::tenant)
                .as("a take ignores leases")
                .isEqualTo("large");
        assertThat(queue.lease().payload()).isEqualTo("hello");
        queue.send("again", of("small"));
        assertThat(queue.poll()).isEqualTo("flood");
        assertThat(queue.peek()).extracting(Message::tenant).isEqualTo("small");
        assertThat(queue.poll()).isEqualTo("again");
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("providers")
    void callerWaitsForATenantsLimitWithoutLogEntries(QueueProvider provider) throws Exception {
        RaftQueue<String> queue = provider.queue(name, PayloadCodec.string());
        queue.changeSettings(Map.of("tenantMaxLeased", "1"));
        queue.sendAll(List.of("a", "b"), payload -> of("t"));
        Delivery<String> first = queue.lease();
        assertThat(queue.lease(Duration.ofMillis(200))).isNull(); // meanwhile the status catches up with those calls
        long before = node.status().commitIndex();

        assertThat(queue.lease(Duration.ofMillis(200))).isNull();
        assertThat(node.status().commitIndex() - before).isLessThan(5);
        assertThat(queue.tenants(1).get(0).throttledBy()).isEqualTo("tenantMaxLeased");
        CompletableFuture<Delivery<String>> second = queue.leaseAsync(WAIT);
        first.ack();
        assertThat(second.get().payload()).isEqualTo("b");
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("providers")
    void waitingCallerIsWokenWhenATenantHasATokenAgain(QueueProvider provider) throws InterruptedException {
        RaftQueue<String> queue = provider.queue(name, PayloadCodec.string());
        queue.changeSettings(Map.of("tenantRateLimit", "4/s"));
        queue.sendAll(List.of("a", "b"), payload -> of("t"));

        assertThat(List.of(queue.poll(WAIT), queue.poll(WAIT))).containsExactly("a", "b");
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("providers")
    void fullTenantIsRefusedByName(QueueProvider provider) throws InterruptedException {
        RaftQueue<String> queue = provider.queue(name, PayloadCodec.string());
        queue.changeSettings(Map.of("tenantMaxMessages", "1"));
        queue.send("a", of("full"));
        Delivery<String> full = queue.lease();
        queue.send("b", of("other"));
        Delivery<String> other = queue.lease();

        Stream.<Runnable>of(
                        () -> queue.send("c", of("full")),
                        () -> provider.sendAtomically(sends -> sends.send(queue, "c", of("full"))),
                        () -> other.ack(sends -> sends.send(queue, "c", of("full"))))
                .forEach(send -> assertThatThrownBy(send::run)
                        .hasMessageContainingAll("tenant full of queue " + name, "tenantMaxMessages")
                        .isInstanceOfSatisfying(
                                QueueFullException.class,
                                e -> assertThat(e.tenant()).isEqualTo("full")));
        assertThat(queue.tenants(9)).extracting(TenantStatus::refusedBy).containsOnly("tenantMaxMessages");
        assertThat(full.ack(sends -> sends.send(queue, "c", of("full")))).hasSize(1);
    }

    @ParameterizedTest(autoCloseArguments = false)
    @MethodSource("providers")
    void purgeOfATenantTakesSeveralSteps(QueueProvider provider) {
        RaftQueue<String> queue = provider.queue(name, PayloadCodec.string());
        queue.sendAll(Collections.nCopies(2 * PurgeTenant.MAX_MESSAGES, "flood"), payload -> of("large"));
        queue.send("hello", of("small"));

        assertThat(queue.purgeTenant("large")).isEqualTo(2 * PurgeTenant.MAX_MESSAGES);
        assertThat(queue.tenants(9)).extracting(TenantStatus::name).containsExactly("small");
    }

    @Test
    void httpSendsListsSearchesAndPurges() throws IOException {
        json("POST " + path + "/messages?tenant=a%2Fb%20%C3%A4", "one");
        json(
                "POST " + path + "/messages:batch",
                "{'messages':[{'payload':1,'tenant':'...'},{'payload':2,'tenant':'...'}]}");

        JsonNode tenants = json("GET " + path + "/tenants", "").path("tenants");
        assertThat(tenants.findValuesAsText("name")).containsExactly("...", "a/b ä");
        assertThat(tenants.path(0).toString())
                .matches("\\{.name.:.....,.ready.:2,.leased.:0,.delayed.:0,.dead.:0,.oldestAge.:.\\d+ms.}");
        assertThat(json("GET " + path + "/messages:search?tenant=...", "").findValuesAsText("tenant"))
                .containsExactly("...", "...");
        assertThat(json("DELETE " + path + "/tenants/...", "").toString()).isEqualTo("{\"purged\":2}");
        assertThat(json("DELETE " + path + "/tenants/a%2Fb%20%C3%A4", "").toString())
                .isEqualTo("{\"purged\":1}");
        assertThat(request("GET /queues/missing/tenants", "").status()).isEqualTo(404);
        assertThat(request("DELETE /queues/missing/tenants/a", "").status()).isEqualTo(404);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "..", "line%0Abreak", "%00"})
    void invalidNameIsRefusedAndStoresNothing(String tenant) throws IOException {
        RawHttp.RawResponse response = request("POST " + path + "/messages?tenant=" + tenant, "x");

        assertThat(response.status()).isEqualTo(400);
        assertThat(response.text()).contains("the name of a tenant must");
        assertThat(local.size()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"tenantMaxLeased=100001", "tenantRateLimit=fast", "tenantMaxMessages=-1"})
    void invalidLimitIsRefusedByName(String setting) {
        String[] parts = setting.split("=", 2);

        assertThatThrownBy(() -> local.changeSettings(Map.of(parts[0], parts[1])))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith(parts[0]);
    }

    @Test
    void sqsGroupIsATenantOnlyWithFairReceives() throws IOException {
        local.changeSettings(Map.of("lease", "1h"));
        sqs("SendMessage", "'MessageBody':'a','MessageGroupId':'before'");
        local.changeSettings(Map.of("fairReceives", "true"));
        sqs("SendMessage", "'MessageBody':'b','MessageGroupId':'after'");
        local.send("forwarded", new SendOptions(null, local.peek().headers(), null, null, null));

        assertThat(local.tenants(9)).extracting(TenantStatus::name).containsExactly("after");
        JsonNode received = sqs(
                "ReceiveMessage", "'MaxNumberOfMessages':2,'AttributeNames':['All'],'MessageAttributeNames':['All']");
        assertThat(received.findValuesAsText("MessageGroupId")).containsExactly("before", "after");
        assertThat(received.findValues("MessageAttributes")).isEmpty();
    }

    @Test
    void aFullTenantFailsOnlyItsEntriesOfAnSqsBatchAndARetryStoresEachOnce() throws IOException {
        local.changeSettings(Map.of("fairReceives", "true", "tenantMaxMessages", "2"));
        local.sendAll(List.of("old", "old"), payload -> of("full"));
        String entries = "'Entries':[{'Id':'a1','MessageBody':'x','MessageGroupId':'a'},"
                + "{'Id':'full','MessageBody':'x','MessageGroupId':'full'},"
                + "{'Id':'b','MessageBody':'x','MessageGroupId':'b'},{'Id':'none','MessageBody':'x'},"
                + "{'Id':'a2','MessageBody':'y','MessageGroupId':'a'}]";

        JsonNode first = sqs("SendMessageBatch", entries);
        assertThat(first.path("Successful").findValuesAsText("Id")).containsExactly("a1", "b", "none", "a2");
        assertThat(first.path("Failed").findValuesAsText("Id")).containsExactly("full");
        assertThat(first.path("Failed").toString()).contains("OverLimit", "tenantMaxMessages");

        local.purgeTenant("full");
        assertThat(sqs("SendMessageBatch", entries).findValuesAsText("MessageId"))
                .hasSize(5)
                .doesNotHaveDuplicates()
                .containsAll(first.findValuesAsText("MessageId"));
        assertThat(local.size()).isEqualTo(5);
    }

    @Test
    void httpListsTheCountsAndLimitsOfTheLargestTenants() throws IOException, InterruptedException {
        local.changeSettings(Map.of("tenantMaxLeased", "1", "tenantMaxMessages", "6", "lease", "1h"));
        local.sendAll(List.of("a", "b", "c", "d"), payload -> of("large"));
        local.sendAll(List.of("e", "f"), payload -> of("large").delay(Duration.ofHours(1)));
        local.lease();
        local.send("g", of("small"));

        assertThat(json("GET " + path + "/tenants?limit=1", "").toString().replace('"', '\''))
                .startsWith("{'tenants':[{'name':'large','ready':3,'leased':1,'delayed':2,'dead':0,")
                .endsWith("'throttledBy':'tenantMaxLeased','refusedBy':'tenantMaxMessages'}]}");
        assertThat(request("GET " + path + "/tenants?limit=0", "").status()).isEqualTo(400);
        assertThat(request("GET " + path + "/tenants?limit=1001", "").status()).isEqualTo(400);
    }

    @Test
    void aPurgeWithASelectionOrAConditionIsRefusedInsteadOfPurgingAll() throws IOException {
        local.send("a", of("t"));
        String purge = "DELETE " + path + "/tenants/t";

        assertThat(List.of(
                        request(purge, "{'ids':[9]}"),
                        request(purge + "?state=dead", ""),
                        request(purge, "", "If-Match: \"1\"")))
                .allSatisfy(response -> assertThat(response.status()).isBetween(400, 499));
        assertThat(local.size()).isOne();
    }

    @Test
    @Tag("gate")
    void aTenantThatFillsTheHeapIsRefusedAndNamed(@TempDir Path directory) {
        try (RaftNode small = RaftNode.builder()
                .directory(directory)
                .standalone()
                .maxHeapBytes(16 << 20)
                .start()) {
            RaftQueue<String> queue = small.queue(name, PayloadCodec.string()).withTimeout(WAIT);
            assertThatThrownBy(() -> {
                        for (int batch = 0; batch < 1_000; batch++) {
                            queue.sendAll(
                                    Collections.nCopies(1_000, "m"),
                                    payload -> of("large").key(UUID.randomUUID().toString()));
                        }
                    })
                    .isInstanceOf(OverloadedException.class);
            queue.send("hello", of("small"));

            assertThat(queue.tenants(9))
                    .map(TenantStatus::name, TenantStatus::refusedBy)
                    .containsExactly(tuple("large", "heap"), tuple("small", null));
        }
    }
}
