package io.raftqueue.internal.text;

/** The rule for the name by which a waiting message is replaced, cancelled or found. */
public final class MessageName {
    public static final int MAX_LENGTH = 128;

    /** The length of the longest name in UTF-8. */
    public static final int MAX_BYTES = 3 * MAX_LENGTH;

    private MessageName() {}

    /** Returns the name, or throws IllegalArgumentException if it is invalid. */
    public static String checked(String name) {
        if (name.isEmpty() || name.length() > MAX_LENGTH) {
            throw new IllegalArgumentException(
                    "the name of a message must have 1 to " + MAX_LENGTH + " characters, not " + name.length());
        }
        for (int i = 0; i < name.length(); i = name.offsetByCodePoints(i, 1)) {
            int c = name.codePointAt(i);
            if (Character.isISOControl(c) || Character.getType(c) == Character.SURROGATE) {
                throw new IllegalArgumentException(
                        "the name of a message must be Unicode text without control characters such as a line break");
            }
        }
        return name;
    }
}
