package io.raftqueue.system.capacity.probe;

import io.raftqueue.RaftNode;
import io.raftqueue.http.HttpAdapter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/** Embeds a single node with {@code maxHeapBytes}, for which the server has no flag. */
public final class Application {
    /** Where {@link ServerParts} begins its search. */
    static volatile @Nullable Running running;

    record Running(RaftNode node, HttpAdapter http) {}

    private Application() {}

    /** @param arguments the node's name, directory, Raft address, HTTP address and {@code maxHeapBytes} */
    public static void main(String[] arguments) throws InterruptedException {
        RaftNode node = RaftNode.builder()
                .id(arguments[0])
                .directory(Path.of(arguments[1]))
                .raftAddress(arguments[2])
                .members(arguments[0] + "=" + arguments[2])
                .maxHeapBytes(Long.parseLong(arguments[4]))
                .start();
        running = new Running(
                node, HttpAdapter.builder(node).address(arguments[3]).start());
        node.awaitReady(Duration.ofMinutes(1));
        System.out.println(arguments[0] + " is leader of an embedded cluster");
        new CountDownLatch(1).await();
    }
}
