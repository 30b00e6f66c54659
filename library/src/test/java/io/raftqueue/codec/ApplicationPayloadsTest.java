package io.raftqueue.codec;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JacksonInject;
import com.fasterxml.jackson.annotation.JsonIdentityInfo;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.ObjectIdGenerators;
import com.fasterxml.jackson.databind.InjectableValues;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import io.raftqueue.internal.engine.replica.LoggedLines;
import java.io.IOException;
import java.time.Instant;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The round-trip check and the read corrections do not disturb entities and annotated beans. */
@SuppressWarnings("UnusedVariable") // payloads as applications write them
class ApplicationPayloadsTest {
    private final ObjectMapper mapper = new ObjectMapper();

    @AutoClose
    private final LoggedLines log = new LoggedLines(JsonCodec.class);

    private List<String> warnings() {
        return log.messages().stream()
                .filter(line -> line.contains(getClass().getName()))
                .toList();
    }

    private <T> T roundTrip(Class<T> type, T value) throws IOException {
        JsonCodec<T> codec = JsonCodec.of(type, mapper);
        return codec.decode(
                new EncodedMessage(1, codec.encode(value).bytes(), "application/json", Map.of(), Instant.EPOCH, null));
    }

    @JsonIdentityInfo(generator = ObjectIdGenerators.IntSequenceGenerator.class)
    static final class Limit {
        public int id;

        @JsonProperty
        private int amount;

        @Override
        public boolean equals(Object other) {
            return other instanceof Limit limit && id == limit.id;
        }

        @Override
        public int hashCode() {
            return id;
        }
    }

    static class Plan {
        private final Map<String, Limit> byName = new HashMap<>(Map.of("daily", new Limit()));

        public Map<String, Limit> getLimits() {
            return byName;
        }
    }

    @Test
    void initialContentIsReplacedByAnEqualEntity() throws IOException {
        var plan = new Plan();
        plan.getLimits().get("daily").amount = 5;
        assertThat(roundTrip(Plan.class, plan).getLimits().get("daily").amount).isEqualTo(5);
    }

    @Test
    void objectIdsAreReadOnce() throws IOException {
        var plan = new Plan();
        plan.getLimits().put("weekly", new Limit());
        assertThat(roundTrip(Plan.class, plan).getLimits()).hasSize(2);
    }

    static class Customer {
        private int id;
        public List<String> openOrders = new ArrayList<>();
        List<String> audit = new ArrayList<>();

        public int getId() {
            return id;
        }
    }

    static class Order {
        @JsonIgnoreProperties("open_orders")
        public List<Customer> customers = List.of(new Customer());

        @JacksonInject("region")
        String region = "";
    }

    @Test
    void ignoredAndInjectedPropertiesAreNotReported() throws IOException {
        mapper.setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
                .setInjectableValues(new InjectableValues.Std().addValue("region", "west"));
        var order = new Order();
        order.customers.get(0).openOrders.add("A-1");
        assertThat(roundTrip(Order.class, order).customers.get(0).openOrders).isEmpty();
        assertThat(warnings()).isEmpty();
    }

    @Test
    void aLazyCollectionThatIsNotWrittenIsNotLoaded() throws IOException {
        var lazy = new AbstractList<String>() {
            boolean loaded;

            @Override
            public String get(int index) {
                return "created";
            }

            @Override
            public int size() {
                loaded = true;
                return 1;
            }
        };
        var customer = new Customer();
        customer.audit = lazy;
        roundTrip(Customer.class, customer);
        assertThat(lazy.loaded).isFalse();
    }

    static class Customer$Proxy extends Customer {
        @Override
        public int getId() {
            return 7;
        }
    }

    @Test
    void theEmptyFieldsOfAProxyAreNotReported() throws IOException {
        assertThat(roundTrip(Customer.class, new Customer$Proxy()).getId()).isEqualTo(7);
        assertThat(warnings()).isEmpty();
    }

    @Test
    void defaultTypingIsNotReportedAsUnreadable() throws IOException {
        mapper.activateDefaultTyping(mapper.getPolymorphicTypeValidator());
        assertThat(roundTrip(Object.class, new Customer())).isInstanceOf(Customer.class);
        assertThat(warnings()).isEmpty();
    }

    static class Unfinished {
        public int id = 1;
        private int cached;

        @Override
        public boolean equals(Object other) {
            throw new AssertionError("not implemented");
        }

        @Override
        public int hashCode() {
            return id;
        }
    }

    @Test
    void anErrorInEqualsDoesNotFailTheSend() throws IOException {
        var value = new Unfinished();
        value.cached = 1;
        assertThat(roundTrip(Unfinished.class, value).id).isEqualTo(1);
    }

    static class Step {
        public @Nullable Step next;
        int cost;
    }

    @Test
    void neitherNewCodecsNorDeeperPayloadsRepeatAWarning() throws IOException {
        Step first = null;
        for (int i = 0; i < 8; i++) {
            var step = new Step();
            step.next = first;
            step.cost = 1;
            first = step;
            roundTrip(Step.class, first);
        }
        assertThat(warnings()).hasSize(2).last().asString().contains(": next.cost changes.");
    }

    static class Segment {
        public Set<Customer> members = new HashSet<>();
        int priority;

        public Set<Customer> getAll() {
            return members;
        }
    }

    @Test
    void aSetWithoutEqualsIsNotDoubledAndHidesNoDifference() throws IOException {
        var segment = new Segment();
        segment.priority = 1;
        for (int i = 0; i < 500; i++) {
            var customer = new Customer();
            customer.id = i;
            segment.members.add(customer);
        }
        assertThat(roundTrip(Segment.class, segment).members).hasSize(500);
        assertThat(warnings()).singleElement().asString().contains(": priority changes.");
    }
}
