package io.raftqueue.http;

/**
 * Has no members, and remains only for compatibility.
 *
 * @deprecated an implementation detail that was public by mistake; there is no replacement
 */
@Deprecated(since = "0.3.0")
public final class Connections {
    private Connections() {}
}
