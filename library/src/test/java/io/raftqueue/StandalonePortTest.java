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
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Another socket may take a standalone node's port after it was found free, and before the node listens on it. */
class StandalonePortTest {
    @TempDir
    Path directory;

    private ServerSocket taken;

    @BeforeEach
    void takePort() throws IOException {
        taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    }

    @AfterEach
    void releasePort() throws IOException {
        taken.close();
    }

    private RaftNodeBuilder standalone(Engine engine) {
        return RaftNode.builder()
                .engine(engine)
                .directory(directory)
                .standalone()
                .diskWatermarkBytes(0)
                .jmx(false);
    }

    private RaftNode startAfterCollision(Engine engine) {
        Iterator<Integer> ports = List.of(taken.getLocalPort(), FreePorts.one()).iterator();
        return standalone(engine).freePorts(ports::next).start();
    }

    @ParameterizedTest
    @EnumSource
    void startsAndRestartsOnAnotherPort(Engine engine) throws Exception {
        try (RaftNode node = startAfterCollision(engine)) {
            node.queue("orders", String.class).send("kept");
        }
        try (RaftNode node = startAfterCollision(engine)) {
            assertThat(node.queue("orders", String.class).poll()).isEqualTo("kept");
        }
    }

    @ParameterizedTest
    @EnumSource
    void failsIfEveryPortIsTaken(Engine engine) {
        assertThatThrownBy(standalone(engine).freePorts(taken::getLocalPort)::start)
                .isInstanceOf(UncheckedIOException.class)
                .hasRootCauseInstanceOf(BindException.class);
    }

    @ParameterizedTest
    @EnumSource
    void neverReplacesAConfiguredAddress(Engine engine) {
        String address = "localhost:" + taken.getLocalPort();
        assertThatThrownBy(standalone(engine).raftAddress(address)::start)
                .isInstanceOf(UncheckedIOException.class)
                .hasMessageContaining("cannot listen on raft address " + address);
    }
}
