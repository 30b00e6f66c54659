package io.raftqueue.codec;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.io.File;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.Currency;
import java.util.Date;
import java.util.EnumSet;
import java.util.GregorianCalendar;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TimeZone;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The table of {@link PayloadFidelityTest}. Run with a release's jar, it prints the JSON that this release writes. */
@SuppressWarnings({"JavaUtilDate", "ArrayRecordComponent", "UnusedVariable"}) // payloads as applications write them
final class PayloadSamples {
    static final List<String> ZONES = List.of("America/Los_Angeles", "UTC", "Asia/Kolkata");

    /** No warning may contain this. */
    static final String SECRET = "s3cret";

    private PayloadSamples() {}

    enum Fate {
        EQUAL,
        CHANGED,
        UNREADABLE,
        REFUSED
    }

    /** @param told part of the warning or the exception */
    record Sample(Object value, Fate fate, String told) {
        String name() {
            return value.getClass().getSimpleName();
        }
    }

    static List<Sample> all() {
        Instant instant = Instant.parse("2027-03-01T02:30:00.123456789Z");
        ZonedDateTime berlin = instant.atZone(ZoneId.of("Europe/Berlin"));
        OffsetDateTime offset = berlin.toOffsetDateTime();
        java.sql.Date day = java.sql.Date.valueOf("2027-03-01");
        UUID uuid = new UUID(1, 2);
        return List.of(
                equal(SECRET),
                equal(5L),
                equal(new BigDecimal("1.10")),
                equal(uuid),
                equal(instant),
                equal(day),
                equal(DayOfWeek.MONDAY),
                equal(new int[] {1, 2}),
                equal(new Primitives(true, (byte) -1, (short) 2, 'ü', 3, Long.MAX_VALUE, 0.1f, -0.0)),
                equal(new Numbers(
                        new BigDecimal("0.10000000000000000000010"),
                        BigInteger.TEN.pow(30),
                        Double.NaN,
                        new AtomicLong(7))),
                equal(new Times(instant, offset, offset.toOffsetTime(), offset.toZonedDateTime(), berlin.getZone())),
                equal(new LocalTimes(berlin.toLocalDate(), berlin.toLocalTime(), berlin.toLocalDateTime())),
                equal(new Spans(
                        Duration.ofNanos(1_500_000_001),
                        Period.of(1, 2, 3),
                        Year.of(2027),
                        YearMonth.of(2027, 3),
                        MonthDay.of(2, 29))),
                equal(new Legacy(
                        Date.from(instant),
                        Time.valueOf("23:30:00"),
                        new Timestamp(instant.toEpochMilli()),
                        TimeZone.getTimeZone("Asia/Tokyo"))),
                equal(new Due(day, List.of(java.sql.Date.valueOf("2027-07-15")), Map.of("last", day))),
                equal(new Names(
                        uuid,
                        URI.create("urn:a:b"),
                        Locale.CANADA_FRENCH,
                        Currency.getInstance("EUR"),
                        StandardCharsets.UTF_8)),
                equal(new Files(Path.of("/var/a b"), new File("/var/a.pdf"))),
                equal(new Containers(
                        List.of(1L),
                        new TreeSet<>(Set.of("b", "aa", "z")),
                        Map.of(uuid, 1L),
                        EnumSet.of(DayOfWeek.FRIDAY))),
                equal(new WithArrays(new byte[] {-1}, new double[][] {{0.1}}, new Mail[] {new Mail()})),
                equal(new Mail()),
                equal(new Mailbox(new LinkedHashSet<>(List.of(mail("a"), mail("b"), mail("c"), mail("d"))))),
                equal(new Drawing(List.of(new Circle(1)))),
                equal(new Gifts(List.of("book", "gift card"))),
                equal(new Recipients(List.of(mail("a")))),
                equal(with(new Derived(), bean -> bean.to.add("a"))),
                equal(with(new Generated(), bean -> bean.getItems().add("book"))),
                equal(with(new Excluded(), bean -> {
                    bean.localCache = SECRET;
                    bean.localPassword = SECRET;
                })),
                changed(new Zoned(berlin), "start changes"),
                changed(new Precise(Timestamp.from(instant)), "created changes"),
                changed(new Appointment(GregorianCalendar.from(berlin)), "calendar changes"),
                changed(new Entity(new Timestamp(0)), "modified arrives as java.util.Date"),
                changed(new Relative(Path.of(SECRET)), "path changes"),
                changed(
                        new Untyped(Map.of(SECRET, new BigDecimal("0.10"))),
                        "attributes[] arrives as java.lang.Double"),
                changed(new Anything(5L), "content arrives as java.lang.Integer"),
                changed(new Envelope(new InvoiceMail()), "mail.attachment is lost"),
                changed(with(new Payment(), bean -> bean.isRefund = true), "isRefund changes"),
                changed(with(new Hidden(), bean -> bean.note = SECRET), "note is lost"),
                changed(with(new Prefilled(), bean -> bean.getRoles().add(SECRET)), "all changes its size"),
                new Sample(new Immutable(SECRET, 1), Fate.UNREADABLE, "no Creators"),
                new Sample(new Mismatched(), Fate.UNREADABLE, "property code"),
                new Sample(new Maybe(Optional.of(SECRET)), Fate.REFUSED, "coupon"));
    }

    private static Sample equal(Object value) {
        return new Sample(value, Fate.EQUAL, "");
    }

    private static Sample changed(Object value, String told) {
        return new Sample(value, Fate.CHANGED, told);
    }

    private static <T> T with(T bean, Consumer<T> change) {
        change.accept(bean);
        return bean;
    }

    private static Mail mail(String to) {
        return with(new Mail(), mail -> mail.to = to);
    }

    /** Returns the JSON by the sample's name, in the current time zone. */
    @SuppressWarnings("unchecked") // the class is that of the value
    static Map<String, String> json() throws IOException {
        Map<String, String> json = new LinkedHashMap<>();
        for (Sample sample : all()) {
            // A relative path is written with the working directory.
            if (sample.fate() != Fate.REFUSED && !(sample.value() instanceof Relative)) {
                byte[] bytes = JsonCodec.of((Class<Object>) sample.value().getClass())
                        .encode(sample.value())
                        .bytes();
                json.put(sample.name(), new String(bytes, StandardCharsets.UTF_8));
            }
        }
        return json;
    }

    public static void main(String[] args) throws IOException {
        json().forEach((name, json) -> System.out.println(name + " " + json));
    }

    record Primitives(boolean z, byte b, short s, char c, int i, long l, float f, double d) {}

    record Numbers(BigDecimal decimal, BigInteger integer, Double boxed, AtomicLong counter) {}

    record Times(Instant instant, OffsetDateTime offset, OffsetTime time, ZonedDateTime zoned, ZoneId zone) {}

    record LocalTimes(LocalDate date, LocalTime time, LocalDateTime both) {}

    record Spans(Duration duration, Period period, Year year, YearMonth month, MonthDay day) {}

    record Legacy(Date date, Time time, Timestamp timestamp, TimeZone zone) {}

    record Due(java.sql.Date due, List<java.sql.Date> reminders, Map<String, java.sql.Date> named) {}

    record Names(UUID id, URI uri, Locale locale, Currency currency, Charset charset) {}

    record Files(Path path, File file) {}

    record Containers(List<Long> list, Set<String> set, Map<UUID, Long> map, EnumSet<DayOfWeek> days) {}

    record WithArrays(byte[] bytes, double[][] matrix, Mail[] mails) {}

    record Mailbox(Set<Mail> mails) {}

    record Zoned(ZonedDateTime start) {}

    record Precise(Timestamp created) {}

    record Appointment(Calendar calendar) {}

    record Entity(Date modified) {}

    record Relative(Path path) {}

    record Untyped(Map<String, Object> attributes) {}

    record Anything(Object content) {}

    record Envelope(Mail mail) {}

    record Maybe(Optional<String> coupon) {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes(@JsonSubTypes.Type(value = Circle.class, name = "circle"))
    sealed interface Shape {}

    record Circle(int radius) implements Shape {}

    record Drawing(List<Shape> shapes) {}

    record Gifts(List<String> items) {
        public List<String> getGifts() {
            return items.stream().filter(item -> item.startsWith("gift")).toList();
        }
    }

    record Recipients(List<Mail> to) {
        public List<Mail> getAll() {
            return to;
        }
    }

    static class Mail {
        public String to = SECRET;
    }

    static class InvoiceMail extends Mail {
        public String attachment = SECRET;
    }

    @JsonPropertyOrder({"to", "recipients", "counts"})
    static class Derived {
        public List<String> to = new ArrayList<>();

        public List<String> getRecipients() {
            return to;
        }

        public Map<String, Integer> getCounts() {
            return Map.of("to", to.size());
        }
    }

    /** Jackson can fill this list only through its getter. */
    static class Generated {
        private final List<String> content = new ArrayList<>();

        public List<String> getItems() {
            return content;
        }
    }

    static class Prefilled {
        private final List<String> all = new ArrayList<>(List.of("user"));

        public List<String> getRoles() {
            return all;
        }
    }

    static class Excluded extends Mail {
        private final Object localLock = new Object();
        private transient String localCache = "";
        private String localPassword = "";

        @JsonIgnore
        public String getLocalPassword() {
            return localPassword;
        }
    }

    /** Like many entities, it is equal by its ID alone. */
    static final class Payment {
        public int id = 1;
        private boolean isRefund;

        public boolean isRefund() {
            return isRefund;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Payment payment && id == payment.id;
        }

        @Override
        public int hashCode() {
            return id;
        }
    }

    static class Hidden extends Mail {
        @Nullable
        String note;
    }

    static class Immutable {
        public final String id;

        Immutable(String id, int version) {
            this.id = id + version;
        }
    }

    static class Mismatched {
        public String getCode() {
            return SECRET;
        }

        public void setCode(int code) {}
    }
}
