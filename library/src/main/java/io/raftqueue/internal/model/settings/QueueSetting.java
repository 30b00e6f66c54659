package io.raftqueue.internal.model.settings;

import io.raftqueue.RateLimit;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.ReplicatedQueueStats.Settings;
import io.raftqueue.internal.model.command.Setting;
import java.math.BigInteger;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A queue setting as users see it. Its row in {@link #ALL} is all that the Java API, HTTP, the OpenAPI document, the web
 * UI, the command line, JMX, the Spring Boot starter, export and import know about it.
 *
 * @param help one or two sentences for the OpenAPI document and the web UI
 * @param stored the numbers in which the state machine keeps it, with their ranges and defaults. They change together
 * @param importedLast whether an import applies it after the messages, because it could reject, delay or expire some
 *     that the original queue had accepted, or keep an interrupted import from being resumed
 * @param getter formats the value; the result is empty if a text setting is not set
 * @param setter takes a value that has the syntax of its kind, and throws IllegalArgumentException if it is out of range
 */
public record QueueSetting(
        String name,
        Kind kind,
        String help,
        List<Setting> stored,
        boolean importedLast,
        Function<Settings, String> getter,
        BiFunction<Settings, String, Settings> setter) {
    /** The one setting that names another queue. That queue must exist, and the caller must be allowed to send to it. */
    public static final QueueSetting DEAD_LETTER_QUEUE = new QueueSetting(
            "deadLetterQueue",
            Kind.TEXT,
            "An existing queue to which failed and rejected messages move. Empty keeps them here.",
            List.of(),
            true,
            settings -> Objects.toString(settings.deadLetterQueue(), ""),
            (settings, text) ->
                    settings.withDeadLetterQueue(text.isEmpty() ? null : Name.checked("deadLetterQueue", text)));

    /** All settings, in display order. A new one goes last. */
    public static final List<QueueSetting> ALL = List.of(
            of(
                            "maxMessages",
                            Setting.MAX_MESSAGES,
                            Kind.COUNT,
                            "Sends are rejected at this many messages. 0 means no limit.")
                    .importLast(),
            of(
                            "maxBytes",
                            Setting.MAX_BYTES,
                            Kind.BYTES,
                            "Sends are rejected at this many payload bytes. 0 means no limit.")
                    .importLast(),
            of(
                    "maxDeliveries",
                    Setting.MAX_DELIVERIES,
                    Kind.COUNT,
                    "A message is dead-lettered after this many failed deliveries."),
            of(
                    "lease",
                    Setting.LEASE,
                    Kind.TIME,
                    "Visibility timeout: how long a worker holds a message before it is redelivered."),
            of(
                    "retryDelay",
                    Setting.RETRY_DELAY,
                    Kind.TIME,
                    "Backoff after the first failure. It doubles with each further failure."),
            of("maxRetryDelay", Setting.MAX_RETRY_DELAY, Kind.TIME, "Upper limit of the backoff."),
            of("delay", Setting.DELAY, Kind.TIME, "Delivery delay of new messages. 0 means none.")
                    .importLast(),
            of(
                            "timeToLive",
                            Setting.TIME_TO_LIVE,
                            Kind.TIME,
                            "How long a message may wait for a worker. 0 means forever.")
                    .importLast(),
            of(
                    "keepExpired",
                    Setting.KEEP_EXPIRED,
                    Kind.FLAG,
                    "Expired messages are dead-lettered instead of dropped."),
            of(
                            "deduplicationWindow",
                            Setting.DEDUPLICATION_WINDOW,
                            Kind.TIME,
                            "How long idempotency keys are remembered.")
                    .importLast(),
            of("paused", Setting.PAUSED, Kind.FLAG, "Stops deliveries. Sends still work."),
            ofRate(
                    "rateLimit",
                    Setting.RATE_MESSAGES,
                    Setting.RATE_PERIOD,
                    "Deliveries over all workers, such as 10/s or 100/m. Empty means no limit."),
            of(
                    "maxLeased",
                    Setting.MAX_LEASED,
                    Kind.COUNT,
                    "Messages leased at once, over all workers. 0 means no limit."),
            DEAD_LETTER_QUEUE,
            of(
                            "maxMessageBytes",
                            Setting.MAX_MESSAGE_BYTES,
                            Kind.BYTES,
                            "Larger payloads are rejected. 0 means the limit of the node.")
                    .importLast(),
            of(
                    "pipelinedReceives",
                    Setting.PIPELINED_RECEIVES,
                    Kind.FLAG,
                    "An SQS receive may return several messages of a group."),
            of(
                    "tenantMaxLeased",
                    Setting.TENANT_MAX_LEASED,
                    Kind.COUNT,
                    "Messages of each tenant leased at once, over all workers. 0 means no limit."),
            ofRate(
                    "tenantRateLimit",
                    Setting.TENANT_RATE_MESSAGES,
                    Setting.TENANT_RATE_PERIOD,
                    "Deliveries for each tenant over all workers, such as 10/s. Empty means no limit."),
            of(
                            "tenantMaxMessages",
                            Setting.TENANT_MAX_MESSAGES,
                            Kind.COUNT,
                            "A tenant's sends are rejected at this many of its messages. 0 means no limit.")
                    .importLast(),
            of(
                    "fairReceives",
                    Setting.FAIR_RECEIVES,
                    Kind.FLAG,
                    "An SQS send to a standard queue takes MessageGroupId as its tenant."),
            of(
                    "keepOutcomes",
                    Setting.KEEP_OUTCOMES,
                    Kind.TIME,
                    "How long the outcome and result of a finished message are remembered. 0 means not at all."));

    private static final int MAX_QUOTE_LENGTH = 60;

    /** The syntax of a value. */
    public enum Kind {
        /** A limit; 0 means no limit. */
        COUNT("a whole number, 0 for no limit"),
        /** A limit that the Spring Boot starter also accepts with a unit, such as 2MB. */
        BYTES("a whole number, 0 for no limit"),
        TIME("a number and a unit (ms, s, m, h, d), such as 30s"),
        FLAG("true or false"),
        /** Validated by the setting itself; empty means not set. */
        TEXT("a string");

        /** Describes the value's syntax for error messages. */
        public final String syntax;

        Kind(String syntax) {
            this.syntax = syntax;
        }

        private boolean accepts(String text) {
            return switch (this) {
                case COUNT, BYTES -> text.matches("[0-9]{1,19}") && new BigInteger(text).bitLength() < Long.SIZE;
                case TIME -> TimeText.parse(text) != null;
                case FLAG -> text.matches("true|false");
                case TEXT -> true;
            };
        }
    }

    /** Describes a setting that is stored as one number. */
    private static QueueSetting of(String name, Setting stored, Kind kind, String help) {
        return new QueueSetting(
                name,
                kind,
                help,
                List.of(stored),
                false,
                settings -> format(kind, settings.get(stored)),
                (settings, text) -> settings.with(Map.of(stored, parse(name, stored, kind, text))));
    }

    private static QueueSetting ofRate(String name, Setting messages, Setting period, String help) {
        return new QueueSetting(
                name,
                Kind.TEXT,
                help,
                List.of(messages, period),
                false,
                settings -> Objects.toString(SettingValues.rate(settings, messages, period), ""),
                (settings, text) -> SettingValues.withRate(settings, messages, period, parseRate(name, text)));
    }

    private static @Nullable RateLimit parseRate(String name, String text) {
        try {
            return text.isEmpty() || text.equals("0") ? null : RateLimit.parse(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(String.valueOf(e.getMessage()).replaceFirst("rateLimit", name), e);
        }
    }

    private QueueSetting importLast() {
        return new QueueSetting(name, kind, help, stored, true, getter, setter);
    }

    private static String format(Kind kind, long value) {
        return switch (kind) {
            case TIME -> TimeText.of(value);
            case FLAG -> Boolean.toString(value == 1);
            case COUNT, BYTES, TEXT -> Long.toString(value);
        };
    }

    private static long parse(String name, Setting stored, Kind kind, String text) {
        if (kind == Kind.FLAG) {
            return text.equals("true") ? 1 : 0;
        } else if (kind == Kind.TIME) {
            Duration time = Objects.requireNonNull(TimeText.parse(text));
            return TimeText.checked(name, time, Duration.ofMillis(stored.min()), Duration.ofMillis(stored.max()))
                    .toMillis();
        }
        long value = Long.parseLong(text);
        if (value < stored.min() || value > stored.max()) {
            String from =
                    value > stored.max() && stored.max() == Integer.MAX_VALUE ? "at most " : stored.min() + " to ";
            throw new IllegalArgumentException(name + " is " + value + ": it must be " + from + stored.max());
        }
        return value;
    }

    /**
     * Whether it is shown only while it is set. That holds for everything added after 0.2.0, because some generated
     * clients fail on unknown fields.
     */
    public boolean optional() {
        return stored.stream().allMatch(number -> Feature.CONFIGURE_OPTIONS.isIn(number.level()));
    }

    /** Whether a value can exceed 32 bits. */
    public boolean isLong() {
        return stored.stream().anyMatch(number -> number.max() > Integer.MAX_VALUE);
    }

    /** Formats the value of this setting. */
    String text(Settings settings) {
        return getter.apply(settings);
    }

    /** Formats the default, which for an optional setting means that it is not set. */
    public String defaultText() {
        return text(Settings.INITIAL);
    }

    /** Returns the value as it will be shown. Throws IllegalArgumentException if it is malformed or out of range. */
    public String checked(String text) {
        return text(apply(Settings.INITIAL, text));
    }

    /** Returns a copy with this setting changed. Empty text unsets an optional setting. */
    private Settings apply(Settings settings, String text) {
        String value = optional() && text.isEmpty() ? defaultText() : text;
        if (kind == Kind.COUNT || kind == Kind.BYTES) {
            value = value.replaceFirst("\\.00?$", ""); // tools write 4 as 4.0, but 4.000 may mean four thousand
        }
        if (!kind.accepts(value)) {
            throw new IllegalArgumentException(name + " cannot be " + quoted(text) + ": it must be " + kind.syntax);
        }
        return setter.apply(settings, value);
    }

    private static String quoted(String text) {
        return "\"" + (text.length() > MAX_QUOTE_LENGTH ? text.substring(0, MAX_QUOTE_LENGTH) + "…" : text) + "\"";
    }

    /** Selects the settings of a command that changes these numbers and, unless it is null, the dead-letter queue. */
    public static Predicate<QueueSetting> among(Set<Setting> numbers, @Nullable String deadLetterQueue) {
        return setting -> setting.equals(DEAD_LETTER_QUEUE)
                ? deadLetterQueue != null
                : setting.stored.stream().anyMatch(numbers::contains);
    }

    /** The setting with this name; if there is none, throws an IllegalArgumentException that lists all names. */
    public static QueueSetting named(String name) {
        List<String> names = ALL.stream().map(QueueSetting::name).toList();
        int at = names.indexOf(name);
        if (at < 0) {
            throw new IllegalArgumentException(
                    "there is no setting " + quoted(name) + ": it must be one of " + String.join(", ", names));
        }
        return ALL.get(at);
    }

    /**
     * Returns an update of only these settings. Throws IllegalArgumentException immediately if a name or a value is
     * invalid.
     */
    public static UnaryOperator<Settings> change(Map<String, String> values) {
        var checked = new LinkedHashMap<QueueSetting, String>();
        values.forEach((name, text) -> {
            QueueSetting setting = named(name);
            checked.put(setting, setting.checked(Objects.requireNonNull(text, name)));
        });
        return before -> {
            Settings settings = before;
            for (Map.Entry<QueueSetting, String> each : checked.entrySet()) {
                settings = each.getKey().apply(settings, each.getValue());
            }
            return settings;
        };
    }

    @Override
    public String toString() {
        return name;
    }
}
