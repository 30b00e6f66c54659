package io.raftqueue.internal.node.worker;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.node.worker.SimulatedWorker.Ending;
import io.raftqueue.internal.node.worker.SimulatedWorker.Host;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The workers of two queues share a process that has crashed, in simulated time. */
@Tag("deterministic")
class QuarantineTest {
    private final SimulatedQueue videos = new SimulatedQueue();
    private final SimulatedQueue mails = new SimulatedQueue(videos);

    private static SimulatedWorker worker(SimulatedQueue queue, WorkerOptions options, Duration handling, Host host) {
        var worker = new SimulatedWorker(queue, options, 1, Duration.ZERO, host);
        worker.latency = () -> 1_000_000;
        worker.handlingNanos = message -> handling.toNanos();
        return worker;
    }

    @ParameterizedTest
    @CsvSource({"1, 1, 20", "4, 1, 20", "4, 1, 3", "16, 100, 20", "1, 100, 3"})
    void aLongSuspectHoldsUpOnlyTheSuspectsOfAnotherQueue(int concurrency, int oldMails, int maxDeliveries) {
        videos.maxDeliveries = 3;
        videos.send(1, 100);
        videos.expireAll(2);
        mails.maxDeliveries = maxDeliveries;
        mails.send(oldMails, 100);
        mails.expireAll(2);
        var host = new Host();
        SimulatedWorker video = worker(videos, WorkerOptions.of(2), ofMinutes(2), host);
        videos.runUntil(() -> video.running() == 1);
        worker(mails, WorkerOptions.of(concurrency), ofMillis(1), host);

        for (int sent = 10; sent <= 100; sent += 10) {
            mails.send(10, 100);
            mails.runFor(ofSeconds(1));
            assertThat(mails.acked).isEqualTo(sent);
        }

        videos.runUntil(videos::isEmpty);
        mails.runFor(mails.lease.plusSeconds(2));
        assertThat(mails.acked).isEqualTo(100 + oldMails);
    }

    /** Both leases expire together, so each new process receives both messages at once. */
    @ParameterizedTest
    @CsvSource({"8, 4, 8, 0", "8, 4, 8, 5000", "8, 4, 1, 0", "20, 3, 100, 100", "4, 8, 8, 0", "4, 4, 8, 100"})
    void aPoisonMessageDoesNotDeadLetterAJobOfAnotherQueue(
            int poisonDeliveries, int jobDeliveries, int concurrency, int millisUntilCrash) {
        mails.maxDeliveries = poisonDeliveries;
        videos.maxDeliveries = jobDeliveries;
        mails.send(1, 100);
        videos.send(1, 100);

        while (!mails.isEmpty() || !videos.isEmpty()) {
            var host = new Host();
            SimulatedWorker poisoned = worker(mails, WorkerOptions.of(concurrency), ofMinutes(1), host);
            poisoned.ending = message -> {
                mails.after(ofMillis(millisUntilCrash).toNanos(), host::crash);
                return Ending.RETURNS;
            };
            poisoned.handlingNanos = message -> Duration.ofDays(1).toNanos();
            worker(videos, WorkerOptions.of(concurrency), ofMinutes(2), host);
            mails.runUntil(() -> poisoned.crashed || (mails.isEmpty() && videos.isEmpty()));
        }

        assertThat(mails.dead).containsExactly(1L);
        assertThat(videos.dead).isEmpty();
    }

    @Test
    void theRedeliveryOfAnOverdueMessageDoesNotBypassTheQuarantine() {
        videos.maxDeliveries = 2;
        mails.maxDeliveries = 2;
        mails.send(1, 100);
        mails.expireAll(1);
        videos.send(1, 100);
        var host = new Host();
        SimulatedWorker overdue = worker(videos, WorkerOptions.of(2).maxRun(ofSeconds(30)), ofSeconds(70), host);
        overdue.handlingNanos =
                message -> ofSeconds(message.deliveryCount() == 1 ? 70 : 1).toNanos();
        overdue.ending = message -> message.deliveryCount() == 1 ? Ending.THROWS : Ending.RETURNS;
        videos.runFor(ofSeconds(65));
        worker(mails, WorkerOptions.of(1), ofSeconds(20), host);

        videos.runFor(ofSeconds(15));
        assertThat(overdue.startedIds).hasSize(1);

        videos.runUntil(videos::isEmpty);
        assertThat(videos.acked).isEqualTo(1);
    }
}
