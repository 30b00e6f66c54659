package io.raftqueue.internal.replica.runtime;

import static org.awaitility.Awaitility.await;

import io.raftqueue.MemberStatus;
import io.raftqueue.NodeListener;
import io.raftqueue.NodeOptions;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.Role;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.MessageBody;
import io.raftqueue.internal.queue.ReplicatedQueueStats;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.replica.ReplicaFacade;
import io.raftqueue.simulation.FreePorts;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** A static cluster of replicas in this JVM, without the node layer above them. Sockets, disks and threads are real. */
public final class ReplicasFixture implements AutoCloseable {
    public static final String QUEUE = "orders";
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final Path directory;
    private final List<String> members = new ArrayList<>();
    private final Map<Integer, RunningReplica> running = new TreeMap<>();

    public ReplicasFixture(Path directory, int replicas, NodeListener... listeners) {
        this.directory = directory;
        List<String> addresses = freeAddresses(replicas);
        for (int i = 1; i <= replicas; i++) {
            members.add("node0" + i + "=" + addresses.get(i - 1));
        }
        for (int i = 1; i <= replicas; i++) {
            start(i, listeners);
        }
        awaitLeader();
        // A majority elects the leader, so the last replica may not know its cluster yet.
        await().atMost(TIMEOUT)
                .until(() -> running.values().stream()
                        .allMatch(replica -> replica.status().members().size() == replicas));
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

    RunningReplica start(int i, NodeListener... listeners) {
        String member = members.get(i - 1);
        String id = member.substring(0, member.indexOf('='));
        String address = member.substring(member.indexOf('=') + 1);
        RunningReplica replica =
                start(id, directory.resolve(id), new Begin.Members(members), address, List.of(listeners));
        running.put(i, replica);
        return replica;
    }

    /** Starts a replica outside this cluster. The caller must close it. */
    public static RunningReplica start(
            String id, Path directory, Begin begin, String raftAddress, List<NodeListener> listeners) {
        return new RunningReplica(new NodeOptions(
                id,
                directory,
                begin,
                raftAddress,
                null,
                "",
                Duration.ofSeconds(10),
                1 << 20,
                16 << 20,
                0,
                true,
                false,
                listeners));
    }

    public RunningReplica replica(int i) {
        RunningReplica found = running.get(i);
        if (found == null) {
            throw new IllegalStateException("node0" + i + " is not running");
        }
        return found;
    }

    public static ReplicaFacade facade(Replica replica) {
        return ((RunningReplica) replica).core;
    }

    int port(int i) {
        return Integer.parseInt(members.get(i - 1).substring(members.get(i - 1).lastIndexOf(':') + 1));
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

    public void kill(int i) {
        replica(i).crash();
        running.remove(i);
    }

    void close(int i) {
        replica(i).close();
        running.remove(i);
    }

    /** Waits for a leader that a majority of the running replicas agrees on, and returns its number. */
    public int awaitLeader() {
        return await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(5)).until(this::leader, i -> i > 0);
    }

    /** Waits until all replicas are in contact with each other. Only then can none of them be impersonated. */
    void awaitContact() {
        await().atMost(TIMEOUT)
                .until(() -> running.values().stream()
                        .flatMap(replica -> replica.status().members().stream())
                        .allMatch(MemberStatus::reachable));
    }

    /** Returns the number of a running follower. */
    public int follower() {
        int leader = awaitLeader();
        return running.keySet().stream().filter(i -> i != leader).findFirst().orElseThrow();
    }

    private int leader() {
        for (Map.Entry<Integer, RunningReplica> e : running.entrySet()) {
            RunningReplica r = e.getValue();
            long followers = running.values().stream()
                    .filter(o -> r.id().equals(o.status().leaderId()))
                    .count();
            if (r.status().role() == Role.LEADER && followers > running.size() / 2) {
                return e.getKey();
            }
        }
        return 0;
    }

    /** Closes the replicas gracefully, except the last of several, which would wait to transfer leadership. */
    @Override
    public void close() {
        for (int i : List.copyOf(running.keySet())) {
            if (running.size() == 1 && members.size() > 1) {
                kill(i);
            } else {
                close(i);
            }
        }
    }
}
