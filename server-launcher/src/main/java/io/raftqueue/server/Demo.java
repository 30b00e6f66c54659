package io.raftqueue.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.MemberStatus;
import io.raftqueue.NodeListener;
import io.raftqueue.Transport;
import io.raftqueue.internal.base.platform.LoopbackPorts;
import io.raftqueue.internal.base.platform.Platform;
import io.raftqueue.internal.base.platform.PortableFiles;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.server.client.NodeClient.Response;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The demo: starts three nodes, sends and receives through all of them, and prints each step as a curl command. */
final class Demo implements AutoCloseable {
    private static final int NODES = 3;
    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    private static final String EMPTY = "{\"Data\":{}}\n";

    private final PrintWriter out;
    private final @Nullable Transport transport;
    private final NodeClient client = new NodeClient(TIMEOUT);

    @GuardedBy("this")
    private final List<RunningNode> servers = new ArrayList<>();

    private final List<Settings> nodes = new ArrayList<>();
    private final Path directory;
    private boolean asExpected = true;

    @GuardedBy("this")
    private boolean closed;

    Demo(PrintWriter out, @Nullable Transport transport) throws IOException {
        this.out = out;
        this.transport = transport;
        this.directory = Files.createTempDirectory("raftqueue-demo-");
    }

    /** Runs all steps once. Returns whether every response was as expected. */
    boolean run() throws IOException, InterruptedException {
        print("Starting three nodes in this JVM" + (transport == null ? "" : " on the " + transport + " transport")
                + ", with data in " + directory);
        configureNodes();
        for (Settings settings : nodes) {
            start(settings);
        }
        join();
        print("");
        print("Send a comment through each node:");
        for (int i = 0; i < NODES; i++) {
            send(i);
        }
        print("");
        print("Receive them in order, each from a different node:");
        for (int i = 0; i < NODES; i++) {
            receive((i + 1) % NODES, "{\"Data\":" + comment(i) + "}\n");
        }
        print("");
        print("The queue is now empty on every node:");
        for (int i = 0; i < NODES; i++) {
            receive(i, EMPTY);
        }
        print("");
        print(asExpected ? "Every answer was as expected." : "Some answers were NOT as expected: see above.");
        return asExpected;
    }

    void printNextSteps() {
        print("");
        print("The nodes keep running until Ctrl-C. Try these in another terminal:");
        print("  " + curlSend(0));
        print("  " + curl(1, "/recieve"));
        print("  " + curl(2, "/stats"));
        print("  " + curl(0, "/members"));
    }

    private void configureNodes() {
        List<Integer> ports = LoopbackPorts.belowEphemeralRange(2 * NODES);
        for (int i = 0; i < NODES; i++) {
            String id = "node0" + (i + 1);
            nodes.add(new Settings(
                    id,
                    i == 0,
                    directory.resolve(id).toString(),
                    new HostPort("localhost", ports.get(2 * i)),
                    null,
                    new HostPort("localhost", ports.get(2 * i + 1)),
                    null,
                    List.of(),
                    List.of(),
                    0,
                    null,
                    new TransportSettings(transport, null, null),
                    SecuritySettings.NONE));
        }
    }

    private synchronized void start(Settings settings) {
        if (closed) {
            throw CommandFailure.runtime("the demo was stopped during startup");
        }
        servers.add(RunningNode.start(settings, new NodeListener() {}));
        print("  %s  raft %s  http http://%s%s"
                .formatted(
                        settings.id(),
                        settings.raft(),
                        settings.http(),
                        settings.leader() ? "  bootstraps the cluster" : ""));
    }

    private synchronized RunningNode firstServer() {
        return servers.get(0);
    }

    /** Joins the other nodes, as -paddr does. */
    private void join() throws IOException, InterruptedException {
        print("");
        print("Join the other two nodes to the first:");
        for (Settings settings : nodes.subList(1, NODES)) {
            String body = settings.joinBody();
            print("  curl -X POST -d " + Platform.quote(body) + " " + url(0, "/join"));
            Response response = client.post(http(0), "/join", body);
            check("HTTP 201", response.status() == 201, response);
        }
        for (MemberStatus member : firstServer().node().status().members()) {
            print("    " + member.id() + " " + member.role().title());
        }
    }

    private void send(int node) throws IOException, InterruptedException {
        print("  " + curlSend(node));
        Response response = client.post(http(node), "/send", comment(node));
        check(
                "HTTP 201, Message-Id " + response.messageId().orElse("(none)"),
                response.status() == 201 && response.messageId().isPresent(),
                response);
    }

    private void receive(int node, String expected) throws IOException, InterruptedException {
        print("  " + curl(node, "/recieve"));
        Response response = client.get(http(node), "/recieve");
        check(
                response.body().strip(),
                response.status() == 200 && response.body().equals(expected),
                response);
    }

    private void check(String successText, boolean passed, Response response) {
        asExpected &= passed;
        print("    "
                + (passed
                        ? successText
                        : "WRONG: HTTP " + response.status() + " "
                                + response.body().strip()));
    }

    private static String comment(int node) {
        return String.format(
                Locale.ROOT,
                "{\"timestamp\":\"2022-05-15T17:19:0%dZ\",\"author\":\"John Doe\",\"content\":\"Comment %d.\"}",
                node + 1,
                node + 1);
    }

    private String curlSend(int node) {
        return "curl -X POST -d " + Platform.quote(comment(node)) + " " + url(node, "/send");
    }

    private String curl(int node, String path) {
        return "curl -X GET " + url(node, path);
    }

    private HostPort http(int node) {
        return nodes.get(node).http();
    }

    private String url(int node, String path) {
        return "http://" + http(node) + path;
    }

    private void print(String line) {
        out.println(line);
        out.flush();
    }

    @Override
    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        servers.forEach(RunningNode::close);
        try {
            PortableFiles.deleteTree(directory);
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "the demo's data in " + directory + " could not be removed: delete it manually", e);
        }
    }
}
