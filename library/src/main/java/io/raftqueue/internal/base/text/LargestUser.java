package io.raftqueue.internal.base.text;

import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The end of a refusal, which names the largest user of the heap or the disk. That may be another team's queue, so it has a
 * fixed form that an interface can remove, even from the message of an exception that quotes the refusal.
 */
public final class LargestUser {
    private static final String START = " The largest user is queue ";
    private static final Pattern PATTERN = Pattern.compile(START + "([^, ]*),");

    private LargestUser() {}

    /**
     * Returns the sentences that end a refusal.
     *
     * @param details what the queue or its tenant takes, and the remedy
     */
    public static String describe(String queue, String details) {
        return START + queue + ", " + details;
    }

    /** Returns the text without those sentences, unless their queue is visible. */
    public static String hideUnless(Predicate<String> visible, String text) {
        // A tenant's name may imitate the sentence, so every occurrence counts.
        for (Matcher found = PATTERN.matcher(text); found.find(); ) {
            if (!visible.test(found.group(1))) {
                return text.substring(0, found.start())
                        + " An operator can see the largest user with \"queue status\".";
            }
        }
        return text;
    }
}
