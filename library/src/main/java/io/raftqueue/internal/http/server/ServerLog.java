package io.raftqueue.internal.http.server;

/** The server's logger name. Users configure it, so it is the name of the public class and not of an internal one. */
final class ServerLog {
    static final String NAME = "io.raftqueue.http.HttpAdapter";

    private ServerLog() {}
}
