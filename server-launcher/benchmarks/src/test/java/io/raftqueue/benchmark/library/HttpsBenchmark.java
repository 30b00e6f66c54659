package io.raftqueue.benchmark.library;

import io.raftqueue.benchmark.InterleavedComparison;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.RawHttp;
import io.raftqueue.server.secrets.Trust;
import io.raftqueue.simulation.TestAuthority;
import io.raftqueue.system.traffic.ClientThreads;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import javax.net.SocketFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares sends over 64 HTTPS and HTTP connections, alternating between two three-node clusters in this JVM. */
@Tag("benchmark")
final class HttpsBenchmark {
    private static final String REQUEST = "POST /queues/default/messages HTTP/1.1\r\nHost: localhost\r\n"
            + "Content-Type: text/plain\r\nContent-Length: 100\r\n\r\n" + "x".repeat(100);
    private static final int CONNECTIONS = 64;
    private static final long WARM_UP_NANOS = TimeUnit.SECONDS.toNanos(Integer.getInteger("benchmark.warm", 15));
    private static final long NANOS = TimeUnit.SECONDS.toNanos(Integer.getInteger("benchmark.seconds", 5));

    @TempDir
    Path directory;

    @Test
    void sendsWithHttpsAgainstSendsWithHttp() throws Exception {
        var authority = new TestAuthority("benchmark");
        Path trusted = Files.writeString(directory.resolve("ca.pem"), TestAuthority.pem(authority.certificate));
        try (var plain = new ThreeNodes(directory.resolve("plain"));
                var secure = new ThreeNodes(directory.resolve("secure"), authority);
                var http = HttpAdapter.builder(plain.leader())
                        .address("localhost:0")
                        .start();
                var https = HttpAdapter.builder(secure.leader())
                        .address("localhost:0")
                        .start();
                var plainClients = new HttpClients(http, SocketFactory.getDefault());
                var secureClients =
                        new HttpClients(https, Trust.contextFor(trusted).getSocketFactory())) {
            plainClients.send(WARM_UP_NANOS);
            secureClients.send(WARM_UP_NANOS);
            InterleavedComparison.compareWith("HTTP", turns -> {
                double baseline = plainClients.send(NANOS);
                turns.addSample("sends/s over HTTPS", secureClients.send(NANOS), baseline);
            });
        }
    }

    /** Connections that each send sequentially. */
    private static final class HttpClients implements AutoCloseable {
        private final List<Socket> sockets = new ArrayList<>();

        HttpClients(HttpAdapter http, SocketFactory factory) throws Exception {
            int port = Integer.parseInt(http.address().substring(http.address().lastIndexOf(':') + 1));
            for (int i = 0; i < CONNECTIONS; i++) {
                Socket socket = factory.createSocket("localhost", port);
                socket.setTcpNoDelay(true);
                sockets.add(socket);
            }
        }

        double send(long nanos) throws Exception {
            long startNanos = System.nanoTime();
            List<Callable<Long>> clients = new ArrayList<>();
            for (Socket socket : sockets) {
                clients.add(() -> sendFor(socket, startNanos, nanos));
            }
            long count = ClientThreads.runAll(CONNECTIONS, clients).stream()
                    .mapToLong(Long::longValue)
                    .sum();
            return count * 1e9 / (System.nanoTime() - startNanos);
        }

        private static long sendFor(Socket socket, long startNanos, long nanos) throws IOException {
            var http = new RawHttp(socket);
            long count = 0;
            while (System.nanoTime() - startNanos < nanos) {
                http.write(REQUEST);
                RawHttp.assertStatus(201, http.read());
                count++;
            }
            return count;
        }

        @Override
        public void close() throws IOException {
            for (Socket socket : sockets) {
                socket.close();
            }
        }
    }
}
