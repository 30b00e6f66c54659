package io.raftqueue.internal.base.text;

import java.util.List;

/** Describes subscriptions in tables for people. */
public final class SubscriptionText {
    private SubscriptionText() {}

    /** Returns what happens to messages that do not fit; empty for a subscriber that has room and never drops. */
    public static String state(boolean blocking, boolean dropping, boolean dropWhenFull) {
        if (blocking || dropping) {
            return blocking ? "blocking" : "dropping";
        }
        return dropWhenFull ? "drops when full" : "";
    }

    /** Joins conditions in the form of {@link FilterText}. */
    public static String filter(List<String> conditions) {
        return conditions.isEmpty() ? "all messages" : String.join("; ", conditions);
    }
}
