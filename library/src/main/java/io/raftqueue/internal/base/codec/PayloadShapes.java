package io.raftqueue.internal.base.codec;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.net.URL;
import java.util.Collection;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Selects the payloads that are worth decoding: those in which a field holds a new class, or its second value. One value
 * proves nothing, because it may be the default that a lost field gets. Thread-safe: a race at most repeats a check.
 */
final class PayloadShapes {
    // These bound the cost of a send, also for a payload that refers to itself.
    private static final int MAX_ELEMENTS = 16;
    private static final int MAX_VALUES = 256;

    // Iterating is most of that cost, so a busy sender does it for few payloads. A prime interval avoids most patterns.
    private static final int ALWAYS_ITERATED = 20_000;
    private static final int ITERATION_INTERVAL = 31;

    private final PayloadFields fields;
    private final Map<Field, Position> byField = new ConcurrentHashMap<>();
    private final Position root = new Position(null);

    PayloadShapes(PayloadFields fields) {
        this.fields = fields;
    }

    /** Records the shape of the payload with this sequence number, and returns whether any of it is new. */
    boolean add(Object payload, long number) {
        var walk = new Walk();
        walk.iterates = number <= ALWAYS_ITERATED || number % ITERATION_INTERVAL == 0;
        root.visit(payload, walk);
        return walk.foundNew;
    }

    private static final class Walk {
        boolean iterates;
        int values;
        boolean foundNew;
    }

    /** A field, the elements of its containers at any depth, or the payload and its elements. */
    private final class Position {
        private final @Nullable Field field;
        private final boolean hasOneClass;
        private final Map<Class<?>, Shape> shapes = new ConcurrentHashMap<>();

        /** Needs no synchronization, because any shape is valid here and has final fields. */
        private @Nullable Shape last;

        /** Nothing new can appear here, so the field is no longer read. */
        private volatile boolean exhausted;

        private volatile boolean wasNull;

        Position(@Nullable Field field) {
            this.field = field;
            this.hasOneClass = field != null && Modifier.isFinal(field.getType().getModifiers());
        }

        void visit(@Nullable Object value, Walk walk) {
            if (value == null && !wasNull) {
                wasNull = true;
                walk.foundNew = true;
            }
            if (value == null || ++walk.values > MAX_VALUES) {
                return;
            }
            Shape shape = last;
            if (shape == null || shape.type != value.getClass()) {
                shape = shapes.get(value.getClass());
                if (shape == null) {
                    // Nested containers share one position, or free-form documents would add ever more.
                    shape = new Shape(value, field == null ? this : new Position(null));
                    shapes.put(value.getClass(), shape);
                    walk.foundNew = true;
                }
                last = shape;
            }
            if (shape.isContainer && !walk.iterates && (shape.varied || shape.first > 0)) {
                return;
            }
            Collection<?> elements = shape.isContainer ? PayloadFields.elements(value) : null;
            if (!shape.varied && shape.fingerprint(value, elements) != shape.first) {
                shape.varied = true;
                exhausted = hasOneClass && !shape.isContainer;
                walk.foundNew = true;
            }
            if (elements != null) {
                Iterator<?> each = elements.iterator();
                for (int i = 0; i < MAX_ELEMENTS && each.hasNext(); i++) {
                    shape.elements.visit(each.next(), walk);
                }
            }
            for (Position member : shape.members) {
                if (!member.exhausted && member.field != null) {
                    member.visit(PayloadFields.read(member.field, value), walk);
                }
            }
        }
    }

    /** The values of one class at one position. */
    private final class Shape {
        final Class<?> type;
        final boolean isContainer;
        final boolean isHashed;
        final Position[] members;
        final Position elements;
        final int first;
        volatile boolean varied;

        Shape(Object value, Position elements) {
            this.elements = elements;
            type = value.getClass();
            // Another library's collection may load its elements from a database, so only its fields are read.
            Collection<?> content =
                    type.isArray() || PayloadFields.isOpaque(type) ? PayloadFields.elements(value) : null;
            isContainer = content != null;
            // The hash code of a URL resolves its host, and that of a tree takes as long as writing it.
            isHashed = PayloadFields.isOpaque(type) && !(value instanceof URL) && !PayloadFields.isJsonTree(type);
            members = fields.of(type).stream()
                    .map(field -> byField.computeIfAbsent(field, Position::new))
                    .toArray(Position[]::new);
            first = fingerprint(value, content);
        }

        int fingerprint(Object value, @Nullable Collection<?> content) {
            return content != null ? content.size() : isHashed ? value.hashCode() : 0;
        }
    }
}
