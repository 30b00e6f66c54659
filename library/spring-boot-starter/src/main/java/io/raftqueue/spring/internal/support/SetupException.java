package io.raftqueue.spring.internal.support;

import org.jspecify.annotations.Nullable;

/** A mistake in the properties or annotations, with its remedy. {@code SetupFailureAnalyzer} reports it. */
public final class SetupException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    public final String description;
    public final String action;

    public SetupException(String description, String action) {
        this(description, action, null);
    }

    public SetupException(String description, String action, @Nullable Throwable cause) {
        super(description + " " + action, cause);
        this.description = description;
        this.action = action;
    }
}
