package io.raftqueue;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The messages of one {@linkplain SendOptions#tenant(String) tenant} in one queue at one moment. Immutable:
 * {@link RaftQueue#tenants} returns the current ones.
 *
 * @since 0.5.0
 */
public interface TenantStatus {
    /** Returns the name of the tenant. */
    String name();

    /** Returns the number of its ready messages, including those that wait for their group or for a limit. */
    long ready();

    /** Returns the number of its leased messages. */
    long leased();

    /** Returns the number of its messages that wait for a delay or a retry. */
    long delayed();

    /** Returns the number of its dead letters in this queue. */
    long dead();

    /** Returns how long ago its first ready message was sent, by this machine's clock; zero if none is ready. */
    Duration oldestAge();

    /**
     * Returns the setting for which its ready messages wait now, {@code tenantMaxLeased} or {@code tenantRateLimit}, or
     * null if there is none.
     */
    @Nullable
    String throttledBy();

    /**
     * Returns why its sends are refused now: {@code tenantMaxMessages}, {@code heap} if it has used up its share of the
     * heap, or {@code disk} for its share of the disk. Null if none applies.
     */
    @Nullable
    String refusedBy();
}
