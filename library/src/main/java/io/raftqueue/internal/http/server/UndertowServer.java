package io.raftqueue.internal.http.server;

import io.raftqueue.RaftNode;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.tls.NodeTls;
import io.raftqueue.internal.http.auth.AccessControl;
import io.raftqueue.internal.http.auth.CsrfFilter;
import io.undertow.UndertowOptions;
import io.undertow.connector.ByteBufferPool;
import io.undertow.server.DefaultByteBufferPool;
import io.undertow.server.protocol.http.HttpOpenListener;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.xnio.ChannelListener;
import org.xnio.IoUtils;
import org.xnio.OptionMap;
import org.xnio.Options;
import org.xnio.StreamConnection;
import org.xnio.Xnio;
import org.xnio.XnioExecutor;
import org.xnio.XnioIoThread;
import org.xnio.XnioWorker;
import org.xnio.channels.AcceptingChannel;

/** Runs Undertow's listener on a dedicated XNIO worker, to keep the thread count low and allow graceful shutdown. */
public record UndertowServer(
        XnioWorker worker,
        List<XnioExecutor.Key> periodicTasks,
        AcceptingChannel<StreamConnection> acceptor,
        HttpOpenListener listener,
        ByteBufferPool buffers,
        @Nullable HttpsPort https,
        InFlightRequests inFlight,
        String address,
        AccessControl accessControl,
        AtomicBoolean closed) {
    private static final Logger LOG = LoggerFactory.getLogger(ServerLog.NAME);

    private static final int IO_THREADS = 2;
    private static final int WORKER_THREADS = 4;
    private static final int BUFFER_BYTES = 16 << 10;

    private static final int SEND_BUFFER_BYTES = 128 << 10;

    /** The maximum size of a message's headers, plus an allowance for ordinary HTTP headers. */
    private static final int MAX_HEADER_BYTES = (64 + 16) << 10;

    static final int MAX_HEADERS = 200;
    static final int NO_REQUEST_MILLIS = 120_000;
    private static final int CLOSE_MILLIS = 5_000;
    private static final int ACCEPT_HEADROOM = 64;

    private static final OptionMap SERVER = OptionMap.builder()
            .set(UndertowOptions.MAX_HEADER_SIZE, MAX_HEADER_BYTES)
            .set(UndertowOptions.MAX_HEADERS, MAX_HEADERS)
            .set(UndertowOptions.MAX_PARAMETERS, 100)
            .set(UndertowOptions.MAX_COOKIES, 100)
            // RequestBody limits the bodies.
            .set(UndertowOptions.MAX_ENTITY_SIZE, -1L)
            .set(UndertowOptions.REQUEST_PARSE_TIMEOUT, 10_000)
            .set(UndertowOptions.NO_REQUEST_TIMEOUT, NO_REQUEST_MILLIS)
            // Uri decodes the paths, strictly.
            .set(UndertowOptions.DECODE_URL, false)
            // Curl does not escape a query, and Undertow would refuse it without a reason.
            .set(UndertowOptions.ALLOW_UNESCAPED_CHARACTERS_IN_URL, true)
            .set(UndertowOptions.ENABLE_HTTP2, false)
            .getMap();

    /**
     * Starts a server for these protocols.
     *
     * @param names host names by which browsers may reach it, besides localhost and IP addresses
     */
    public static UndertowServer start(
            RaftNode node,
            HostPort listen,
            InetSocketAddress socketAddress,
            Limits limits,
            Set<String> names,
            AccessControl accessControl,
            List<Protocol> protocols) {
        XnioWorker worker = null;
        try {
            worker = newWorker();
            ByteBufferPool buffers = new DefaultByteBufferPool(true, BUFFER_BYTES, -1, 4);
            var listener = new HttpOpenListener(buffers, SERVER);
            var inFlight = new InFlightRequests(limits);
            ConnectionLimiter connections = inFlight.connections;
            Consumer<StreamConnection> plain = connection -> {
                connections.meterHeads(connection, 0);
                listener.handleEvent(connection);
            };
            NodeTls tls = accessControl.tls();
            HttpsPort https = tls == null ? null : new HttpsPort(tls, worker.getXnio(), listener, connections);
            AcceptingChannel<StreamConnection> acceptor = acceptor(
                    worker,
                    socketAddress,
                    limits,
                    ready -> accept(ready, https == null ? plain : https::accept, connections));
            int port = acceptor.getLocalAddress(InetSocketAddress.class).getPort();
            String address = new HostPort(listen.host(), port).toString();

            var routes = new Routes(limits.bodyBytes());
            XnioIoThread thread = worker.getIoThread();
            XnioWorker blocking = worker;
            var periodicTasks = new ArrayList<XnioExecutor.Key>();
            Protocol.Scheduler scheduler = (seconds, task) -> periodicTasks.add(
                    thread.executeAtInterval(() -> executeUnlessClosed(blocking, task), seconds, TimeUnit.SECONDS));
            Function<Call, String> baseUrl = call ->
                    (call.isSecure() ? "https://" : "http://") + (listen.host().isEmpty() ? call.reachedAt() : address);
            var context = new Protocol.Context(routes, inFlight, accessControl, blocking, baseUrl, scheduler);
            protocols.forEach(protocol -> protocol.install(context));
            var hostNames = new HashSet<>(names);
            hostNames.add(listen.host());
            listener.setRootHandler(new Router(routes, inFlight, new CsrfFilter(hostNames), accessControl));
            periodicTasks.add(inFlight.startChecks(thread));
            periodicTasks.add(thread.executeAtInterval(connections::removeClosed, 1, TimeUnit.SECONDS));
            scheduler.every(1, () -> accessControl.refresh(node));
            acceptor.resumeAccepts();
            return new UndertowServer(
                    worker,
                    periodicTasks,
                    acceptor,
                    listener,
                    buffers,
                    https,
                    inFlight,
                    address,
                    accessControl,
                    new AtomicBoolean());
        } catch (IOException e) {
            if (worker != null) {
                worker.shutdownNow();
            }
            accessControl.close();
            throw new IllegalStateException(
                    "http address " + listen + " is not available: " + e.getMessage()
                            + ": stop the process that uses it, or choose another address",
                    e);
        }
    }

    /** A periodic task may fire just before it is cancelled. XNIO would log the rejection as an error. */
    private static void executeUnlessClosed(XnioWorker worker, Runnable task) {
        try {
            worker.execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("the server is closed", e);
        }
    }

    /** Replaces XNIO's own adapter, which reports each close as an error. */
    private static void accept(
            AcceptingChannel<StreamConnection> acceptor,
            Consumer<StreamConnection> listener,
            ConnectionLimiter connections) {
        try {
            StreamConnection connection = acceptor.accept();
            while (connection != null) {
                if (connections.admit(connection)) {
                    listener.accept(connection);
                } else {
                    IoUtils.safeClose(connection);
                }
                connection = acceptor.accept();
            }
        } catch (ClosedChannelException e) {
            LOG.debug("no longer accepting connections: the server is closing", e);
        } catch (IOException e) {
            LOG.warn("a connection could not be accepted: {}", e.toString());
        }
    }

    @SuppressWarnings("unchecked") // XNIO's accepting channels return stream connections
    private static AcceptingChannel<StreamConnection> acceptor(
            XnioWorker worker,
            InetSocketAddress socketAddress,
            Limits limits,
            ChannelListener<AcceptingChannel<StreamConnection>> accept)
            throws IOException {
        OptionMap options = OptionMap.builder()
                .set(Options.TCP_NODELAY, true)
                .set(Options.REUSE_ADDRESSES, true)
                .set(Options.BACKLOG, 1_000)
                // Small, because data accepted by the kernel counts as delivered even if the client never reads it.
                // The receive buffer is left to the kernel: a fixed size would cap an upload at that much per round
                // trip.
                .set(Options.SEND_BUFFER, SEND_BUFFER_BYTES)
                // XNIO accepts connections before the limiter can reject them. Without this limit, a burst would
                // exhaust the file descriptors.
                .set(Options.CONNECTION_HIGH_WATER, limits.connections() + ACCEPT_HEADROOM)
                .getMap();
        return (AcceptingChannel<StreamConnection>)
                (AcceptingChannel<?>) worker.createStreamConnectionServer(socketAddress, accept, options);
    }

    private static XnioWorker newWorker() {
        OptionMap options = OptionMap.builder()
                .set(Options.WORKER_NAME, "raftqueue-http")
                .set(Options.WORKER_IO_THREADS, IO_THREADS)
                .set(Options.WORKER_TASK_CORE_THREADS, 1)
                .set(Options.WORKER_TASK_MAX_THREADS, WORKER_THREADS)
                .set(Options.THREAD_DAEMON, true)
                .getMap();
        // Its I/O threads are constructed here, and they construct the others.
        XnioWorker worker =
                DaemonThreads.withoutInheritance(() -> Xnio.getInstance(UndertowServer.class.getClassLoader())
                        .createWorkerBuilder()
                        .populateFromOptions(options)
                        .build());
        unregisterXnio();
        return worker;
    }

    /** XNIO never removes its MBean, which would keep the class loader of an undeployed application in memory. */
    @SuppressWarnings("ReferenceEquality")
    private static void unregisterXnio() {
        MBeanServer server = ManagementFactory.getPlatformMBeanServer();
        try {
            ObjectName name = new ObjectName("org.xnio:type=Xnio,provider=\"nio\"");
            if (server.isRegistered(name) && server.getClassLoaderFor(name) == Xnio.class.getClassLoader()) {
                server.unregisterMBean(name);
            }
        } catch (JMException e) {
            LOG.debug("could not unregister the XNIO MBean", e);
        }
    }

    /** Returns the number of requests whose response has not been sent completely. */
    public int inFlightCount() {
        return inFlight.count();
    }

    public void close() {
        if (closed.getAndSet(true)) {
            return;
        }
        IoUtils.safeClose(acceptor);
        boolean interrupted = false;
        try {
            inFlight.close(CLOSE_MILLIS);
        } catch (InterruptedException e) {
            interrupted = true;
        }
        if (inFlight.count() > 0) {
            LOG.warn("{} requests to {} were not finished when it closed", inFlight.count(), address);
        }
        interrupted |= stopWorker();
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean stopWorker() {
        try {
            periodicTasks.forEach(XnioExecutor.Key::remove);
            listener.closeConnections();
            worker.shutdown();
            if (!worker.awaitTermination(1, TimeUnit.SECONDS)) {
                worker.shutdownNow();
            }
            return false;
        } catch (InterruptedException e) {
            worker.shutdownNow();
            return true;
        } finally {
            buffers.close();
            if (https != null) {
                https.close();
            }
            accessControl.close();
        }
    }
}
