package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.Threads;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Tests the check that an address is free, which runs before the node starts listening on it. */
class FreeAddressTest {
    @Test
    void probeAcceptsNoConnections() throws Exception {
        HostPort address = free();
        var from = new InetSocketAddress(InetAddress.getLoopbackAddress(), free().port());
        var to = new InetSocketAddress(InetAddress.getLoopbackAddress(), address.port());
        var stopped = new AtomicBoolean();
        var accepted = CompletableFuture.supplyAsync(
                () -> {
                    int connections = 0;
                    while (!stopped.get()) {
                        try (var socket = new Socket()) {
                            socket.setReuseAddress(true);
                            socket.bind(from); // otherwise the OS might pick the port under test
                            socket.connect(to);
                            connections++;
                        } catch (ConnectException refused) {
                            Thread.onSpinWait();
                        } catch (IOException e) {
                            throw new IllegalStateException(e);
                        }
                    }
                    return connections;
                },
                Threads::startDaemon);
        for (int i = 0; i < 2_000; i++) {
            RunningNode.checkFree("-haddr", address);
        }
        stopped.set(true);
        assertThat(accepted.join()).isZero();
    }

    @Test
    void addressInUseIsNotFree() throws Exception {
        try (var other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            HostPort address = hostPort(other.getLocalPort());
            assertThatThrownBy(() -> RunningNode.checkFree("-haddr", address))
                    .isInstanceOf(CommandFailure.class)
                    .hasMessageContaining("cannot listen on -haddr=" + address);
        }
    }

    private static HostPort free() {
        return hostPort(FreePorts.one());
    }

    private static HostPort hostPort(int port) {
        return HostPort.parse("localhost:" + port, HostPort.Use.CONNECT);
    }
}
