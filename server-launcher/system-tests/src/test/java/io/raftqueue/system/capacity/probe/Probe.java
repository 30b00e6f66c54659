package io.raftqueue.system.capacity.probe;

import io.raftqueue.RaftNode;
import io.raftqueue.Role;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.replica.runtime.Replica;
import io.raftqueue.internal.http.server.UndertowServer;
import io.raftqueue.internal.model.command.DeliveryCommand.PassTime;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Serves the capacity test on a loopback port. A request is an {@link Action} and a number. The response has a line
 * {@code name=number} for each figure, and then {@link #END}; or else a stack trace.
 */
public final class Probe {
    public static final String END = "end";

    /** The prefix of the figures that are the live bytes of one class. */
    public static final String CLASS = "class ";

    /** Longer than the interval at which a node measures its state. */
    private static final long SETTLE_MILLIS = 150;

    private static final long SETTLED_BYTES = 128 << 10;

    /** One run releases the removed messages, the next compacts, and the last deletes; with one to spare. */
    private static final int RECLAIM_RUNS = 4;

    /** What a probe can do. */
    public enum Action {
        /** Returns the live heap and the accounts. First it plants this many uncounted bytes for each stored message. */
        MEASURE_HEAP,
        /** Returns the counters of work. That of the log begins after this index. */
        COUNT_WORK,
        /** Returns the number of HTTP requests in flight, and of the connections that are charged. */
        COUNT_REQUESTS,
        /** Writes a snapshot, and reclaims space without the usual pauses. Returns the size of the state. */
        COMPACT,
        /** Like {@link #COMPACT}, but waits until no member needs the log. Otherwise part of the work is done seconds later. */
        COMPACT_FULLY,
        /** Holds this many bytes of the heap. */
        OCCUPY,
        /** On the leader, advances the cluster's clock by this many milliseconds. Returns whether this node leads. */
        SKIP_TIME
    }

    private final RaftNode node;
    private final Replica replica;
    private final SegmentedLog log;
    private final UndertowServer http;
    private final HeapAccounts accounts;
    private final List<byte[]> planted = new ArrayList<>();
    private final List<byte[]> occupied = new ArrayList<>();

    private Probe(ServerParts parts) {
        node = parts.one(RaftNode.class);
        replica = parts.one(Replica.class);
        log = parts.one(SegmentedLog.class);
        http = parts.one(UndertowServer.class);
        accounts = new HeapAccounts(parts);
    }

    public static void premain(String port) throws IOException {
        var listener = new ServerSocket(Integer.parseInt(port), 1, InetAddress.getLoopbackAddress());
        var thread = new Thread(() -> serve(listener), "capacity-probe");
        thread.setDaemon(true);
        thread.start();
    }

    private static void serve(ServerSocket listener) {
        Probe probe = null;
        while (true) {
            try (Socket socket = listener.accept();
                    var out = new PrintWriter(socket.getOutputStream(), false, StandardCharsets.UTF_8)) {
                var in = new DataInputStream(socket.getInputStream());
                try {
                    Action action = Action.valueOf(in.readUTF());
                    long number = in.readLong();
                    probe = probe == null ? new Probe(new ServerParts()) : probe;
                    probe.perform(action, number).forEach((name, value) -> out.println(name + "=" + value));
                    out.print(END);
                } catch (Exception | LinkageError e) {
                    e.printStackTrace(out);
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private Map<String, Long> perform(Action action, long number) throws Exception {
        return switch (action) {
            case MEASURE_HEAP -> measureHeap(number);
            case COUNT_WORK -> countWork(number);
            case COUNT_REQUESTS -> Map.of("requests", (long) http.inFlightCount(), "connections", chargedConnections());
            case COMPACT -> compact();
            case COMPACT_FULLY -> compactFully();
            case OCCUPY -> occupy(number);
            case SKIP_TIME -> skipTime(number);
        };
    }

    private long chargedConnections() {
        try {
            return http.inFlight().usage().open();
        } catch (NoSuchMethodError olderServer) {
            return 0;
        }
    }

    private static long deadline() {
        return System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
    }

    /** The accounts follow the state with a delay, so a measurement counts only if they stood still around it. */
    private Map<String, Long> measureHeap(long plantedBytes) throws Exception {
        replica.readBarrier(deadline()).get();
        long messages = plantedBytes == 0
                ? 0
                : node.queues().stream()
                        .mapToLong(queue -> queue.depth() + queue.delayed())
                        .sum();
        while (planted.size() < messages / 1_000) {
            planted.add(new byte[(int) plantedBytes * 1_000]);
        }
        long end = deadline(); // closing thousands of connections takes seconds
        while (System.nanoTime() - end < 0) {
            long before = accounts.budgetBytes() + accounts.cacheBytes();
            Thread.sleep(SETTLE_MILLIS);
            if (isStill(before)) {
                Map<String, Long> figures = JvmCounters.liveHeap();
                figures.put("budget", accounts.budgetBytes());
                figures.put("allowance", accounts.snapshotAllowance());
                figures.put("max", Runtime.getRuntime().maxMemory());
                figures.put("caches", accounts.cacheBytes());
                if (isStill(before)) {
                    return figures;
                }
            }
        }
        throw new IllegalStateException("the accounts of an idle node keep changing");
    }

    private boolean isStill(long accounted) throws ReflectiveOperationException {
        return Math.abs(accounts.budgetBytes() + accounts.cacheBytes() - accounted) <= SETTLED_BYTES;
    }

    private Map<String, Long> countWork(long afterIndex) throws IOException {
        long read = JvmCounters.bytesRead();
        long last = log.lastIndex();
        long logBytes = 0;
        for (long index = last; index > afterIndex; index--) {
            logBytes += log.entry(index).payload().length;
        }
        return Map.of(
                "index",
                last,
                "log bytes",
                logBytes,
                "bytes read",
                read,
                "bytes allocated",
                JvmCounters.bytesAllocated());
    }

    private Map<String, Long> compact() throws Exception {
        snapshotAllCommitted();
        return reclaim();
    }

    private Map<String, Long> compactFully() throws Exception {
        snapshotAllCommitted();
        long snapshotIndex = log.snapshotIndex();
        Object reclaimer = ServerParts.read(log, "reclaimer");
        for (long end = deadline(); (long) ServerParts.read(reclaimer, "retainedFrom") < snapshotIndex; ) {
            if (System.nanoTime() - end >= 0) {
                throw new IllegalStateException("a member of an idle cluster keeps lagging");
            }
            Thread.sleep(SETTLE_MILLIS);
        }
        return reclaim();
    }

    private void snapshotAllCommitted() throws Exception {
        replica.readBarrier(deadline()).get();
        node.snapshot().get();
    }

    private Map<String, Long> reclaim() {
        for (int run = 0; run < RECLAIM_RUNS; run++) {
            log.reclaim();
        }
        return Map.of("snapshot", (long) log.snapshotStateBytes());
    }

    private Map<String, Long> occupy(long bytes) {
        while (occupied.size() < bytes / 10_000) {
            occupied.add(new byte[10_000]);
        }
        return Map.of();
    }

    private Map<String, Long> skipTime(long millis) throws Exception {
        replica.readBarrier(deadline()).get();
        long target = replica.messages("clock", Set.of(), 0, 1).get().clusterTime() + millis;
        while (node.status().role() == Role.LEADER) {
            if (replica.skipTimeTo(target).get()) {
                return Map.of("leads", 1L);
            }
            replica.submit(new PassTime("clock"), deadline()).get();
        }
        return Map.of("leads", 0L);
    }
}
