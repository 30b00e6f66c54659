package io.raftqueue.system.capacity;

import io.raftqueue.SendOptions;
import java.time.Duration;

/** The options of a send. A value of n in a shape gives the option to every n-th message. */
enum MessageOption implements Dimension {
    KEYED,
    DELAYED,
    /** Has a time to live that outlasts the run. */
    LONG_LIVED,
    /** Expires when the clock is skipped before the drain. */
    EXPIRING,
    PRIORITIZED,
    NAMED,
    /** Shares its name with other messages, which replace it. */
    REPLACED;

    /** @param unique a text that no other message has */
    SendOptions addTo(SendOptions options, String unique) {
        return switch (this) {
            case KEYED -> options.key(unique);
            case DELAYED -> options.delay(Duration.ofHours(1));
            case LONG_LIVED -> options.timeToLive(Duration.ofDays(300));
            case EXPIRING -> options.timeToLive(Duration.ofHours(2));
            case PRIORITIZED -> options.priority(1 + Math.floorMod(unique.hashCode(), 9));
            case NAMED -> options.name(unique);
            case REPLACED -> options.name("shared" + Math.floorMod(unique.hashCode(), 1_000));
        };
    }

    boolean mayVanish() {
        return this == EXPIRING || this == REPLACED;
    }
}
