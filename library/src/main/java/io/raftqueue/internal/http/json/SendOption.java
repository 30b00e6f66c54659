package io.raftqueue.internal.http.json;

import io.raftqueue.SendOptions;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.http.Uri;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A send option as a query parameter and a JSON field. Its row in {@link #ALL} is all that sends over HTTP, listings of
 * messages, export, import and {@code queue move} know about it.
 *
 * @param getter returns null if the option is not set
 * @param <V> the type of its value
 */
public record SendOption<V>(
        String name,
        OptionSyntax<V> syntax,
        Function<SendOptions, @Nullable V> getter,
        BiFunction<SendOptions, V, SendOptions> setter) {
    /** A single send has it in the HTTP header {@code Idempotency-Key} instead of the query. */
    private static final SendOption<String> KEY =
            new SendOption<>("key", OptionSyntax.TEXT, SendOptions::key, SendOptions::key);

    /** All options but the headers. A new one goes last. */
    public static final List<SendOption<?>> ALL = List.of(
            KEY,
            new SendOption<>("group", OptionSyntax.TEXT, SendOptions::group, SendOptions::group),
            new SendOption<>("delay", OptionSyntax.TIME, SendOptions::delay, SendOptions::delay),
            new SendOption<>("ttl", OptionSyntax.TIME, SendOptions::timeToLive, SendOptions::timeToLive),
            new SendOption<>("name", OptionSyntax.TEXT, SendOptions::name, SendOptions::name),
            new SendOption<>("priority", OptionSyntax.DIGIT, SendOptions::priority, SendOptions::priority),
            new SendOption<>("at", OptionSyntax.TIMESTAMP, SendOptions::at, SendOptions::at),
            new SendOption<>("keepExisting", OptionSyntax.FLAG, SendOptions::keepExisting, SendOptions::keepExisting),
            new SendOption<>("tenant", OptionSyntax.TEXT, SendOptions::tenant, SendOptions::tenant));

    /** The options that are query parameters of a single send. */
    public static final List<SendOption<?>> PARAMETERS =
            ALL.stream().filter(option -> !option.equals(KEY)).toList();

    private static final Map<String, SendOption<?>> BY_NAME =
            ALL.stream().collect(Collectors.toUnmodifiableMap(SendOption::name, option -> option));

    /** Returns the option with this name, or null. */
    public static @Nullable SendOption<?> named(String name) {
        return BY_NAME.get(name);
    }

    /** Returns the option that one of {@link ReservedHeaders#OPTIONS} stores. */
    public static SendOption<?> storedIn(String header) {
        SendOption<?> option = named(ReservedHeaders.optionIn(header));
        if (option == null) {
            throw new IllegalStateException("the header " + header + " has no row in SendOption.ALL");
        }
        return option;
    }

    /** Adds this option if the query has it. */
    public SendOptions readQuery(SendOptions options, Uri uri) {
        String text = uri.parameter(name);
        return text == null ? options : setter.apply(options, syntax.fromQuery(uri, name, text));
    }

    /** Adds this option from the valid, compact JSON of its value. */
    public SendOptions readJson(SendOptions options, byte[] json) throws IOException {
        return setter.apply(options, syntax.fromJson(name, json));
    }

    /** Adds this option from the header of a stored message, unless that is malformed. */
    public SendOptions readHeader(SendOptions options, String header) {
        V value = syntax.fromHeader(header);
        return value == null ? options : setter.apply(options, value);
    }

    /** Returns this option as a JSON field that is preceded by a comma; empty if it is not set. */
    public String field(SendOptions options) {
        return fieldOf(getter.apply(options));
    }

    /** Like {@link #field}, from the header of a stored message. */
    String fieldOfHeader(String header) {
        return fieldOf(syntax.fromHeader(header));
    }

    private String fieldOf(@Nullable V value) {
        String json = value == null ? null : syntax.toJson(value);
        return json == null ? "" : ",\"" + name + "\":" + json;
    }

    @Override
    public String toString() {
        return name;
    }
}
