package io.raftqueue.spring.internal.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.MessageOutcome;
import io.raftqueue.RaftQueue;
import io.raftqueue.spring.Applications;
import io.raftqueue.spring.QueueListener;
import io.raftqueue.spring.QueueTemplate;
import io.raftqueue.spring.StarterFixture;
import io.vavr.control.Try;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import kotlin.ResultKt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Uses the real classes of Kotlin and Vavr. Java can create a {@code Result} only by reflection. */
@SuppressWarnings("UnusedMethod") // the starter finds listeners by reflection
class ReturnValuesTest extends StarterFixture {
    record Command(String name) implements Callable<String> {
        @Override
        public String call() {
            return name;
        }
    }

    static class Attempting {
        @QueueListener("jobs")
        Object quote(String job) throws Exception {
            var cause = new IOException("the carrier is down");
            return switch (job) {
                case "Try" -> Try.success("quote");
                case "failed Try" -> Try.failure(cause);
                case "Result" -> boxed("quote");
                default -> ResultKt.createFailure(cause);
            };
        }
    }

    @Test
    void aResultOrATryDecidesTheOutcomeOfItsMessage() {
        RaftQueue<String> jobs = applications
                .start(
                        Attempting.class,
                        Applications.TEMPORARY,
                        "raftqueue.queues.jobs.keep-outcomes=1h",
                        "raftqueue.queues.jobs.max-deliveries=1")
                .getBean(QueueTemplate.class)
                .queue("jobs", String.class);
        await().untilAsserted(() -> assertThat(jobs.settings()).containsEntry("maxDeliveries", "1"));

        for (String type : List.of("Try", "Result")) {
            long succeeding = jobs.send(type);
            long failing = jobs.send("failed " + type);
            await().untilAsserted(() -> {
                assertThat(jobs.outcome(succeeding).result(String.class)).isEqualTo("quote");
                assertThat(jobs.outcome(failing).state()).isEqualTo(MessageOutcome.State.DEAD);
                assertThat(jobs.outcome(failing).error()).contains("the carrier is down");
            });
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "kotlinx.coroutines.Job",
                "kotlinx.coroutines.Deferred",
                "kotlinx.coroutines.StandaloneCoroutine",
                "kotlinx.coroutines.flow.Flow",
                "kotlinx.coroutines.flow.SafeFlow",
                "kotlin.jvm.functions.Function0",
                "io.vavr.concurrent.Future"
            })
    void theDeferredWorkOfOtherLibrariesIsRecognized(Class<?> type) {
        assertThat(ReturnValues.isDeferred(type)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(classes = {Command.class, Stream.class, Iterable.class, Object.class, int.class, void.class})
    void whatAReleaseCouldStoreIsStillAResult(Class<?> type) {
        assertThat(ReturnValues.isDeferred(type)).isFalse();
    }

    @Test
    void aSuccessIsItsValue() throws Exception {
        assertThat(ReturnValues.unwrap(boxed("quote"))).isEqualTo("quote");
        assertThat(ReturnValues.unwrap(Try.success("quote"))).isEqualTo("quote");
        assertThat(ReturnValues.unwrap(
                        Class.forName("kotlin.Unit").getField("INSTANCE").get(null)))
                .isNull();
    }

    @Test
    void aFailureIsThrown() throws Exception {
        var cause = new IOException("the carrier is down");
        Object failure = ResultKt.createFailure(cause);

        for (Object returned : List.of(failure, boxed(failure), Try.failure(cause))) {
            assertThatThrownBy(() -> ReturnValues.unwrap(returned)).isSameAs(cause);
        }
    }

    private static Object boxed(Object content) throws Exception {
        return Class.forName("kotlin.Result")
                .getMethod("box-impl", Object.class)
                .invoke(null, content);
    }
}
