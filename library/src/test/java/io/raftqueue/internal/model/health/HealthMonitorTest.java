package io.raftqueue.internal.model.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.time.SkippingClock;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.node.ClusterFixture;
import io.raftqueue.simulation.Threads;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The sampler and the tracker of a real node, driven one tick at a time. */
class HealthMonitorTest {
    @AutoClose
    private final MemberNode node = (MemberNode) RaftNode.temporary();

    private final SkippingClock clock = (SkippingClock) node.clock();
    private final List<String> changes = new ArrayList<>();
    private int rounds;

    private final HealthMonitor health = new HealthMonitor(node, clock, round -> {
        rounds++;
        round.run();
    });

    private final ProblemTracker tracker = new ProblemTracker(health, change -> {
        if (!change.issue().queues().isEmpty()) { // the machine's disk may be slow
            changes.add((change.began() ? "+" : "-") + change.id());
        }
    });

    private RaftQueue<String> queue(String name) {
        return node.queue(name, PayloadCodec.string());
    }

    private void run(int seconds) {
        for (int i = 0; i < seconds; i++) {
            clock.skip(Duration.ofSeconds(1));
            health.tick();
            tracker.check();
        }
    }

    @Test
    void eachQueueHasOneBeginningAndOneEndWhileItsNumbersChange() {
        queue("a").send("1");
        run(80);
        queue("a").send("2");
        queue("b").send("1");
        run(80);
        assertThat(changes).containsExactly("+nobody-takes a", "+nobody-takes b");

        queue("a").purge();
        run(5);
        node.deleteQueue("b").join();
        run(5);
        assertThat(changes).containsExactly("+nobody-takes a", "+nobody-takes b", "-nobody-takes a", "-nobody-takes b");
    }

    @Test
    void aQueueThatHoversAtItsLimitHasOneProblem() {
        queue("a").changeSettings(Map.of("maxMessages", "1"));
        for (int i = 0; i < 5; i++) {
            queue("a").send("1");
            run(1);
            queue("a").purge();
            run(1);
        }
        run(5);
        assertThat(changes).containsExactly("+queue-full a", "-queue-full a");
    }

    @Test
    void aJobHangsOnlyWithoutProgressEvenIfOthersComplete() throws InterruptedException {
        RaftQueue<String> jobs = queue("jobs");
        jobs.send("long");
        var job = jobs.lease();
        job.extend(Duration.ofHours(1));
        String receipt = job.receipt();
        for (byte step = 0; step < 5; step++) {
            var progress = new EncodedMessage(0, new byte[] {step}, "text/plain", Map.of(), Instant.EPOCH, null);
            node.jobs(jobs).storeProgress(receipt, progress).join();
            run(20);
        }
        assertThat(changes).isEmpty();

        for (int i = 0; i < 4; i++) {
            jobs.send("short");
            jobs.lease().ack();
            run(20);
        }
        assertThat(changes).containsExactly("+handler-hangs jobs");
    }

    @Test
    void aJobMayTakeAsLongAsTheLeaseOfItsQueue() throws InterruptedException {
        queue("jobs").changeSettings(Map.of("lease", "3m"));
        queue("jobs").send("long");
        queue("jobs").lease().extend(Duration.ofHours(1));
        run(170);
        assertThat(changes).isEmpty();
        run(30);
        assertThat(changes).containsExactly("+handler-hangs jobs");
    }

    @Test
    void aFullQueueWithASlowConsumerHasOneProblem() throws InterruptedException {
        queue("a").changeSettings(Map.of("maxMessages", "1"));
        for (int i = 0; i < 2; i++) {
            queue("a").send("1");
            run(80);
            queue("a").lease().ack();
            run(1);
        }
        assertThat(changes).filteredOn(change -> change.contains("full")).containsExactly("+queue-full a");
    }

    private void moveDeadLetters(int sources) throws InterruptedException {
        queue("parked").changeSettings(Map.of("lease", "1m"));
        for (int i = 0; i < sources; i++) {
            queue("q" + i).changeSettings(Map.of("deadLetterQueue", "parked"));
            queue("q" + i).send("1");
            queue("q" + i).lease().reject("invalid");
        }
        await().until(() -> node.queueStats("parked").depth() == sources);
        run(90);
    }

    @Test
    void aDeadLetterQueueNeedsNoConsumers() throws InterruptedException {
        moveDeadLetters(1);
        queue("parked").send("by hand");
        run(5);
        assertThat(changes).containsExactly("+dead-letters q0");
        assertThat(health.ofQueue(node.queueStats("parked"), any -> true))
                .map(HealthIssue::kind)
                .doesNotContain("nobody-takes");

        queue("parked").purge();
        run(5);
        assertThat(changes).containsExactly("+dead-letters q0", "-dead-letters q0");
    }

    @Test
    @Tag("slow")
    void idleQueuesWithMovedDeadLettersAreRarelyChecked() throws InterruptedException {
        moveDeadLetters(200);
        assertThat(Threads.allocatedBy(() -> run(60)) / 60)
                .as("a check of one queue takes 20,000 bytes")
                .isLessThan(200 * 2_000);
    }

    @Test
    @Tag("slow")
    void aShortElectionIsNoProblem(@TempDir Path directory) {
        try (var cluster = new ClusterFixture(directory, 3).startAll()) {
            cluster.queue(1).send("1");
            List.of(1, 2, 3).forEach(cluster::stop);
            var starting = new ProblemTracker(
                    ((MemberNode) cluster.start(1)).health(),
                    change -> changes.add(change.issue().kind()));
            starting.check();
            starting.check();
            assertThat(changes).doesNotContain("no-leader");
            await().untilAsserted(() -> {
                starting.check();
                assertThat(changes).contains("no-leader");
            });
        }
    }

    @Test
    void aBlockedQueueThatDoesNotChangeIsNotReadAgain() throws InterruptedException {
        queue("a").sendAll(List.of("1", "2"), payload -> SendOptions.none().group("g"));
        queue("a").lease().nack(Duration.ofHours(1), "no database");
        run(200);

        assertThat(changes).containsExactly("+group-blocked a");
        assertThat(rounds).as("one after the change, and one after the window").isEqualTo(2);
    }

    @Test
    void aStalledRoundIsNotJoinedAndBlocksNoReport() {
        List<Runnable> stalled = new ArrayList<>();
        var monitor = new HealthMonitor(node, clock, stalled::add);
        queue("a").changeSettings(Map.of("paused", "true"));
        for (int i = 0; i < 5; i++) {
            queue("a").send("1", SendOptions.none().group("g"));
            clock.skip(Duration.ofSeconds(1));
            monitor.tick();
        }

        assertThat(stalled).hasSize(1);
        assertThat(monitor.all()).map(HealthIssue::description).contains("a is paused: 5 messages waiting");
    }

    @Test
    void adaptersShareTheMonitorOfTheirNode() {
        assertThat(HealthMonitor.of(InternalNode.of(node))).isSameAs(node.health());
    }

    @Test
    @Tag("slow")
    void idleQueuesCostNothingEvenWithAProblemEach() {
        int queues = 1_000;
        IntStream.range(0, queues)
                .mapToObj(i -> queue("q" + i).sendAsync("1"))
                .toList()
                .forEach(CompletableFuture::join);
        run(80);
        assertThat(changes)
                .filteredOn(change -> change.startsWith("+nobody-takes"))
                .hasSize(queues);
        assertThat(health.all())
                .filteredOn(issue -> issue.kind().equals("nobody-takes"))
                .hasSize(queues);

        clock.skip(Duration.ofSeconds(1));
        assertThat(Threads.allocatedBy(health::tick)).isLessThan(4L * queues);
        assertThat(Threads.allocatedBy(tracker::check))
                .as("the stats of each queue alone take 160 bytes")
                .isLessThan(64L * queues);
        assertThat(rounds).isZero();
    }
}
