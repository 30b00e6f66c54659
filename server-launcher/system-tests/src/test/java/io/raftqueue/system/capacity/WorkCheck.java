package io.raftqueue.system.capacity;

import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.system.capacity.Violations.Invariant;
import io.raftqueue.system.capacity.probe.Probe;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Passes the same messages through a narrow and a ten times wider workload, and compares the server's counters. Wake-ups are
 * counted by the bytes that they allocate, which unlike a time do not depend on the machine's load.
 */
record WorkCheck(Cluster cluster, RaftQueueClient client, Violations violations) {
    private static final int MESSAGES = 4_000;

    /** Together they fill most of a segment. A smaller part would be compacted, which sorts the messages by queue. */
    private static final int MESSAGE_BYTES = 3_000;

    private static final int WAKE_UPS = 20;

    /** More than a segment, so that the messages are in a sealed file, as a backlog is, and no cache hides their reads. */
    private static final int FLUSHED_MEGABYTES = 19;

    /** Less than this for each message counts as this much: an idle server does some work too. */
    private static final Map<String, Long> FLOORS =
            Map.of("log bytes", 64L, "bytes read", 1_024L, "bytes allocated", 16_384L);

    private record Counter(String name, String unit) {}

    void check(Width width, int wide) throws Exception {
        if (width == Width.WIDE_WORKERS) {
            measure(width, wide / 10); // with so few messages, loading the classes would outweigh their work
        }
        Map<Counter, Long> narrow = measure(width, wide / 10);
        measure(width, wide / 10 * 10).forEach((counter, work) -> {
            String subject = counter.name() + " for each " + counter.unit() + " with " + width;
            String report =
                    narrow.get(counter) + " at a width of " + wide / 10 + ", and " + work + " at ten times that";
            System.out.println(subject + ": " + report);
            if (work > 2 * Math.max(narrow.get(counter), FLOORS.get(counter.name()))) {
                violations.add(Invariant.WORK, subject, report);
            }
        });
    }

    private Map<Counter, Long> measure(Width width, int n) throws Exception {
        return switch (width) {
            case WIDE_QUEUES -> passMessages("BATCH=1 QUEUES=" + n);
            case WIDE_SUBSCRIBERS -> passMessages("BATCH=200 SUBSCRIBERS=" + n + " TYPES=" + n);
            case WIDE_TENANTS -> passMessages("TENANTS=" + (Messages.FEW_TENANTS + n));
            case WIDE_GROUPS -> passMessages("GROUPS=" + n);
            case WIDE_WORKERS -> wakeWorkers(n);
        };
    }

    private Map<Counter, Long> passMessages(String dimensions) throws Exception {
        Shape shape = Shape.parse(dimensions + " MAX_COPIES=" + MESSAGES + " MESSAGE_BYTES=" + MESSAGE_BYTES);
        var ledger = new Ledger();
        var refusals = new Refusals(shape, violations);
        var producer =
                new Producer(shape, client, Topology.create(shape, client, refusals, first -> {}), ledger, refusals);
        Map<Counter, Long> work = count("sent message", MESSAGES, () -> producer.fillTo(1));
        RaftQueue<byte[]> busy = client.queue(Topology.BUSY_QUEUE, PayloadCodec.bytes());
        for (int i = 0; i < FLUSHED_MEGABYTES; i++) {
            busy.send(new byte[1 << 20]);
        }
        busy.purge();
        cluster.first().ask(Probe.Action.COMPACT_FULLY);
        work.putAll(count("message in a backup", MESSAGES, cluster.wire::backup));
        work.putAll(count("taken message", MESSAGES, new Drain(new Shape(Map.of()), client, ledger)::run));
        work.keySet().removeIf(counter -> counter.name().equals("bytes allocated")); // nothing waits here
        Parallel.forEach(
                client.queues().stream()
                        .map(QueueStats::name)
                        .filter(name -> name.startsWith(Topology.PREFIX))
                        .toList(),
                name -> InternalNode.behind(client).deleteQueue(name).join());
        return work;
    }

    private Map<Counter, Long> wakeWorkers(int workers) throws Exception {
        RaftQueue<byte[]> queue = client.queue(Crowd.EMPTY_QUEUE, PayloadCodec.bytes());
        try (var crowd = new Crowd(cluster.wire)) {
            crowd.arrive(Shape.parse("POLLING=" + workers + " WORKER_NAMES=" + workers));
            cluster.first().awaitRequests(workers);
            queue.purge(); // it follows the first attempts of the workers in the log
            Map<Counter, Long> work = count("message for a waiting worker", WAKE_UPS, () -> {
                for (int sent = 1; sent <= WAKE_UPS; sent++) {
                    queue.send(new byte[1]);
                    cluster.first().awaitRequests(workers - sent);
                }
            });
            work.putAll(count("vanishing worker", workers - WAKE_UPS, () -> {
                crowd.close();
                cluster.first().awaitRequests(0);
            }));
            cluster.first().awaitConnectionsBelow(WAKE_UPS);
            return work;
        }
    }

    private Map<Counter, Long> count(String unit, int units, Violations.Step step) throws Exception {
        Map<String, Long> before = cluster.first().ask(Probe.Action.COUNT_WORK, Long.MAX_VALUE);
        step.run();
        Map<String, Long> after = cluster.first().ask(Probe.Action.COUNT_WORK, before.get("index"));
        var work = new LinkedHashMap<Counter, Long>();
        FLOORS.keySet()
                .forEach(name -> work.put(new Counter(name, unit), (after.get(name) - before.get(name)) / units));
        return work;
    }
}
