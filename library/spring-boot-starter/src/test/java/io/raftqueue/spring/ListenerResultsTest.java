package io.raftqueue.spring;

import static io.raftqueue.spring.Applications.TEMPORARY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.raftqueue.Delivery;
import io.raftqueue.MessageOutcome;
import io.raftqueue.MessageOutcome.State;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** What listeners return, with the mapper of the running Spring Boot. All tests share one application. */
@Tag("gate")
@SuppressWarnings("UnusedMethod") // the starter finds listeners by reflection
class ListenerResultsTest {
    private static final Export EXPORT = new Export("/a.csv", LocalDate.of(2026, 12, 24));

    @AutoClose
    private static ConfigurableApplicationContext application;

    private static QueueTemplate queues;

    record Export(String fileUrl, LocalDate validUntil) {}

    record Discounted(String id, int discount) {}

    static class Broken {
        public String getValue() {
            throw new IllegalStateException("no session");
        }
    }

    static class Listeners {
        @QueueListener("returned")
        public Export returned(String job) {
            return EXPORT;
        }

        @QueueListener("optional")
        public Optional<Export> optional(String job) {
            return job.equals("none") ? Optional.empty() : Optional.of(EXPORT);
        }

        @QueueListener("batch")
        public void batch(List<Delivery<String>> jobs) {
            jobs.forEach(job -> job.setResult(EXPORT));
        }

        @QueueListener("transactional")
        @Transactional
        public Export transactional(String job) {
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void beforeCommit(boolean readOnly) {
                    if (job.equals("conflict")) {
                        throw new IllegalStateException("the commit failed");
                    }
                }
            });
            return EXPORT;
        }

        @QueueListener("discarding")
        public Object discarding(Delivery<String> job) {
            return any(job);
        }

        @QueueListener("watched")
        public void watched(Delivery<String> job) throws InterruptedException {
            Export checkpoint = job.checkpoint(Export.class);
            while (checkpoint != null) {
                job.progress(new Export("/resumed.csv", checkpoint.validUntil()));
                Thread.sleep(10);
            }
            job.progress(EXPORT);
            job.release();
        }

        @QueueListener("evolved")
        public Discounted evolved(Discounted order) {
            return order;
        }

        @QueueListener("any")
        public Object any(Delivery<String> job) {
            return switch (job.payload()) {
                case "none" -> null;
                case "large" -> "x".repeat((1 << 20) + 1);
                case "broken" -> new Broken();
                case "future" -> new CompletableFuture<String>();
                case "callable" -> (Callable<String>) () -> "never computed";
                case "acknowledged" -> {
                    job.ack();
                    yield EXPORT;
                }
                case "rejected" -> {
                    job.reject("no such customer");
                    yield EXPORT;
                }
                default -> job.payload();
            };
        }
    }

    @BeforeAll
    static void start() {
        List<String> properties =
                new ArrayList<>(List.of(TEMPORARY, "spring.jackson.property-naming-strategy=SNAKE_CASE"));
        for (String queue : List.of("returned", "optional", "batch", "transactional", "watched", "evolved", "any")) {
            properties.add("raftqueue.queues." + queue + ".keep-outcomes=1h");
            properties.add("raftqueue.queues." + queue + ".max-deliveries=1");
        }
        application = new Applications().startEverything(Listeners.class, properties.toArray(String[]::new));
        queues = application.getBean(QueueTemplate.class);
    }

    private static MessageOutcome run(String queue, String job) {
        return queues.queue(queue, String.class)
                .outcomeAsync(queues.send(queue, job), Duration.ofMinutes(1))
                .join();
    }

    @ParameterizedTest
    @ValueSource(strings = {"returned", "optional", "batch", "transactional"})
    void theApplicationsMapperWritesAndReadsAResult(String queue) {
        MessageOutcome outcome = run(queue, "job");

        assertThat(outcome.result(PayloadCodec.string()))
                .isEqualTo("{\"file_url\":\"/a.csv\",\"valid_until\":\"2026-12-24\"}");
        assertThat(outcome.result(Export.class)).isEqualTo(EXPORT);
    }

    @Test
    void aStringIsText() {
        MessageOutcome outcome = run("any", "\"quoted\"");

        assertThat(outcome.result(PayloadCodec.raw()).contentType()).startsWith("text/plain");
        assertThat(outcome.result(String.class)).isEqualTo("\"quoted\"");
    }

    @ParameterizedTest
    @ValueSource(strings = {"any", "optional"})
    void nullOrAnEmptyOptionalIsNoResult(String queue) {
        MessageOutcome outcome = run(queue, "none");

        assertThat(outcome.state()).isEqualTo(State.DONE);
        assertThat(outcome.result(PayloadCodec.raw())).isNull();
    }

    @ParameterizedTest
    @CsvSource({
        "any, large, a result in queue any has 1048577 bytes",
        "any, broken, cannot be encoded",
        "any, future, it returns CompletableFuture",
        "any, callable, acknowledged before it is handled",
        "any, rejected, no such customer",
        "transactional, conflict, the commit failed"
    })
    void aJobWithoutAUsableResultFailsWithTheReasonAndKeepsItsMessage(String queue, String job, String error) {
        MessageOutcome outcome = run(queue, job);

        assertThat(outcome.state()).isEqualTo(State.DEAD);
        assertThat(outcome.error()).contains(error);
        assertThat(queues.queue(queue, String.class).find(outcome.id())).isNotNull();
    }

    @Test
    void aJobOfTheOutboxIsFoundByWhatItsSendReturns() {
        RaftQueue<String> queue = queues.queue("any", String.class);
        List<String> keys = application.getBean(TransactionTemplate.class).execute(transaction -> {
            String generated = queues.sendOnCommit("any", "first");
            assertThat(queue.outcomeByKey(generated).state()).isEqualTo(State.UNKNOWN);
            return List.of(
                    generated,
                    queues.sendOnCommit("any", "second", SendOptions.none().key("own")));
        });

        await().untilAsserted(() -> assertThat(keys)
                .map(key -> queue.outcomeByKey(key).result(String.class))
                .containsExactly("first", "second"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"broken", "large", "acknowledged"})
    void aValueThatWouldNotBeStoredIsNoFailure(String job) {
        long before = successes("discarding");

        long id = queues.send("discarding", job);

        await().until(() -> successes("discarding") == before + 1);
        await().until(() -> queues.queue("discarding", String.class).find(id) == null);
    }

    @Test
    void progressUsesTheApplicationsMapperAndACancellationIsNoError() {
        RaftQueue<String> queue = queues.queue("watched", String.class);
        long id = queue.send("job");
        await().untilAsserted(() -> assertThat(queue.outcome(id).progress(PayloadCodec.string()))
                .isEqualTo("{\"file_url\":\"/resumed.csv\",\"valid_until\":\"2026-12-24\"}"));
        assertThat(queue.progress(id, Export.class).fileUrl()).isEqualTo("/resumed.csv");

        queue.cancel(id);

        assertThat(queue.outcomeAsync(id, Duration.ofMinutes(1)).join().state()).isEqualTo(State.CANCELLED);
        assertThat(successes("watched")).isEqualTo(2);
    }

    private static long successes(String queue) {
        Timer timer = application
                .getBean(MeterRegistry.class)
                .find("raftqueue.listener")
                .tags("queue", queue, "error", "none")
                .timer();
        return timer == null ? 0 : timer.count();
    }

    @Test
    void aPrimitiveThatAnOlderPayloadLacksHasItsDefault() {
        MessageOutcome outcome = run("evolved", "{\"id\":\"A-1\"}");

        assertThat(outcome.error()).isNull();
        assertThat(outcome.result(Discounted.class)).isEqualTo(new Discounted("A-1", 0));
    }
}
