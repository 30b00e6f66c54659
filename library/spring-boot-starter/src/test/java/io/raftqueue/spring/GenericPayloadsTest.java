package io.raftqueue.spring;

import static io.raftqueue.spring.Applications.TEMPORARY;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.raftqueue.Delivery;
import io.raftqueue.Message;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Generic payloads and parameters, with the mapper of the running Spring Boot. */
@Tag("gate")
@SuppressWarnings("UnusedMethod") // the starter finds listeners by reflection
class GenericPayloadsTest extends StarterFixture {
    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes({
        @JsonSubTypes.Type(value = Placed.class, name = "placed"),
        @JsonSubTypes.Type(value = Cancelled.class, name = "cancelled")
    })
    interface Event {}

    record Placed(String id) implements Event {}

    record Cancelled(String id, String reason) implements Event {}

    record Wrapped<T>(String tenant, T body) {}

    record Page<M, T>(M meta, List<? extends T> content) {}

    record Meta(int number) {}

    abstract static class Receiver {
        final BlockingQueue<Object> received = new LinkedBlockingQueue<>();

        Object next() throws InterruptedException {
            return received.poll(1, TimeUnit.MINUTES);
        }
    }

    static class Envelopes extends Receiver {
        @QueueListener("wrapped")
        void wrapped(Wrapped<Event> event) {
            received.add(event);
        }

        @QueueListener("list")
        void list(Message<List<Event>> events) {
            received.add(events.payload());
        }

        @QueueListener("nested")
        void nested(Map<String, List<Wrapped<Event>>> events) {
            received.add(events);
        }

        @QueueListener("page")
        void page(Page<Meta, Event> page) {
            received.add(page);
        }
    }

    @Test
    void typeIdsSurviveErasure() throws Exception {
        var application = applications.startEverything(Envelopes.class, TEMPORARY);
        QueueTemplate queues = application.getBean(QueueTemplate.class);
        List<Event> events = List.of(new Placed("1"), new Cancelled("2", "late"));
        for (Map.Entry<String, ?> sent : List.of(
                Map.entry("wrapped", new Wrapped<>("eu", events.get(0))),
                Map.entry("list", events),
                Map.entry("list", List.of()),
                Map.entry("nested", Map.of("a", List.of(new Wrapped<>("eu", events.get(1))), "b", List.of())),
                Map.entry("page", new Page<>(new Meta(3), events)))) {
            queues.send(sent.getKey(), sent.getValue());
            assertThat(application.getBean(Envelopes.class).next()).isEqualTo(sent.getValue());
        }

        queues.send("other", List.of(new Placed("1"), 2));
        assertThat(queues.queue("other", String.class).poll())
                .as("without a common type, no listener can expect a type id")
                .isEqualTo("[{\"id\":\"1\"},2]");
    }

    abstract static class Batches<T> extends Receiver {
        @QueueListener("inherited")
        void inherited(List<? extends T> batch) {
            received.addAll(batch);
        }
    }

    /** The signatures that Kotlin compiles to. */
    static class Wildcards extends Batches<Meta> {
        @QueueListener("deliveries")
        void deliveries(List<? extends Delivery<? extends Meta>> batch) {
            batch.forEach(delivery -> received.add(delivery.payload()));
        }
    }

    @Test
    void aWildcardStandsForItsBound() throws Exception {
        var application = applications.start(Wildcards.class, TEMPORARY);
        for (String queue : List.of("inherited", "deliveries")) {
            application.getBean(QueueTemplate.class).send(queue, new Meta(1));
            assertThat(application.getBean(Wildcards.class).next()).isEqualTo(new Meta(1));
        }
    }
}
