package io.raftqueue.benchmark.server;

import static io.raftqueue.benchmark.server.BrokerClient.QUEUE;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.benchmark.Load;
import io.raftqueue.benchmark.server.BrokerClient.Handlers;
import io.raftqueue.simulation.FaultProxy;
import io.raftqueue.system.traffic.ClientThreads;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Runs workloads against one cluster. Each lasts {@code -Dbenchmark.millis}, and leaves the queues empty. Clients stay
 * connected between workloads.
 */
final class Workloads implements AutoCloseable {
    private static final long NANOS = TimeUnit.MILLISECONDS.toNanos(Integer.getInteger("benchmark.millis", 1_500));
    private static final int SMALL = 100;

    /** Latencies count from this time on, when the workers are in a steady state. */
    private static final long LEAD_IN_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** A producer and a worker do not share a client. */
    private record Clients(BrokerClient producer, BrokerClient worker) {}

    private final int port;
    private final BrokerClient.Factory factory;
    private final Map<Integer, Clients> byDelay = new HashMap<>();
    private final List<BrokerClient> fleet = new ArrayList<>();
    private final Deque<AutoCloseable> open = new ArrayDeque<>();

    /** @param port the port of the leader */
    Workloads(int port, BrokerClient.Factory factory) {
        this.port = port;
        this.factory = factory;
    }

    private <T extends AutoCloseable> T opened(T resource) {
        open.push(resource);
        return resource;
    }

    private Clients clients(int delayMillis) throws Exception {
        Clients clients = byDelay.get(delayMillis);
        if (clients == null) {
            int via = delayMillis == 0
                    ? port
                    : opened(FaultProxy.tcp("localhost:" + port).delay(Duration.ofMillis(delayMillis)))
                            .port();
            clients = new Clients(opened(factory.connect(via)), opened(factory.connect(via)));
            byDelay.put(delayMillis, clients);
        }
        return clients;
    }

    private static Load.Stats send(BrokerClient client, int bytes, int inFlight) throws InterruptedException {
        byte[] payload = Load.payload(bytes);
        return Load.runFor(inFlight, NANOS, () -> client.send(QUEUE, payload));
    }

    private void purge() throws Exception {
        clients(0).producer().purge(QUEUE);
    }

    /** Returns the names of this many queues, which the clients at this distance can use. */
    private List<String> queues(int count, int delayMillis) throws Exception {
        List<String> names = IntStream.range(0, count)
                .mapToObj(i -> i == 0 ? QUEUE : QUEUE + i)
                .toList();
        for (String name : names) {
            clients(0).producer().declare(name);
            clients(delayMillis).producer().declare(name);
        }
        return names;
    }

    private void purge(List<String> queues) throws Exception {
        for (String queue : queues) {
            clients(0).producer().purge(queue);
        }
    }

    private static String inTurn(List<String> queues, long message) {
        return queues.get((int) (message % queues.size()));
    }

    /** Starts a worker for each queue. They close in parallel, because each takes a round trip. */
    private AutoCloseable consume(int delayMillis, List<String> queues, Handlers handlers, Consumer<byte[]> handler)
            throws Exception {
        List<Callable<Void>> closings = new ArrayList<>();
        for (String queue : queues) {
            AutoCloseable worker = clients(delayMillis).worker().consume(queue, handlers, handler);
            closings.add(() -> {
                worker.close();
                return null;
            });
        }
        return () -> ClientThreads.runAll(50, closings);
    }

    double sendsPerSecondToMany(int delayMillis, int queueCount, int bytes, int inFlight) throws Exception {
        List<String> queues = queues(queueCount, delayMillis);
        BrokerClient producer = clients(delayMillis).producer();
        byte[] payload = Load.payload(bytes);
        var sent = new AtomicLong();
        Load.Stats stats =
                Load.runFor(inFlight, NANOS, () -> producer.send(inTurn(queues, sent.getAndIncrement()), payload));
        purge(queues);
        return stats.perSecond();
    }

    double sendsPerSecond(int inFlight) throws Exception {
        return sendsPerSecond(SMALL, inFlight);
    }

    /** Each client has one send in flight. */
    double fleetSendsPerSecond(int size) throws Exception {
        while (fleet.size() < size) {
            fleet.add(opened(factory.connect(port)));
        }
        List<FutureTask<Load.Stats>> senders = fleet.subList(0, size).stream()
                .map(client -> new FutureTask<>(() -> send(client, SMALL, 1)))
                .toList();
        senders.forEach(sender -> new Thread(sender, "sender").start());
        double rate = 0;
        for (FutureTask<Load.Stats> sender : senders) {
            rate += sender.get().perSecond();
        }
        purge();
        return rate;
    }

    double megabytesPerSecond(int bytes, int inFlight) throws Exception {
        return sendsPerSecond(bytes, inFlight) * bytes / 1e6;
    }

    private double sendsPerSecond(int bytes, int inFlight) throws Exception {
        Load.Stats stats = send(clients(0).producer(), bytes, inFlight);
        purge();
        return stats.perSecond();
    }

    /** Fills the queue, and counts from the first handled message until it is empty or the time is over. */
    double handledPerSecond(int delayMillis, Handlers handlers, Duration work, int backlog) throws Exception {
        return handledPerSecond(delayMillis, 1, handlers, work, backlog);
    }

    double handledPerSecond(int delayMillis, int queueCount, Handlers handlers, Duration work, int backlog)
            throws Exception {
        List<String> queues = queues(queueCount, delayMillis);
        BrokerClient filler = clients(0).producer();
        byte[] payload = Load.payload(SMALL);
        int groups = handlers.order().groups();
        var sent = new AtomicLong();
        Load.run(
                1_024,
                backlog,
                () -> groups == 0
                        ? filler.send(inTurn(queues, sent.getAndIncrement()), payload)
                        : filler.sendInGroup(sent.getAndIncrement() % groups, payload));
        var remaining = new CountDownLatch(backlog);
        var first = new CompletableFuture<Long>();
        double rate;
        try (AutoCloseable worker = consume(delayMillis, queues, handlers, message -> {
            long now = System.nanoTime();
            first.complete(now);
            FaultProxy.parkUntil(now + work.toNanos());
            remaining.countDown();
        })) {
            long start = first.get(1, TimeUnit.MINUTES);
            long handled = remaining.await(NANOS, TimeUnit.NANOSECONDS) ? backlog : backlog - remaining.getCount();
            rate = handled * 1e9 / (System.nanoTime() - start);
        }
        purge(queues);
        return rate;
    }

    /** Sends at a fixed rate to the queues in turn. */
    Latency sendToHandler(int delayMillis, int queueCount, Handlers handlers, int perSecond) throws Exception {
        return sendToHandler(delayMillis, queueCount, handlers, perSecond, 1);
    }

    /** Lasts longer than the other workloads if that is needed for this many samples. */
    Latency sendToHandler(int delayMillis, int queueCount, Handlers handlers, int perSecond, int minSamples)
            throws Exception {
        long interval = TimeUnit.SECONDS.toNanos(1) / perSecond;
        long leadIn = LEAD_IN_NANOS / interval;
        long count = leadIn + Math.max(minSamples, NANOS / interval);
        List<String> queues = queues(queueCount, delayMillis);
        Clients clients = clients(delayMillis);
        BlockingQueue<Long> handled = new LinkedBlockingQueue<>();
        List<Long> latencies = new ArrayList<>();
        try (AutoCloseable worker = consume(delayMillis, queues, handlers, message -> {
            long sentAt = ByteBuffer.wrap(message).getLong();
            handled.add(System.nanoTime() - sentAt);
        })) {
            for (String queue : queues) { // creates the queue, and shows that its worker has started
                var unused = clients.producer().send(queue, new byte[SMALL]);
            }
            for (int i = 0; i < queueCount; i++) {
                assertThat(handled.poll(1, TimeUnit.MINUTES)).isNotNull();
            }
            List<CompletableFuture<?>> sends = new ArrayList<>();
            long start = System.nanoTime();
            while (sends.size() < count) {
                FaultProxy.parkUntil(start + sends.size() * interval);
                sends.add(clients.producer()
                        .send(
                                inTurn(queues, sends.size()),
                                ByteBuffer.allocate(SMALL)
                                        .putLong(System.nanoTime())
                                        .array()));
            }
            for (CompletableFuture<?> send : sends) {
                send.get(1, TimeUnit.MINUTES);
                latencies.add(handled.poll(1, TimeUnit.MINUTES));
                assertThat(latencies.get(latencies.size() - 1))
                        .as("every message is handled")
                        .isNotNull();
            }
        }
        purge();
        return Latency.of(latencies.stream().skip(leadIn).mapToLong(Long::longValue));
    }

    @Override
    public void close() throws Exception {
        while (!open.isEmpty()) {
            open.pop().close();
        }
    }
}
