package io.raftqueue.internal.model.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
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
import io.raftqueue.testing.TestClock;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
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

    @BeforeEach
    void awaitReady() {
        await().until(() -> node.status().ready());
    }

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

    /** Like {@link #run}, but delays end and messages expire. */
    private void runWithTimers(int seconds) {
        for (int i = 0; i < seconds; i += 2) {
            TestClock.of(node).advance(Duration.ofSeconds(2));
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

    private Delivery<String> leaseForAnHour(RaftQueue<String> queue) throws InterruptedException {
        Delivery<String> delivery = queue.lease();
        delivery.extend(Duration.ofHours(1));
        return delivery;
    }

    private List<Delivery<String>> leaseForAnHour(RaftQueue<String> queue, int count) throws InterruptedException {
        List<Delivery<String>> leases = new ArrayList<>();
        while (leases.size() < count) {
            leases.add(leaseForAnHour(queue));
        }
        return leases;
    }

    private void reportProgress(RaftQueue<String> queue, Delivery<String> job, int steps) {
        for (byte step = 0; step < steps; step++) {
            var progress = new EncodedMessage(0, new byte[] {step}, "text/plain", Map.of(), Instant.EPOCH, null);
            node.jobs(queue).storeProgress(job.receipt(), progress).join();
            run(20);
        }
    }

    /** The lowest id is handled last, as a retry may be, and a message of its group waits for it. */
    @Test
    void prefetchedMessagesNeitherHangNorBlock() throws InterruptedException {
        RaftQueue<String> jobs = queue("jobs");
        jobs.sendAll(List.of("1", "2"), payload -> SendOptions.none().group("g"));
        jobs.sendAll(Collections.nCopies(29, "job"));
        var prefetched = new ArrayDeque<Delivery<String>>();
        while (prefetched.size() < 30) {
            prefetched.push(leaseForAnHour(jobs));
        }
        for (Delivery<String> job : prefetched) {
            run(8);
            job.ack();
        }
        assertThat(changes).isEmpty();
    }

    @Test
    void aJobThatAdvancesExcusesOnlyTheMessagesOfItsConsumer() throws InterruptedException {
        RaftQueue<String> jobs = queue("jobs");
        jobs.sendAll(List.of("long", "prefetched", "hangs"));
        Delivery<String> job = leaseForAnHour(jobs);
        leaseForAnHour(jobs);
        reportProgress(jobs, job, 5);
        assertThat(changes).isEmpty();

        long hanging = leaseForAnHour(node.withConsumer(jobs, "other")).id();
        reportProgress(jobs, job, 4);
        assertThat(health.all())
                .filteredOn(issue -> issue.kind().equals("handler-hangs"))
                .map(HealthIssue::messageId)
                .containsExactly(hanging);
    }

    @Test
    void theProgressOfAnEarlierDeliveryIsNoAdvance() throws InterruptedException {
        RaftQueue<String> jobs = queue("jobs");
        jobs.sendAll(Collections.nCopies(17, "job"));
        List<Delivery<String>> prefetched = leaseForAnHour(jobs, 17);
        reportProgress(jobs, prefetched.get(16), 1);
        prefetched.get(16).release();
        leaseForAnHour(jobs);
        run(10);
        prefetched.get(0).ack();
        reportProgress(jobs, prefetched.get(1), 5);
        assertThat(changes).isEmpty();
    }

    /** Leases the next 16 messages for another consumer, and the given number before them only afterwards. */
    private List<Delivery<String>> leaseRetriesAfterSixteen(RaftQueue<String> jobs, int retries)
            throws InterruptedException {
        List<Delivery<String>> leases = leaseForAnHour(node.withConsumer(jobs, "other"), retries + 16);
        leases.subList(0, retries).forEach(Delivery::release);
        run(10);
        for (int i = 0; i < retries; i++) {
            leases.set(i, leaseForAnHour(jobs));
        }
        return leases;
    }

    @Test
    void aPrefetchedMessageDoesNotBlockBehindAYoungJobThatAdvances() throws InterruptedException {
        RaftQueue<String> jobs = queue("jobs");
        jobs.sendAll(Collections.nCopies(17, "job"));
        List<Delivery<String>> leases = leaseRetriesAfterSixteen(jobs, 1);
        jobs.sendAll(List.of("1", "2"), payload -> SendOptions.none().group("g"));
        leaseForAnHour(jobs);
        for (byte step = 0; step < 5; step++) {
            var progress = new EncodedMessage(0, new byte[] {step}, "text/plain", Map.of(), Instant.EPOCH, null);
            node.jobs(jobs).storeProgress(leases.get(0).receipt(), progress).join();
            node.jobs(jobs).storeProgress(leases.get(1).receipt(), progress).join();
            run(20);
        }
        assertThat(changes).isEmpty();
    }

    @Test
    void aRetryHangsBesideSixteenOlderLeasesOfAnotherConsumer() throws InterruptedException {
        RaftQueue<String> jobs = queue("jobs");
        jobs.sendAll(Collections.nCopies(17, "job"));
        reportProgress(jobs, leaseRetriesAfterSixteen(jobs, 1).get(1), 15);
        assertThat(changes).containsExactly("+handler-hangs jobs");
    }

    /** The retries have lower ids than the job that they wait for. */
    @Test
    void retriesThatArePrefetchedAtOnceDoNotHang() throws InterruptedException {
        RaftQueue<String> jobs = queue("jobs");
        jobs.sendAll(Collections.nCopies(17, "job"));
        List<Delivery<String>> retries = leaseForAnHour(node.withConsumer(jobs, "other"), 16);
        Delivery<String> running = leaseForAnHour(jobs);
        for (Delivery<String> retry : retries) {
            retry.release();
            leaseForAnHour(jobs);
        }
        reportProgress(jobs, running, 5);
        assertThat(changes).isEmpty();
    }

    @Test
    void aJobThatHasAdvancedHangsBesideOneThatStillDoes() throws InterruptedException {
        RaftQueue<String> jobs = queue("jobs");
        jobs.sendAll(List.of("long", "hangs"));
        Delivery<String> job = leaseForAnHour(jobs);
        reportProgress(jobs, leaseForAnHour(jobs), 2);
        reportProgress(jobs, job, 4);
        assertThat(changes).containsExactly("+handler-hangs jobs");
    }

    /** After each expiry, the oldest message is younger than a minute. */
    @Test
    void expiryDoesNotEndTheLackOfConsumers() {
        queue("a").changeSettings(Map.of("timeToLive", "80s", "keepExpired", "true"));
        for (int i = 0; i < 4; i++) {
            queue("a").send("1");
            runWithTimers(40);
        }
        run(5);
        assertThat(node.queueStats("a").dead()).isGreaterThan(1);
        assertThat(changes).filteredOn(change -> change.contains("nobody")).containsExactly("+nobody-takes a");
    }

    @Test
    void consumersHaveAMinuteAfterAResume() {
        queue("a").changeSettings(Map.of("paused", "true"));
        queue("a").send("1");
        run(100);
        queue("a").changeSettings(Map.of("paused", "false"));
        run(55);
        assertThat(changes).containsExactly("+paused a", "-paused a");
        run(10);
        assertThat(changes).endsWith("+nobody-takes a");
    }

    @Test
    void consumersHaveAMinuteAfterALongJob() throws InterruptedException {
        queue("a").changeSettings(Map.of("lease", "1h"));
        queue("a").sendAll(List.of("1", "2"));
        Delivery<String> job = queue("a").lease();
        run(100);
        job.ack();
        run(55);
        assertThat(changes).isEmpty();
    }

    @Test
    void consumersHaveAMinuteAfterAGroupIsUnblocked() throws InterruptedException {
        queue("a").sendAll(List.of("1", "2"), payload -> SendOptions.none().group("g"));
        queue("a").lease().nack(Duration.ofSeconds(100), "no database");
        runWithTimers(150);
        assertThat(node.queueStats("a").delayed()).isZero();
        assertThat(changes).containsExactly("+group-blocked a");
    }

    @Test
    void aSuccessEndsTheFailuresAlthoughTheirRetriesStillWait() throws InterruptedException {
        queue("a").sendAll(List.of("1", "2", "3"));
        for (int i = 0; i < 3; i++) {
            queue("a").lease().nack(Duration.ofHours(1), "no database");
        }
        run(100);
        assertThat(changes).containsExactly("+deliveries-fail a");

        queue("a").send("4");
        queue("a").lease().ack();
        run(100);
        assertThat(changes).containsExactly("+deliveries-fail a", "-deliveries-fail a");
    }

    /** The first failure leaves the last minute before the acks do. */
    @Test
    void failuresDoNotEndWithoutASuccess() throws InterruptedException {
        RaftQueue<String> jobs = queue("jobs");
        jobs.sendAll(Collections.nCopies(6, "job"));
        jobs.lease().nack(Duration.ofHours(1), "no database");
        run(30);
        jobs.lease().ack();
        jobs.lease().ack();
        run(10);
        jobs.lease().nack(Duration.ofHours(1), "no database");
        jobs.lease().nack(Duration.ofHours(1), "no database");
        for (int i = 0; i < 100; i++) {
            jobs.send("job");
            run(1);
        }
        assertThat(changes).filteredOn(change -> change.contains("fail")).containsExactly("+deliveries-fail jobs");
    }

    @Test
    void aFewFailuresInABurstOfSuccessesAreNoProblemOnceTheQueueIsQuiet() throws InterruptedException {
        RaftQueue<String> jobs = queue("jobs");
        jobs.sendAll(Collections.nCopies(30, "job"));
        jobs.lease().nack(Duration.ofHours(1), "no such customer");
        run(1);
        jobs.lease().nack(Duration.ofHours(1), "no such customer");
        jobs.lease().nack(Duration.ofHours(1), "no such customer");
        for (int i = 0; i < 27; i++) {
            jobs.lease().ack();
        }
        run(100);
        assertThat(changes).isEmpty();
    }

    @Test
    void aHangEndsWithItsLeaseWhileAnotherJobRuns() throws InterruptedException {
        RaftQueue<String> jobs = queue("jobs");
        jobs.sendAll(List.of("hangs", "next"));
        Delivery<String> hanging = leaseForAnHour(jobs);
        for (int i = 0; i < 100 && changes.isEmpty(); i++) {
            run(1);
        }
        leaseForAnHour(jobs);
        hanging.ack();
        run(4);
        assertThat(changes).containsExactly("+handler-hangs jobs", "-handler-hangs jobs");
    }

    /** A worker starts its messages in the order of their leases. */
    @Test
    void aJobThatWasOvertakenHangsBesideOneThatAdvances() throws InterruptedException {
        RaftQueue<String> jobs = queue("jobs");
        jobs.sendAll(List.of("long", "hangs", "short"));
        Delivery<String> job = leaseForAnHour(jobs);
        leaseForAnHour(jobs);
        run(10);
        Delivery<String> later = leaseForAnHour(jobs);
        run(10);
        later.ack();
        reportProgress(jobs, job, 5);
        assertThat(changes).containsExactly("+handler-hangs jobs");
    }

    /** By default, all workers of a process have the same name. */
    @Test
    void aQuickWorkerDoesNotMakeThePrefetchOfAnotherLookHung() throws InterruptedException {
        RaftQueue<String> jobs = queue("jobs");
        jobs.sendAll(Collections.nCopies(30, "job"));
        List<Delivery<String>> prefetched = leaseForAnHour(jobs, 15);
        for (Delivery<String> job : prefetched) {
            Delivery<String> other = leaseForAnHour(jobs);
            run(8);
            other.ack();
            job.ack();
        }
        assertThat(changes).isEmpty();
    }

    @Test
    void consumersAreMissedAfterATenantHasReachedItsRate() throws InterruptedException {
        queue("a").changeSettings(Map.of("tenantRateLimit", "1/10s"));
        queue("a").sendAll(List.of("1", "2"), payload -> SendOptions.none().tenant("t"));
        queue("a").lease().ack();
        runWithTimers(120);
        assertThat(changes).contains("+nobody-takes a");
    }

    /** A monitor that reads every MBean asks about each queue separately. */
    @Test
    void aSharedDeadLetterQueueAddsLittleToTheCostOfEachQueue() {
        List<String> names = IntStream.range(0, 400).mapToObj(i -> "q" + i).toList();
        names.stream().map(name -> queue(name).sendAsync("1")).toList().forEach(CompletableFuture::join);
        queue("parked").changeSettings(Map.of("lease", "1m"));
        run(1);
        clock.skip(Duration.ofMinutes(2));
        Runnable reports = () -> {
            assertThat(health.all())
                    .filteredOn(issue -> issue.kind().equals("nobody-takes"))
                    .hasSameSizeAs(names);
            node.queues().forEach(queue -> health.ofQueue(queue, any -> true));
        };
        long without = Threads.allocatedBy(reports);

        names.stream()
                .map(name -> node.configureQueue(name, settings -> settings.deadLetterQueue("parked")))
                .toList()
                .forEach(CompletableFuture::join);
        run(1);
        long with = Threads.allocatedBy(reports);

        assertThat(with).isLessThan(without + without / 4);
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
