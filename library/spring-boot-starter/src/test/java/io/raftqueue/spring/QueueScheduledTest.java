package io.raftqueue.spring;

import static io.raftqueue.spring.Applications.TEMPORARY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.raftqueue.MessageState;
import io.raftqueue.RaftNode;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.spring.Applications.StarterOnly;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The annotation in an application, on the real clock. */
@Tag("gate")
@SuppressWarnings({"UnusedMethod", "UnusedVariable"}) // the starter finds jobs by reflection
class QueueScheduledTest {
    private static final String EVERY_SECOND = "job.cron=* * * * * *";

    @RegisterExtension
    final Applications applications = new Applications();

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
        var application =
                applications.start(Failing.class, TEMPORARY, EVERY_SECOND, "raftqueue.queues.failing.max-deliveries=2");
        BlockingQueue<Instant> attempts = application.getBean(Failing.class).attempts;
        Instant first = attempts.take();
        assertThat(first).isBeforeOrEqualTo(Instant.now());
        assertThat(attempts.take()).isEqualTo(first);
        assertThat(attempts.take()).isEqualTo(first.plusSeconds(1));
        assertThat(application
                        .getBean(RaftNode.class)
                        .queue("failing", PayloadCodec.string())
                        .deadLetters()
                        .browse(1))
                .singleElement()
                .satisfies(dead -> assertThat(dead.message().payload()).isEqualTo(first.toString()));
    }

    @Test
    void aJobSurvivesARestartOfItsContextAndEndsWithItsLastInstance() throws Exception {
        RaftNode node = applications.closeLater(RaftNode.temporary());
        var application = applications.start(
                List.of(Plain.class, StarterOnly.class),
                beans -> beans.getBeanFactory().registerSingleton("node", node),
                EVERY_SECOND);
        Semaphore runs = application.getBean(Plain.class).runs;
        runs.acquire();
        application.stop();
        runs.drainPermits();
        application.start();
        runs.acquire(2);
        application.close();

        await().until(() -> Thread.getAllStackTraces().keySet().stream()
                .noneMatch(thread -> thread.getName().equals("raftqueue-plain.timer")));
        assertThat(node.queue("plain.timer", PayloadCodec.string()).inspect(EnumSet.allOf(MessageState.class), 0, 10))
                .extracting(status -> status.message().name())
                .containsExactly("timer");
    }

    @Test
    void anyMessageStartsAJobWithoutAParameter() throws Exception {
        var application = applications.start(Plain.class, TEMPORARY, "job.cron=0 0 0 29 2 *");
        application.getBean(QueueTemplate.class).send("plain", "now");
        application.getBean(Plain.class).runs.acquire();
    }

    @Test
    void aDashDisablesAJob() {
        var application = applications.start(Plain.class, TEMPORARY, "job.cron=-");
        assertThat(application.getBean(QueueListeners.class).workers("plain")).isEmpty();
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
        assertThatThrownBy(() -> applications.start(
                        List.of(StarterOnly.class),
                        beans -> beans.getBeanFactory().registerSingleton("billing", bean),
                        "raftqueue.servers=localhost:" + FreePorts.one()))
                .isInstanceOf(SetupException.class)
                .hasMessageContainingAll(".bill", message);
    }
}
