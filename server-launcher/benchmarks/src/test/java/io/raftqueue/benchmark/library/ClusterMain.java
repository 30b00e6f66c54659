package io.raftqueue.benchmark.library;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.RaftQueue;
import io.raftqueue.benchmark.Load;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.node.TestTransport;
import io.raftqueue.system.harness.DrivenJvm;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs the members {@code DIRECTORY id=host:port...} in this JVM through the public API. It executes the commands of a
 * {@link ClusterProcess}.
 */
final class ClusterMain {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final List<RaftNode> nodes = new ArrayList<>();

    public static void main(String[] args) throws Exception {
        ClusterMain cluster = new ClusterMain();
        DrivenJvm.serve(() -> {
            cluster.start(Path.of(args[0]), Arrays.copyOfRange(args, 1, args.length));
            return request -> cluster.execute(request.split(" "));
        });
    }

    private void start(Path directory, String[] startupArgs) throws InterruptedException {
        for (String member : startupArgs) {
            String id = member.substring(0, member.indexOf('='));
            RaftNodeBuilder builder =
                    RaftNode.builder().transport(TestTransport.SELECTED).id(id).directory(directory.resolve(id));
            nodes.add(builder.members(startupArgs).start());
        }
        for (RaftNode node : nodes) {
            node.awaitReady(TIMEOUT);
        }
    }

    private String execute(String[] command) throws InterruptedException {
        return switch (command[0]) {
            case "ready" -> "ready";
            case "fill" -> fill(Long.parseLong(command[1]), Integer.parseInt(command[2]), Integer.parseInt(command[3]));
            case "send" ->
                send(
                                queue(command.length > 4 ? command[4] : "default"),
                                Long.parseLong(command[1]),
                                Integer.parseInt(command[2]),
                                Integer.parseInt(command[3]))
                        .line();
            case "take" ->
                take(
                                queue(command.length > 3 ? command[3] : "default"),
                                Long.parseLong(command[1]),
                                Integer.parseInt(command[2]))
                        .line();
            case "first" -> firstSendAndTake(Integer.parseInt(command[1]));
            case "capacity" -> Long.toString(TrackedKind.valueOf(command[1]).fill(queue("default")));
            case "heap" -> heap();
            default -> throw new IllegalArgumentException(command[0]);
        };
    }

    /** Returns the queue on the leader. */
    private RaftQueue<byte[]> queue(String name) {
        return nodes.stream()
                .filter(n -> n.id().equals(n.status().leaderId()))
                .findFirst()
                .orElse(nodes.get(0))
                .queue(name, PayloadCodec.bytes());
    }

    /** Fills the queue with batched sends. */
    private String fill(long count, int batch, int bytes) throws InterruptedException {
        RaftQueue<byte[]> queue = queue("default");
        List<byte[]> payloads = Collections.nCopies(batch, new byte[bytes]);
        return Load.run(16, count / batch, () -> queue.sendAllAsync(payloads)).line();
    }

    private static Load.Stats send(RaftQueue<byte[]> queue, long count, int window, int bytes)
            throws InterruptedException {
        byte[] payload = new byte[bytes];
        return Load.run(window, count, () -> queue.sendAsync(payload));
    }

    private static Load.Stats take(RaftQueue<byte[]> queue, long count, int window) throws InterruptedException {
        AtomicLong empty = new AtomicLong();
        Load.Stats stats = Load.run(
                window,
                count,
                () -> queue.pollAsync().thenAccept(message -> {
                    if (message == null) {
                        empty.incrementAndGet();
                    }
                }));
        if (empty.get() > 0) {
            throw new IllegalStateException(empty.get() + " takes found nothing");
        }
        return stats;
    }

    /** Sends a message, takes the oldest one, and returns its length. */
    private String firstSendAndTake(int bytes) throws InterruptedException {
        RaftQueue<byte[]> queue = queue("default");
        queue.send(new byte[bytes]);
        return Integer.toString(queue.take().length);
    }

    private static String heap() {
        System.gc();
        Runtime runtime = Runtime.getRuntime();
        return Long.toString((runtime.totalMemory() - runtime.freeMemory()) >> 20);
    }
}
