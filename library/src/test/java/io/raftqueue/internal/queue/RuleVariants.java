package io.raftqueue.internal.queue;

import java.lang.reflect.RecordComponent;
import java.util.Map;
import java.util.stream.Stream;

/** Derives rules that no level has. */
final class RuleVariants {
    private RuleVariants() {}

    /** @param changed values by the name of their component */
    static Rules with(Rules rules, Map<String, Object> changed) {
        RecordComponent[] components = Rules.class.getRecordComponents();
        Object[] values = new Object[components.length];
        try {
            for (int i = 0; i < values.length; i++) {
                values[i] = changed.getOrDefault(
                        components[i].getName(), components[i].getAccessor().invoke(rules));
            }
            Class<?>[] types =
                    Stream.of(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
            return Rules.class.getDeclaredConstructor(types).newInstance(values);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("cannot copy the rules", e);
        }
    }
}
