package io.raftqueue.benchmark;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the latency of sequential sends on the leader of three nodes in this JVM with its lower bound. */
@Tag("benchmark")
final class LatencyBenchmark {
    private static final byte[] PAYLOAD = new byte[100];
    private static final int COUNT = 2_000;

    @TempDir
    Path directory;

    private interface Step {
        void run() throws IOException;
    }

    @Test
    void sendVersusFsyncAndRoundTrip() throws Exception {
        try (var nodes = new ThreeNodes(directory);
                var file = FileChannel.open(directory.resolve("appended"), CREATE, WRITE);
                var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                var near = new Socket(server.getInetAddress(), server.getLocalPort());
                Socket far = server.accept()) {
            near.setTcpNoDelay(true);
            far.setTcpNoDelay(true);
            CompletableFuture<?> echo = CompletableFuture.runAsync(() -> echo(far), task -> new Thread(task).start());
            RaftQueue<byte[]> queue = nodes.leader().queue("default", PayloadCodec.bytes());
            Step fsync = () -> {
                file.write(ByteBuffer.allocate(200));
                file.force(false);
            };
            Step roundTrip = () -> {
                near.getOutputStream().write(PAYLOAD);
                near.getInputStream().skipNBytes(PAYLOAD.length);
            };
            InterleavedComparison.warmUp(turns -> micros(() -> queue.send(PAYLOAD)));
            InterleavedComparison.compareWith(
                    "fdatasync + round trip",
                    turns -> turns.addSample(
                            "median send, in microseconds",
                            micros(() -> queue.send(PAYLOAD)),
                            micros(fsync) + micros(roundTrip)));
            near.shutdownOutput();
            echo.join();
            assertThat(queue.size()).isPositive();
        }
    }

    private static void echo(Socket socket) {
        try {
            socket.getInputStream().transferTo(socket.getOutputStream());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static double micros(Step step) throws IOException {
        long[] nanos = new long[COUNT];
        for (int i = 0; i < COUNT; i++) {
            long startNanos = System.nanoTime();
            step.run();
            nanos[i] = System.nanoTime() - startNanos;
        }
        Arrays.sort(nanos);
        return nanos[COUNT / 2] / 1e3;
    }
}
