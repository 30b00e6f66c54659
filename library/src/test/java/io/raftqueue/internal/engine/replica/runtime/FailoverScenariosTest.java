package io.raftqueue.internal.engine.replica.runtime;

import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.QUEUE;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.body;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.deadlineIn;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.onFailure;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.ClosedException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeFailedException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.Role;
import io.raftqueue.internal.engine.replica.CoreProbe;
import io.raftqueue.internal.engine.replica.ReplicaFacade;
import io.raftqueue.internal.model.backend.OpenCall;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.node.ClusterTestBase;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests in-flight calls when nodes crash, fail or are closed. */
@Tag("gate")
class FailoverScenariosTest extends ClusterTestBase<ReplicasFixture> {
    private static List<Throwable> failures(List<? extends CompletableFuture<?>> calls) {
        List<Throwable> failures = new ArrayList<>();
        for (CompletableFuture<?> call : calls) {
            try {
                call.get(60, TimeUnit.SECONDS);
            } catch (Exception e) {
                failures.add(e.getCause() == null ? e : e.getCause());
            }
        }
        return failures;
    }

    private static List<Long> ids(List<CompletableFuture<Result>> sends) {
        return sends.stream().map(f -> ((Result.Sent) f.join()).firstId()).toList();
    }

    @Test
    void sendsKeepOrderAcrossFailover() {
        cluster = new ReplicasFixture(directory, 3);
        int leader = cluster.awaitLeader();
        int caller = cluster.follower();
        List<CompletableFuture<Result>> sends = new ArrayList<>();
        for (int i = 0; i < 6_000; i++) {
            sends.add(cluster.send(caller, "m" + i));
            if (i == 3_000) {
                sends.get(500).join();
                cluster.kill(leader);
            }
        }
        assertThat(failures(sends)).isEmpty();
        assertThat(ids(sends)).isSorted().doesNotHaveDuplicates();
        assertThat(cluster.depth(caller)).isEqualTo(6_000);
    }

    /** An invalid name in the log would stop every member that applied it. */
    @Test
    void invalidQueueNameDoesNotReachLog() {
        cluster = new ReplicasFixture(directory, 1);
        assertThatThrownBy(
                        () -> cluster.replica(1).submit(new Command.Purge("a b"), deadlineIn(Duration.ofSeconds(30))))
                .isInstanceOf(IllegalArgumentException.class);
        assertThat(cluster.send(1, "m")).succeedsWithin(TIMEOUT);
    }

    @Test
    void everyCallCompletesWhenNodeCrashes() {
        String nobody = ReplicasFixture.freeAddresses(1).get(0);
        cluster = new ReplicasFixture(directory, 3);
        int leader = cluster.awaitLeader();
        RunningReplica dying = cluster.replica(leader);
        AtomicBoolean dead = new AtomicBoolean();
        List<CompletableFuture<?>> calls = new ArrayList<>();
        Thread caller = new Thread(() -> {
            while (!dead.get()) {
                CompletableFuture<Result> send =
                        dying.submit(new Command.Send(QUEUE, body("x")), deadlineIn(Duration.ofSeconds(30)));
                calls.add(send);
                calls.add(dying.readBarrier(deadlineIn(Duration.ofSeconds(30))));
                calls.add(dying.join("node09", nobody, deadlineIn(Duration.ofSeconds(30))));
                if (calls.size() % 30 == 0) {
                    send.exceptionally(e -> null).join();
                }
            }
        });
        caller.start();
        await().until(() -> dying.status().commitIndex() > 20);
        cluster.kill(leader);
        dead.set(true);
        await().until(() -> !caller.isAlive());
        for (CompletableFuture<?> call : calls) {
            assertThat(call).isDone();
        }
        assertThat(failures(calls)).hasOnlyElementsOfType(RaftQueueException.class);
    }

    @Test
    void minorityAcknowledgesNothingAndReportsOutcome() {
        cluster = new ReplicasFixture(directory, 3);
        int leader = cluster.awaitLeader();
        cluster.send(leader, "before").join();
        List<Integer> others = new ArrayList<>(List.of(1, 2, 3));
        others.remove(Integer.valueOf(leader));
        others.forEach(cluster::kill);

        assertThatThrownBy(() ->
                        cluster.send(leader, "perhaps", Duration.ofMillis(600)).join())
                .hasCauseInstanceOf(OutcomeUnknownException.class);
        await().until(() -> cluster.replica(leader).status().role() != Role.LEADER);
        long called = System.nanoTime();
        assertThatThrownBy(() -> cluster.send(leader, "surely not", Duration.ofMillis(600))
                        .join())
                .hasCauseInstanceOf(NoLeaderException.class)
                .hasMessageContaining("not applied");
        assertThatThrownBy(() -> cluster.replica(leader)
                        .readBarrier(deadlineIn(Duration.ofMillis(300)))
                        .join())
                .hasCauseInstanceOf(NoLeaderException.class);
        assertThat(Duration.ofNanos(System.nanoTime() - called)).isLessThan(Duration.ofSeconds(9));
        assertThat(cluster.replica(leader).status().notReady()).isNotEmpty();

        others.forEach(cluster::start);
        cluster.awaitLeader();
        assertThat(cluster.depth(others.get(0))).as("before, and perhaps").isBetween(1L, 2L);
    }

    @Test
    void pendingSnapshotFailsWhenNodeFails() {
        cluster = new ReplicasFixture(directory, 1);
        cluster.send(1, "a").join();
        ReplicaFacade core = cluster.replica(1).core;
        var snapshot = new CompletableFuture<Void>();
        // Keeps the disk thread busy, which could otherwise write the snapshot before the node has stopped.
        CoreProbe.environment(core)
                .background()
                .execute(() -> snapshot.exceptionally(failure -> null).join());
        CoreProbe.environment(core).raftThread().accept(() -> {
            core.snapshot(snapshot);
            throw new IllegalStateException("broken before the snapshot is written");
        });
        assertThatThrownBy(() -> snapshot.get(30, TimeUnit.SECONDS)).hasCauseInstanceOf(NodeFailedException.class);
    }

    @Test
    void aClosedReplicaLeavesNoThreadAndFreesPortAndDirectory() throws Exception {
        Set<String> before = threads();
        cluster = new ReplicasFixture(directory, 1);
        RunningReplica replica = cluster.replica(1);
        cluster.send(1, "a").join();
        cluster.stop(1);
        replica.close(); // a second close is a no-op
        assertThatThrownBy(() -> replica.submit(new Command.Purge(QUEUE), deadlineIn(Duration.ofSeconds(1)))
                        .join())
                .hasCauseInstanceOf(ClosedException.class);
        await().untilAsserted(() -> assertThat(threads()).isSubsetOf(before));
        new ServerSocket(cluster.port(1), 1, InetAddress.getLoopbackAddress()).close();
        cluster.start(1);
        assertThat(cluster.depth(1)).isEqualTo(1);
    }

    /** Returns the names of the library's and JGroups' live threads. */
    private static Set<String> threads() {
        Set<String> names = new TreeSet<>();
        for (Thread thread : Thread.getAllStackTraces().keySet()) {
            String name = thread.getName();
            if (name.startsWith("raftqueue") || name.contains("jgroups") || name.contains("FD_")) {
                names.add(name);
            }
        }
        return names;
    }

    @Test
    void diskFailureFailsLocalCallsAndClusterContinues() throws Exception {
        CompletableFuture<Throwable> notified = new CompletableFuture<>();
        cluster = new ReplicasFixture(directory, 3, builder -> builder.listener(onFailure(notified::complete)));
        int leader = cluster.awaitLeader();
        int other = cluster.follower();
        cluster.send(other, "before").join();
        RunningReplica failing = cluster.replica(leader);
        failing.stack.log.close(); // every write fails from now on

        List<CompletableFuture<Result>> calls = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            calls.add(cluster.send(leader, "x" + i));
        }
        assertThat(failures(calls))
                .hasSize(50)
                .allSatisfy(
                        e -> assertThat(e).isInstanceOfAny(NodeFailedException.class, OutcomeUnknownException.class));
        assertThat(notified.get(60, TimeUnit.SECONDS)).hasMessageContaining("log");
        assertThat(failing.status().failed()).isTrue();
        assertThat(failing.status().role()).isEqualTo(Role.SHUTDOWN);
        assertThatThrownBy(() -> cluster.send(leader, "y").join()).hasCauseInstanceOf(NodeFailedException.class);
        assertThatThrownBy(() ->
                        failing.readBarrier(deadlineIn(Duration.ofSeconds(1))).join())
                .hasCauseInstanceOf(NodeFailedException.class);

        cluster.send(other, "after").join();
        assertThat(cluster.depth(other)).isBetween(2L, 52L);
    }

    /** A callback may fail for lack of memory or threads, which must not affect the node. */
    @Test
    void nodeSurvivesFailingCallbacks() {
        cluster = new ReplicasFixture(directory, 1);
        RunningReplica replica = cluster.replica(1);
        AtomicInteger notified = new AtomicInteger();
        replica.onArrival(queue -> {
            notified.incrementAndGet();
            throw new OutOfMemoryError("unable to create native thread");
        });
        for (int i = 0; i < 5; i++) {
            CompletableFuture<Result> call =
                    replica.submit(new Command.Send(QUEUE, body("a")), deadlineIn(Duration.ofSeconds(10)), late -> {
                        notified.incrementAndGet();
                        throw new OutOfMemoryError("Java heap space");
                    });
            call.cancel(false);
        }
        cluster.send(1, "b").join();
        assertThat(replica.status().failed()).isFalse();
        await().untilAsserted(() -> assertThat(notified).hasValueGreaterThan(5));
    }

    /** Otherwise it would silently stop calling fsync, which would show only when the others need its replica. */
    @Test
    void outOfMemoryOnFsyncThreadStopsNode() {
        cluster = new ReplicasFixture(directory, 1);
        RunningReplica replica = cluster.replica(1);
        CoreProbe.environment(replica.core).fsyncs().execute(() -> {
            throw new OutOfMemoryError("Java heap space");
        });
        await().until(() -> replica.status().failed());
        assertThat(replica.status().notReady()).containsExactly("failed: Java heap space");
    }

    @Test
    void callsStillTimeOutAfterOutOfMemoryOnDeadlineThread() {
        cluster = new ReplicasFixture(directory, 1);
        RunningReplica replica = cluster.replica(1);
        var errors = new AtomicInteger(3);
        var caller = new CompletableFuture<Void>() {
            @Override
            public boolean completeExceptionally(Throwable late) {
                if (errors.getAndDecrement() > 0) {
                    throw new OutOfMemoryError("Java heap space");
                }
                return super.completeExceptionally(late);
            }
        };
        long now = System.nanoTime();
        replica.core.calls().admit(OpenCall.read(caller, now, now));

        await().until(caller::isDone);

        assertThatThrownBy(caller::join).hasCauseInstanceOf(NoLeaderException.class);
        assertThat(replica.status().failed()).isFalse();
    }

    @Test
    void membersExchangeFormatLevels() {
        cluster = new ReplicasFixture(directory, 3);
        for (int i = 1; i <= 3; i++) {
            Replica replica = cluster.replica(i);
            await().until(() -> replica.formatLevel() == CommandCodec.LEVEL);
        }
    }
}
