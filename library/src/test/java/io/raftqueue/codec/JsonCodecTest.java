package io.raftqueue.codec;

import static io.raftqueue.codec.CodecsTest.message;
import static io.raftqueue.codec.CodecsTest.roundTrip;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.fasterxml.jackson.annotation.JacksonInject;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.InjectableValues;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import io.raftqueue.internal.base.codec.ReadCorrections;
import io.raftqueue.internal.engine.replica.LoggedLines;
import java.math.BigInteger;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Realistic payloads: subclasses, generic types, times, long strings, and classes that cannot be deserialized. */
@Tag("deterministic")
class JsonCodecTest {
    interface Event {
        String getId();
    }

    record Placed(String id, int cents) implements Event {
        @Override
        public String getId() {
            return id;
        }
    }

    static class Order {
        public String id = "A-1";
    }

    static final class Express extends Order {
        public int hours = 24;
    }

    /** Like a compiled Kotlin data class: Jackson does not know the parameter names. */
    static final class DataClass {
        private final String id;

        DataClass(String id, int unused) {
            this.id = id;
        }

        public String getId() {
            return id;
        }
    }

    static final class Broken extends Order {
        @SuppressWarnings("DoNotCallSuggester") // Jackson calls it
        public String getLazy() {
            throw new IllegalStateException("no session");
        }
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes(@JsonSubTypes.Type(value = Circle.class, name = "circle"))
    interface Shape {}

    record Circle(int radius) implements Shape {}

    record Times(OffsetDateTime offset, ZonedDateTime zoned) {}

    /** Building one takes a hundred times as long as a send, and programs ask for their queue at every send. */
    @Test
    void defaultCodecsAreShared() {
        assertThat(JsonCodec.of(Circle.class)).isSameAs(JsonCodec.of(Circle.class));
        assertThat(JsonCodec.of(new TypeReference<List<Circle>>() {}))
                .isSameAs(JsonCodec.of(new TypeReference<List<Circle>>() {}));
    }

    @Test
    void anotherContextClassLoaderGetsItsOwnModules() throws Exception {
        var codec = new FutureTask<>(() -> JsonCodec.of(Circle.class));
        try (var loader = new URLClassLoader(new URL[0])) {
            var thread = new Thread(codec);
            thread.setContextClassLoader(loader);
            thread.start();
            assertThat(codec.get()).isNotSameAs(JsonCodec.of(Circle.class));
        }
    }

    @AutoClose
    private final LoggedLines log = new LoggedLines(JsonCodec.class);

    @JsonDeserialize(using = OnlySent.Nobody.class)
    record OnlySent(String id) {
        static final class Nobody extends JsonDeserializer<OnlySent> {
            @Override
            public OnlySent deserialize(JsonParser parser, DeserializationContext context) {
                throw new AssertionError("nobody reads it yet");
            }
        }
    }

    private static <T> String json(PayloadCodec<T> codec, T value) throws Exception {
        return new String(codec.encode(value).bytes(), StandardCharsets.UTF_8);
    }

    @Test
    void allPropertiesOfTheRuntimeClassAreSent() throws Exception {
        assertThat(json(JsonCodec.of(Order.class), new Express())).isEqualTo("{\"id\":\"A-1\",\"hours\":24}");
        assertThat(log.messages()).singleElement().asString().contains("Express", "hours is lost");
        assertThat(json(JsonCodec.of(Event.class), new Placed("A-1", 990))).contains("\"cents\":990");
        assertThat(roundTrip(JsonCodec.of(Shape.class), new Circle(3))).isEqualTo(new Circle(3));
    }

    @Test
    void undeserializableClassIsLoggedOnce() throws Exception {
        JsonCodec<DataClass> codec = JsonCodec.of(DataClass.class);
        assertThat(json(codec, new DataClass("A-1", 0))).isEqualTo("{\"id\":\"A-1\"}");
        json(codec, new DataClass("A-2", 0));
        assertThat(log.messages()).hasSize(1);
        assertThat(log.messages().get(0)).contains("DataClass are sent, but a queue of", "cannot read them back: ");
    }

    @Test
    void payloadIsSentEvenIfItsDeserializerThrowsAnError() throws Exception {
        assertThat(json(JsonCodec.of(OnlySent.class), new OnlySent("A-1"))).isEqualTo("{\"id\":\"A-1\"}");
    }

    /** Applications that relied on a subclass's extra properties being dropped keep working. */
    @Test
    void fallsBackToTheDeclaredType() throws Exception {
        JsonCodec<Order> strict = JsonCodec.of(Order.class, new ObjectMapper());
        assertThat(roundTrip(strict, new Express()).id).isEqualTo("A-1");
        assertThat(json(JsonCodec.of(Order.class), new Broken())).isEqualTo("{\"id\":\"A-1\"}");
        assertThat(log.messages())
                .hasSize(4)
                .filteredOn(line -> line.contains("with the properties of"))
                .hasSize(2);
        assertThat(log.messages().get(1)).contains("hours is lost");
    }

    private static String decodeText(String text, String contentType) throws Exception {
        return JsonCodec.of(String.class).decode(message(contentType, text.getBytes(StandardCharsets.ISO_8859_1)));
    }

    @Test
    void textThatIsNotJsonIsTheString() throws Exception {
        for (String text : List.of("hello", "", "null", "42", "3 apples", "{\"a\":1}", "\"Hi\", she said", "Müller")) {
            assertThat(decodeText(text, "Text/plain; charset=iso-8859-1")).isEqualTo(text);
        }
        assertThat(decodeText("\"hello\"", "text/plain")).isEqualTo("hello");
        for (String type : List.of("application/json", "text/json", "image/png")) {
            assertThatIOException().isThrownBy(() -> decodeText("hello", type));
        }
        assertThatIOException().isThrownBy(() -> decodeText("Müller", "text/plain; charset=utf-8"));
    }

    static class Account {
        private boolean isActive = true;
        public List<Order> orders = List.of();

        public boolean isActive() {
            return isActive;
        }
    }

    @Test
    void earlierPayloadsHideNoDifference() throws Exception {
        JsonCodec<Account> codec = JsonCodec.of(Account.class);
        var account = new Account();
        for (int i = 0; i < 300; i++) {
            account.orders = new ArrayList<>(Collections.nCopies(i / 100, new Order()));
            json(codec, account);
        }
        assertThat(log.messages()).isEmpty();
        account.isActive = false;
        json(codec, account);
        assertThat(log.messages()).singleElement().asString().contains("isActive changes");
        account.orders.set(1, new Express());
        json(codec, account);
        assertThat(log.messages()).hasSize(2).last().asString().contains("orders[].hours is lost");
        for (int i = 0; i < 300; i++) {
            json(codec, account);
        }
        assertThat(log.messages()).hasSize(2);
    }

    @Test
    void aBusySenderIsStillWarned() throws Exception {
        JsonCodec<Account> codec = JsonCodec.of(
                Account.class, new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES));
        var account = new Account();
        account.orders = List.of(new Order());
        for (int i = 0; i < 21_000; i++) {
            json(codec, account);
        }
        account.isActive = false;
        json(codec, account);
        assertThat(log.messages()).singleElement().asString().contains("isActive changes");
        account.orders = List.of(new Express());
        for (int i = 0; i < 31; i++) {
            json(codec, account);
        }
        assertThat(log.messages()).hasSize(2).last().asString().contains("orders[].hours is lost");
    }

    record Counted(int number, boolean constant, Map<String, String> labels) {
        static final AtomicInteger CREATED = new AtomicInteger();

        Counted {
            CREATED.incrementAndGet();
        }
    }

    @Test
    void fewPayloadsAreDecodedByTheirSender() throws Exception {
        JsonCodec<Counted> codec = JsonCodec.of(Counted.class, new ObjectMapper());
        for (int i = 0; i < 1_000; i++) {
            var value = new Counted(i, false, Map.of("key" + i, "value" + i));
            json(codec, value);
            json(codec.forResults(new TypeReference<Object>() {}), value);
        }
        assertThat(Counted.CREATED.get() - 1_000)
                .as("two codecs, at each power of two")
                .isEqualTo(20);
    }

    record Document(Object content) {
        static final AtomicInteger CREATED = new AtomicInteger();

        Document {
            CREATED.incrementAndGet();
        }
    }

    /** The codec decodes a payload of each new shape, and keeps that shape for ever. */
    @Test
    void anotherNestingOfContainersIsNoNewShape() throws Exception {
        JsonCodec<Document> codec = JsonCodec.of(Document.class, new ObjectMapper());
        int documents = 1 << 10;
        for (int nesting = 0; nesting < documents; nesting++) {
            Object content = "leaf";
            for (int bit = 1; bit < documents; bit <<= 1) {
                content = (nesting & bit) == 0 ? List.of(content) : Map.of("a", content);
            }
            json(codec, new Document(content));
        }
        assertThat(Document.CREATED.get() - documents).isLessThan(20);
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    interface Plugin {}

    static class Export implements Plugin {
        @JacksonInject("region")
        String region = "";
    }

    /** Not through a codec, which copies every mapper if Jackson 3 is on the class path, as it is here. */
    @Test
    void settingsThatChangedSinceAnEarlierCodecApply() throws Exception {
        var mapper = new ObjectMapper();
        ReadCorrections.readerOf(mapper);
        mapper.registerSubtypes(new NamedType(Export.class, "export"));
        mapper.setInjectableValues(new InjectableValues.Std().addValue("region", "west"));
        mapper.enable(JsonParser.Feature.ALLOW_SINGLE_QUOTES);
        assertThat(ReadCorrections.readerOf(mapper).readValue("{'@type':'export'}", Plugin.class))
                .isInstanceOfSatisfying(
                        Export.class, export -> assertThat(export.region).isEqualTo("west"));
        mapper.findAndRegisterModules();
        assertThat(ReadCorrections.readerOf(mapper).readValue("0", Instant.class))
                .isEqualTo(Instant.EPOCH);
    }

    @Test
    void genericTypesNeedNoMapper() throws Exception {
        var codec = JsonCodec.of(new TypeReference<List<Circle>>() {});
        assertThat(roundTrip(codec, List.of(new Circle(1)))).containsExactly(new Circle(1));
    }

    @Test
    void timesKeepTheirOffset() throws Exception {
        var times = new Times(
                OffsetDateTime.parse("2026-12-24T08:00:00+01:00"), ZonedDateTime.parse("2026-12-24T08:00:00+01:00"));
        assertThat(roundTrip(JsonCodec.of(Times.class), times)).isEqualTo(times);
    }

    @Test
    void extremeValuesRoundTrip() throws Exception {
        var large = new BigInteger("7".repeat(2_000));
        assertThat(roundTrip(JsonCodec.of(BigInteger.class), large)).isEqualTo(large);
        String text = "x".repeat(21_000_000);
        assertThat(roundTrip(JsonCodec.of(String.class), text)).isEqualTo(text);
        assertThat(roundTrip(JsonCodec.of(String.class), "half \ud83d")).isEqualTo("half \ud83d");
        assertThat(roundTrip(JsonCodec.of(Double.class), Double.NaN)).isNaN();
    }
}
