package io.raftqueue.internal.client.http;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A token that never changes. Unlike any other supplier, it may be called on any thread and under any lock. */
public final class FixedToken implements Supplier<@Nullable String> {
    public static final FixedToken NONE = new FixedToken(null);

    private final @Nullable String token;

    public FixedToken(@Nullable String token) {
        this.token = token;
    }

    @Override
    public @Nullable String get() {
        return token;
    }
}
