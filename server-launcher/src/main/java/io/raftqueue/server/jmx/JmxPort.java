package io.raftqueue.server.jmx;

import io.raftqueue.internal.base.access.AccessList;
import io.raftqueue.internal.base.access.Audit;
import io.raftqueue.internal.base.access.Client;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.base.access.CurrentAccess;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.rmi.AlreadyBoundException;
import java.rmi.NoSuchObjectException;
import java.rmi.registry.LocateRegistry;
import java.rmi.registry.Registry;
import java.rmi.server.RemoteServer;
import java.rmi.server.ServerNotActiveException;
import java.rmi.server.UnicastRemoteObject;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import javax.management.MBeanServer;
import javax.management.remote.JMXAuthenticator;
import javax.management.remote.JMXPrincipal;
import javax.management.remote.JMXServiceURL;
import javax.management.remote.rmi.RMIConnection;
import javax.management.remote.rmi.RMIConnectorServer;
import javax.management.remote.rmi.RMIJRMPServerImpl;
import javax.net.ssl.SSLContext;
import javax.rmi.ssl.SslRMIClientSocketFactory;
import javax.security.auth.Subject;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remote JMX as JConsole expects it: the registry and the connections share one TLS port. The user name is a client
 * name from the access file, and the password is its token.
 */
public final class JmxPort implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(JmxPort.class);
    private static final String ENTRY = "jmxrmi";
    /** Each connection holds a thread. JConsole opens one or two. */
    private static final String MAX_THREADS = "64";

    private final Registry registry;
    private final RMIConnectorServer connector;

    private final ScheduledExecutorService reloader;

    private JmxPort(Registry registry, RMIConnectorServer connector, ScheduledExecutorService reloader) {
        this.registry = registry;
        this.connector = connector;
        this.reloader = reloader;
    }

    /**
     * Listens on all interfaces. Call once per process, before anything else uses RMI.
     *
     * @param host the name or address that remote clients connect to
     * @param context supplies the current certificate for each connection
     * @param file the access file, which is reloaded when it changes
     */
    public static JmxPort open(int port, String host, Supplier<SSLContext> context, Path file) throws IOException {
        var current = new CurrentAccess(file);
        Supplier<AccessList> access = current::list;
        setIfUnset("java.rmi.server.hostname", host);
        setIfUnset("sun.rmi.transport.tcp.maxConnectionThreads", MAX_THREADS);
        // Java lets any local user replace registry entries, and the replacement would receive the tokens.
        setIfUnset("sun.rmi.registry.registryFilter", "!*");
        var clientSide = new SslRMIClientSocketFactory();
        var serverSide = new TlsServerSockets(context);
        Registry registry = LocateRegistry.createRegistry(port, clientSide, serverSide);
        try {
            Map<String, Object> settings = Map.of(
                    RMIConnectorServer.AUTHENTICATOR,
                    new TokenAuthenticator(access),
                    RMIConnectorServer.CREDENTIALS_FILTER_PATTERN,
                    "java.lang.String;!*");
            var server = new GuardedServer(port, clientSide, serverSide, settings, access);
            var connector = new RMIConnectorServer(
                    new JMXServiceURL("rmi", null, port), settings, server, ManagementFactory.getPlatformMBeanServer());
            connector.start();
            registry.bind(ENTRY, server.toStub());
            ScheduledExecutorService reloader =
                    Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("jmx-access"));
            var unused = reloader.scheduleWithFixedDelay(() -> reload(current), 1, 1, TimeUnit.SECONDS);
            return new JmxPort(registry, connector, reloader);
        } catch (IOException | AlreadyBoundException e) {
            UnicastRemoteObject.unexportObject(registry, true);
            throw new IOException(e);
        }
    }

    private static void reload(CurrentAccess current) {
        try {
            current.reload();
        } catch (RuntimeException
                | Error e) { // for example, briefly out of memory; an uncaught error would cancel all later reloads
            LOG.warn("the access file could not be read; retrying in a second", e);
        }
    }

    private static void setIfUnset(String property, String value) {
        if (System.getProperty(property) == null) {
            System.setProperty(property, value);
        }
    }

    /** Gives each connection its own view of the MBeans. */
    private static final class GuardedServer extends RMIJRMPServerImpl {
        private static final ThreadLocal<@Nullable MBeanServer> NEW_CLIENT_VIEW = new ThreadLocal<>();

        private final int port;
        private final SslRMIClientSocketFactory clientSide;
        private final TlsServerSockets serverSide;
        private final Map<String, Object> settings;
        private final Supplier<AccessList> access;

        GuardedServer(
                int port,
                SslRMIClientSocketFactory clientSide,
                TlsServerSockets serverSide,
                Map<String, Object> settings,
                Supplier<AccessList> access)
                throws IOException {
            super(port, clientSide, serverSide, settings);
            this.port = port;
            this.clientSide = clientSide;
            this.serverSide = serverSide;
            this.settings = settings;
            this.access = access;
        }

        @Override
        protected RMIConnection makeClient(String connectionId, Subject subject) throws IOException {
            Client client =
                    subject.getPrivateCredentials(Client.class).iterator().next();
            NEW_CLIENT_VIEW.set(GuardedBeans.of(ManagementFactory.getPlatformMBeanServer(), access, client, caller()));
            try {
                var connection = new GuardedConnection(
                        this, connectionId, settings, () -> access.get().lookUp(client));
                UnicastRemoteObject.exportObject(connection, port, clientSide, serverSide);
                return connection;
            } finally {
                NEW_CLIENT_VIEW.remove();
            }
        }

        @Override
        public synchronized MBeanServer getMBeanServer() {
            MBeanServer guarded = NEW_CLIENT_VIEW.get();
            return guarded == null ? super.getMBeanServer() : guarded;
        }
    }

    private record TokenAuthenticator(Supplier<AccessList> access) implements JMXAuthenticator {
        private static final AtomicLong LAST_REJECTION_NANOS =
                new AtomicLong(System.nanoTime() - TimeUnit.SECONDS.toNanos(1));

        @Override
        public Subject authenticate(Object credentials) {
            if (!(credentials instanceof String[] login) || login.length != 2 || login[1] == null) {
                throw rejectLogin("-", "JMX needs a user, the name of a client, and its token as password");
            }
            Client client = access.get().client(login[1].strip());
            if (client == null || !client.name().equals(login[0])) {
                throw rejectLogin(
                        String.valueOf(login[0]),
                        "no client has this name and this token: \"queue token NAME browse\" makes one");
            }
            if (!client.maySomewhere(ClientRole.BROWSE)) {
                throw rejectLogin(
                        client.name(), "JMX needs role browse or admin, and this client has only: " + client.allowed());
            }
            Audit.log(client.name(), caller(), "JMX connected");
            return new Subject(true, Set.of(new JMXPrincipal(client.name())), Set.of(), Set.of(client));
        }

        /** Returns the exception for a failed login, and writes at most one audit line per second. */
        private static SecurityException rejectLogin(String clientName, String reason) {
            long now = System.nanoTime();
            long last = LAST_REJECTION_NANOS.get();
            if (now - last >= TimeUnit.SECONDS.toNanos(1) && LAST_REJECTION_NANOS.compareAndSet(last, now)) {
                Audit.log(clientName, caller(), "JMX refused: " + reason);
            }
            return new SecurityException(reason);
        }
    }

    private static String caller() {
        try {
            return RemoteServer.getClientHost();
        } catch (ServerNotActiveException e) {
            return "this node";
        }
    }

    /** Closes all connections. */
    @Override
    public void close() {
        reloader.shutdownNow();
        try {
            connector.stop();
        } catch (IOException e) {
            // A client has already disconnected.
        } finally {
            try {
                UnicastRemoteObject.unexportObject(registry, true);
            } catch (NoSuchObjectException e) {
                // Already closed.
            }
        }
    }
}
