package io.raftqueue.internal.http.sqs;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A request, a result or a part of one, independent of the wire format. Each value has the {@linkplain Field.Shape
 * shape} of its field. In a result, text may also be UTF-8 bytes or a Boolean.
 */
record Struct(Map<Field, Object> values) {
    private static final int MAX_DIGITS = 9;

    Struct() {
        this(new EnumMap<>(Field.class));
    }

    /** Sets a field, unless the value is null. */
    Struct with(Field field, @Nullable Object value) {
        if (value != null) {
            values.put(field, value);
        }
        return this;
    }

    boolean has(Field field) {
        return values.containsKey(field);
    }

    @Nullable
    String text(Field field) {
        return (String) values.get(field);
    }

    /** Returns text that must be present and not empty. */
    String required(Field field) {
        String text = text(field);
        if (text == null || text.isEmpty()) {
            throw missing(field);
        }
        return text;
    }

    static SqsException missing(Field field) {
        return SqsError.MISSING_PARAMETER.exception(mustContain(field.jsonName));
    }

    static String mustContain(String parameter) {
        return "The request must contain the parameter " + parameter + ".";
    }

    static SqsException invalid(Field field, String value, String reason) {
        return invalid(SqsError.INVALID_PARAMETER_VALUE, field.jsonName, value, reason);
    }

    private static SqsException invalid(SqsError error, String name, String value, String reason) {
        return error.exception(
                "Value " + Text.excerpt(value) + " for parameter " + name + " is invalid. Reason: " + reason);
    }

    /** Returns a whole number within these bounds, or the default if the field is absent. */
    int number(Field field, int min, int max, int defaultValue) {
        String text = text(field);
        return text == null ? defaultValue : number(field.jsonName, text, min, max, SqsError.INVALID_PARAMETER_VALUE);
    }

    /** Parses a whole number that is not negative, or throws the given error. */
    static int number(String name, String text, int min, int max, SqsError error) {
        boolean digits = !text.isEmpty() && text.length() <= MAX_DIGITS && Text.isDigits(text);
        int value = digits ? Integer.parseInt(text) : -1;
        if (value < min || value > max) {
            String range = min == 0 ? ">= 0 and <= " + max : "between " + min + " and " + max;
            throw invalid(error, name, text, "Must be " + range + ", if provided.");
        }
        return value;
    }

    List<String> texts(Field field) {
        return get(field, List.of());
    }

    Map<String, String> textMap(Field field) {
        return get(field, Map.of());
    }

    List<Struct> structs(Field field) {
        return get(field, List.of());
    }

    Map<String, Struct> structMap(Field field) {
        return get(field, Map.of());
    }

    @SuppressWarnings("unchecked") // the field's shape determines the type
    private <T> T get(Field field, T empty) {
        return (T) values.getOrDefault(field, empty);
    }
}
