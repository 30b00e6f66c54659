package io.raftqueue.internal.base.text;

/** Validates the {@code voters} setting of the builder, the starter and the server, under the name that each gives it. */
public final class VoterCount {
    private VoterCount() {}

    /** Returns the value, or throws {@link IllegalArgumentException} unless it is 3, 5 or 7. */
    public static int checked(String setting, int voters) {
        if (!isValid(voters)) {
            throw invalid(setting, Integer.toString(voters));
        }
        return voters;
    }

    /** Like {@link #checked}, for the text of a flag. */
    public static int parse(String setting, String text) {
        if (!text.matches("\\d{1,9}")) {
            throw invalid(setting, text);
        }
        return checked(setting, Integer.parseInt(text));
    }

    private static boolean isValid(int voters) {
        return voters == 3 || voters == 5 || voters == 7;
    }

    private static IllegalArgumentException invalid(String setting, String value) {
        return new IllegalArgumentException(setting + " is " + value
                + ": use 3, 5 or 7, which tolerate 1, 2 or 3 failures; further instances become standbys");
    }

    /** Returns the cause and the remedy for a members list whose length differs from the number of voters. */
    public static String describeWrongList(String setting, int voters, String list, int listed) {
        return setting + " is " + voters + ", but " + list + " lists " + listed + ": list exactly the " + voters
                + " instances that always run" + (isValid(listed) ? ", or set " + setting + " to " + listed : "")
                + "; further instances join without being listed";
    }
}
