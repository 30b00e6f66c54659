package io.raftqueue.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import io.raftqueue.CodecException;
import io.raftqueue.Delivery;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadSamples.Fate;
import io.raftqueue.codec.PayloadSamples.Sample;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.released.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.TimeZone;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Every sample arrives equal, or its sender is told what will differ. */
@Isolated("changes the default time zone")
class PayloadFidelityTest {
    @AutoClose
    private static RaftNode node;

    private final TimeZone originalZone = TimeZone.getDefault();
    private final ClassLoader originalLoader = Thread.currentThread().getContextClassLoader();

    @AutoClose
    private final LoggedLines log = new LoggedLines(JsonCodec.class);

    enum Route {
        PAYLOAD,
        RESULT,
        PROGRESS
    }

    @BeforeAll
    static void start() {
        node = RaftNode.temporary();
    }

    @AfterEach
    void restore() {
        Thread.currentThread().setContextClassLoader(originalLoader);
        TimeZone.setDefault(originalZone);
    }

    /**
     * Each loader has its own default codecs, which have not warned yet. A test calls this itself, because under a timeout
     * its setup runs on another thread.
     */
    private void useNewCodecs() {
        Thread.currentThread().setContextClassLoader(new ClassLoader(originalLoader) {});
    }

    static List<String> zones() {
        return PayloadSamples.ZONES;
    }

    static Stream<Arguments> routes() {
        String west = zones().get(0);
        return Stream.concat(
                zones().stream()
                        .flatMap(zone ->
                                Stream.of(arguments(zone, Route.PAYLOAD, false), arguments(zone, Route.RESULT, false))),
                Stream.of(
                        arguments(west, Route.PROGRESS, false),
                        arguments(west, Route.PAYLOAD, true),
                        arguments(west, Route.RESULT, true)));
    }

    @ParameterizedTest(name = "{1} in {0}, own mapper: {2}")
    @MethodSource("routes")
    @Tag("gate")
    @SuppressWarnings("unchecked") // the class is that of the value
    void arrivesEqualOrTheSenderIsTold(String zone, Route route, boolean ownMapper) {
        useNewCodecs();
        TimeZone.setDefault(TimeZone.getTimeZone(zone));
        ObjectMapper mapper = new ObjectMapper()
                .findAndRegisterModules()
                .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
                .disable(
                        DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES,
                        DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE);
        String name = UUID.randomUUID().toString();
        node.queue(name, String.class).changeSettings(Map.of("keepOutcomes", "1h"));
        assertAll(PayloadSamples.all().stream().map(sample -> () -> {
            var type = (Class<Object>) (route == Route.PAYLOAD ? sample.value().getClass() : String.class);
            RaftQueue<Object> queue = node.queue(name, ownMapper ? JsonCodec.of(type, mapper) : JsonCodec.of(type));
            log.drain();
            if (sample.fate() == Fate.REFUSED) {
                assertThatThrownBy(() -> send(queue, route, sample.value()))
                        .isInstanceOf(CodecException.class)
                        .hasMessageContaining(sample.told())
                        .hasMessageNotContaining(PayloadSamples.SECRET);
                return;
            }
            Supplier<?> receive = send(queue, route, sample.value());
            List<String> warnings = log.messages();
            assertFate(sample, receive);
            if (sample.fate() == Fate.EQUAL) {
                assertThat(warnings).as(sample.name()).isEmpty();
            } else {
                assertThat(warnings)
                        .as(sample.name())
                        .singleElement()
                        .asString()
                        .contains(sample.name(), sample.told())
                        .doesNotContain(PayloadSamples.SECRET);
            }
        }));
    }

    /** Returns the call that receives the value. */
    private static Supplier<?> send(RaftQueue<Object> queue, Route route, Object value) throws InterruptedException {
        if (route == Route.PAYLOAD) {
            queue.send(value);
            return queue::poll;
        }
        queue.send("job");
        Delivery<Object> job = queue.lease(Duration.ofMinutes(5));
        if (route == Route.RESULT) {
            job.setResult(value);
            job.ack();
            return () -> queue.outcome(job.id()).result(value.getClass());
        }
        job.progress(value);
        job.nack(Duration.ofHours(1));
        return () -> queue.outcome(job.id()).progress(value.getClass());
    }

    @SuppressWarnings({"JavaUtilDate", "UndefinedEquals"}) // dates are compared in both directions
    private static void assertFate(Sample sample, Supplier<?> receive) {
        if (sample.fate() == Fate.UNREADABLE) {
            assertThatThrownBy(receive::get).as(sample.name()).isInstanceOf(CodecException.class);
            return;
        }
        Object received = receive.get();
        var comparison = assertThat(received)
                .as(sample.name())
                .usingRecursiveComparison()
                .withEqualsForType(Double::equals, Double.class)
                .withEqualsForType((a, b) -> a.equals(b) && b.equals(a), Date.class)
                .withEqualsForFields((a, b) -> a.getClass() == b.getClass(), "mail")
                .ignoringFieldsMatchingRegexes("local[A-Z].*")
                .ignoringCollectionOrderInFields("set", "mails");
        if (sample.fate() == Fate.EQUAL) {
            comparison.isEqualTo(sample.value());
        } else {
            comparison.isNotEqualTo(sample.value());
        }
    }

    static Stream<Arguments> releasesAndZones() {
        return Releases.since("dbcc26be").stream()
                .flatMap(release -> zones().stream().map(zone -> arguments(release, zone)));
    }

    /** A release wrote the same JSON in each zone. So the test above also reads what the releases wrote. */
    @ParameterizedTest
    @MethodSource("releasesAndZones")
    void theBytesAreThoseOfTheRelease(String release, String zone) throws IOException {
        useNewCodecs();
        TimeZone.setDefault(TimeZone.getTimeZone(zone));
        assertThat(PayloadSamples.json().entrySet())
                .map(json -> json.getKey() + " " + json.getValue())
                .containsExactlyElementsOf(
                        Files.readAllLines(Path.of("src/test/resources/released", release + "-payloads.txt")));
    }

    record Page<T>(List<T> content) {}

    @Test
    void typeArgumentsAreAssumedOnlyIfTheReadersTypeIsUnknown() throws IOException {
        useNewCodecs();
        var page = new Page<>(List.of(5L, Path.of("/var"), new PayloadSamples.Mail()));
        JsonCodec.of(Object.class).encode(Map.of("page", page));
        assertThat(log.messages()).isEmpty();
        JsonCodec.of(Object.class).encode(new Page<>(List.of(new PayloadSamples.Anything(5L))));
        JsonCodec.of(Page.class).encode(page);
        assertThat(log.messages())
                .satisfiesExactly(
                        result -> assertThat(result).contains("content[].content arrives as java.lang.Integer"),
                        raw -> assertThat(raw).contains("content[] arrives as java.util.LinkedHashMap"));
    }
}
