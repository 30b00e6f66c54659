package io.raftqueue.internal.engine.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Transport;
import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.simulation.FreePorts;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A member's bulk connection begins with a large frame, and on a small heap only one fits the non-members' budget. */
@Timeout(60)
class FirstFrameTest {
    private static final long MEMBER = 1;
    private static final long NON_MEMBER = 2;
    private static final int FRAME_BYTES = FrameMemory.MAX_NON_MEMBER_FRAME_BYTES;

    private static final class Receiver implements PeerPort.Listener {
        final Map<HostPort, Long> processes = new ConcurrentHashMap<>();
        final CompletableFuture<Integer> received = new CompletableFuture<>();
        volatile boolean nonMemberRejected;

        @Override
        public void onGreeting(HostPort source, long processId) {
            processes.put(source, processId);
        }

        @Override
        public void onFrame(HostPort source, ByteBuffer frame, boolean inline) {
            received.complete(frame.remaining());
        }

        @Override
        public boolean isMember(HostPort source) {
            return processes.getOrDefault(source, NON_MEMBER) == MEMBER;
        }

        @Override
        public void onClosed(HostPort source) {
            if (isMember(source)) {
                received.completeExceptionally(new AssertionError("the member's connection was closed"));
            } else {
                nonMemberRejected = true;
            }
        }
    }

    private static DataOutputStream greet(InetSocketAddress at, long process, List<Socket> open) throws IOException {
        var socket = new Socket(at.getAddress(), at.getPort());
        open.add(socket);
        var out = new DataOutputStream(socket.getOutputStream());
        out.write(Frames.greeting(Transport.DIRECT, process));
        return out;
    }

    @Test
    void aMembersFirstFrameDoesNotNeedTheBudgetOfNonMembers() throws Exception {
        var at = new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.one());
        var receiver = new Receiver();
        var port = new PeerPort(Transport.DIRECT, at, null, receiver, Thread::start);
        List<Socket> open = new ArrayList<>();
        try {
            port.open();
            long fitting = MemoryLimits.ofThisProcess().inboundFramesOfNonMembers() / FRAME_BYTES;
            for (int i = 0; i <= fitting; i++) {
                greet(at, NON_MEMBER, open).writeInt(FRAME_BYTES);
            }
            await().until(() -> receiver.nonMemberRejected);

            greet(at, MEMBER, open).write(FramesTest.frame(new byte[FRAME_BYTES]));

            assertThat(receiver.received.get()).isEqualTo(FRAME_BYTES);
        } finally {
            port.close();
            for (Socket socket : open) {
                socket.close();
            }
        }
    }
}
