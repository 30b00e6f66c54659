package io.raftqueue.internal.engine.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.channels.SocketChannel;
import org.junit.jupiter.api.Test;

/**
 * A connect to a local port without a listener occasionally gets that same port as its source, and TCP connects the
 * socket to itself (RFC 9293, 3.5, simultaneous open). Such a connection must be closed, or a node that is starting
 * there could not listen.
 */
class SelfConnectionTest {
    /** Linux assigns the even ports from 32768 to 60999 to outbound connections in sequence, so each comes up once. */
    private static final int DIALS = 15_000;

    @Test
    void selfConnectionIsRejected() throws IOException {
        var unusedAddress = new InetSocketAddress(InetAddress.getLoopbackAddress(), freeEvenPort());
        int connected = 0;
        for (int i = 0; i < DIALS; i++) {
            try (SocketChannel itself = PeerConnections.connect(unusedAddress, 1_000)) {
                connected++;
            } catch (IOException refused) {
                // expected
            }
        }
        assertThat(connected).isZero();
    }

    private static int freeEvenPort() {
        for (int port = 40_000; ; port += 2) {
            try (var socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                return socket.getLocalPort();
            } catch (IOException inUse) {
                assertThat(port).isLessThan(60_000);
            }
        }
    }
}
