package io.raftqueue.internal.node;

import static io.raftqueue.internal.node.BalancerTestBase.decode;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Message;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NotAllowedException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.QueueFullException;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.StorageFullException;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.base.access.AccessFile;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.simulation.StubServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A proxy sends a request twice, and returns the rejection of the second copy. "Not applied" must still be true. */
class RepeatingProxyTest {
    private final SingleNodeFixture fixture = new SingleNodeFixture();
    private final StubServer proxy = StubServer.withRule(this::forward);
    private volatile boolean older;
    private String browseToken;
    private HttpAdapter http;
    private RaftQueueClient client;
    private RaftQueue<String> queue;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        Path file = Files.createFile(directory.resolve("access.txt"));
        String token = AccessFile.addToken(file, "shop", List.of("admin", "orders"));
        browseToken = AccessFile.addToken(file, "reader", List.of("browse"));
        http = HttpAdapter.builder(fixture.node)
                .address("localhost:0")
                .access(file)
                .start();
        client = RaftQueueClient.builder().to(proxy.address()).token(token).open();
        queue = client.queue("orders", PayloadCodec.string());
        queue.sendAll(List.of("a", "b"));
    }

    @AfterEach
    void close() throws IOException {
        proxy.rule = this::forward;
        client.close();
        proxy.close();
        http.close();
        fixture.close();
    }

    private byte[] forward(int connection, byte[] request) throws IOException {
        if (older && decode(request) instanceof ClientRequest.Resolve) {
            return StubServer.proxyResponse(400);
        }
        return StubServer.forward(http.address(), request);
    }

    /** An older cluster gets questions as commands for the same position, to which the rule does not apply. */
    private void onCommands(StubServer.Rule rule) {
        Set<List<Long>> seen = ConcurrentHashMap.newKeySet();
        proxy.rule = (connection, request) -> decode(request) instanceof ClientRequest.Apply apply
                        && (!older
                                || seen.add(
                                        List.of(apply.session(), apply.batch().serial(), (long) apply.firstPosition())))
                ? rule.respond(connection, request)
                : forward(connection, request);
    }

    private void onSecondCopy(StubServer.Rule rule) {
        onCommands((connection, request) -> {
            byte[] unused = forward(connection, request);
            return rule.respond(connection, request);
        });
    }

    private StubServer.Rule nodeRejects(RuntimeException rejection) {
        return (connection, request) -> {
            fixture.replica.rejection = rejection;
            byte[] response = forward(connection, request);
            fixture.replica.rejection = null;
            return response;
        };
    }

    private List<String> stored() {
        return fixture.queue().browse(10).stream().map(Message::payload).toList();
    }

    private void assertEveryKindOfCallGetsItsResult() throws InterruptedException {
        assertThat(queue.poll()).isEqualTo("a");
        assertThat(queue.send("c")).isEqualTo(3);
        var delivery = queue.lease();
        assertThat(delivery.payload()).isEqualTo("b");
        delivery.ack();
        queue.configure(settings -> settings.maxMessages(7));
        assertThat(queue.purge()).isEqualTo(1);
    }

    static List<RuntimeException> rejections() {
        return List.of(
                new OverloadedException("not applied"),
                new StorageFullException("not applied"),
                new NotAllowedException("not applied"),
                new MessageTooLargeException("not applied"));
    }

    @ParameterizedTest
    @MethodSource("rejections")
    void callsGetTheResultOfTheFirstCopyIfANodeRejectsTheSecond(RuntimeException rejection)
            throws InterruptedException {
        onSecondCopy(nodeRejects(rejection));

        assertEveryKindOfCallGetsItsResult();
    }

    @ParameterizedTest
    @ValueSource(ints = {401, 403, 413})
    void callsGetTheResultOfTheFirstCopyIfTheSecondGetsAFinalStatus(int status) throws InterruptedException {
        onSecondCopy((connection, request) -> StubServer.proxyResponse(status));

        assertEveryKindOfCallGetsItsResult();
    }

    @ParameterizedTest
    @ValueSource(ints = {302, 429})
    void statusThatLastsUntilTheDeadlineLeavesTheOutcomeUnknown(int status) {
        onSecondCopy((connection, request) -> StubServer.proxyResponse(status));

        assertThatThrownBy(queue.withTimeout(Duration.ofSeconds(1))::purge).isInstanceOf(OutcomeUnknownException.class);
    }

    @ParameterizedTest
    @MethodSource("rejections")
    void copyThatArrivesAfterTheReportedRejectionIsNotApplied(RuntimeException rejection) throws IOException {
        byte[][] delayed = new byte[1][];
        onCommands((connection, request) -> {
            delayed[0] = request;
            return nodeRejects(rejection).respond(connection, request);
        });

        assertThatThrownBy(queue::purge).isInstanceOf(rejection.getClass());
        byte[] unused = forward(0, delayed[0]);

        assertThat(stored()).containsExactly("a", "b");
    }

    @Test
    void revocationBetweenTheCopiesLeavesOnlyThatCallInDoubt() {
        onSecondCopy((connection, request) -> {
            proxy.rule = (later, any) -> StubServer.proxyResponse(401);
            return StubServer.proxyResponse(401);
        });

        assertThatThrownBy(() -> queue.send("c")).isInstanceOf(OutcomeUnknownException.class);
        assertThatThrownBy(() -> queue.send("never sent")).isInstanceOf(NotAllowedException.class);
        assertThatThrownBy(queue::purge).isInstanceOf(NotAllowedException.class);
        proxy.rule = this::forward;
        queue.send("d");

        assertThat(stored()).containsExactly("a", "b", "c", "d");
    }

    @Test
    void missingRoleIsStillReportedAsSuch() {
        RaftQueue<String> mails = client.queue("mails", PayloadCodec.string());

        assertThatThrownBy(() -> mails.send("a")).isInstanceOf(NotAllowedException.class);
        assertThatThrownBy(mails::purge).isInstanceOf(NotAllowedException.class);
    }

    @Test
    void putBackOutlastsRejectionsThatCannotBeVerified() {
        var taken = queue.pollAsync(1, Duration.ZERO).join();
        var rejected = new AtomicInteger();
        proxy.rule = (connection, request) -> {
            rejected.incrementAndGet();
            return StubServer.proxyResponse(401);
        };
        var returned = taken.putBack();
        await().until(() -> rejected.get() > 4);
        proxy.rule = this::forward;
        returned.join();

        assertThat(stored()).containsExactly("a", "b");
    }

    /** Release 0.3.0 does not know the request that asks for an outcome. */
    private void useOlderCluster() {
        fixture.replica.formatLevel(CommandCodec.LEVEL_7);
        assertThat(queue.size()).isEqualTo(2);
        older = true;
    }

    @ParameterizedTest
    @MethodSource("rejections")
    void olderClusterReturnsTheResultOfTheFirstCopy(RuntimeException rejection) throws InterruptedException {
        useOlderCluster();

        callsGetTheResultOfTheFirstCopyIfANodeRejectsTheSecond(rejection);
    }

    @ParameterizedTest
    @MethodSource("rejections")
    void olderClusterConfirmsARejection(RuntimeException rejection) throws IOException {
        useOlderCluster();

        copyThatArrivesAfterTheReportedRejectionIsNotApplied(rejection);
        assertThatThrownBy(() -> queue.send("c")).isInstanceOf(rejection.getClass());
    }

    @Test
    void olderClusterReportsMissingRolesAmongCallsThatSucceed() {
        useOlderCluster();
        missingRoleIsStillReportedAsSuch();
        RaftQueue<String> mails = client.queue("mails", PayloadCodec.string());

        var sends = IntStream.range(0, 30)
                .mapToObj(i -> (i % 3 == 0 ? queue : mails).sendAsync("m"))
                .toList();

        for (int i = 0; i < sends.size(); i++) {
            if (i % 3 == 0) {
                assertThat(sends.get(i).join()).isEqualTo(3 + i / 3);
            } else {
                assertThatThrownBy(sends.get(i)::join).hasCauseInstanceOf(NotAllowedException.class);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {CommandCodec.LEVEL_7, CommandCodec.LEVEL_8})
    void fullQueueAndFullDiskKeepTheirExceptions(int level) {
        fixture.replica.formatLevel(level);
        queue.configure(settings -> settings.maxMessages(2));
        assertThatThrownBy(() -> queue.send("c")).isInstanceOf(QueueFullException.class);

        fixture.replica.full(true);
        assertThatThrownBy(() -> queue.send("c")).isInstanceOf(StorageFullException.class);
    }

    @Test
    void takenMessageSurvivesAnOverloadThatAlsoRejectsTheQuestion() {
        StubServer.Rule overloaded = nodeRejects(new OverloadedException("not applied"));
        var later = new AtomicInteger();
        onSecondCopy((connection, request) -> {
            proxy.rule = (other, next) ->
                    later.incrementAndGet() <= 2 ? overloaded.respond(other, next) : forward(other, next);
            return overloaded.respond(connection, request);
        });

        assertThat(queue.poll()).isEqualTo("a");
    }

    @ParameterizedTest
    @ValueSource(ints = {401, 429})
    void waitingLeaseGetsTheMessageOfTheFirstCopy(int status) throws InterruptedException {
        queue.configure(settings -> settings.lease(Duration.ofHours(1)));
        queue.purge();
        proxy.rule = (connection, request) -> {
            if (!(decode(request) instanceof ClientRequest.AwaitDemand)) {
                return forward(connection, request);
            }
            proxy.rule = this::forward;
            fixture.queue().send("c");
            byte[] unused = forward(connection, request);
            return StubServer.proxyResponse(status);
        };

        assertThat(queue.lease(Duration.ofSeconds(20)).payload()).isEqualTo("c");
    }

    @Test
    void pollOfAnEmptyQueueNeedsTheRoleHoweverLateALongPollIsRejected() {
        queue.purge();
        proxy.rule = (connection, request) ->
                decode(request).waitMillis() > 0 ? StubServer.proxyResponse(502) : forward(connection, request);

        try (var reader =
                RaftQueueClient.builder().to(proxy.address()).token(browseToken).open()) {
            assertThatThrownBy(reader.queue("orders", PayloadCodec.string())::poll)
                    .isInstanceOf(NotAllowedException.class);
        }
        assertThat(queue.poll()).isNull();
    }
}
