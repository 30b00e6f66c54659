package io.raftqueue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.simulation.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Another socket may take a standalone node's port after it was found free, and before the node listens on it. */
class StandalonePortTest {
    @TempDir
    Path directory;

    @AutoClose
    private ServerSocket taken;

    @BeforeEach
    void takePort() throws IOException {
        taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    }

    private RaftNodeBuilder standalone(Transport transport) {
        return RaftNode.builder()
                .transport(transport)
                .directory(directory)
                .standalone()
                .diskWatermarkBytes(0)
                .jmx(false);
    }

    private RaftNode startAfterCollision(Transport transport) {
        Iterator<Integer> ports = List.of(taken.getLocalPort(), FreePorts.one()).iterator();
        return standalone(transport).freePorts(ports::next).start();
    }

    @ParameterizedTest
    @EnumSource
    void startsAndRestartsOnAnotherPort(Transport transport) throws Exception {
        try (RaftNode node = startAfterCollision(transport)) {
            node.queue("orders", String.class).send("kept");
        }
        try (RaftNode node = startAfterCollision(transport)) {
            assertThat(node.queue("orders", String.class).poll()).isEqualTo("kept");
        }
    }

    @ParameterizedTest
    @EnumSource
    void failsIfEveryPortIsTaken(Transport transport) {
        assertThatThrownBy(standalone(transport).freePorts(taken::getLocalPort)::start)
                .isInstanceOf(UncheckedIOException.class)
                .hasRootCauseInstanceOf(BindException.class);
    }

    @ParameterizedTest
    @EnumSource
    void neverReplacesAConfiguredAddress(Transport transport) {
        String address = "localhost:" + taken.getLocalPort();
        assertThatThrownBy(standalone(transport).raftAddress(address)::start)
                .isInstanceOf(UncheckedIOException.class)
                .hasMessageContaining("cannot listen on raft address " + address);
    }
}
