/**
 * A minimal blocking HTTP/1.1 client for the Java client and the command line. Requests run on the calling thread.
 *
 * <p>{@code ConnectionPool} sends an {@code HttpRequest} over one of its {@code ServerConnection}s. The
 * {@code ClientResponse} consists of a {@code ResponseHead} and a {@code ResponseBody}; once it is consumed, the
 * connection can be reused. {@code NotSentException} and {@code ErrorResponses} determine whether a failed request may
 * have been applied, and {@code ConnectionErrors} explains why it failed.
 *
 * <p>{@code ServerAddresses} parses the URLs that users write, and {@code HostAddresses} selects among the IP addresses of
 * a host. {@code RequestTimeout} times a request out on lack of progress, driven by the pool's {@code Watchdog}.
 *
 * <p>The JDK's HttpClient is not used. It passes each request through several threads, which takes ten times as long.
 * Starting and stopping it also takes longer than the rest of a command.
 *
 * <p>Invariants ({@code ConnectionPoolTest}): a request is never sent twice, every wait is bounded, and a truncated
 * body fails.
 */
@NullMarked
package io.raftqueue.internal.client.http;

import org.jspecify.annotations.NullMarked;
