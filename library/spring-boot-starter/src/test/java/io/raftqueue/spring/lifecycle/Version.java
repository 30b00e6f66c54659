package io.raftqueue.spring.lifecycle;

import java.util.List;

/** A version of the service. The versions declare different filters and settings for the queue {@code billing}. */
enum Version {
    BLUE(List.of("paid", "refunded"), "1h"),
    GREEN(List.of("paid", "shipped"), "2h");

    static final List<String> EVENT_TYPES = List.of("paid", "refunded", "shipped");

    final List<String> wantedTypes;
    final String timeToLive;

    Version(List<String> wantedTypes, String timeToLive) {
        this.wantedTypes = wantedTypes;
        this.timeToLive = timeToLive;
    }

    Version other() {
        return this == BLUE ? GREEN : BLUE;
    }

    String filter() {
        return "type=" + String.join(",", wantedTypes);
    }
}
