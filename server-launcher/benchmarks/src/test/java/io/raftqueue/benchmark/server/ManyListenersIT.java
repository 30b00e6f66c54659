package io.raftqueue.benchmark.server;

import io.raftqueue.RaftQueueClient;
import io.raftqueue.Tls;
import io.raftqueue.benchmark.InterleavedComparison;
import io.raftqueue.benchmark.server.BrokerClient.Handlers;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.Prerequisites;
import io.raftqueue.simulation.ReverseProxy;
import io.raftqueue.simulation.SystemCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the time from send to handler for a client with 1,000 queues and with one, at 200 messages a second in all. The
 * clients reach the leader directly, or with TLS through a proxy that sends each request to the next of three nodes.
 */
@Tag("benchmark")
final class ManyListenersIT {
    /** A single handler could fall behind on the one queue, which would flatter the comparison. */
    private static final Handlers HANDLERS = new Handlers(8, 8, false);

    private static final int PER_SECOND = 200;

    private static final String NGINX = """
        upstream nodes {
            %s
            keepalive 32;
        }
        server {
            listen 127.0.0.1:%d ssl;
            ssl_certificate %s;
            ssl_certificate_key %3$s.key;
            location / {
                proxy_pass http://nodes;
                proxy_http_version 1.1;
                proxy_set_header Connection "";
                proxy_set_header Host $http_host;
            }
        }
        """;

    private static final String HAPROXY = """
        global
            maxconn 500
        listen nodes
            mode http
            balance roundrobin
            timeout connect 5s
            timeout client 50s
            timeout server 50s
            %s
            bind 127.0.0.1:%d ssl crt %s
        """;

    @TempDir
    Path directory;

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void thousandQueuesBesideOne() throws Exception {
        Path certificate = createCertificate();
        int nginxPort = FreePorts.one();
        int haproxyPort = FreePorts.one();
        BrokerClient.Factory withTls = port -> new RaftQueueBrokerClient(RaftQueueClient.builder()
                .to("https://127.0.0.1:" + port)
                .tls(Tls.trust(certificate))
                .open());
        try (var cluster = new ShippedCluster(directory, ShippedCluster.SMALL_HEAP);
                var nginx = ReverseProxy.nginx(
                        nginxPort, NGINX.formatted(lines("server 127.0.0.1:%s;", cluster), nginxPort, certificate));
                var haproxy = ReverseProxy.haproxy(
                        haproxyPort,
                        HAPROXY.formatted(lines("server n%s 127.0.0.1:%1$s", cluster), haproxyPort, certificate));
                var direct = new Workloads(cluster.leader().port(), RaftQueueBrokerClient::new);
                var behindNginx = new Workloads(nginxPort, withTls);
                var behindHaproxy = new Workloads(haproxyPort, withTls)) {
            InterleavedComparison.warmUp(turns -> behindHaproxy.sendToHandler(0, 1_000, HANDLERS, 5 * PER_SECOND));
            InterleavedComparison.compareWith("1 queue", turns -> {
                measure("direct", direct, turns);
                measure("TLS and nginx", behindNginx, turns);
                measure("TLS and HAProxy", behindHaproxy, turns);
            });
        }
    }

    private static void measure(String route, Workloads system, InterleavedComparison turns) throws Exception {
        Latency many = system.sendToHandler(0, 1_000, HANDLERS, PER_SECOND, Latency.SAMPLES_FOR_P99);
        Latency one = system.sendToHandler(0, 1, HANDLERS, PER_SECOND, Latency.SAMPLES_FOR_P99);
        turns.addSample("p50 us, 1,000 queues, " + route, many.p50Micros(), one.p50Micros());
        turns.addSample("p99 us, 1,000 queues, " + route, many.p99Micros(), one.p99Micros());
    }

    /** Returns a line for the port of each node. */
    private static String lines(String template, ShippedCluster cluster) {
        return Stream.of(cluster.addresses())
                .map(address -> template.formatted(address.substring(address.lastIndexOf(':') + 1)))
                .collect(Collectors.joining("\n"));
    }

    private Path createCertificate() throws IOException {
        String file = directory.resolve("proxy.pem").toString();
        List<String> command = new ArrayList<>(List.of(Prerequisites.executable("openssl"), "req", "-x509", "-nodes"));
        Collections.addAll(command, "-newkey", "rsa:2048", "-keyout", file + ".key", "-out", file);
        Collections.addAll(command, "-subj", "/CN=proxy", "-addext", "subjectAltName=IP:127.0.0.1");
        SystemCommand.run(command);
        return Path.of(file);
    }
}
