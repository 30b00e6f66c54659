package io.raftqueue.internal.engine.replica.runtime;

import io.raftqueue.NodeListener;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.TestNodes;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.engine.replica.CoreProbe;
import io.raftqueue.internal.engine.replica.ReplicaFacade;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.node.ClusterFixture;
import io.raftqueue.internal.node.TestTransport;
import io.raftqueue.simulation.FreePorts;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A started cluster whose replicas are called directly, below the node layer. */
public final class ReplicasFixture extends ClusterFixture {
    public static final String QUEUE = "orders";
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    public ReplicasFixture(Path directory, int replicas) {
        this(directory, replicas, builder -> {});
    }

    public ReplicasFixture(Path directory, int replicas, Consumer<RaftNodeBuilder> options) {
        super(directory, replicas);
        with((node, builder) -> options.accept(builder.diskWatermarkBytes(0).jmx(false)));
        startAll();
    }

    public static List<String> freeAddresses(int count) {
        return FreePorts.of(count).stream().map(port -> "localhost:" + port).toList();
    }

    public static MessageBody body(String text) {
        return new MessageBody(text.getBytes(StandardCharsets.UTF_8), "text/plain", Map.of(), 0, null);
    }

    public static long deadlineIn(Duration time) {
        return System.nanoTime() + time.toNanos();
    }

    /** Submits a command with a deadline that no test reaches. */
    public static CompletableFuture<Result> submit(Replica replica, Command command) {
        return replica.submit(command, deadlineIn(TIMEOUT));
    }

    public static NodeListener onFailure(Consumer<Throwable> action) {
        return new NodeListener() {
            @Override
            public void failed(Throwable cause) {
                action.accept(cause);
            }
        };
    }

    public static void onRaftThread(RunningReplica replica, Runnable task) {
        CoreProbe.environment(replica.core).raftThread().accept(task);
    }

    /** Returns once the Raft thread is blocked, which it stays until {@code resume} completes. */
    static void blockRaftThread(RunningReplica replica, CompletableFuture<Void> resume) {
        var blocked = new CompletableFuture<Void>();
        onRaftThread(replica, () -> {
            blocked.complete(null);
            resume.join();
        });
        blocked.join();
    }

    /** Starts a single replica at a free address. The caller must close it. */
    public static RunningReplica startStandalone(String id, Path directory) {
        return start(id, directory, new Begin.Standalone(), freeAddresses(1).get(0), List.of());
    }

    /** Starts a replica outside this cluster. The caller must close it. */
    public static RunningReplica start(
            String id, Path directory, Begin begin, String raftAddress, List<NodeListener> listeners) {
        return start(id, directory, begin, raftAddress, listeners, Timing.DEFAULT);
    }

    static RunningReplica start(
            String id, Path directory, Begin begin, String raftAddress, List<NodeListener> listeners, Timing timing) {
        return new RunningReplica(
                TestNodes.options(id, directory, begin, raftAddress, Duration.ofSeconds(10), true)
                        .withListeners(listeners),
                new TransportChoice(TestTransport.SELECTED, null),
                timing,
                HeapBudget.ofThisProcess(),
                0);
    }

    public RunningReplica replica(int i) {
        return (RunningReplica) backend(i);
    }

    public static ReplicaFacade facade(Replica replica) {
        return ((RunningReplica) replica).core;
    }

    CompletableFuture<Result> send(int i, String text, Duration deadline) {
        return replica(i).submit(new Command.Send(QUEUE, body(text)), deadlineIn(deadline));
    }

    CompletableFuture<Result> send(int i, String text) {
        return send(i, text, Duration.ofSeconds(30));
    }

    /** Takes messages and returns their payloads. */
    List<String> take(int i, int max) {
        Result result = replica(i)
                .submit(new Command.Take(QUEUE, max), deadlineIn(TIMEOUT))
                .join();
        List<String> texts = new ArrayList<>();
        if (result instanceof Result.Taken taken) {
            for (long id = taken.firstId(); id < taken.firstId() + taken.count(); id++) {
                MessageBody body = replica(i).body(taken.queueUid(), id);
                texts.add(new String(body.payload(), StandardCharsets.UTF_8));
            }
        }
        return texts;
    }

    /** Returns the queue depth, read linearizably. */
    long depth(int i) {
        replica(i).readBarrier(deadlineIn(TIMEOUT)).join();
        ReplicatedQueueStats stats = replica(i).queueStats(QUEUE);
        return stats == null ? 0 : stats.depth();
    }

    long term(int i) {
        return Long.parseLong(replica(i).status().stats().get("term"));
    }
}
