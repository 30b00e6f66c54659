package io.raftqueue.spring.internal.schedule;

import static io.raftqueue.spring.Applications.TEMPORARY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.raftqueue.Delivery;
import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.Proxies;
import io.raftqueue.simulation.Threads;
import io.raftqueue.spring.Applications.StarterOnly;
import io.raftqueue.spring.QueueListener;
import io.raftqueue.spring.QueueScheduled;
import io.raftqueue.spring.QueueTemplate;
import io.raftqueue.spring.StarterFixture;
import io.raftqueue.spring.WorkerOptionsCustomizer;
import io.raftqueue.testing.TestClock;
import java.time.Duration;
import java.time.Instant;
import java.time.Year;
import java.time.ZoneOffset;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ConfigurableApplicationContext;

/** The annotation in an application, on a real node. */
@Tag("gate")
@SuppressWarnings({"UnusedMethod", "UnusedVariable"}) // the starter finds jobs by reflection
class QueueScheduledTest extends StarterFixture {
    private static final String EVERY_SECOND = "job.cron=* * * * * *";

    private final RaftNode node = temporaryNode();
    private final TestClock clock = TestClock.of(node);

    /** A daily schedule whose next tick is half a day away. */
    private final String daily = "job.cron=0 0 "
            + clock.instant().atZone(ZoneOffset.UTC).plusHours(12).getHour() + " * * *";

    static class Failing {
        final BlockingQueue<Instant> attempts = new LinkedBlockingQueue<>();

        @QueueScheduled(value = "failing", cron = "${job.cron}", zone = "${job.zone:Asia/Kolkata}", backoff = "0s")
        void run(Instant tick) {
            attempts.add(tick);
            throw new IllegalStateException("the partner is down");
        }
    }

    static class Plain {
        final Semaphore runs = new Semaphore(0);

        @QueueScheduled(value = "plain", cron = "${job.cron}")
        void run() {
            runs.release();
        }
    }

    @Test
    void aRunIsRetriedAndBecomesADeadLetterAndTheScheduleGoesOn() throws Exception {
        var application = start(Failing.class, EVERY_SECOND, "raftqueue.queues.failing.max-deliveries=2");
        BlockingQueue<Instant> attempts = application.getBean(Failing.class).attempts;
        Instant first = attempts.take();
        assertThat(first).isBeforeOrEqualTo(Instant.now());
        assertThat(attempts.take()).isEqualTo(first);
        assertThat(attempts.take()).isEqualTo(first.plusSeconds(1));
        assertThat(queueOf(application, "failing").deadLetters().browse(1))
                .singleElement()
                .satisfies(dead -> assertThat(dead.message().payload()).isEqualTo(first.toString()));
    }

    @Test
    void aJobSurvivesARestartOfItsContextAndEndsWithItsLastInstance() throws Exception {
        var application = start(Plain.class, EVERY_SECOND);
        Semaphore runs = application.getBean(Plain.class).runs;
        runs.acquire();
        application.stop();
        runs.drainPermits();
        application.start();
        runs.acquire(2);
        application.close();

        await().until(() -> Threads.named("raftqueue-plain.timer").isEmpty());
        assertThat(node.queue("plain.timer", PayloadCodec.string()).inspect(EnumSet.allOf(MessageState.class), 0, 10))
                .extracting(status -> status.message().name())
                .containsExactly("timer");
    }

    @Test
    void anyMessageStartsAJobWithoutAParameter() throws Exception {
        var application = start(Plain.class, "job.cron=0 0 0 29 2 *");
        application.getBean(QueueTemplate.class).send("plain", "now");
        application.getBean(Plain.class).runs.acquire();
    }

    @Test
    void aDashDisablesAJob() {
        var application = start(Plain.class, "job.cron=-");
        assertThat(workers(application, "plain")).isEmpty();
    }

    private ConfigurableApplicationContext start(Class<?> job, String... properties) {
        return applications.startOn(node, job, properties);
    }

    static class Nightly {
        final BlockingQueue<Instant> started = new LinkedBlockingQueue<>();
        final Semaphore finish = new Semaphore(0);

        @QueueScheduled(value = "nightly", cron = "${job.cron}", maxRun = "${job.max-run:}")
        void run(Instant tick) throws InterruptedException {
            started.add(tick);
            finish.acquire();
        }
    }

    @Test
    void aJobFollowsTheClockOfATemporaryNode() throws Exception {
        var application = applications.start(Nightly.class, TEMPORARY, "job.cron=@yearly");
        TestClock clock = TestClock.of(application.getBean(RaftNode.class));
        Nightly job = application.getBean(Nightly.class);
        job.finish.release();
        Instant newYear = Year.from(clock.instant().atZone(ZoneOffset.UTC))
                .plusYears(1)
                .atDay(1)
                .atStartOfDay(ZoneOffset.UTC)
                .toInstant();

        clock.advance(Duration.between(clock.instant(), newYear).plusSeconds(1));

        assertThat(job.started.take()).isEqualTo(newYear);
    }

    @ParameterizedTest
    @CsvSource({"false, P36500D", "true, PT1H"})
    void aJobHasNoDefaultMaxRunUnlessItIsInterruptedThen(boolean interrupts, Duration maxRun) {
        var options = new AtomicReference<WorkerOptions>();
        QueueProvider recording = Proxies.of(QueueProvider.class, (provider, call, parameters) -> {
            Object result = call.invoke(node, parameters);
            return !(result instanceof RaftQueue<?> queue)
                    ? result
                    : Proxies.of(RaftQueue.class, (proxy, method, arguments) -> {
                        if (method.getName().equals("subscribe")) {
                            options.set((WorkerOptions) arguments[0]);
                        }
                        return method.invoke(queue, arguments);
                    });
        });
        applications.start(
                List.of(Plain.class, StarterOnly.class),
                beans -> {
                    beans.getBeanFactory().registerSingleton("provider", recording);
                    beans.registerBean(
                            WorkerOptionsCustomizer.class, () -> (queue, given) -> given.interruptAtMaxRun(interrupts));
                },
                "job.cron=@yearly");

        assertThat(options.get().maxRun()).isEqualTo(maxRun);
    }

    @Test
    void aRunThatSucceedsAfterItsRedeliveryEndsItsTick() throws Exception {
        var runs = node.queue("nightly", JobTimer.TICKS);
        runs.configure(settings -> settings.lease(Duration.ofMinutes(10)));
        runs.send(Instant.EPOCH, SendOptions.none().group("runs"));
        var application = start(Nightly.class, daily, "job.max-run=1m");
        Nightly job = application.getBean(Nightly.class);
        Worker worker = workers(application, "nightly").get(0);
        job.started.take();
        clock.advance(Duration.ofMinutes(11));
        Delivery<Instant> elsewhere = runs.lease();

        job.finish.release(2);
        await().until(() -> worker.running() == 0);
        elsewhere.nack(Duration.ZERO);

        await().until(() -> node.queueStats("nightly").acked() == 1);
        assertThat(job.started).isEmpty();
    }

    /** Both instances have a run of the tick beyond {@code maxRun}. The first success must end it. */
    @Test
    @Tag("slow")
    void twoInstancesDoNotPassALongRunBackAndForth() throws Exception {
        Nightly first = start(Nightly.class, daily, "job.max-run=1m").getBean(Nightly.class);
        clock.advance(Duration.ofHours(13));
        first.started.take();
        Nightly second = start(Nightly.class, daily, "job.max-run=1m").getBean(Nightly.class);
        clock.advance(Duration.ofMinutes(2));
        second.started.take();

        first.finish.release(9);
        clock.advance(Duration.ofMinutes(2));
        await().until(() -> node.queueStats("nightly").acked() == 1);
        second.finish.release(9);
        clock.advance(Duration.ofMinutes(2));

        assertThat(first.started).isEmpty();
        assertThat(second.started).isEmpty();
        assertThat(node.queueStats("nightly").dead()).isZero();
    }

    @Test
    void aJobThatIsEnabledAgainMakesUpNoTick() throws Exception {
        startDaily().close();
        try (var disabled = start(Plain.class, "job.cron=-")) {
            clock.advance(Duration.ofDays(1));
        }

        assertEnablingMakesUpNoTick();
    }

    private void assertEnablingMakesUpNoTick() throws InterruptedException {
        Instant enabledAt = clock.instant();
        Plain job = start(Plain.class, daily).getBean(Plain.class);
        awaitTimerAt(enabledAt);
        assertThat(node.queueStats("plain")).isNull();

        clock.advance(Duration.ofDays(1));
        job.runs.acquire();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anInstanceThatDisablesTheJobCostsTheOthersNoTick(boolean stopsFirst) {
        startDaily().close();
        var disabling = start(Plain.class, "job.cron=-");
        if (stopsFirst) { // and so before the tick
            disabling.close();
        }
        clock.advance(Duration.ofDays(1));

        Plain job = start(Plain.class, daily).getBean(Plain.class);

        await().until(job.runs::tryAcquire);
    }

    @Test
    void aJobThatRollingUpdatesDisableAndEnableMakesUpNoTick() throws Exception {
        try (var enabled = startDaily()) {
            start(Plain.class, "job.cron=-");
        }
        start(Plain.class, "job.cron=-").close(); // must not end the disabled period
        clock.advance(Duration.ofDays(1));

        assertEnablingMakesUpNoTick();
    }

    @Test
    void eachAdvanceOfADayRunsADailyJobOnce() {
        var application = start(Plain.class, daily);

        for (int day = 0; day < 30; day++) {
            clock.advance(Duration.ofDays(1));
        }
        clock.advance(Duration.ZERO);

        assertThat(application.getBean(Plain.class).runs.availablePermits()).isEqualTo(30);
    }

    private ConfigurableApplicationContext startDaily() {
        var application = start(Plain.class, daily);
        awaitTimerAt(clock.instant().minusSeconds(3_600));
        return application;
    }

    private void awaitTimerAt(Instant time) {
        await().until(() -> {
            MessageStatus<String> timer =
                    node.queue("plain.timer", PayloadCodec.string()).find("timer");
            return timer != null
                    && timer.state() == MessageState.DELAYED
                    && !TimerPosition.parse(timer.message().payload()).cursor().isBefore(time);
        });
    }

    @Test
    void applicationsThatShareAJobNameAreReported() {
        start(Plain.class, "job.cron=@yearly", "spring.application.name=shop");
        awaitTimerAt(Instant.EPOCH);

        start(Plain.class, "job.cron=@monthly", "spring.application.name=archive");

        await().untilAsserted(() -> assertThat(warnings.lines)
                .anySatisfy(line -> assertThat(line).contains("job plain", "of shop", "of archive")));
    }

    static Stream<Arguments> mistakes() {
        return Stream.of(
                arguments("cron cannot be \"30 2 * * *\"", new Object() {
                    @QueueScheduled(value = "q", cron = "30 2 * * *")
                    void bill() {}
                }),
                arguments("matches no date", new Object() {
                    @QueueScheduled(value = "q", cron = "0 0 0 30 2 *")
                    void bill() {}
                }),
                arguments("zone cannot be \"Europe/Bonn\"", new Object() {
                    @QueueScheduled(value = "q", cron = "@daily", zone = "Europe/Bonn")
                    void bill() {}
                }),
                arguments("job.absent", new Object() {
                    @QueueScheduled(value = "q", cron = "${job.absent}")
                    void bill() {}
                }),
                arguments("is not an Instant", new Object() {
                    @QueueScheduled(value = "q", cron = "@daily")
                    void bill(String tick) {}
                }),
                arguments("a queue of its own", new Object() {
                    @QueueScheduled(value = "q", cron = "@daily")
                    void bill() {}

                    @QueueListener("q")
                    void other(String text) {}
                }));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("mistakes")
    void aMistakeIsRefusedAtStartupByName(String message, Object bean) {
        assertRefusedAtStartup("billing", bean, ".bill", message);
    }
}
