package io.raftqueue.benchmark.library;

import static io.raftqueue.benchmark.InterleavedComparison.ROUNDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.benchmark.InterleavedComparison;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.server.secrets.Trust;
import io.raftqueue.simulation.TestAuthority;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares sends over 64 HTTPS and HTTP connections, alternating between two three-node clusters in this JVM. */
@Tag("benchmark")
final class HttpsBenchmark {
    private static final byte[] PAYLOAD = "x".repeat(100).getBytes(StandardCharsets.US_ASCII);
    private static final int CONNECTIONS = 64;
    private static final long WARM_UP_NANOS = TimeUnit.SECONDS.toNanos(Integer.getInteger("benchmark.warm", 15));
    private static final long NANOS = TimeUnit.SECONDS.toNanos(Integer.getInteger("benchmark.seconds", 5));

    @TempDir
    Path directory;

    /** Sends for the given time and returns the responses per second. */
    private interface Load {
        double run(long nanos) throws Exception;
    }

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
                        .start()) {
            try (var plainClients = new HttpClients(http, null);
                    var secureClients = new HttpClients(https, Trust.contextFor(trusted))) {
                compare("64 connections", plainClients::send, secureClients::send);
            }
        }
    }

    private static void compare(String label, Load plain, Load secure) throws Exception {
        plain.run(WARM_UP_NANOS);
        secure.run(WARM_UP_NANOS);
        List<Double> ratios = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            double without = plain.run(NANOS);
            double with = secure.run(NANOS);
            ratios.add(with / without);
            System.out.printf(
                    Locale.ROOT, "%s: HTTP %7.0f/s, HTTPS %7.0f/s (%.2f x)%n", label, without, with, with / without);
        }
        double median = InterleavedComparison.median(ratios);
        System.out.printf(Locale.ROOT, "%s: median ratio %.2f%n", label, median);
        assertThat(median).isPositive();
    }

    /** Connections that each send sequentially. */
    private static final class HttpClients implements AutoCloseable {
        private static final byte[] REQUEST = ("POST /queues/default/messages HTTP/1.1\r\nHost: localhost\r\n"
                        + "Content-Type: text/plain\r\nContent-Length: " + PAYLOAD.length + "\r\n\r\n"
                        + new String(PAYLOAD, StandardCharsets.US_ASCII))
                .getBytes(StandardCharsets.US_ASCII);

        private final ExecutorService threads = Executors.newFixedThreadPool(CONNECTIONS);
        private final List<Socket> sockets = new ArrayList<>();

        /** @param tls null for plain HTTP */
        HttpClients(HttpAdapter http, SSLContext tls) throws Exception {
            int port = Integer.parseInt(http.address().substring(http.address().lastIndexOf(':') + 1));
            for (int i = 0; i < CONNECTIONS; i++) {
                Socket socket = tls == null
                        ? new Socket("localhost", port)
                        : tls.getSocketFactory().createSocket("localhost", port);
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
            long count = 0;
            for (Future<Long> future : threads.invokeAll(clients)) {
                count += future.get();
            }
            return count * 1e9 / (System.nanoTime() - startNanos);
        }

        private static long sendFor(Socket socket, long startNanos, long nanos) throws IOException {
            InputStream in = new BufferedInputStream(socket.getInputStream());
            long count = 0;
            while (System.nanoTime() - startNanos < nanos) {
                socket.getOutputStream().write(REQUEST);
                readResponse(in);
                count++;
            }
            return count;
        }

        private static void readResponse(InputStream in) throws IOException {
            var head = new StringBuilder();
            while (!endsHead(head)) {
                int b = in.read();
                assertThat(b).as("the connection closed after: %s", head).isNotNegative();
                head.append((char) b);
            }
            String text = head.toString().toLowerCase(Locale.ROOT);
            assertThat(text).startsWith("http/1.1 201");
            int at = text.indexOf("content-length:") + "content-length:".length();
            in.skipNBytes(
                    Long.parseLong(text.substring(at, text.indexOf('\r', at)).strip()));
        }

        private static boolean endsHead(CharSequence head) {
            int length = head.length();
            return length > 3 && head.charAt(length - 1) == '\n' && head.charAt(length - 3) == '\n';
        }

        @Override
        public void close() throws IOException {
            threads.shutdown();
            for (Socket socket : sockets) {
                socket.close();
            }
        }
    }
}
