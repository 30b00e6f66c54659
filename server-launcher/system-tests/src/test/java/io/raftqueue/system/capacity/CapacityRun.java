package io.raftqueue.system.capacity;

import io.raftqueue.RaftQueueClient;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.system.capacity.Violations.Invariant;
import io.raftqueue.system.capacity.probe.Probe;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Takes one shape through its life: fill, crowd, compact, back up, crash, restart and drain. */
final class CapacityRun {
    /** Longer than the delays, leases, keys, outcomes and ack records of a workload. */
    private static final Duration SKIP = Duration.ofDays(1);

    /** More than the workload's own client opens for all its threads. */
    private static final int CLIENT_CONNECTIONS = 200;

    private final Shape shape;
    private final Cluster cluster;
    private final Violations violations = new Violations();
    private final Ledger ledger = new Ledger();
    private final Refusals refusals;
    private final HeapCheck heap;
    private final DiskCheck disk;
    private final long startNanos = System.nanoTime();
    private RaftQueueClient client;
    private List<Topology.Target> targets;
    private Neighbors neighbors;
    private Producer producer;
    private Map<Server, HeapSample> withEmptyQueues;
    private long heapPerMessage;

    /**
     * @param reachedLimit whether a queue or tenant was refused before the bound of work
     * @param heapPerMessage the bytes to provide for each message that was sent, as in the table of limits.md
     */
    record Result(List<String> violations, boolean reachedLimit, long heapPerMessage) {}

    private CapacityRun(Shape shape, Cluster cluster) {
        this.shape = shape;
        this.cluster = cluster;
        refusals = new Refusals(shape, violations);
        heap = new HeapCheck(shape, cluster, violations);
        disk = new DiskCheck(cluster, violations);
    }

    static Result of(Shape shape, Path directory) throws Exception {
        System.out.println("shape: " + shape);
        Duration cpuBefore = ownCpu();
        var run = new CapacityRun(shape, new Cluster(shape, directory));
        try (Cluster cluster = run.cluster) {
            cluster.start();
            run.run();
        }
        System.out.printf(
                "result: %s; refusals %s; processor time %d s in the servers and %d s in the test%n",
                run.producer,
                run.refusals,
                run.cluster.servers.stream()
                        .map(Server::cpu)
                        .reduce(Duration.ZERO, Duration::plus)
                        .toSeconds(),
                ownCpu().minus(cpuBefore).toSeconds());
        run.violations.list().forEach(violation -> System.out.println("violated: " + violation));
        return new Result(run.violations.list(), run.refusals.reachedLimit(), run.heapPerMessage);
    }

    private static Duration ownCpu() {
        return ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO);
    }

    private void run() {
        try (RaftQueueClient opened = cluster.newClient()) {
            client = opened;
            if (!survives("the comparison of work", this::compareWork)
                    || !survives("creating the queues", this::createQueues)) {
                return;
            }
            if (survives("filling", this::fill)) {
                survives("the backup", () -> disk.checkFilled(producer.backlogBytes()));
            }
            if (survives("the restart", cluster::crashAndRestart) && survives("the drain", this::drain)) {
                survives("the expiry", this::checkDrained);
            }
        }
    }

    private boolean survives(String phase, Violations.Step step) {
        boolean survived = violations.check(Invariant.SURVIVAL, phase, step);
        for (Server server : cluster.servers) {
            survived &= violations.check(Invariant.SURVIVAL, server.id + " after " + phase, server::assertSurvived);
        }
        System.out.printf("%s ended after %.1f s%n", phase, (System.nanoTime() - startNanos) / 1e9);
        return survived;
    }

    private void compareWork() throws Exception {
        Crowd.createQueues(client);
        for (Width width : Width.values()) {
            if (shape.has(width)) {
                new WorkCheck(cluster, client, violations).check(width, shape.get(width));
            }
        }
    }

    private void createQueues() throws IOException {
        client.queue(Topology.BUSY_QUEUE, PayloadCodec.bytes()).changeSettings(Map.of("lease", "1h"));
        neighbors = new Neighbors(shape, client, ledger, violations);
        Map<Server, HeapSample> withoutQueues = heap.measure();
        targets = Topology.create(shape, client, refusals, neighbors::moveInto);
        producer = new Producer(shape, client, targets, ledger, refusals);
        withEmptyQueues = heap.checkGrowth("the queues", withoutQueues);
        if (shape.has(Setup.BALLAST)) {
            Ballast.add(shape.get(Setup.BALLAST), cluster, heap);
            withEmptyQueues = heap.measure();
        }
        neighbors.setRoomOfOtherQueues(withEmptyQueues.get(cluster.last()).room(shape) / targets.size());
    }

    /** Messages and connections are compared separately, or a generous account of one could hide the other. */
    private void fill() throws IOException, InterruptedException {
        producer.fillTo(0.25);
        Map<Server, HeapSample> small = heap.checkGrowth("the first messages", withEmptyQueues);
        Map<Server, HeapSample> beforeCrowd = small;
        if (!shape.has(Setup.CROWD_FIRST)) {
            producer.fillTo(1);
            beforeCrowd = heap.checkGrowth("more messages", small);
        }
        long connections = cluster.first().connections();
        try (var crowd = new Crowd(cluster.wire)) {
            crowd.arrive(shape);
            if (crowd.isPresent()) {
                heap.checkGrowth("the connections", Map.of(cluster.first(), beforeCrowd.get(cluster.first())));
            }
            producer.fillTo(1);
            neighbors.check("beside the workload", cluster.wire, producer.messagesPerTenant());
            for (Server server : cluster.servers) {
                server.ask(Probe.Action.COMPACT);
            }
        }
        cluster.first().awaitConnectionsBelow(connections + CLIENT_CONNECTIONS);
        HeapSample filled = heap.checkGrowth("compacted messages and vanished connections", small)
                .get(cluster.first());
        heapPerMessage =
                (filled.heapToProvide() - withEmptyQueues.get(cluster.first()).heapToProvide())
                        / Math.max(1, producer.copies());
    }

    private void drain() throws IOException {
        neighbors.check("after the restart", cluster.wire, producer.messagesPerTenant());
        var drain = new Drain(shape, client, ledger);
        if ((shape.has(Size.TENANTS) || shape.get(MessageOption.NAMED) == 1) && !shape.has(WorkerBehavior.FORWARDS)) {
            violations.check(
                    Invariant.SURVIVAL,
                    "leases of tracked messages",
                    () -> drain.workOn(targets.get(0).receivers().get(0).get(0)));
        }
        cluster.skip(SKIP);
        drain.begin();
        if (shape.has(Setup.DISK_MB)) {
            disk.awaitEndOfRewrites();
            neighbors.checkQueue("after the rewrites");
        }
        drain.run();
    }

    private void checkDrained() throws IOException {
        cluster.skip(SKIP);
        disk.checkDrained();
        heap.checkDrained(withEmptyQueues);
    }
}
