package io.raftqueue.spring;

import org.jspecify.annotations.Nullable;

/** A mistake in the properties or annotations, with its remedy. {@link SetupFailureAnalyzer} reports it. */
final class SetupException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    final String description;
    final String action;

    SetupException(String description, String action) {
        this(description, action, null);
    }

    SetupException(String description, String action, @Nullable Throwable cause) {
        super(description + " " + action, cause);
        this.description = description;
        this.action = action;
    }
}
