package io.raftqueue.benchmark.bare;

import io.raftqueue.system.harness.DrivenJvm;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;

/** The roles that a process can take in a bare writer. */
public final class BareMember {
    /** Stores bodies on a majority. */
    public interface Committer {
        /** Returns at once. The callback must not block. */
        void append(byte[] body, Runnable onCommit);
    }

    private BareMember() {}

    /** Starts a follower, and returns the port on which it waits for its leader. */
    public static int follow(Path file) throws IOException {
        var leader = new CompletableFuture<Link>();
        Batcher log = BareLog.start(
                file,
                count -> leader.join()
                        .write(List.of(
                                ByteBuffer.allocate(Long.BYTES).putLong(count).array())));
        return listen(link -> {
            leader.complete(link);
            link.startReader(log::add);
        });
    }

    /** Starts a leader, which runs alone if it has no followers. */
    public static Committer lead(Path file, List<Integer> followerPorts) throws IOException {
        List<Link> followers = new ArrayList<>();
        for (int port : followerPorts) {
            followers.add(Link.connect(port));
        }
        return new BareLeader(file, followers)::append;
    }

    /** Returns the port for one other process. A committed body returns to it, as both the receipt and the delivery. */
    public static int serve(Committer leader) throws IOException {
        return listen(link -> {
            Batcher responses = link.startWriter();
            link.startReader(body -> leader.append(body, () -> responses.add(body)));
        });
    }

    /** Connects to a leader that {@linkplain #serve serves} this port. */
    public static Committer connect(int port) throws IOException {
        Link link = Link.connect(port);
        Batcher requests = link.startWriter();
        Queue<Runnable> uncommitted = new ConcurrentLinkedQueue<>();
        // Responses may overtake each other. But bodies are committed in order, so each response proves the oldest
        // one's commit.
        link.startReader(body -> uncommitted.remove().run());
        return (body, onCommit) -> {
            synchronized (uncommitted) {
                uncommitted.add(onCommit);
                requests.add(body);
            }
        };
    }

    /** Accepts one connection in the background, on a free port that it returns. */
    private static int listen(Consumer<Link> onConnection) throws IOException {
        var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Runnable accept = () -> {
            try {
                onConnection.accept(Link.accept(listener));
            } catch (IOException e) {
                DrivenJvm.halt(e);
            }
        };
        new Thread(accept, "listener").start();
        return listener.getLocalPort();
    }
}
