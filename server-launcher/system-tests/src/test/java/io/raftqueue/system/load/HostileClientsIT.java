package io.raftqueue.system.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.system.harness.ThreeNodeFixture;
import io.raftqueue.system.traffic.Traffic;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that clients that idle, never finish, send oversized bodies or disconnect do not slow down the others. Normal
 * and hostile periods alternate. Each hostile period is compared with the normal one before it, because the rate drifts
 * severalfold during a run, and the median ratio counts. The bounds allow for a busy machine;
 * {@code -Dqueue.strict=true} selects those for an idle one.
 */
@Tag("strict")
class HostileClientsIT extends ThreeNodeFixture {
    private static final double MIN_RATIO = Boolean.getBoolean("queue.strict") ? 0.8 : 0.1;

    /** For rates that depend more on the machine. A node that stalls falls far below it. */
    private static final double STALL_RATIO = MIN_RATIO / 2;

    private static final int CLIENTS = 8;
    private static final int CLIENTS_OF_AFFECTED_NODE = 3;
    private static final int TURNS = 9;
    private static final long TURN_MILLIS = 2_000;

    /** One kind of client misbehaviour, called repeatedly for the duration of a period. */
    private interface Misbehaviour {
        /**
         * @param sockets the connections that stay open until the period ends
         * @param baseline the sends per second of all well-behaved clients in the period before
         */
        void step(List<Socket> sockets, double baseline) throws IOException, InterruptedException;
    }

    /**
     * The well-behaved clients. Those of the affected node are measured separately, because the others use the CPU time
     * that a stalled node leaves, which hides the stall in the total.
     */
    private record Load(Traffic affected, Traffic others) {
        double perSecond(long from, long to) {
            return affected.perSecond(from, to) + others.perSecond(from, to);
        }
    }

    @Test
    void wellBehavedClientsKeepTheirThroughput() throws Exception {
        cluster.startAll();
        var server = new InetSocketAddress("localhost", cluster.node(0).http().port());

        try (Traffic affected = Traffic.on(cluster, List.of(0), CLIENTS_OF_AFFECTED_NODE, 0);
                Traffic others = Traffic.on(cluster, List.of(1, 2), CLIENTS - CLIENTS_OF_AFFECTED_NODE, 0)) {
            var load = new Load(affected, others);
            TimeUnit.SECONDS.sleep(5); // warm up
            compare(load, "100 idle connections", MIN_RATIO, (sockets, baseline) -> idle(sockets, server));
            compare(load, "300 endless bodies", MIN_RATIO, (sockets, baseline) -> endless(sockets, server));
            compare(load, "10 MB bodies", MIN_RATIO, (sockets, baseline) -> tooLarge(server));
            // A hang-up costs about as much CPU time as a send, and the load saturates a small machine. The share of a
            // fixed rate therefore depends on the machine's speed, unlike that of one more client.
            compare(
                    load,
                    "a client that hangs up",
                    MIN_RATIO,
                    (sockets, baseline) -> hangUp(server, baseline / CLIENTS));
            compare(load, "400 hang-ups a second", STALL_RATIO, (sockets, baseline) -> hangUp(server, 400));
            assertThat(affected.failed() + others.failed()).isZero();
        }
    }

    private void compare(Load load, String description, double minRatio, Misbehaviour misbehaviour) throws Exception {
        var ratios = new ArrayList<Double>();
        var nodeRatios = new ArrayList<Double>();
        var recoveries = new ArrayList<Double>();
        for (int turn = 0; turn < TURNS; turn++) {
            long start = System.nanoTime();
            TimeUnit.MILLISECONDS.sleep(TURN_MILLIS);
            long normalEnd = System.nanoTime();
            double baseline = load.perSecond(start, normalEnd);
            double nodeBaseline = load.affected().perSecond(start, normalEnd);
            // Lasting damage lowers the baseline too, so the node is also compared with the other nodes.
            recoveries.add(ratio(nodeBaseline / CLIENTS_OF_AFFECTED_NODE, baseline / CLIENTS));

            long hostile = System.nanoTime();
            var sockets = new ArrayList<Socket>();
            while (System.nanoTime() - hostile < TimeUnit.MILLISECONDS.toNanos(TURN_MILLIS)) {
                misbehaviour.step(sockets, baseline);
            }
            long hostileEnd = System.nanoTime();
            for (Socket socket : sockets) {
                socket.close();
            }

            ratios.add(ratio(load.perSecond(hostile, hostileEnd), baseline));
            nodeRatios.add(ratio(load.affected().perSecond(hostile, hostileEnd), nodeBaseline));
            System.out.printf(
                    "%s: %.2f of %.0f/s, on the affected node %.2f of %.0f/s%n",
                    description, ratios.get(turn), baseline, nodeRatios.get(turn), nodeBaseline);
        }
        assertMedianAbove(minRatio, ratios, "send rate with " + description);
        assertMedianAbove(STALL_RATIO, nodeRatios, "send rate of the affected node with " + description);
        assertMedianAbove(STALL_RATIO, recoveries, "send rate of the affected node after " + description);
    }

    /** A period without a baseline counts against the cluster. */
    private static double ratio(double rate, double baseline) {
        return baseline > 0 ? rate / baseline : 0;
    }

    private static void assertMedianAbove(double bound, List<Double> ratios, String rate) {
        assertThat(ratios.stream().sorted().toList().get(ratios.size() / 2))
                .as("median ratio of the %s to the baseline; all ratios %s", rate, ratios)
                .isGreaterThan(bound);
    }

    private void idle(List<Socket> sockets, InetSocketAddress server) throws IOException, InterruptedException {
        while (sockets.size() < 100) {
            sockets.add(connect(server));
        }
        TimeUnit.MILLISECONDS.sleep(100);
    }

    private void endless(List<Socket> sockets, InetSocketAddress server) throws IOException, InterruptedException {
        while (sockets.size() < 300) {
            Socket socket = connect(server);
            write(socket, "POST /send HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n");
            sockets.add(socket);
        }
        for (Socket socket : sockets) {
            write(socket, "10\r\n0123456789abcdef\r\n");
        }
        TimeUnit.MILLISECONDS.sleep(100);
    }

    private void tooLarge(InetSocketAddress server) throws IOException, InterruptedException {
        try (Socket socket = connect(server)) {
            write(socket, "POST /send HTTP/1.1\r\nHost: x\r\nContent-Length: 10485760\r\n\r\n");
            for (int i = 0; i < 160; i++) {
                socket.getOutputStream().write(new byte[1 << 16]);
            }
            assertThat(new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII))
                    .isEqualTo("HTTP/1.1 413");
        }
        TimeUnit.MILLISECONDS.sleep(100);
    }

    private void hangUp(InetSocketAddress server, double perSecond) throws IOException, InterruptedException {
        var lines = List.of("GET /stats", "GET /members", "POST /send", "GET /queues");
        long next = System.nanoTime() + (long) Math.min(lines.size() * 1e9 / perSecond, TURN_MILLIS * 1e6 / 10);
        for (String line : lines) {
            try (Socket socket = connect(server)) {
                write(socket, line + " HTTP/1.1\r\nHost: x\r\nContent-Length: 1000\r\n\r\nhalf of it");
            }
        }
        TimeUnit.NANOSECONDS.sleep(next - System.nanoTime());
    }

    private static Socket connect(InetSocketAddress server) throws IOException {
        var socket = new Socket();
        socket.setTcpNoDelay(true);
        socket.connect(server);
        return socket;
    }

    private static void write(Socket socket, String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
    }
}
