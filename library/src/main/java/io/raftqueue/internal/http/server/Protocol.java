package io.raftqueue.internal.http.server;

import io.raftqueue.internal.http.auth.AccessControl;
import java.util.concurrent.Executor;
import java.util.function.Function;

/** A set of routes that a server serves, such as the REST API. */
@FunctionalInterface
public interface Protocol {
    /** Registers the routes and periodic tasks. Called once, before the server accepts connections. */
    void install(Context server);

    /**
     * What the server provides to a protocol.
     *
     * @param blocking runs calls that must not block an I/O thread
     * @param baseUrl the URL of this server as the client of a request can use it
     */
    record Context(
            Routes routes,
            InFlightRequests inFlight,
            AccessControl accessControl,
            Executor blocking,
            Function<Call, String> baseUrl,
            Scheduler scheduler) {}

    /** Runs tasks on the blocking executor until the server closes. */
    @FunctionalInterface
    interface Scheduler {
        void every(long seconds, Runnable task);
    }
}
