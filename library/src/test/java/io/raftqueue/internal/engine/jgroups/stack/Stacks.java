package io.raftqueue.internal.engine.jgroups.stack;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftqueue.RaftNode;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jgroups.JChannel;
import org.jgroups.raft.RaftHandle;

/** The shipped XML files, edited as a user would. They stay on loopback. */
public final class Stacks {
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    private Stacks() {}

    static String shipped() throws IOException {
        return resource(StackXml.SHIPPED.location());
    }

    /** Returns the template on stock TCP, for nodes on these ports. */
    public static String tcp(IntStream ports) throws IOException {
        String hosts = ports.mapToObj(port -> "127.0.0.1[" + port + "]").collect(Collectors.joining(","));
        return resource("io/raftqueue/jgroups/tcp.xml").replaceFirst("\\$\\{.*}", hosts);
    }

    static JChannel channel(String tcp, int port) throws Exception {
        String bound = tcp.replace(
                "<TCP ",
                "<TCP bind_addr=\"127.0.0.1\" bind_port=\"" + port + "\" port_range=\"0\" diag.enabled=\"false\" ");
        return new JChannel(new ByteArrayInputStream(bound.getBytes(UTF_8)));
    }

    static String withOnTop(String xml, String protocols) {
        return xml.replace("</config>", protocols + "</config>");
    }

    static JChannel channelOf(RaftNode node) {
        return node.unwrap(RaftHandle.class).channel();
    }

    private static String resource(String name) throws IOException {
        try (InputStream in = Stacks.class.getClassLoader().getResourceAsStream(name)) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }
}
