package io.raftqueue.simulation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A real nginx or HAProxy on a free loopback port, in front of loopback servers. Unless a test supplies a
 * configuration, it has the settings of a fresh Debian installation. See {@link Prerequisites} for a machine without it.
 */
public final class ReverseProxy implements AutoCloseable {
    private static final String NGINX = """
            daemon off;
            master_process off;
            pid nginx.pid;
            events {}
            http {
                access_log off;
                client_body_temp_path body;
                proxy_temp_path proxy;
                fastcgi_temp_path fastcgi;
                uwsgi_temp_path uwsgi;
                scgi_temp_path scgi;
                %s
            }
            """;

    private static final String NGINX_SITE = """
            upstream nodes {
                %s
            }
            server {
                listen 127.0.0.1:%d;
                location %s/ {
                    proxy_pass http://nodes/;
                }
            }
            """;

    private static final String HAPROXY = """
            global
                maxconn 500
            defaults
                mode http
                timeout connect 5000
                timeout client 50000
                timeout server 50000
            listen nodes
                bind 127.0.0.1:%d
            %s
            """;

    private final Path directory;
    private final Process process;
    private final int port;
    private final String pathPrefix;

    private ReverseProxy(int port, String pathPrefix, String configuration, List<String> command) {
        this.port = port;
        this.pathPrefix = pathPrefix;
        try {
            directory = Files.createTempDirectory("reverse-proxy");
            Files.writeString(directory.resolve("proxy.conf"), configuration);
            process = SystemCommand.startServer(
                    new ProcessBuilder(command).directory(directory.toFile()),
                    directory.resolve("log"),
                    () -> new Socket("127.0.0.1", port));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Starts nginx.
     *
     * @param pathPrefix the location that it serves and strips, such as {@code /queue}; empty for none
     * @param servers loopback addresses, each ending in {@code :port}
     */
    public static ReverseProxy nginx(String pathPrefix, String... servers) {
        int port = FreePorts.one();
        String upstream = Stream.of(servers)
                .map(server -> "server " + loopback(server) + ";")
                .collect(Collectors.joining(" "));
        return startNginx(port, pathPrefix, NGINX_SITE.formatted(upstream, port, pathPrefix));
    }

    /** Starts nginx with this content of its {@code http} block, which listens on the port. */
    public static ReverseProxy nginx(int port, String site) {
        return startNginx(port, "", site);
    }

    private static ReverseProxy startNginx(int port, String pathPrefix, String site) {
        return new ReverseProxy(
                port,
                pathPrefix,
                NGINX.formatted(site),
                List.of(Prerequisites.executable("nginx"), "-p", ".", "-c", "proxy.conf", "-e", "stderr"));
    }

    /** Starts HAProxy, which balances requests round-robin. */
    public static ReverseProxy haproxy(String... servers) {
        int port = FreePorts.one();
        String backends = IntStream.range(0, servers.length)
                .mapToObj(i -> "    server node" + i + " " + loopback(servers[i]))
                .collect(Collectors.joining("\n"));
        return haproxy(port, HAPROXY.formatted(port, backends));
    }

    /** Starts HAProxy with this configuration, which listens on the port. */
    public static ReverseProxy haproxy(int port, String configuration) {
        return new ReverseProxy(
                port, "", configuration, List.of(Prerequisites.executable("haproxy"), "-db", "-f", "proxy.conf"));
    }

    /** Skips or fails the current test unless both programs are installed. */
    public static void requireInstalled() {
        List.of("nginx", "haproxy").forEach(Prerequisites::executable);
    }

    private static String loopback(String server) {
        return "127.0.0.1" + server.substring(server.lastIndexOf(':'));
    }

    /** Returns the URL for clients. */
    public String address() {
        return "http://127.0.0.1:" + port + pathPrefix;
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
        try {
            TestFiles.delete(directory);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
