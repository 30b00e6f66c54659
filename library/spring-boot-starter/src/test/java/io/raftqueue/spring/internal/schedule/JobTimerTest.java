package io.raftqueue.spring.internal.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.Delivery;
import io.raftqueue.Message;
import io.raftqueue.MessageState;
import io.raftqueue.QueueFullException;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.StaleDeliveryException;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.Proxies;
import io.raftqueue.spring.Warnings;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Instances share a job on a real node. The test sets their clocks, and decides who gets the timer when. */
class JobTimerTest {
    private static final Instant NOON = Instant.parse("2030-01-10T12:00:00Z");
    private static final String OWNER = "Billing.bill of shop";

    @AutoClose
    private static final RaftNode NODE = RaftNode.temporary();

    @RegisterExtension
    final Warnings warnings = new Warnings();

    private final String job = UUID.randomUUID().toString();
    private final RaftQueue<Instant> runs = NODE.queue(job, JobTimer.TICKS);
    private final RaftQueue<String> timers = NODE.queue(job + JobTimer.QUEUE_SUFFIX, PayloadCodec.string());
    private Instant now = NOON;

    private JobTimer start(String cron) {
        var instance = new JobTimer(NODE, job, new Schedule(cron, "UTC"), () -> now, OWNER);
        instance.renew();
        return instance;
    }

    private Delivery<String> leaseTimer() throws InterruptedException {
        timers.release(timers.find("timer").message().id());
        return timers.lease();
    }

    private void step(JobTimer instance, long secondsAfterNoon) throws InterruptedException {
        now = NOON.plusSeconds(secondsAfterNoon);
        instance.handle(leaseTimer());
    }

    private List<Long> sent() {
        return runs.browse(100).stream()
                .map(Message::payload)
                .map(tick -> Duration.between(NOON, tick).toSeconds())
                .toList();
    }

    @Test
    void noDeduplicationWindowIsNeededThroughRestartsAndOutages() throws Exception {
        runs.configure(settings -> settings.deduplicationWindow(Duration.ZERO));
        timers.configure(settings -> settings.deduplicationWindow(Duration.ZERO));
        warnings.collect();
        step(start("@hourly"), 0);
        step(start("@hourly"), 3_600);
        step(start("@hourly"), 3_599); // a slow clock
        step(start("@hourly"), 3_601);
        assertThat(warnings.lines).isEmpty();
        step(start("@hourly"), 1_000 * 3_600 + 900);
        assertThat(sent()).containsExactly(3_600L, 1_000 * 3_600L);
        assertThat(warnings.lines).singleElement().asString().contains("missed the ticks between 2030-01-10T13:00:01Z");
    }

    @Test
    void anInstanceThatStalledWithTheTimerSendsNothing() throws Exception {
        JobTimer stalled = start("*/2 * * * * *");
        step(stalled, 0);
        Delivery<String> held = leaseTimer();
        step(start("*/2 * * * * *"), 5);
        assertThatThrownBy(() -> stalled.handle(held)).isInstanceOf(StaleDeliveryException.class);
        assertThat(sent()).containsExactly(2L, 4L);
    }

    @Test
    void instancesThatStartTogetherCreateOneTimer() throws Exception {
        var leased = new AtomicReference<Delivery<String>>();
        Object overtaken = Proxies.of(RaftQueue.class, (proxy, method, arguments) -> {
            Object result = method.invoke(timers, arguments);
            if (method.getName().equals("find") && result == null) {
                start("@daily");
                leased.set(leaseTimer());
            }
            return result;
        });
        var provider = Proxies.of(QueueProvider.class, (proxy, method, arguments) -> overtaken);

        new JobTimer(provider, job, new Schedule("@daily", "UTC"), () -> now, OWNER).renew();

        assertThat(timers.inspect(EnumSet.allOf(MessageState.class), 0, 10))
                .filteredOn(status -> "timer".equals(status.message().name()))
                .extracting(status -> status.message().id())
                .containsExactly(leased.get().id());
    }

    @Test
    void bothSchedulesApplyUntilTheOldInstanceStops() throws Exception {
        JobTimer old = start("*/2 * * * * *");
        step(old, 0);
        JobTimer changed = start("*/3 * * * * *");
        step(old, 3);
        step(changed, 6);
        old.withdraw();
        step(changed, 12);
        assertThat(sent()).containsExactly(2L, 3L, 4L, 6L, 9L, 12L);
    }

    @Test
    void theScheduleOfACrashedInstanceLapses() throws Exception {
        start("*/2 * * * * *");
        long announcement = timers.inspect(EnumSet.of(MessageState.DELAYED), 0, 1)
                .get(0)
                .message()
                .id();
        JobTimer changed = start("*/3 * * * * *");
        step(changed, 0);
        timers.release(announcement); // as when its delay is over
        changed.handle(timers.lease());
        step(changed, 6);
        assertThat(sent()).containsExactly(3L, 6L);
        assertThat(timers.find(announcement)).isNull();
    }

    @Test
    void aFullQueueDelaysTicks() throws Exception {
        JobTimer instance = start("*/2 * * * * *");
        runs.configure(settings -> settings.maxMessages(1));
        step(instance, 0);
        step(instance, 2);
        assertThatThrownBy(() -> step(instance, 4)).isInstanceOf(QueueFullException.class);
        runs.poll();
        step(instance, 5);
        assertThat(sent()).containsExactly(4L);
    }

    @Test
    void ticksAreMadeUpOneAtATimeInAQueueWithLittleRoom() throws Exception {
        JobTimer instance = start("*/2 * * * * *");
        runs.configure(settings -> settings.maxMessages(1));
        step(instance, 0);
        step(instance, 5);
        assertThat(runs.poll()).isEqualTo(NOON.plusSeconds(2));
        step(instance, 5);
        assertThat(sent()).containsExactly(4L);
    }

    @Test
    void aJobResumesWhenAClockThatWasFarAheadIsCorrected() throws Exception {
        JobTimer instance = start("@hourly");
        step(instance, 0);
        step(instance, 3 * 3_600 + 600);
        step(instance, 1_000 * 3_600);
        warnings.collect();
        for (long seconds = 20; seconds < 5 * 3_600; seconds += 1_800) {
            step(instance, seconds);
        }
        assertThat(sent()).containsExactly(3 * 3_600L, 1_000 * 3_600L, 3_600L, 2 * 3_600L, 4 * 3_600L);
        assertThat(warnings.lines).singleElement().asString().contains("correct the clocks");

        step(instance, 999 * 3_600);
        step(instance, 1_000 * 3_600 + 1);
        step(instance, 1_001 * 3_600);
        assertThat(sent()).endsWith(4 * 3_600L, 999 * 3_600L, 1_001 * 3_600L);
    }

    @Test
    @Tag("slow")
    void anInstanceThatIsFarAheadTakesNoTicksFromTheOthers() throws Exception {
        JobTimer right = start("*/10 * * * * *");
        JobTimer ahead = start("*/10 * * * * *");
        step(right, 0);
        for (long seconds = 100; seconds <= 1_200; seconds += 100) { // each leaves another gap
            step(ahead, 1_000_000 + seconds);
            step(right, seconds - 50);
            step(right, seconds);
        }
        List<Long> ticks = runs.browse(1_000).stream()
                .map(message -> Duration.between(NOON, message.payload()).toSeconds())
                .toList();
        assertThat(ticks)
                .doesNotHaveDuplicates()
                .filteredOn(tick -> tick < 1_000_000)
                .hasSize(120);
    }

    @Test
    void aJobThatWasCreatedInTheFutureIsReportedAndAPurgeResumesIt() throws Exception {
        now = NOON.plusSeconds(1_000_000);
        JobTimer instance = start("@hourly");
        warnings.collect();
        step(instance, 1_000_000);
        step(instance, 0);
        step(instance, 10);
        assertThat(warnings.lines).singleElement().asString().contains("purge queue " + timers.name());

        timers.purge();
        instance.renew();
        step(instance, 20);
        step(instance, 3_600);
        assertThat(sent()).containsExactly(3_600L);
    }

    @Test
    void aPurgedTimerIsReported() throws Exception {
        warnings.collect();
        JobTimer instance = start("@hourly");
        step(instance, 0);
        instance.renew();
        assertThat(warnings.lines).isEmpty();

        timers.purge();
        instance.renew();
        assertThat(warnings.lines).singleElement().asString().contains("timer of job " + job + " was removed");

        timers.purge();
        start("@hourly");
        assertThat(warnings.lines).hasSize(2);
    }

    private DisabledJob disabled(String owner) {
        return new DisabledJob(timers, () -> now, owner);
    }

    /** Runs an instance that disables the job between these seconds after noon. */
    private void disable(long from, long to) {
        DisabledJob instance = disabled(OWNER);
        long timer = instance.unattendedTimer();
        now = NOON.plusSeconds(to);
        instance.record(timer, NOON.plusSeconds(from));
    }

    @Test
    void aJobIsDisabledOnlyByItsOwnerAndWhenNoInstanceRunsIt() throws Exception {
        JobTimer instance = start("@hourly");
        step(instance, 0);
        assertThat(disabled(OWNER).unattendedTimer()).isZero();
        instance.withdraw();
        assertThat(disabled("Cleaner.clean of archive").unattendedTimer()).isZero();
        step(instance, 3_700);

        disable(3_800, 2 * 3_600 + 10);
        disable(2 * 3_600 + 20, 2 * 3_600 + 25);
        JobTimer enabled = start("@hourly");
        step(enabled, 2 * 3_600 + 30);
        step(enabled, 3 * 3_600);

        assertThat(sent()).containsExactly(3_600L, 3 * 3_600L);
    }

    @Test
    void aDisabledInstanceThatHasOverlappedWithTheJobSkipsNoTick() throws Exception {
        JobTimer before = start("@hourly");
        step(before, 0);
        before.withdraw();
        DisabledJob disabled = disabled(OWNER);
        long timer = disabled.unattendedTimer();
        JobTimer beside = start("@hourly");
        step(beside, 10);
        beside.withdraw();

        now = NOON.plusSeconds(3_700);
        disabled.record(timer, NOON);
        step(start("@hourly"), 3_800);

        assertThat(sent()).containsExactly(3_600L);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "a rolling update disables the job, 60, 120, true, false",
        "the disabled instance is the older one, -60, 120, true, true",
        "both have run side by side for long, 60, 4000, true, true",
        "the instance with the job crashes, 60, 120, false, true"
    })
    void aTickIsMadeUpUnlessTheJobWasReplaced(
            String scenario, long disabledStart, long stop, boolean graceful, boolean madeUp) throws Exception {
        JobTimer instance = start("@daily");
        step(instance, 0);
        disabled(OWNER).announce(NOON.plusSeconds(disabledStart));
        now = NOON.plusSeconds(stop);
        instance.renew();
        if (graceful) {
            instance.withdraw();
        }

        now = NOON.plusSeconds(86_400);
        step(start("@daily"), 86_400);

        assertThat(sent()).hasSize(madeUp ? 1 : 0);
    }

    @Test
    void runsDoNotOverlapAndADeadLetterHoldsUpNone() throws Exception {
        JobTimer instance = start("*/2 * * * * *");
        step(instance, 0);
        step(instance, 2);
        Delivery<Instant> first = runs.lease();
        step(instance, 4);
        assertThat(runs.lease(Duration.ZERO)).isNull();
        first.reject("broken");
        assertThat(runs.lease().payload()).isEqualTo(NOON.plusSeconds(4));
    }
}
