package io.raftqueue.internal.base.text;

import org.jspecify.annotations.Nullable;

/** The rule for the name by which a waiting message is replaced, cancelled or found. */
public final class MessageName {
    public static final int MAX_LENGTH = 128;

    /** The length of the longest name in UTF-8. */
    public static final int MAX_BYTES = 3 * MAX_LENGTH;

    private MessageName() {}

    /** Returns the name, or throws IllegalArgumentException if it is invalid. */
    public static String checked(String name) {
        String violation = violation(name);
        if (violation != null) {
            throw new IllegalArgumentException("the name of a message must " + violation);
        }
        return name;
    }

    /** Returns what the name must have or be, or null if it is valid. */
    static @Nullable String violation(String name) {
        if (name.isEmpty() || name.length() > MAX_LENGTH) {
            return "have 1 to " + MAX_LENGTH + " characters, not " + name.length();
        }
        for (int i = 0; i < name.length(); i = name.offsetByCodePoints(i, 1)) {
            int c = name.codePointAt(i);
            if (Character.isISOControl(c) || Character.getType(c) == Character.SURROGATE) {
                return "be Unicode text without control characters such as a line break";
            }
        }
        return null;
    }
}
