package io.raftqueue.internal.base.codec;

import java.lang.reflect.Field;
import java.net.URL;
import java.util.Collection;
import java.util.Collections;
import java.util.Currency;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Compares a payload with its decoded copy field by field, because many classes have no {@code equals}, or one that
 * compares only an ID. A difference names a property, but never a value or the key of a map.
 */
final class PayloadComparison {
    /** An element of a set that has no equal copy is compared with every copy, so only this many are. */
    private static final int MAX_SEARCHES = 8;

    private final PayloadFields fields;
    private final Set<Object> ancestors = Collections.newSetFromMap(new IdentityHashMap<>());

    /** The fields being compared. A recursive field keeps its first path, or each depth would be reported. */
    private final Map<Field, String> paths = new HashMap<>();

    /** Bounds the time for large payloads and graphs. */
    private int remainingSteps = 100_000;

    PayloadComparison(PayloadFields fields) {
        this.fields = fields;
    }

    /** False if the comparison gave up, and may have missed a difference. */
    boolean isComplete() {
        return remainingSteps > 0;
    }

    /** @param compared selects among the fields of {@code sent} itself, or of its elements */
    @SuppressWarnings("ReferenceEquality") // a shared object, such as a logger, needs no comparison
    Set<String> differences(String path, @Nullable Object sent, @Nullable Object received, Predicate<Field> compared) {
        Set<String> found = new TreeSet<>();
        String name = path.isEmpty() ? "the value" : path;
        if (sent == null || received == null) {
            return sent == null && received == null ? found : Set.of(name + (sent == null ? " changes" : " is lost"));
        }
        if (sent == received || --remainingSteps <= 0 || mayBeLazy(sent, received) || !ancestors.add(sent)) {
            return found;
        }
        Collection<?> before = PayloadFields.elements(sent);
        Collection<?> after = PayloadFields.elements(received);
        boolean sameClass = sent.getClass() == received.getClass();
        String changed = name
                + (sameClass ? " changes" : " arrives as " + received.getClass().getTypeName());
        if (before != null) {
            if (after == null
                    || (sent instanceof Set && !(received instanceof Set))
                    || (sent instanceof Object[]) != (received instanceof Object[])) {
                found.add(changed);
            } else if (before.size() != after.size()) {
                found.add(name + " changes its size");
            } else {
                compareElements(sent instanceof Map.Entry ? path : path + "[]", before, after, compared, found);
            }
        } else if (sent.getClass().isArray() || PayloadFields.isOpaque(sent.getClass())) {
            if (!isSameValue(sent, received)) {
                found.add(changed);
            }
        } else {
            // Calls equals only after a difference: on JDK 17, the equals of a record can retain its class loader.
            boolean related = received.getClass().isInstance(sent);
            if (!sameClass
                    && !sent.equals(received)
                    && !(related && sent.getClass().isAnonymousClass())) {
                found.add(changed);
            }
            for (Field field : fields.of(sent.getClass())) {
                boolean present = field.getDeclaringClass().isInstance(received);
                if ((present || related) && compared.test(field)) {
                    String own = child(path, field);
                    String outer = paths.putIfAbsent(field, own);
                    Set<String> inField = differences(
                            outer == null ? own : outer,
                            PayloadFields.read(field, sent),
                            present ? PayloadFields.read(field, received) : null,
                            inner -> !PayloadFields.excludesByName(field, inner));
                    paths.remove(field, own);
                    if (!inField.isEmpty() && (fields.isExposed(field) || !sent.equals(received))) {
                        found.addAll(inField);
                    }
                }
            }
        }
        ancestors.remove(sent);
        return found;
    }

    Set<String> differences(String path, @Nullable Object sent, @Nullable Object received) {
        return differences(path, sent, received, field -> true);
    }

    static String child(String path, Field field) {
        return path.isEmpty() ? field.getName() : path + "." + field.getName();
    }

    /**
     * A generated proxy keeps its state elsewhere. Another library's collection that arrives empty may not have been
     * written, and asking for its size could load it from a database.
     */
    private static boolean mayBeLazy(Object sent, Object received) {
        Class<?> type = sent.getClass();
        if (type == received.getClass() || PayloadFields.isOpaque(type)) {
            return false;
        }
        Collection<?> content = PayloadFields.elements(received);
        return content == null ? type.getSimpleName().contains("$") : content.isEmpty();
    }

    private void compareElements(
            String path, Collection<?> sent, Collection<?> received, Predicate<Field> compared, Set<String> found) {
        if (!(received instanceof Set)) {
            Iterator<?> copies = received.iterator();
            sent.forEach(element -> found.addAll(differences(path, element, copies.next(), compared)));
            return;
        }
        Map<@Nullable Object, @Nullable Object> byKey = new HashMap<>();
        received.forEach(copy -> byKey.put(key(copy), copy));
        int searches = 0;
        for (Object element : sent) {
            Collection<?> candidates =
                    byKey.containsKey(key(element)) ? Collections.singletonList(byKey.get(key(element))) : received;
            if (candidates.size() > 1 && ++searches > MAX_SEARCHES) {
                continue;
            }
            Set<String> fewest = null;
            for (Object candidate : candidates) {
                Set<String> next = differences(path, element, candidate, compared);
                fewest = fewest == null || next.size() < fewest.size() ? next : fewest;
                if (next.isEmpty()) {
                    break;
                }
            }
            if (fewest != null && isComplete()) {
                found.addAll(fewest);
            }
        }
    }

    private static @Nullable Object key(@Nullable Object element) {
        return element instanceof Map.Entry<?, ?> entry ? entry.getKey() : element;
    }

    private static boolean isSameValue(Object sent, Object received) {
        if (sent instanceof URL || PayloadFields.isJsonTree(sent.getClass())) { // URL.equals resolves host names
            return sent.toString().equals(received.toString()) && !(received instanceof String);
        } else if (Objects.deepEquals(sent, received)) {
            return true;
        } else if (sent.getClass() != received.getClass() || sent.getClass().isArray()) {
            return false;
        } else if (sent instanceof Pattern pattern && received instanceof Pattern copy) {
            return pattern.pattern().equals(copy.pattern()) && pattern.flags() == copy.flags();
        } else if (sent instanceof Number
                || sent instanceof CharSequence
                || sent instanceof AtomicBoolean
                || sent instanceof Currency
                || sent instanceof Class) {
            return sent.toString().equals(received.toString());
        }
        // An object that has only its identity, such as a lock or a matcher, has no value to lose, whatever its text.
        return !(sent instanceof Enum) && sent.hashCode() == System.identityHashCode(sent);
    }
}
