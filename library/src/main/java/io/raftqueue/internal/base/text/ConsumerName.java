package io.raftqueue.internal.base.text;

/** The rule for the name by which a consumer identifies itself to operators. */
public final class ConsumerName {
    public static final int MAX_LENGTH = 128;

    private ConsumerName() {}

    /** Whether the name has 1 to {@value #MAX_LENGTH} printable ASCII characters, and so is safe in a terminal. */
    public static boolean isValid(String name) {
        return PrintableAscii.matches(name, MAX_LENGTH);
    }

    /** Returns the name, or throws IllegalArgumentException if it is invalid. */
    public static String checked(String name) {
        if (!isValid(name)) {
            throw new IllegalArgumentException(
                    "the name of a consumer must have 1 to " + MAX_LENGTH + " printable ASCII characters");
        }
        return name;
    }
}
