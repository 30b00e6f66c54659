package io.raftqueue.internal.base.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Tls;
import io.raftqueue.Transport;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.engine.net.Frames;
import io.raftqueue.internal.engine.net.FramesTest;
import io.raftqueue.internal.engine.net.PeerPort;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.TestAuthority;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Of two connections from one member, the Raft port keeps the one that it accepted later. */
@Timeout(120)
class ReplacedConnectionTest {
    private final BlockingQueue<String> events = new LinkedBlockingQueue<>();
    private final CompletableFuture<Void> firstProceeds = new CompletableFuture<>();
    private final int port = FreePorts.one();

    /** Records the events, and stalls the thread of the first connection at its greeting. */
    private final class Recorder implements PeerPort.Listener {
        private volatile boolean greeted;

        @Override
        public void onGreeting(HostPort source, long processId) {
            if (!greeted) {
                greeted = true;
                events.add("stalled " + source.port());
                firstProceeds.join();
            }
        }

        @Override
        public void onFrame(HostPort source, ByteBuffer frame, boolean inline) {
            events.add("frame " + source.port());
        }

        @Override
        public boolean isMember(HostPort source) {
            return true;
        }

        @Override
        public void onClosed(HostPort source) {
            events.add("closed " + source.port());
        }
    }

    @Test
    void olderConnectionIsClosedThoughItsGreetingIsProcessedLast(@TempDir Path directory) throws Exception {
        var shop = new TestAuthority("shop");
        SSLContext member = RaftPortAuthenticationTest.context(shop.member("node02"));
        NodeTls tls =
                NodeTls.ofMember(Tls.pem(shop.member("node01").writeTo(directory.resolve("node01.pem"))), "node01");
        var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
        var peers = new PeerPort(Transport.DIRECT, address, tls, new Recorder(), Thread::start);
        peers.open();
        try (Socket older = greet(member)) {
            assertThat(events.take()).isEqualTo("stalled " + older.getLocalPort());
            try (Socket newer = greet(member)) {
                assertFrameArrives(newer);

                firstProceeds.complete(null);

                assertThat(events.take()).isEqualTo("closed " + older.getLocalPort());
                assertFrameArrives(newer);
            }
        } finally {
            firstProceeds.complete(null);
            peers.close();
            tls.close();
        }
    }

    private Socket greet(SSLContext member) throws IOException {
        Socket socket = member.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port);
        socket.getOutputStream().write(Frames.greeting(Transport.DIRECT, 7));
        return socket;
    }

    private void assertFrameArrives(Socket socket) throws IOException, InterruptedException {
        socket.getOutputStream().write(FramesTest.frame(new byte[1]));
        assertThat(events.take()).isEqualTo("frame " + socket.getLocalPort());
    }
}
