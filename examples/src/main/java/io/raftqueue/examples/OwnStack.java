package io.raftqueue.examples;

import io.raftqueue.RaftNode;
import io.raftqueue.codec.PayloadCodec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jgroups.JChannel;
import org.jgroups.fork.ForkChannel;
import org.jgroups.raft.RaftHandle;

/**
 * Three nodes on the JGroups transport, in applications that already have a JGroups channel. Each node shares that
 * channel's transport, discovery and encryption through a fork, and opens no port of its own.
 *
 * <pre>
 * java -cp examples/target/examples.jar io.raftqueue.examples.OwnStack
 * </pre>
 */
public final class OwnStack {

    /** On a channel of the application, these addresses only name the nodes. */
    private static final String[] MEMBERS = {"node01=node01:1", "node02=node02:1", "node03=node03:1"};

    private OwnStack() {}

    /** Runs all three applications in this JVM. */
    public static void main(String[] args) throws Exception {
        run(Path.of("data/own-stack"));
    }

    static void run(Path data) throws Exception {
        try (JChannel first = connect();
                JChannel second = connect();
                JChannel third = connect();
                RaftNode one = start("node01", first, data);
                RaftNode two = start("node02", second, data);
                RaftNode three = start("node03", third, data)) {
            for (RaftNode node : List.of(one, two, three)) {
                node.awaitReady(Duration.ofSeconds(60));
            }
            one.queue("greetings", PayloadCodec.string()).send("hello over JGroups");
            System.out.println("node03 took: "
                    + three.queue("greetings", PayloadCodec.string()).take());

            RaftHandle raft = two.unwrap(RaftHandle.class);
            System.out.println("members of jgroups-raft: " + raft.raft().members() + ", leader " + raft.leader());
        }
    }

    /** The channel that the application has anyway. */
    private static JChannel connect() throws Exception {
        return new JChannel("application-stack.xml").connect("shop");
    }

    private static RaftNode start(String id, JChannel application, Path data) throws Exception {
        return RaftNode.builder()
                .id(id)
                .members(MEMBERS)
                .directory(data.resolve(id))
                .jgroupsChannel(new ForkChannel(application, "queue", "queue"))
                .start();
    }
}
