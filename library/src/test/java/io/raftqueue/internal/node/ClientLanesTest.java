package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NoLeaderException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.Subscription;
import io.raftqueue.TakenMessages;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.Loopback;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.simulation.FaultProxy;
import io.raftqueue.simulation.FaultProxy.Fault;
import io.raftqueue.simulation.StubServer;
import io.raftqueue.simulation.Threads;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Independent calls of a client do not wait for each other, and dependent ones stay in order. */
@Timeout(60)
class ClientLanesTest extends BalancerTestBase {
    private static final int LARGE_BYTES = 200_000;
    private static final String LARGE = "l".repeat(LARGE_BYTES);

    /** The interval at which a client looks for calls that have timed out or were cancelled. */
    private static final Duration TICK = Duration.ofMillis(20);

    private final BackoffSkippingClock clock = new BackoffSkippingClock();
    private final RaftQueueClient client = WritePath.CALLER.connect(clock, balancer.address());
    private final RaftQueue<String> bulk = client.queue("bulk", PayloadCodec.string());
    private final RaftQueue<String> orders = client.queue("orders", PayloadCodec.string());
    private final CompletableFuture<Void> largeArrived = new CompletableFuture<>();
    private final CompletableFuture<Void> largeMayPass = new CompletableFuture<>();

    ClientLanesTest() {
        super(new SingleNodeFixture(16 << 20, 1 << 20));
    }

    @AfterEach
    void close() {
        largeMayPass.complete(null);
        clock.close(client);
    }

    private void holdLargeRequests() {
        balancer.rule = (connection, request) -> {
            if (request.length > LARGE_BYTES) {
                largeArrived.complete(null);
                largeMayPass.join();
            }
            return forward(connection, request);
        };
    }

    private List<String> stored(String queue) {
        return fixture.queue(queue, PayloadCodec.string()).browse(100_000).stream()
                .map(message -> message.payload().equals(LARGE) ? "large" : message.payload())
                .toList();
    }

    /** A worker may delay an ack to send it together with others. */
    private void awaitAcks(int count) {
        await().until(() -> {
            clock.advance(Duration.ofMillis(1));
            return fixture.node.queueStats("orders").acked() == count;
        });
    }

    private static <V> V onAnotherThread(Callable<V> call) throws Exception {
        return Threads.runOnNewThread(call).get(20, TimeUnit.SECONDS);
    }

    private void sendIndependently() throws Exception {
        onAnotherThread(() -> client.queue("other", PayloadCodec.string()).send("independent"));
    }

    /** The thread submits the next lease of one worker, and then runs a handler of the other. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void workerPassesTheLargeMessagesOfAnotherOnTheSameThread(boolean handlersSend) throws Exception {
        String huge = LARGE.repeat(2);
        fixture.queue("bulk", PayloadCodec.string()).sendAll(List.of(huge, huge));
        var largeResponses = new AtomicInteger();
        balancer.rule = (connection, request) -> {
            byte[] response = forward(connection, request);
            if (response.length > LARGE_BYTES && largeResponses.incrementAndGet() > 1) {
                largeArrived.complete(null);
                largeMayPass.join();
            }
            return response;
        };
        ExecutorService thread = Executors.newSingleThreadExecutor();
        try {
            WorkerOptions options = WorkerOptions.of(1).executor(thread);
            bulk.subscribe(options, delivery -> {
                if (handlersSend) {
                    var unused =
                            client.queue("thumbnails", PayloadCodec.string()).sendAsync("small");
                }
            });
            largeArrived.join();
            var handled = new Semaphore(0);
            orders.subscribe(options, delivery -> {
                if (handlersSend) {
                    client.queue("mails", PayloadCodec.string()).send("shipped");
                }
                handled.release();
            });
            fixture.queue().sendAll(List.of("a", "b", "c"));

            assertThat(handled.tryAcquire(3, 20, TimeUnit.SECONDS)).isTrue();
        } finally {
            largeMayPass.complete(null);
            thread.shutdown();
        }
    }

    @Test
    void waitsForOutcomesShareAFewConnections() throws InterruptedException {
        var connections = ConcurrentHashMap.<Integer>newKeySet();
        var awaited = ConcurrentHashMap.<Long>newKeySet();
        balancer.rule = (connection, request) -> {
            connections.add(connection);
            if (decode(request) instanceof ClientRequest.GetOutcomes get && get.waitMillis() > 0) {
                get.lookups().forEach(lookup -> awaited.add(lookup.id()));
            }
            return forward(connection, request);
        };
        fixture.queue().changeSettings(Map.of("keepOutcomes", "1h"));
        try (RaftQueueClient own = WritePath.CALLER.connect(Clock.SYSTEM, balancer.address())) {
            RaftQueue<String> jobs = own.queue("orders", PayloadCodec.string());
            List<CompletableFuture<?>> outcomes = new ArrayList<>();
            for (int i = 0; i < 20; i++) {
                long id = fixture.queue().send("job");
                outcomes.add(jobs.outcomeAsync(id, Duration.ofMinutes(5)));
                await().pollInterval(Duration.ofMillis(1)).until(() -> awaited.contains(id));
            }
            assertThat(connections).hasSizeLessThan(14);

            for (int i = 0; i < outcomes.size(); i++) {
                fixture.queue().lease().ack();
            }
            outcomes.forEach(CompletableFuture::join);
        }
    }

    @Test
    void callsOfOneThreadAndSendsToOneQueueStayInOrder() throws Exception {
        holdLargeRequests();
        CompletableFuture<Long> large = bulk.sendAsync(LARGE);
        CompletableFuture<Long> sameThread = orders.sendAsync("same thread");
        CompletableFuture<Long> sameQueue = onAnotherThread(() -> bulk.sendAsync("same queue"));
        largeArrived.join();
        sendIndependently();

        assertThat(stored("orders")).isEmpty();
        assertThat(stored("bulk")).isEmpty();
        largeMayPass.complete(null);
        CompletableFuture.allOf(large, sameThread, sameQueue).join();
        assertThat(stored("bulk")).containsExactly("large", "same queue");
    }

    @Test
    void ackOfAWorkerFollowsTheSendOfItsHandler() throws Exception {
        holdLargeRequests();
        fixture.queue().send("job");
        var returned = new CompletableFuture<CompletableFuture<Long>>();
        Worker worker = orders.subscribe(4, delivery -> returned.complete(bulk.sendAsync(LARGE)));
        try {
            largeArrived.join();
            returned.join();
            for (int i = 0; i < 20; i++) {
                clock.advance(TICK);
                sendIndependently();
            }
            assertThat(fixture.node.queueStats("orders").acked()).isZero();

            largeMayPass.complete(null);
            awaitAcks(1);
            assertThat(stored("bulk")).containsExactly("large");
        } finally {
            clock.close(worker);
        }
    }

    @Test
    void ackThatIsRetriedAfterAnOverloadStillFollowsTheSend() throws Exception {
        balancer.rule = (connection, request) -> {
            // Holds the request that opens the lane's session, so that all calls stay queued.
            if (contains(request, "bulk")) {
                largeArrived.complete(null);
                largeMayPass.join();
            }
            return forward(connection, request);
        };
        fixture.queue().send("job");
        var job = (LeasedMessage<String>) orders.lease();
        var ack = new DeliveryCommand.Ack("orders", job.fetched.queueUid(), List.of(job.deliveryId()));
        QueueBackend backend = ((ReplicatedNode) orders.node()).backend;
        long deadline = clock.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        CompletableFuture<Long> large = bulk.sendAsync(LARGE);
        largeArrived.join();

        List<CompletableFuture<?>> flood = onAnotherThread(() -> {
            var body = new MessageBody(new byte[LARGE_BYTES], "text/plain", Map.of(), 0, null);
            List<CompletableFuture<?>> calls = new ArrayList<>();
            calls.add(backend.submit(new Command.SendAll("bulk2", List.of(body)), deadline, late -> {}));
            while (!calls.get(calls.size() - 1).isDone()) {
                calls.add(backend.submit(new DeliveryCommand.Delete("bulk2", 999, false), deadline, late -> {}));
            }
            return calls;
        });
        assertThatThrownBy(backend.submit(ack, deadline, late -> {})::join)
                .hasCauseInstanceOf(OverloadedException.class);
        flood.forEach(call -> call.cancel(false));
        clock.advance(TICK);
        var retry = await().until(
                        () -> backend.submit(ack, deadline, late -> {}), call -> !call.isCompletedExceptionally());
        for (int i = 0; i < 20; i++) {
            sendIndependently();
        }

        assertThat(fixture.node.queueStats("orders").acked()).isZero();
        largeMayPass.complete(null);
        CompletableFuture.allOf(large, retry).join();
    }

    @Test
    void releaseWithoutADeadlineDoesNotKeepARequestThatCannotPass() throws Exception {
        fixture.queue().send("job");
        var job = (LeasedMessage<String>) orders.lease();
        var release = new DeliveryCommand.Nack(
                "orders",
                job.fetched.queueUid(),
                List.of(job.deliveryId()),
                DeliveryCommand.NackType.RELEASE,
                -1,
                null);
        QueueBackend backend = ((ReplicatedNode) orders.node()).backend;
        var bothQueued = new CompletableFuture<Void>();
        balancer.rule = (connection, request) -> {
            bothQueued.join(); // holds the request that opens the lane's session
            if (request.length > LARGE_BYTES / 2) {
                throw new IOException("the proxy closes connections that bring large bodies");
            }
            return forward(connection, request);
        };

        var large = bulk.withTimeout(Duration.ofSeconds(2)).sendAsync(LARGE.substring(LARGE_BYTES / 2));
        var unused = backend.submit(release, clock.nanoTime() + TimeUnit.DAYS.toNanos(1), late -> {});
        bothQueued.complete(null);
        await().until(large::isCompletedExceptionally);

        bulk.withTimeout(Duration.ofHours(12)).send("small");
        assertThat(stored("bulk")).containsExactly("small");
    }

    @Test
    void leasesAreExtendedWhileAnAckWaitsForALargeSend() {
        holdLargeRequests();
        Duration lease = Duration.ofSeconds(1);
        fixture.queue().configure(settings -> settings.lease(lease));
        fixture.queue().sendAll(List.of("sends", "runs"));
        var started = new CountDownLatch(2);
        List<LeasedMessage<String>> deliveries = new CopyOnWriteArrayList<>();
        Worker worker = orders.subscribe(2, delivery -> {
            deliveries.add((LeasedMessage<String>) delivery);
            started.countDown();
            started.await();
            if (delivery.payload().equals("sends")) {
                var unusedId = bulk.sendAsync(LARGE);
            } else {
                largeMayPass.join();
            }
        });
        try {
            largeArrived.join();
            long later = clock.nanoTime() + 2 * lease.toNanos();
            try {
                await().pollInterval(Duration.ofMillis(2)).until(() -> {
                    // Time stops before a lease would expire, so a slow machine only delays the extensions.
                    if (deliveries.stream()
                            .allMatch(each -> each.leaseDeadline() - clock.nanoTime() > lease.toNanos() / 5)) {
                        clock.advance(TICK);
                    }
                    return deliveries.stream().allMatch(each -> each.leaseDeadline() - later > 0);
                });
            } finally {
                largeMayPass.complete(null);
            }
            awaitAcks(2);
        } finally {
            clock.close(worker);
        }
    }

    @Test
    void requestThatCannotPassIsGivenUp() {
        balancer.rule = (connection, request) -> {
            if (request.length > LARGE_BYTES) {
                throw new IOException("the proxy closes connections that bring large bodies");
            }
            return forward(connection, request);
        };

        assertThatThrownBy(() -> bulk.withTimeout(Duration.ofSeconds(3)).send(LARGE))
                .isInstanceOf(OutcomeUnknownException.class);
        bulk.withTimeout(Duration.ofSeconds(10)).send("small");
        assertThat(stored("bulk")).containsExactly("small");
    }

    @Test
    void requestThatWasGivenUpIsNotAppliedAfterLaterCalls() throws IOException {
        var delayed = new CompletableFuture<byte[]>();
        balancer.rule = (connection, request) -> {
            if (request.length > LARGE_BYTES) {
                delayed.complete(request);
                return StubServer.NO_RESPONSE;
            }
            return forward(connection, request);
        };
        CompletableFuture<Long> large = bulk.withTimeout(Duration.ofSeconds(1)).sendAsync(LARGE);
        delayed.join();
        clock.advance(Duration.ofSeconds(1));
        assertThatThrownBy(large::join).hasCauseInstanceOf(OutcomeUnknownException.class);
        CompletableFuture<Long> later = bulk.sendAsync("later");
        clock.advance(TICK);
        later.join();

        byte[] unused = forward(0, delayed.join());

        assertThat(stored("bulk")).containsExactly("later");
    }

    @Test
    void largeSendsOverlapAndStayInOrderWhenTheSecondArrivesFirst() {
        bulk.send(LARGE);
        var arrivals = new AtomicInteger();
        var bothArrived = new CompletableFuture<Void>();
        balancer.rule = (connection, request) -> {
            if (arrivals.incrementAndGet() == 1) {
                largeArrived.complete(null);
                bothArrived.join();
            } else {
                bothArrived.complete(null);
            }
            return forward(connection, request);
        };
        String larger = LARGE.repeat(5);
        CompletableFuture<Long> first = bulk.sendAsync(larger);
        largeArrived.join();
        CompletableFuture<Long> second = bulk.sendAsync(larger);
        CompletableFuture<Long> third = bulk.sendAsync(larger);

        assertThat(List.of(first, second, third)).map(CompletableFuture::join).containsExactly(2L, 3L, 4L);
    }

    @Test
    @Tag("gate")
    void pipelinedSendsStayInOrderOverADistantLinkThatLosesResponses() {
        try (var proxy = new FaultProxy(http.address()).delay(Duration.ofMillis(20));
                RaftQueueClient distant = RaftQueueClient.builder()
                        .to(proxy.address())
                        .timeout(Duration.ofSeconds(50))
                        .open()) {
            RaftQueue<String> queue = distant.queue("orders", PayloadCodec.string());
            List<Fault> faults = List.of(Fault.LOSE_RESPONSE, Fault.CUT_REQUEST, Fault.REPLAY);
            var requests = new AtomicInteger();
            proxy.faults(request ->
                    requests.incrementAndGet() % 11 == 0 ? faults.get(requests.get() % faults.size()) : Fault.NONE);
            List<CompletableFuture<Long>> sent = new ArrayList<>();
            for (int i = 0; i < 3_000; i++) {
                sent.add(queue.sendAsync("m".repeat(i % 50 == 0 ? 100_000 : 10)));
                if (i >= 200) {
                    sent.get(i - 200).join();
                }
            }

            assertThat(sent)
                    .map(CompletableFuture::join)
                    .isEqualTo(LongStream.rangeClosed(1, 3_000).boxed().toList());
            assertThat(faults).allMatch(fault -> proxy.count(fault) > 0);
        }
    }

    /** Every {@code queue send} has a session of its own, so a cluster can evict one while its client is offline. */
    @Test
    void firstSendIsStoredOnceWhenItsSessionIsEvicted() {
        var lost = new AtomicBoolean();
        var evicted = new CompletableFuture<Void>();
        balancer.rule = (connection, request) -> {
            if (lost.get()) {
                evicted.join(); // the client retries by itself if the eviction takes long
                return forward(connection, request);
            }
            byte[] response = forward(connection, request);
            if (stored("orders").isEmpty()) {
                return response;
            }
            if (!lost.getAndSet(true)) {
                for (long session = 1; session <= 10_001; session++) {
                    Command noOp = new ClientCommand(session, 1, 0, new DeliveryCommand.PassTime("other"));
                    fixture.replica.submit(noOp, Long.MAX_VALUE).join();
                }
                evicted.complete(null);
            }
            return StubServer.proxyResponse(502);
        };

        assertThatThrownBy(() -> orders.send("pay")).isInstanceOf(OutcomeUnknownException.class);
        orders.send("next");
        assertThat(stored("orders")).containsExactly("pay", "next");
    }

    @Test
    void closeReturnsTheMessagesOfACancelledTakeAfterALongOutage() {
        fixture.queue().sendAll(Collections.nCopies(100, "x"));
        assertThat(orders.size()).isEqualTo(100);
        var outageEnds = new CompletableFuture<Void>();
        balancer.rule = (connection, request) -> {
            byte[] response = forward(connection, request);
            if (fixture.queue().size() == 0) {
                outageEnds.join();
            }
            return response;
        };
        CompletableFuture<TakenMessages<String>> taken = orders.pollAsync(100, Duration.ofSeconds(30));
        await().until(() -> fixture.queue().size() == 0);

        taken.cancel(false);
        Future<?> closed = Threads.runOnNewThread(Executors.callable(client::close));
        clock.awaitPause();
        clock.advance(Duration.ofMillis(3_300));
        clock.awaitPause();
        outageEnds.complete(null);
        await().until(() -> {
            clock.advance(Duration.ofMillis(1));
            return closed.isDone();
        });

        assertThat(fixture.queue().size()).isEqualTo(100);
    }

    @Test
    void redirectFailsAtOnceAndShowsItsTarget() {
        balancer.rule = (connection, request) ->
                "HTTP/1.1 301 Moved\r\nLocation: https://queue.example/client\r\nContent-Length: 0\r\n\r\n"
                        .getBytes(StandardCharsets.US_ASCII);

        assertThatThrownBy(() -> orders.withTimeout(Duration.ofHours(1)).send("a"))
                .isInstanceOf(NoLeaderException.class)
                .hasMessageContaining("redirects to https://queue.example/client");
    }

    @Test
    void retryAfterIsHonored() {
        orders.send("opens the session");
        List<Long> arrivals = Collections.synchronizedList(new ArrayList<>());
        balancer.rule = (connection, request) -> {
            if (!contains(request, "rate limited")) {
                return forward(connection, request);
            }
            arrivals.add(clock.nanoTime());
            return arrivals.size() > 1
                    ? forward(connection, request)
                    : "HTTP/1.1 429 No\r\nRetry-After: 1\r\nContent-Length: 0\r\n\r\n"
                            .getBytes(StandardCharsets.US_ASCII);
        };

        orders.send("rate limited");

        assertThat(arrivals.get(1) - arrivals.get(0)).isGreaterThanOrEqualTo(TimeUnit.SECONDS.toNanos(1));
    }

    /** A client caches the stats of its latest request, which a server may have executed before an earlier change. */
    @Test
    void aClientIsWarnedAlthoughAReadOvertakesItsChange() {
        fixture.queue().addSubscription(Subscription.of("billing"));
        try (RaftQueueClient fresh = Loopback.connect(balancer.address());
                var log = new LoggedLines(EffectWarnings.class)) {
            RaftQueue<String> topic = fresh.queue(fixture.queue().name(), PayloadCodec.string());
            balancer.rule = (connection, request) -> {
                if (decode(request) instanceof ClientRequest.Apply) {
                    assertThat(topic.size()).isZero();
                }
                return forward(connection, request);
            };

            topic.changeSettings(Map.of("paused", "true"));

            assertThat(log.drain()).singleElement().asString().contains("is a topic", "paused", "billing");
        }
    }
}
