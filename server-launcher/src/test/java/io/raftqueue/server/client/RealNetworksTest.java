package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.MessageState;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.simulation.StubServer;
import io.raftqueue.simulation.Threads;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the commands over slow links, through proxies with default limits, and beside a frozen server. */
@Tag("gate")
class RealNetworksTest extends ProxiedNodeFixture {
    @TempDir
    Path directory;

    /**
     * While a leased message is in transit, the queue has no ready message and the worker has no running one. The longer
     * transfer also outlasts the command's call timeout.
     */
    @ParameterizedTest
    @ValueSource(ints = {400, 11_000})
    void workUntilEmptyProcessesMessagesThatArriveSlowly(int transferMillis) {
        queue.send("a large message");
        onEveryRequest(request -> {
            String response = forward(request);
            if (response.contains("a large message")) {
                Thread.sleep(transferMillis);
            }
            return response;
        });

        run("work", name, "--until-empty", "--", "true").exitedWith(0);

        assertThat(node.queueStats(name).acked()).isEqualTo(1);
    }

    /** While an ack is in transit, the next message of its group is neither ready, in transit nor running. */
    @Test
    void workUntilEmptyDoesNotDiscardTheNextMessageOfAGroup() {
        for (int i = 0; i < 4; i++) {
            queue.send("a large message", SendOptions.none().group("a"));
        }
        var downloads = new AtomicInteger();
        onEveryRequest(request -> {
            if (applying(DeliveryCommand.Ack.class).test(request)) {
                Thread.sleep(500);
            }
            String response = forward(request);
            if (response.contains("a large message")) {
                downloads.incrementAndGet();
            }
            return response;
        });

        run("work", name, "--until-empty", "--", "true").exitedWith(0);

        assertThat(node.queueStats(name).acked()).isEqualTo(4);
        // A stall can still cost a download, but not one after each of the three acks.
        assertThat(downloads).as("downloads").hasValueBetween(4, 6);
    }

    @Test
    void workUntilEmptyProcessesAMessageWhoseResponseWasLost() {
        queue.send("a");
        injectFaults(applying(DeliveryCommand.Lease.class), ProxiedNodeFixture::dropResponse);

        run("work", name, "--until-empty", "--", "true").exitedWith(0);

        assertThat(node.queueStats(name).acked()).isEqualTo(1);
    }

    /** On a slow link, one request per message would take longer than the lease to extend them all. */
    @Test
    void workExtendsAllLeasesTogether() throws Exception {
        queue.configure(settings -> settings.maxDeliveries(2));
        queue.sendAll(numbers(60));
        Path runs = Files.createFile(directory.resolve("runs"));
        Path busy = Files.createFile(directory.resolve("busy"));
        var extensions = new AtomicInteger();
        Set<String> extended = ConcurrentHashMap.newKeySet();
        onEveryRequest(request -> {
            Thread.sleep(100); // the round trip
            String response = forward(request);
            if (applying(DeliveryCommand.Extend.class).test(request)) {
                extensions.incrementAndGet();
                for (var command : apply(request).batch().commands()) {
                    if (command instanceof DeliveryCommand.Extend extend) {
                        extend.deliveries().forEach(delivery -> extended.add(Long.toString(delivery.id())));
                    }
                }
            }
            return response;
        });

        var work = CompletableFuture.supplyAsync(
                () -> work(
                        List.of("--parallel=200", "--lease=12s"),
                        "echo $MESSAGE_ID >> \"$0\"; while [ -e \"$1\" ]; do sleep 1; done",
                        runs,
                        busy),
                Threads::startDaemon);
        try {
            await().atMost(Duration.ofSeconds(45))
                    .untilAsserted(() ->
                            assertThat(Files.readAllLines(runs)).isNotEmpty().isSubsetOf(Set.copyOf(extended)));
        } finally {
            Files.delete(busy);
        }

        assertThat(work.get().code()).isZero();
        assertThat(extensions).as("requests that extend leases").hasValueBetween(1, 20);
        assertThat(Files.readAllLines(runs)).hasSize(60).doesNotHaveDuplicates();
        assertThat(node.queueStats(name).failed()).as("expired leases").isZero();
        assertThat(node.queueStats(name).acked()).isEqualTo(60);
    }

    @Test
    void workLeasesForItsOwnDuration() throws Exception {
        queue.configure(settings -> settings.lease(Duration.ofSeconds(1)));
        queue.send("a");
        Path done = directory.resolve("done");
        var work = CompletableFuture.supplyAsync(
                () -> work(List.of("--lease=2h"), "until [ -e \"$0\" ]; do sleep 0.1; done", done),
                Threads::startDaemon);

        try {
            var leased = await().atMost(Duration.ofSeconds(30))
                    .until(() -> queue.inspect(Set.of(MessageState.LEASED), 0, 1), found -> !found.isEmpty());
            assertThat(leased.get(0).until()).isAfter(Instant.now().plus(Duration.ofHours(1)));
        } finally {
            Files.createFile(done);
        }
        assertThat(work.get().code()).isZero();
    }

    /** Requests used to time out after 15 seconds. */
    @ParameterizedTest
    @ValueSource(strings = {"send %s x", "peek %s"})
    @Timeout(14)
    void frozenFirstServerIsSkipped(String line) {
        queue.send("a");
        try (var frozen = StubServer.withRule((connection, request) -> StubServer.NO_RESPONSE)) {
            String servers = " --server=" + frozen.address() + "," + address();

            run((line.formatted(name) + servers).split(" ")).exitedWith(0);
        }
    }

    /** nginx gives up after 60 seconds, and then avoids the node for all clients. */
    @Test
    void longWaitGoesInSlices() {
        queue.configure(settings -> settings.maxDeliveries(3));
        onEveryRequest(request -> {
            var response = new FutureTask<>(() -> forward(request));
            new Thread(response).start();
            try {
                return response.get(25, TimeUnit.SECONDS);
            } catch (TimeoutException e) {
                return proxyResponse(504, "");
            }
        });
        CompletableFuture.delayedExecutor(27, TimeUnit.SECONDS).execute(() -> queue.send("late"));

        assertThat(run("receive", name, "--wait=70s", "--body").lines()).containsExactly("late");
    }

    @Test
    void sendSplitsBatchAfterProxy413() {
        onEveryRequest(request -> request.length() > 4_000 ? proxyResponse(413, "<html>") : forward(request));

        CommandRun sent = runWithStdin(numbers(1_500), "send", name);

        assertThat(sent.lines()).as(sent.err()).containsExactly("{\"sent\":1500}");
        assertThat(stored()).isEqualTo(numbers(1_500));
    }

    @Test
    void moveSendsBatches() {
        queue.sendAll(numbers(300));
        var requests = new AtomicInteger();
        onEveryRequest(request -> {
            requests.incrementAndGet();
            Thread.sleep(20); // the round trip
            return forward(request);
        });

        assertThat(run("move", name, name + "-to").lines()).containsExactly("{\"moved\":300}");

        assertThat(requests).hasValueLessThan(150);
        assertThat(stored(name + "-to")).isEqualTo(numbers(300));
    }

    /** The third message would fit, but must not overtake the second. */
    @Test
    void moveStopsInOrderWhenTargetIsFull() {
        RaftQueue<String> to = node.queue(name + "-to", PayloadCodec.string());
        to.configure(settings -> settings.maxBytes(5));
        queue.sendAll(List.of("a", "too long", "c"));

        assertThat(run("move", name, to.name(), "--max=3").err()).startsWith("1 messages were moved, the rest remain");

        assertThat(stored()).containsExactly("too long", "c");
        assertThat(stored(to.name())).containsExactly("a");
    }
}
