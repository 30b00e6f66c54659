package io.raftqueue.server.client;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.internal.httpclient.HttpAnswer;
import io.raftqueue.internal.httpclient.NotSentException;
import io.raftqueue.internal.text.HostPort;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Speaks to a cluster over HTTP. When a server does not answer, or cannot serve, the next one is asked; but what may have
 * been done is never repeated, unless the request says that this is safe. All methods may be called by any thread.
 */
public final class ClusterClient {
    /** More than the ten seconds for which a node waits for a leader. */
    private static final Duration ANSWER = Duration.ofSeconds(15);

    /** For how long a body may stop on its way. */
    private static final int SILENCE_MILLIS = 30_000;

    private static final long FIRST_PAUSE_MILLIS = 50;
    private static final long LONGEST_PAUSE_MILLIS = 1_000;

    private final List<HostPort> servers;
    private final NodeClient node;
    private final Duration patience;

    /** Shared with its {@link #patient} copies: else each of them would wait for a frozen server. */
    private final AtomicInteger current;

    /**
     * @param servers in the order in which they are asked; not empty
     * @param login for all of them
     * @throws CommandFailure if its CA cannot be used
     */
    public ClusterClient(List<HostPort> servers, Login login) {
        this(List.copyOf(servers), new NodeClient(ANSWER, login), Duration.ZERO, new AtomicInteger());
    }

    private ClusterClient(List<HostPort> servers, NodeClient node, Duration patience, AtomicInteger current) {
        this.servers = servers;
        this.node = node;
        this.patience = patience;
        this.current = current;
    }

    /**
     * The same client, which does not give up when none of the servers can serve, but asks them again and again.
     *
     * @param patience for how long; without it, each server is asked once
     */
    public ClusterClient patient(Duration patience) {
        return new ClusterClient(servers, node, patience, current);
    }

    /** The server that answered last, or the first one. */
    public HostPort server() {
        return servers.get(Math.floorMod(current.get(), servers.size()));
    }

    /** In the order in which they were given. */
    public List<HostPort> servers() {
        return servers;
    }

    /** The one behind it is asked first from now on. */
    public void passOver(HostPort server) {
        current.set(servers.indexOf(server) + 1);
    }

    /** For requests to one certain node. */
    public NodeClient node() {
        return node;
    }

    /** A part of a path or of a query. */
    public static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }

    /** The path of a queue. */
    public static String queue(String name) {
        return "/queues/" + part("the name of the queue", name);
    }

    /** Without it the path would be another one, whose 404 a script takes for "there is no message". */
    public static String part(String what, String text) {
        if (text.isEmpty()) {
            throw CommandFailure.usage(what + " is empty: write it, or set the variable that it comes from");
        }
        return encoded(text);
    }

    /**
     * A request that changes nothing.
     *
     * @param path with its query; see {@link #encoded}
     */
    public Request get(String path) {
        return new Request("GET", path).repeatable();
    }

    /** Not repeated when it may have been done, unless you say so. */
    public Request post(String path) {
        return new Request("POST", path);
    }

    /** Not repeated when it may have been done, unless you say so. */
    public Request delete(String path) {
        return new Request("DELETE", path);
    }

    /** May be repeated: it says how things shall be, and not what shall change. */
    public Request put(String path) {
        return new Request("PUT", path).repeatable();
    }

    private interface Reading<T> {
        T read(HttpAnswer answer) throws IOException;
    }

    /** A request that is not sent yet. For one thread. Sent again after a failure, it keeps its number, unless that has its answer. */
    public final class Request {
        private final String method;
        private final String path;
        private final List<String> headers = new ArrayList<>();
        private byte[] body = {};
        private Duration time = ANSWER;
        private boolean repeatable;
        private boolean waitsForRoom = true;
        private @Nullable RequestNumbers session;
        private List<String> number = List.of();
        private boolean inDoubt;

        private Request(String method, String path) {
            this.method = method;
            this.path = path;
        }

        public Request header(String name, String value) {
            headers.add(name);
            headers.add(value);
            return this;
        }

        public Request body(String text) {
            return body(text.getBytes(StandardCharsets.UTF_8));
        }

        public Request body(byte[] bytes) {
            body = bytes;
            return this;
        }

        /** Whether a try may have been done without an answer that says so. */
        public boolean isInDoubt() {
            return inDoubt;
        }

        /** To do it twice does the same as to do it once, as with a key. */
        public Request repeatable() {
            repeatable = true;
            return this;
        }

        /** Makes it repeatable by a number: each try gets the answer of the first one that was applied. */
        public Request in(RequestNumbers session) {
            this.session = session;
            return repeatable();
        }

        /** If not, a numbered request ends at once with an answer that {@link #hasNoRoom}. */
        public Request waitsForRoom(boolean waits) {
            waitsForRoom = waits;
            return this;
        }

        /** Whether it does not wait for room, there was none, and so no try has stored anything. */
        public boolean hasNoRoom(NodeClient.Answer answer) {
            return !waitsForRoom && answer.isFull();
        }

        /** Whether this is what it sends. */
        public boolean hasBody(byte[] bytes) {
            return Arrays.equals(body, bytes);
        }

        /** How much longer than usual the answer may take, such as the {@code ?wait=} in the path. */
        public Request waiting(Duration longer) {
            time = ANSWER.plus(longer);
            return this;
        }

        /** For what is of no use later: the next server is asked after this time, if that is less than usual. */
        public Request within(Duration most) {
            time = most.compareTo(ANSWER) < 0 ? most : ANSWER;
            return this;
        }

        /**
         * Sends it, and reads the whole answer, which may be a refusal.
         *
         * @throws CommandFailure if no server gave an answer
         */
        public NodeClient.Answer answer() throws InterruptedException {
            return send(NodeClient.Answer::of, refusal -> refusal);
        }

        /**
         * Sends it, and returns what came with success.
         *
         * @return missing if the answer has no body
         * @throws CommandFailure if it was refused, or no server gave an answer
         */
        public JsonNode json() throws InterruptedException {
            NodeClient.Answer answer = answer();
            if (!answer.isSuccess()) {
                throw refused(answer);
            }
            return answer.json();
        }

        /**
         * Sends it, and returns the body as it comes, for what is larger than the memory. To be closed. A read fails when
         * nothing came for half a minute, or the body ends before its end.
         *
         * @throws CommandFailure if it was refused, or no server gave an answer
         */
        public InputStream stream() throws InterruptedException {
            return send(body -> body, refusal -> {
                throw refused(refusal);
            });
        }

        /** A refusal as a failure of the command: one line, with what to do. */
        public CommandFailure refused(NodeClient.Answer answer) {
            return RefusalText.of(server(), this.toString(), repeatable, answer).inDoubt(inDoubt);
        }

        /** An answer that ends while it is read is as none. */
        private <T> T send(Reading<T> success, Function<NodeClient.Answer, T> refused) throws InterruptedException {
            long end = System.nanoTime() + patience.toNanos();
            long pause = FIRST_PAUSE_MILLIS;
            for (int tries = 1; ; tries++) {
                if (session != null && number.isEmpty()) {
                    number = session.next();
                }
                boolean last = tries >= servers.size() && System.nanoTime() - end >= 0;
                HostPort server = server();
                boolean began = false;
                try {
                    HttpAnswer answer = node.send(server, method, path, allHeaders(), body, time);
                    began = true;
                    if (answer.status() < 300) {
                        T read = success.read(answer.withoutDeadline(SILENCE_MILLIS));
                        if (session != null) {
                            session.served();
                        }
                        return read;
                    }
                    NodeClient.Answer refusal = NodeClient.Answer.of(answer);
                    boolean unknown = refusal.leavesOutcomeOpen();
                    inDoubt |= unknown;
                    if (session != null && refusal.isFull()) {
                        inDoubt = false; // it is the answer to all tries with this number, also to later ones
                        session.served();
                        number = List.of();
                    }
                    // A node that is short of disk does not look whether the number has its answer. Another may.
                    boolean forNow = refusal.isForNow() || (session != null && refusal.status() == 507);
                    if (last || refusal.isSessionOver() || hasNoRoom(refusal) || !(unknown ? repeatable : forNow)) {
                        return refused.apply(refusal);
                    }
                } catch (IOException e) {
                    inDoubt |= !(e instanceof NotSentException);
                    String reason = began ? "it ended early: " + CommandFailure.oneLine(e) : NodeClient.reason(e);
                    if (!repeatable && inDoubt) {
                        throw CommandFailure.runtime("no answer from " + server + " to " + this + " (" + reason
                                + "): it may have been done, so look before you repeat it");
                    }
                    if (last) {
                        throw CommandFailure.temporary("no answer from " + server + " (" + reason
                                        + "): start a node there, or give --server the HTTP address of one that runs")
                                .inDoubt(inDoubt);
                    }
                }
                passOver(server);
                if (tries % servers.size() == 0) {
                    TimeUnit.MILLISECONDS.sleep(pause);
                    pause = Math.min(2 * pause, LONGEST_PAUSE_MILLIS);
                }
            }
        }

        private List<String> allHeaders() {
            var all = new ArrayList<>(headers);
            all.addAll(number);
            return all;
        }

        @Override
        public String toString() {
            return method + " " + path.replaceFirst("\\?.*", "");
        }
    }
}
