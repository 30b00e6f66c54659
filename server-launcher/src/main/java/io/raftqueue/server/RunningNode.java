package io.raftqueue.server;

import io.raftqueue.NodeListener;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.RaftQueueException;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.HttpAdapterBuilder;
import io.raftqueue.internal.base.access.AccessFile;
import io.raftqueue.internal.base.access.AccessList;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.tls.NodeTls;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.jmx.JmxPort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A running node and its HTTP server, which responds even before the node has a leader.
 *
 * @param startedAsVoter whether the data directory made the node a voter before it accepted any request
 */
record RunningNode(
        RaftNode node, HttpAdapter http, @Nullable JmxPort jmx, boolean startedAsVoter) implements AutoCloseable {
    /**
     * @throws CommandFailure (exit code 1) with a one-line message on any failure
     */
    static RunningNode start(Settings settings, NodeListener listener) {
        // Checked before the node starts, so that a bad command line does not bootstrap a new cluster.
        checkFree("-haddr", settings.http());
        if (settings.protection().access() != null) {
            checkAccess(settings.protection().access());
        }
        RaftNode node = startNode(settings, listener);
        boolean startedAsVoter = JoinTask.isVoter(node.status());
        HttpAdapter http = null;
        try {
            http = startHttp(settings, node);
            return new RunningNode(node, http, startJmx(settings, node), startedAsVoter);
        } catch (CommandFailure e) {
            if (http != null) {
                http.close();
            }
            node.close();
            throw e;
        }
    }

    private static HttpAdapter startHttp(Settings settings, RaftNode node) {
        // Settings has already checked whether other machines may reach the addresses.
        HttpAdapterBuilder builder = HttpAdapter.builder(node)
                .address(settings.http().toString())
                .insecure(true)
                .names(settings.browserNames());
        SecuritySettings protection = settings.protection();
        if (protection.access() != null) {
            builder.access(protection.access());
        }
        try {
            return builder.start();
        } catch (IllegalArgumentException e) {
            throw CommandFailure.runtime(CommandFailure.oneLine(e));
        } catch (IllegalStateException e) {
            throw CommandFailure.runtime("HTTP cannot listen on -haddr=" + settings.http() + ": "
                    + CommandFailure.oneLine(e) + ": stop the process that uses it, or choose another -haddr");
        }
    }

    private static @Nullable JmxPort startJmx(Settings settings, RaftNode node) {
        SecuritySettings protection = settings.protection();
        if (protection.jmxPort() == 0) {
            return null;
        }
        NodeTls tls = Objects.requireNonNull(InternalNode.of(node).tls());
        try {
            return JmxPort.open(
                    protection.jmxPort(),
                    settings.externalHost(),
                    tls::https,
                    Objects.requireNonNull(protection.access()));
        } catch (IOException e) {
            throw CommandFailure.runtime("JMX cannot listen on -jmx=" + protection.jmxPort() + " ("
                    + CommandFailure.oneLine(e) + "): stop the process that uses it, or choose another -jmx");
        }
    }

    private static RaftNode startNode(Settings settings, NodeListener listener) {
        RaftNodeBuilder builder = RaftNode.builder()
                .id(settings.id())
                .directory(Path.of(settings.directory()))
                .raftAddress(settings.raft().toString())
                .httpAddress(settings.advertisedHttp().toString())
                .listener(listener);
        if (settings.protection().tls() != null) {
            builder.tls(settings.protection().tls());
        }
        settings.transport().applyTo(builder);
        HostPort bind = settings.raftBind();
        if (bind != null) {
            builder.bindAddress(bind.toString());
        }
        if (settings.electionTimeout() != null) {
            builder.electionTimeout(settings.electionTimeout());
        }
        if (settings.voters() > 0) {
            builder.voters(settings.voters());
        }
        if (!settings.members().isEmpty()) {
            builder.members(settings.members().toArray(String[]::new));
        } else if (settings.leader()) {
            builder.bootstrap();
        } else {
            builder.awaitJoin();
        }
        try {
            return builder.start();
        } catch (RaftQueueException | IllegalStateException | IllegalArgumentException | UncheckedIOException e) {
            throw CommandFailure.runtime(CommandFailure.oneLine(e));
        }
    }

    private static void checkAccess(Path file) {
        try {
            AccessList unused = AccessFile.read(file);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.runtime(CommandFailure.oneLine(e));
        }
    }

    static void checkFree(String source, HostPort address) {
        InetSocketAddress socketAddress = Settings.resolveOwn(source, address);
        // Binds the port without listening, so that no client can connect to this probe.
        try (var probe = new Socket()) {
            probe.setReuseAddress(true);
            probe.bind(socketAddress);
        } catch (IOException e) {
            throw CommandFailure.runtime("cannot listen on " + source + "=" + address + " (" + CommandFailure.oneLine(e)
                    + "): stop the process that uses it, or choose another " + source);
        }
    }

    /** Stops accepting requests, finishes those in flight, and closes the node. */
    @Override
    public void close() {
        InternalNode.of(node).limitStay(Shutdown.MAX_STAY);
        InternalNode.of(node).announceClosing();
        if (jmx != null) {
            jmx.close();
        }
        http.close();
        node.close();
    }
}
