package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a rolling restart under load with an old, unconsumed backlog. */
@Tag("campaign")
class ShortOutageTest {
    private static final int BACKLOG = 60;
    private static final int MEGABYTE = 1_000_000;

    /** Returns the bytes received with snapshots. */
    private static long carriedBytes(Path directory) throws IOException {
        try (var files = Files.list(directory)) {
            return files.filter(file -> file.getFileName().toString().startsWith("carried-"))
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        }
    }

    private static void sendAndTakeFor(Duration time, RaftQueue<byte[]> queue) throws InterruptedException {
        long end = System.nanoTime() + time.toNanos();
        List<Thread> callers = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            Thread caller = new Thread(() -> {
                while (System.nanoTime() - end < 0) {
                    queue.send(new byte[30_000]);
                    queue.poll();
                }
            });
            caller.start();
            callers.add(caller);
        }
        for (Thread caller : callers) {
            caller.join();
        }
    }

    @Test
    void backlogIsNotResentAfterAShortOutage(@TempDir Path directory) throws Exception {
        try (ClusterFixture cluster = ClusterFixture.started(directory, 3)) {
            int leader = cluster.awaitLeader();
            int offline = cluster.follower();
            RaftQueue<byte[]> old = cluster.node(leader).queue("old", PayloadCodec.bytes());
            for (int i = 0; i < BACKLOG; i++) {
                old.send(new byte[MEGABYTE]);
            }
            cluster.node(offline).awaitReady(Duration.ofSeconds(60)); // catches up with the backlog
            cluster.stop(offline);
            sendAndTakeFor(Duration.ofSeconds(10), cluster.node(leader).queue("busy", PayloadCodec.bytes()));
            cluster.start(offline);
            long committed = cluster.node(leader).status().commitIndex();
            await().until(() -> cluster.node(offline).status().appliedIndex() >= committed);
            assertThat(carriedBytes(cluster.directory(offline))).isLessThan(BACKLOG * MEGABYTE / 4);
        }
    }
}
