package io.raftqueue;

import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.text.TimeText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Argument validation for the builders. Errors state the given value and what is allowed. */
final class SetterChecks {
    private static final int MAX_MEMBERS = 7;
    private static final Duration MAX_DURATION = Duration.ofDays(365);

    private SetterChecks() {}

    /** Returns the new value, or throws if the setting is already set. */
    static <V> V once(String setting, @Nullable V old, V value) {
        if (old != null) {
            throw new IllegalStateException(setting + " was already set to " + text(old)
                    + "; it can be set only once, so " + text(value) + " is rejected: remove one of the two calls");
        }
        return value;
    }

    private static String text(Object value) {
        return value instanceof Duration time ? TimeText.of(time) : value.toString();
    }

    static String nodeId(@Nullable String id) {
        if (id == null) {
            throw new IllegalArgumentException(
                    "id is null: set a node id, such as node01; if it comes from an environment variable,"
                            + " check that it is set");
        }
        return Name.checkedNodeId(id);
    }

    /** Checks an address and returns it unchanged. */
    static String address(String setting, String address, HostPort.Use use) {
        HostPort.parse(setting, address, use);
        return address;
    }

    /** Checks a list of {@code id=host:port}. */
    static List<String> members(String... members) {
        if (members.length < 1 || members.length > MAX_MEMBERS) {
            throw new IllegalArgumentException("members has " + members.length + " entries: a cluster has 1 to "
                    + MAX_MEMBERS + " members, each id=host:port");
        }
        var checked = new ArrayList<String>();
        var seen = new HashSet<String>();
        for (String member : members) {
            int equals = member.indexOf('=');
            if (equals < 0) {
                throw new IllegalArgumentException(
                        "members has \"" + member + "\": each entry must be id=host:port, such as node01=app1:3001");
            }
            String id = nodeId(member.substring(0, equals));
            String address = address("members", member.substring(equals + 1), HostPort.Use.CONNECT);
            if (!seen.add("id " + id) || !seen.add("address " + address)) {
                throw new IllegalArgumentException("members names \"" + member
                        + "\" whose id or address appears twice: each member needs a unique id and address");
            }
            checked.add(member);
        }
        return checked;
    }

    static Duration duration(String setting, Duration value) {
        if (value.isNegative() || value.isZero() || value.compareTo(MAX_DURATION) > 0) {
            throw new IllegalArgumentException(setting + " is " + TimeText.of(value)
                    + ": it must be positive and at most " + TimeText.of(MAX_DURATION));
        }
        return value;
    }

    static int between(String setting, int min, int value, int max) {
        if (value < min || value > max) {
            throw new IllegalArgumentException(setting + " is " + value + ": it must be " + min + " to " + max);
        }
        return value;
    }
}
