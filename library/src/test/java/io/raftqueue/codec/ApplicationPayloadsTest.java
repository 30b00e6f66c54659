package io.raftqueue.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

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
import java.io.InputStream;
import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.lang.reflect.Field;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Currency;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The round-trip check and the read corrections do not disturb entities and annotated beans, and no mapper pins their classes. */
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

    private <T> T roundTrip(Class<T> type, T value) throws Exception {
        return CodecsTest.roundTrip(JsonCodec.of(type, mapper), value);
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
    void initialContentIsReplacedByAnEqualEntity() throws Exception {
        var plan = new Plan();
        plan.getLimits().get("daily").amount = 5;
        assertThat(roundTrip(Plan.class, plan).getLimits().get("daily").amount).isEqualTo(5);
    }

    @Test
    void objectIdsAreReadOnce() throws Exception {
        var plan = new Plan();
        plan.getLimits().put("weekly", new Limit());
        assertThat(roundTrip(Plan.class, plan).getLimits()).hasSize(2);
    }

    record Price(Currency currency) {}

    /** A currency and a class have a value, but no {@code equals} or {@code hashCode} of their own. */
    static class Merchant {
        private final Set<Currency> currencies = new HashSet<>(Set.of(Currency.getInstance("EUR")));
        private final List<Price> list = new ArrayList<>(List.of(new Price(Currency.getInstance("EUR"))));
        private final Set<Class<?>> classes = new HashSet<>(Set.of(String.class));

        public Set<Currency> getAccepted() {
            return currencies;
        }

        public List<Price> getPrices() {
            return list;
        }

        public Set<Class<?>> getTypes() {
            return classes;
        }
    }

    @Test
    void anElementIsNotMistakenForACopyOfTheInitialOne() throws Exception {
        var merchant = new Merchant();
        merchant.getAccepted().add(Currency.getInstance("USD"));
        merchant.getPrices().set(0, new Price(Currency.getInstance("USD")));
        merchant.getTypes().add(Long.class);
        Merchant received = roundTrip(Merchant.class, merchant);
        assertThat(received.getAccepted()).isEqualTo(merchant.getAccepted());
        assertThat(received.getPrices()).containsAll(merchant.getPrices());
        assertThat(received.getTypes()).isEqualTo(merchant.getTypes());
    }

    static class Invoice {
        Currency currency = Currency.getInstance("EUR");
        final ReentrantLock lock = new ReentrantLock();
        public int cents;
    }

    @Test
    void aLostCurrencyIsReportedButNotAHeldLock() throws Exception {
        var invoice = new Invoice();
        invoice.currency = Currency.getInstance("USD");
        invoice.lock.lock();
        try {
            roundTrip(Invoice.class, invoice);
        } finally {
            invoice.lock.unlock();
        }
        assertThat(warnings()).singleElement().asString().contains(": currency changes.");
    }

    /** The text of a matcher shows its last use, which is not a value of the payload. */
    static class Line {
        private final Matcher digits = Pattern.compile("\\d+").matcher("");
        public String article = "";

        static Line of(String article) {
            var line = new Line();
            line.article = line.digits.reset(article).matches() ? article : "unknown";
            return line;
        }
    }

    static class Basket {
        public List<String> articles = new ArrayList<>();

        public List<Line> getLines() {
            return articles.stream().map(Line::of).toList();
        }
    }

    @Test
    void theStateOfAHelperIsNotReported() throws Exception {
        assertThat(roundTrip(Line.class, Line.of("17")).article).isEqualTo("17");
        assertThat(warnings()).isEmpty();
    }

    @Test
    void derivedElementsWithAHelperAreRead() throws Exception {
        var basket = new Basket();
        basket.articles.add("17");
        assertThat(roundTrip(Basket.class, basket).articles).containsExactly("17");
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
    void ignoredAndInjectedPropertiesAreNotReported() throws Exception {
        mapper.setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
                .setInjectableValues(new InjectableValues.Std().addValue("region", "west"));
        var order = new Order();
        order.customers.get(0).openOrders.add("A-1");
        assertThat(roundTrip(Order.class, order).customers.get(0).openOrders).isEmpty();
        assertThat(warnings()).isEmpty();
    }

    @Test
    void aLazyCollectionThatIsNotWrittenIsNotLoaded() throws Exception {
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
    void theEmptyFieldsOfAProxyAreNotReported() throws Exception {
        assertThat(roundTrip(Customer.class, new Customer$Proxy()).getId()).isEqualTo(7);
        assertThat(warnings()).isEmpty();
    }

    @Test
    void defaultTypingIsNotReportedAsUnreadable() throws Exception {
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
    void anErrorInEqualsDoesNotFailTheSend() throws Exception {
        var value = new Unfinished();
        value.cached = 1;
        assertThat(roundTrip(Unfinished.class, value).id).isEqualTo(1);
    }

    static class Step {
        public @Nullable Step next;
        int cost;
    }

    @Test
    void neitherNewCodecsNorDeeperPayloadsRepeatAWarning() throws Exception {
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
    void aSetWithoutEqualsIsNotDoubledAndHidesNoDifference() throws Exception {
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

    private static final class Application extends ClassLoader {
        Class<?> definePayload() throws IOException {
            try (InputStream file = DeployedOrder.class.getResourceAsStream("DeployedOrder.class")) {
                byte[] bytes = file.readAllBytes();
                return defineClass(null, bytes, 0, bytes.length);
            }
        }
    }

    /** The library and Jackson are on a container's shared class path, and outlive its applications. */
    @Test
    void theDefaultMapperHoldsTheClassesOfAnApplicationOnlySoftly() throws Exception {
        Reference<ClassLoader> application = deployAndUndeploy();

        await().until(() -> {
            System.gc();
            return application.refersTo(null);
        });
    }

    private static Reference<ClassLoader> deployAndUndeploy() throws Exception {
        var application = new Application();
        ClassLoader shared = Thread.currentThread().getContextClassLoader();
        Thread.currentThread().setContextClassLoader(application);
        try {
            encode(application.definePayload());
        } finally {
            Thread.currentThread().setContextClassLoader(shared);
        }
        // A full heap would clear this reference, but would also disturb the other tests in this JVM.
        Field defaults = JsonCodec.class.getDeclaredField("DEFAULTS");
        defaults.setAccessible(true);
        ((Reference<?>) ((Map<?, ?>) defaults.get(null)).get(application)).clear();
        return new WeakReference<>(application);
    }

    private static <T> void encode(Class<T> type) throws Exception {
        JsonCodec.of(type).encode(type.getConstructor(int.class).newInstance(990));
    }
}
