package io.raftqueue.internal.node.worker;

/** How a command failed, as far as that determines what the worker does next. */
enum Failure {
    /** A retry may succeed soon, for example after an election. */
    TRANSIENT,
    /** The credentials were refused. That can be temporary while a token is rotated. */
    NOT_ALLOWED,
    /** A retry of this command cannot succeed. */
    PERMANENT,
    /** The node is closed or has failed, and serves no more requests. */
    FATAL
}
