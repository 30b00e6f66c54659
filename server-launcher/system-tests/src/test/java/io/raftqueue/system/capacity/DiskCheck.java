package io.raftqueue.system.capacity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.system.capacity.Violations.Invariant;
import io.raftqueue.system.capacity.probe.Probe;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongUnaryOperator;

/** Compares the directories and a backup with the formulas of sizing.md. */
record DiskCheck(Cluster cluster, Violations violations) {
    private static final long MB = 1_000_000;

    /** The leader rewrites old messages in the background. */
    private static final Duration PATIENCE = Duration.ofSeconds(20);

    void checkFilled(long backlog) {
        for (Server server : cluster.servers) {
            check(
                    "the directory of " + server.id,
                    server,
                    server::directoryBytes,
                    snapshot -> 4 * backlog + 2 * snapshot + 256 * MB);
        }
        check("the backup", cluster.first(), cluster.wire::backup, snapshot -> 2 * backlog + snapshot + 64 * MB);
    }

    /** Gives the leader time to fill the disk with rewrites, which it looks for once a second. */
    void awaitEndOfRewrites() {
        var lastIndex = new AtomicLong();
        await("an idle log")
                .pollInSameThread()
                .pollInterval(Duration.ofSeconds(2))
                .atMost(Duration.ofMinutes(3))
                .until(() -> {
                    long index = cluster.first()
                            .ask(Probe.Action.COUNT_WORK, Long.MAX_VALUE)
                            .get("index");
                    return lastIndex.getAndSet(index) == index;
                });
    }

    void checkDrained() {
        for (Server server : cluster.servers) {
            check(
                    "the drained directory of " + server.id,
                    server,
                    server::directoryBytes,
                    snapshot -> snapshot + 128 * MB);
        }
    }

    private void check(String subject, Server server, Callable<Long> size, LongUnaryOperator limitBySnapshot) {
        violations.eventually(Invariant.DISK, subject, PATIENCE, () -> {
            long limit =
                    limitBySnapshot.applyAsLong(server.ask(Probe.Action.COMPACT).get("snapshot"));
            long bytes = size.call();
            String report = "%s has %d MB, and may have %d MB".formatted(subject, bytes / MB, limit / MB);
            System.out.println(report);
            assertThat(bytes).withFailMessage(report).isLessThanOrEqualTo(limit);
        });
    }
}
