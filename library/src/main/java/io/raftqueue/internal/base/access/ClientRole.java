package io.raftqueue.internal.base.access;

import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;

/** What a client may do. */
public enum ClientRole {
    /** Send messages. */
    SEND,
    /** Take and lease messages, and settle deliveries. */
    RECEIVE,
    /** Read messages without taking them, and read stats, members and settings. */
    BROWSE,
    /** Everything, including deleting messages and queues, and changing settings and members. */
    ADMIN;

    /** Returns the role as it is written in the file. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    boolean includes(ClientRole needed) {
        return this == needed || this == ADMIN;
    }

    /** Whether the word names a role, in any case. */
    public static boolean isRole(String word) {
        return Arrays.stream(values()).anyMatch(role -> role.name().equalsIgnoreCase(word));
    }

    /** Parses a role name. Throws an IllegalArgumentException that lists the valid roles. */
    public static ClientRole parse(String word) {
        for (ClientRole role : values()) {
            if (role.name().equalsIgnoreCase(word)) {
                return role;
            }
        }
        throw new IllegalArgumentException("role \"" + AccessLine.abbreviate(word) + "\" is unknown: the roles are "
                + Arrays.stream(values()).map(ClientRole::word).collect(Collectors.joining(", ")));
    }
}
