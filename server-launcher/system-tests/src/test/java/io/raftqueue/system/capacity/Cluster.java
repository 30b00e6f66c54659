package io.raftqueue.system.capacity;

import static io.raftqueue.system.harness.Waits.eventually;

import io.raftqueue.RaftQueueClient;
import io.raftqueue.Tls;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.server.secrets.Trust;
import io.raftqueue.simulation.SmallDisk;
import io.raftqueue.simulation.TestAuthority;
import io.raftqueue.system.capacity.probe.Probe;
import io.raftqueue.system.harness.ClusterStats;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Stream;

/** The servers of a run. All clients use the first, so that the last, which has the smallest heap, sees no call itself. */
final class Cluster implements AutoCloseable {
    private static final int LARGE_HEAP_MB = 256;

    final List<Server> servers = new ArrayList<>();
    final Wire wire;
    private final List<SmallDisk> disks = new ArrayList<>();
    private final Shape shape;
    private final Path trusted;
    private final Thread onExit = new Thread(() -> servers.forEach(Server::close));

    Cluster(Shape shape, Path home) throws IOException, GeneralSecurityException {
        this.shape = shape;
        Path agent = writeAgent(home.resolve("probe.jar"));
        var authority = new TestAuthority("capacity");
        trusted = Files.writeString(home.resolve("ca.pem"), TestAuthority.pem(authority.certificate));
        for (int i = 1; i <= shape.get(Setup.NODES); i++) {
            int heap = i == shape.get(Setup.NODES) ? shape.get(Setup.HEAP_MB) : LARGE_HEAP_MB;
            var server = new Server("node0" + i, home, dataDirectory(home.resolve("node0" + i)), agent, heap, shape);
            authority.member(server.id).writeTo(home.resolve(server.id + ".pem"));
            servers.add(server);
        }
        wire = new Wire(
                HostPort.parse(first().spec.httpAddress(), HostPort.Use.CONNECT).port(),
                shape.has(Setup.TLS) ? Trust.contextFor(trusted).getSocketFactory() : null);
        Runtime.getRuntime().addShutdownHook(onExit);
    }

    private Path dataDirectory(Path path) {
        if (!shape.has(Setup.DISK_MB)) {
            return path;
        }
        SmallDisk disk = SmallDisk.mountOrSkip(SmallDisk.Kind.TMPFS, path, shape.get(Setup.DISK_MB));
        disks.add(disk);
        return disk.mountPoint().resolve("data");
    }

    private static Path writeAgent(Path jar) throws IOException {
        var manifest = new Manifest();
        manifest.getMainAttributes().putValue("Manifest-Version", "1.0");
        manifest.getMainAttributes().putValue("Premain-Class", Probe.class.getName());
        Path classes = Path.of(URI.create(Probe.class.getResource("Probe.class").toString()))
                .getParent();
        try (var out = new JarOutputStream(Files.newOutputStream(jar), manifest);
                Stream<Path> files = Files.list(classes)) {
            for (Path file : files.toList()) {
                out.putNextEntry(
                        new JarEntry(Probe.class.getPackageName().replace('.', '/') + "/" + file.getFileName()));
                Files.copy(file, out);
            }
        }
        return jar;
    }

    Server first() {
        return servers.get(0);
    }

    Server last() {
        return servers.get(servers.size() - 1);
    }

    void start() throws IOException {
        for (Server server : servers) {
            server.start(server.spec.flagsToJoin(first().spec)
                    + (shape.has(Setup.TLS) ? " -tls=" + server.id + ".pem" : ""));
        }
        for (Server server : servers) {
            server.awaitRole();
        }
        eventually("all nodes vote")
                .until(() -> wire.call("GET /stats"), stats -> ClusterStats.votersIn(stats) == servers.size());
    }

    /**
     * Kills all nodes and starts them again. Of several, the last has lost its disk, unless the cluster has warned that
     * the copies for a topic's subscribers would not fit on it.
     */
    void crashAndRestart() throws IOException {
        boolean wipes = servers.size() > 1 && !wire.call("GET /overview").contains("backlog-exceeds-disk");
        servers.forEach(Server::close);
        if (wipes) {
            last().wipe();
        }
        start();
    }

    RaftQueueClient newClient() {
        var builder = RaftQueueClient.builder().timeout(Duration.ofSeconds(30));
        return shape.has(Setup.TLS)
                ? builder.to("https://" + first().spec.httpAddress())
                        .tls(Tls.trust(trusted))
                        .open()
                : builder.to("http://" + first().spec.httpAddress()).open();
    }

    void skip(Duration time) throws IOException {
        int next = 0;
        while (servers.get(next).ask(Probe.Action.SKIP_TIME, time.toMillis()).get("leads") == 0) {
            next = (next + 1) % servers.size();
        }
    }

    @Override
    public void close() throws IOException {
        servers.forEach(Server::close);
        Runtime.getRuntime().removeShutdownHook(onExit);
        for (SmallDisk disk : disks) {
            disk.close();
        }
    }
}
