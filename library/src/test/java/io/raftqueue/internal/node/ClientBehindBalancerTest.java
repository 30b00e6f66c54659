package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.Message;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NotAllowedException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.StorageFullException;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.simulation.FaultProxy;
import io.raftqueue.simulation.StubServer;
import io.raftqueue.simulation.Threads;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a client whose only address is a proxy that generates responses, drops them, or chooses the node. */
@ParameterizedClass
@EnumSource(WritePath.class)
class ClientBehindBalancerTest extends BalancerTestBase {
    private static final Duration SHORT_TIMEOUT = Duration.ofMillis(300);

    private final BackoffSkippingClock clock = new BackoffSkippingClock();
    private final AtomicInteger requests = new AtomicInteger();
    private final WritePath path;
    private final RaftQueueClient client;
    private final RaftQueue<String> queue;

    ClientBehindBalancerTest(WritePath path) {
        this.path = path;
        client = path.connect(clock, balancer.address());
        queue = client.queue("orders", PayloadCodec.string());
    }

    /** The rules of these tests are meant for the requests of their calls, not for the one that opens the session. */
    @BeforeEach
    void openSession() {
        path.prepare(client);
    }

    @AfterEach
    void close() {
        clock.close(client);
    }

    private List<String> stored() {
        return fixture.queue().browse(1_000).stream().map(Message::payload).toList();
    }

    private void timeOut(CompletableFuture<?> call, Duration timeout) {
        clock.advance(timeout.plusMillis(20)); // deadlines are checked at this interval
        await().until(call::isDone);
    }

    /** Envoy responds like this when its connection to the node closes before the response. */
    @Test
    void proxy503IsOutcomeUnknown() {
        balancer.rule = (connection, request) -> {
            byte[] unused = forward(connection, request);
            return StubServer.proxyResponse(503);
        };
        CompletableFuture<Long> first = queue.withTimeout(Duration.ofSeconds(1)).sendAsync("a");
        await().until(first::isDone);
        balancer.rule = this::forward;
        queue.send("b");

        assertThat(stored()).containsExactly("a", "b");
        assertThatThrownBy(first::join).hasCauseInstanceOf(OutcomeUnknownException.class);
    }

    /** A load balancer retried the request on a second, leaderless node after the first node had applied it. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void falseRejectionLosesNoLaterMessage(boolean firstCallerLeaves) {
        var first = new CompletableFuture<CompletableFuture<Long>>();
        try (var cutOff = new SingleNodeFixture()) {
            HttpAdapter cutOffHttp = cutOff.serve();
            cutOff.replica.leaderless(true);
            balancer.rule = (connection, request) -> {
                byte[] unused = forward(connection, request);
                balancer.rule = this::forward;
                if (firstCallerLeaves) {
                    timeOut(first.join(), Duration.ofSeconds(1));
                }
                return StubServer.forward(cutOffHttp.address(), request);
            };
            first.complete((firstCallerLeaves ? queue.withTimeout(Duration.ofSeconds(1)) : queue).sendAsync("a"));
            await().until(() -> !stored().isEmpty());
            queue.send("b");
        }
        assertThat(stored()).containsExactly("a", "b");
    }

    /** The proxy repeats the request, and by then the node has lost its leader. */
    @Test
    void rejectionOfARepeatedRequestIsNotReportedAsNotApplied() {
        balancer.rule = (connection, request) -> {
            byte[] unused = forward(connection, request);
            // Only once, or a retry that is still in this rule would undo the recovery below.
            if (requests.incrementAndGet() == 1) {
                fixture.replica.leaderless(true);
            }
            return forward(connection, request);
        };
        RaftQueue<String> impatient = queue.withTimeout(Duration.ofSeconds(2));

        assertThatThrownBy(() -> impatient.send("a")).isInstanceOf(OutcomeUnknownException.class);
        assertThatThrownBy(() -> impatient.send("never sent")).isInstanceOf(NoLeaderException.class);
        balancer.rule = this::forward;
        fixture.replica.leaderless(false);
        queue.send("b");
        assertThat(stored()).containsExactly("a", "b");
    }

    /** Forwards each write twice. The node has space only for the first copy, whatever other requests pass meanwhile. */
    private byte[] repeatToFullNode(int connection, byte[] request) throws IOException {
        if (!contains(request, APPLY)) {
            return forward(connection, request);
        }
        synchronized (this) {
            fixture.replica.full(false);
            byte[] unused = forward(connection, request);
            fixture.replica.full(true);
            return forward(connection, request);
        }
    }

    @Test
    void pollFollowsAPendingSendOfItsThread() {
        assertThat(queue.poll()).isNull();
        var released = new CompletableFuture<Void>();
        balancer.rule = (connection, request) -> {
            if (contains(request, APPLY)) {
                released.join();
            }
            return forward(connection, request);
        };
        queue.sendAsync("a");
        var taken = queue.pollAsync(1, Duration.ZERO);
        // By then, a read that the poll began would have found the queue empty too.
        long size = queue.size();
        released.complete(null);

        assertThat(size).isZero();
        assertThat(taken.join().messages()).map(Message::payload).containsExactly("a");
    }

    @Test
    void eachCallOfARepeatedRequestGetsItsOwnResult() {
        var allWait = new CompletableFuture<Void>();
        balancer.rule = (connection, request) -> {
            allWait.join();
            return repeatToFullNode(connection, request);
        };
        CompletableFuture<Long> plain = queue.sendAsync("a");
        CompletableFuture<List<Long>> batch = queue.sendAllAsync(List.of("b", "c"));
        CompletableFuture<Long> keyed = queue.sendAsync("d", SendOptions.none().key("k"));
        var taken = queue.pollAsync(1, Duration.ZERO);
        CompletableFuture<Long> duplicate =
                queue.sendAsync("d", SendOptions.none().key("k"));
        allWait.complete(null);

        assertThat(List.of(plain.join(), keyed.join(), duplicate.join())).containsExactly(1L, 4L, 4L);
        assertThat(batch.join()).containsExactly(2L, 3L);
        assertThat(taken.join().messages()).map(Message::payload).containsExactly("a");
        assertThat(stored()).containsExactly("b", "c", "d");
    }

    @Test
    void ackWithSendsThatAFullNodeRejectsOnlyTheSecondTimeSucceeds() throws InterruptedException {
        RaftQueue<String> mails = client.queue("mails", PayloadCodec.string());
        queue.send("a");
        Delivery<String> delivery = queue.lease();
        fixture.replica.full(true);
        assertThatThrownBy(() -> delivery.ack(sends -> sends.send(mails, "shipped")))
                .isInstanceOf(StorageFullException.class);
        balancer.rule = this::repeatToFullNode;

        assertThat(delivery.ack(sends -> sends.send(mails, "shipped"))).containsExactly(1L);
    }

    /** The node that gets the second copy has not seen the previous request, and the client's retry is rejected. */
    @Test
    void repeatedPipelinedRequestIsNotReportedAsNotApplied() {
        var firstApplied = new CompletableFuture<Void>();
        var secondRepeated = new CompletableFuture<Void>();
        try (var other = new SingleNodeFixture();
                FaultProxy link = new FaultProxy(balancer.address()).delay(Duration.ofMillis(20));
                RaftQueueClient distant = path.connect(Clock.SYSTEM, link.address())) {
            HttpAdapter otherHttp = other.serve();
            balancer.rule = (connection, request) -> {
                String text = new String(request, StandardCharsets.ISO_8859_1);
                byte[] response = forward(connection, request);
                if (text.contains("the first")) {
                    firstApplied.complete(null);
                    secondRepeated.join();
                } else if (text.contains("the second")) {
                    int attempt = requests.incrementAndGet();
                    if (attempt == 1) {
                        response = StubServer.forward(otherHttp.address(), request);
                        secondRepeated.complete(null);
                    } else if (attempt == 2) {
                        response = StubServer.proxyResponse(401);
                    }
                }
                return response;
            };
            RaftQueue<String> orders = distant.queue("orders", PayloadCodec.string());
            var unused = orders.sendAsync("the first");
            firstApplied.join();

            assertThat(orders.send("the second")).isEqualTo(2);
        }
        assertThat(stored()).containsExactly("the first", "the second");
    }

    @Test
    void rejectedSendToANewQueueKeepsItsReason() {
        fixture.replica.full(true);

        assertThatThrownBy(() -> queue.send("a")).isInstanceOf(StorageFullException.class);
    }

    @Test
    void rejectionThatCannotBeConfirmedIsOutcomeUnknown() {
        fixture.replica.full(true);
        balancer.rule = (connection, request) -> {
            byte[] response = forward(connection, request);
            if (contains(request, "the payload")) {
                fixture.replica.leaderless(true);
            }
            return response;
        };

        assertThatThrownBy(() -> queue.send("the payload"))
                .isInstanceOf(OutcomeUnknownException.class)
                .hasMessageContaining("no room");
    }

    @Test
    void rejectionOnADirectConnectionIsNotApplied() {
        try (RaftQueueClient direct = path.connect(clock, http.address())) {
            RaftQueue<String> orders = direct.queue("orders", PayloadCodec.string());
            path.prepare(direct);
            fixture.replica.leaderless(true);

            CompletableFuture<Long> refused =
                    orders.withTimeout(Duration.ofSeconds(2)).sendAsync("b");

            assertThatThrownBy(refused::join).hasCauseInstanceOf(NoLeaderException.class);
        }
    }

    /**
     * After two calls are falsely rejected, the second caller times out. A new call arrives when the first is rejected
     * again.
     */
    @Test
    void abandonedPositionIsNotReused() {
        var second = new CompletableFuture<CompletableFuture<Long>>();
        var third = new CompletableFuture<CompletableFuture<Long>>();
        var started = new CompletableFuture<Void>();
        balancer.rule = (connection, request) -> {
            switch (requests.incrementAndGet()) {
                case 1 -> {
                    started.complete(null);
                    var unused = second.join(); // so that both go into the next request
                    return forward(connection, request);
                }
                case 2 -> {
                    byte[] unused = forward(connection, request);
                    timeOut(second.join(), Duration.ofMillis(600));
                }
                case 3 -> third.complete(queue.sendAsync("c"));
                default -> {
                    return forward(connection, request);
                }
            }
            return StubServer.proxyResponse(429);
        };
        var unused = queue.sendAsync("before");
        started.join();
        var unusedToo = queue.sendAsync("a");
        second.complete(queue.withTimeout(Duration.ofMillis(600)).sendAsync("b"));
        third.join().join();

        assertThat(stored()).contains("c");
    }

    /** The cluster creates a session on its first request, and rejects a session that starts with the second. */
    @Test
    void secondRequestIsRetriedAfterFirstWasRejected() {
        try (RaftQueueClient fresh = path.connect(clock, balancer.address())) {
            RaftQueue<String> orders = fresh.queue("orders", PayloadCodec.string());
            balancer.rule = (connection, request) -> StubServer.proxyResponse(401);
            assertThatThrownBy(() -> orders.send("refused")).isInstanceOf(NotAllowedException.class);
            balancer.rule = (connection, request) -> {
                byte[] response = forward(connection, request);
                return requests.incrementAndGet() == 1 ? StubServer.proxyResponse(502) : response;
            };
            orders.send("a");
        }

        assertThat(stored()).containsExactly("a");
    }

    private void limitRequestsTo(int bytes, StubServer.Rule others) {
        balancer.rule = (connection, request) ->
                request.length > bytes ? StubServer.proxyResponse(413) : others.respond(connection, request);
    }

    @Test
    void undeliverableRetryDoesNotBlockOtherRequests() {
        balancer.rule = (connection, request) -> {
            limitRequestsTo(900, this::forward);
            return StubServer.proxyResponse(502);
        };
        CompletableFuture<Long> large = queue.sendAsync("l".repeat(1_000));
        await().until(large::isDone);
        queue.send("small");

        assertThat(stored()).containsExactly("small");
        assertThatThrownBy(large::join).hasCauseInstanceOf(OutcomeUnknownException.class);
    }

    @Test
    void oversizedRequestIsSplit() {
        var allWait = new CompletableFuture<Void>();
        limitRequestsTo(900, (connection, request) -> {
            allWait.join();
            return forward(connection, request);
        });
        List<String> small =
                IntStream.range(0, 40).mapToObj(i -> "m".repeat(100) + i).toList();
        var before = small.subList(0, 20).stream().map(queue::sendAsync).toList();
        CompletableFuture<Long> large = queue.sendAsync("l".repeat(1_000));
        var after = small.subList(20, 40).stream().map(queue::sendAsync).toList();
        allWait.complete(null);
        before.forEach(CompletableFuture::join);
        after.forEach(CompletableFuture::join);

        assertThat(stored()).isEqualTo(small);
        assertThatThrownBy(large::join).hasCauseInstanceOf(MessageTooLargeException.class);
    }

    /** A Kubernetes service picks a node per connection, and keeps connections open when that node becomes unready. */
    @Test
    void connectionToLeaderlessNodeIsDropped() {
        try (var cutOff = new SingleNodeFixture()) {
            HttpAdapter cutOffHttp = cutOff.serve();
            cutOff.replica.leaderless(true);
            balancer.rule = (connection, request) ->
                    StubServer.forward((connection == 0 ? cutOffHttp : http).address(), request);
            queue.send("a");
        }
        assertThat(stored()).containsExactly("a");
    }

    @Test
    void listingQueuesFailsAtTheCallDeadline() {
        balancer.rule = (connection, request) -> {
            requests.incrementAndGet();
            return StubServer.NO_RESPONSE;
        };
        try (var impatient = WritePath.CALLER.connect(clock, SHORT_TIMEOUT, 1_000, balancer.address())) {
            var listed = Threads.runOnNewThread(impatient::queues);
            await().until(() -> requests.get() > 0);
            clock.advance(SHORT_TIMEOUT);

            assertThatThrownBy(listed::get)
                    .cause()
                    .isInstanceOf(NoLeaderException.class)
                    .hasMessageNotContaining("no response in time");
        }
    }

    /** Services are often stopped by an interrupt. */
    @Test
    void interruptedCloseCompletesPendingSends() {
        Thread closer = Thread.currentThread();
        var closes = new CompletableFuture<Void>();
        balancer.rule = (connection, request) -> {
            closes.join();
            await().until(() -> closer.getState() != Thread.State.RUNNABLE);
            return forward(connection, request);
        };
        List<CompletableFuture<Long>> sent = List.of(queue.sendAsync("a"), queue.sendAsync("b"));
        closes.complete(null);
        closer.interrupt();
        client.close();

        assertThat(Thread.interrupted()).isTrue();
        assertThat(sent).map(CompletableFuture::join).containsExactly(1L, 2L);
        await().until(() -> balancer.openConnections() == 0);
    }

    @Test
    void putBackCallbackMayCallTheQueue() {
        queue.send("a");
        var taken = queue.pollAsync(1, Duration.ZERO).join();
        fixture.replica.hold();
        CompletableFuture<Long> next = taken.putBack().thenApply(back -> queue.send("b"));
        fixture.replica.release();

        await().until(next::isDone); // avoids join(), which may run the callback on this thread
        assertThat(next).isCompletedWithValue(2L);
    }

    @Test
    void waiterFailsOverFromUnresponsiveNode() {
        balancer.rule = (connection, request) -> {
            if (contains(request, AWAIT)) {
                requests.incrementAndGet();
                return StubServer.NO_RESPONSE;
            }
            return forward(connection, request);
        };
        assertThat(queue.size()).isZero();
        CompletableFuture<String> message = queue.pollAsync(Duration.ofHours(1));
        await().until(() -> requests.get() > 0);
        assertThat(queue.size()).as("after the check at the start of the wait").isZero();
        assertThat(message).isNotDone();
        fixture.queue().send("a");

        clock.advance(Duration.ofSeconds(2));
        assertThat(message).succeedsWithin(Duration.ofSeconds(20)).isEqualTo("a");
    }
}
