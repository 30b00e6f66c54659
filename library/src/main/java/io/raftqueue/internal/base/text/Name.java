package io.raftqueue.internal.base.text;

import java.util.regex.Pattern;

/**
 * Validates names. Queue names match {@code [A-Za-z0-9._-]{1,128}}, so they need no escaping in URLs, flags, log lines,
 * MBean names or file names. Node ids allow more characters, for compatibility with existing clusters.
 */
public final class Name {
    public static final int MAX_LENGTH = 128;

    /** The queue of a builder that is given no name. */
    public static final String DEFAULT_QUEUE = "default";

    /** The maximum length of an invalid name quoted in an exception. */
    private static final int MAX_QUOTE_LENGTH = 200;

    private static final Pattern NODE_ID = Pattern.compile("[^\\s,=\\p{Cntrl}\\p{Cs}]{1," + MAX_LENGTH + "}");

    private Name() {}

    /**
     * Returns the name if it is valid, and throws an IllegalArgumentException otherwise.
     *
     * @param label the kind of name, for the exception message
     */
    public static String checked(String label, String name) {
        if (!isValid(name)) {
            throw new IllegalArgumentException(label + " \""
                    + name.substring(0, Math.min(MAX_QUOTE_LENGTH, name.length()))
                    + "\" is not usable: it must be 1 to " + MAX_LENGTH + " of the characters A-Z a-z 0-9 . _ -");
        }
        return name;
    }

    /** As {@link #checked}, for the id of a node. */
    public static String checkedNodeId(String id) {
        if (!NODE_ID.matcher(id).matches()) {
            throw new IllegalArgumentException("id \"" + id.substring(0, Math.min(MAX_QUOTE_LENGTH, id.length()))
                    + "\" is not usable: it must be 1 to " + MAX_LENGTH
                    + " characters without whitespace, commas or =, such as node01");
        }
        return id;
    }

    public static boolean isValid(String name) {
        int length = name.length();
        if (length == 0 || length > MAX_LENGTH) {
            return false;
        }
        for (int i = 0; i < length; i++) {
            if (!isAllowed(name.charAt(i))) {
                return false;
            }
        }
        return true;
    }

    private static boolean isAllowed(char c) {
        return (c >= 'a' && c <= 'z')
                || (c >= '0' && c <= '9')
                || (c >= 'A' && c <= 'Z')
                || c == '.'
                || c == '_'
                || c == '-';
    }
}
