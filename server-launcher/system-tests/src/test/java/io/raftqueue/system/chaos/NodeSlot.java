package io.raftqueue.system.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.raftqueue.simulation.TestFiles;
import io.raftqueue.system.faults.FakeClock;
import io.raftqueue.system.faults.FaultyDisk;
import io.raftqueue.system.faults.NetworkLab;
import io.raftqueue.system.harness.HttpConnection;
import io.raftqueue.system.harness.HttpConnection.Response;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.NodeSpec;
import io.raftqueue.system.harness.Secrets;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A slot for one node. Its addresses, disk and clock stay fixed while processes start and stop. Its member may move to
 * another slot or be replaced. Some members run the jar, and others a program that embeds the library.
 */
final class NodeSlot {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int TIMEOUT_MILLIS = 3_000;

    private final Path run;
    private final NetworkLab lab;
    private final int number;
    private final ChaosLog log;
    private final int rate;
    final Optional<Secrets> secrets;
    final Optional<FaultyDisk> disk;
    final Optional<FakeClock> clock;
    private int renamed;
    private int starts;
    private volatile Member member;
    private volatile @Nullable NodeProcess process;
    private int processesEnded;

    /**
     * The member in this slot.
     *
     * @param startMode stays on its command line, as an operator would leave it
     * @param release the jar of an earlier release, which it runs until it is upgraded, even if it is embedded then
     */
    private record Member(String id, boolean embedded, StartMode startMode, Optional<Path> release) {}

    /**
     * @param rate the sends per second of the embedded clients, if this member has any
     */
    NodeSlot(Path run, NetworkLab lab, int number, boolean embedded, Optional<Secrets> secrets, int rate, ChaosLog log)
            throws IOException {
        this.run = run;
        this.lab = lab;
        this.number = number;
        this.member = new Member("node" + (number + 1), embedded, StartMode.WAITING, Optional.empty());
        this.rate = rate;
        this.secrets = secrets;
        this.log = log;
        Path scratch = run.resolve("scratch");
        disk = FaultyDisk.isAvailable() ? Optional.of(FaultyDisk.below(directory(), scratch)) : Optional.empty();
        clock = FakeClock.isAvailable() ? Optional.of(FakeClock.in(scratch)) : Optional.empty();
    }

    int number() {
        return number;
    }

    /** Returns the member's id. */
    String id() {
        return member.id();
    }

    /** Assigns a new id, so that the next start is a different member. */
    void rename() {
        renamed++;
        member = new Member(
                "node" + (number + 1) + "-" + renamed, member.embedded(), member.startMode(), member.release());
    }

    /** Makes this slot run the jar with the id and start mode of the other slot's member. */
    void copyIdentityOf(NodeSlot other) {
        member = new Member(other.id(), false, other.startMode(), Optional.empty());
    }

    StartMode startMode() {
        return member.startMode();
    }

    /** Changes the start mode on the command line. */
    void startMode(StartMode startMode) {
        member = new Member(member.id(), member.embedded(), startMode, member.release());
    }

    /** Sets the earlier release that the next start runs; empty for this build. */
    void release(Optional<Path> jar) {
        member = new Member(member.id(), member.embedded(), member.startMode(), jar);
    }

    boolean runsEarlierRelease() {
        return member.release().isPresent();
    }

    /** Moves each member, with its directory, to the next slot in the list. All must be stopped. */
    static void rotate(List<NodeSlot> slots) throws IOException {
        List<Member> moving = slots.stream().map(slot -> slot.member).toList();
        for (NodeSlot slot : slots) {
            moveDirectory(slot.directory(), slot.stagingDirectory());
        }
        for (int i = 0; i < slots.size(); i++) {
            NodeSlot to = slots.get((i + 1) % slots.size());
            to.member = moving.get(i);
            moveDirectory(slots.get(i).stagingDirectory(), to.directory());
        }
    }

    private Path stagingDirectory() {
        return run.resolve("data").resolve("from-place" + (number + 1));
    }

    private static void moveDirectory(Path from, Path to) throws IOException {
        if (Files.exists(from)) {
            Files.move(from, to);
        }
    }

    Path directory() {
        return run.resolve("data").resolve("place" + (number + 1));
    }

    NodeSpec spec() {
        return NodeSpec.in(lab, number, id(), directory().toString());
    }

    String raftAddress() {
        return lab.raftAddress(number);
    }

    String httpAddress() {
        return lab.httpAddress(number);
    }

    /** Starts the member with its usual command line and its current start mode. */
    void start() {
        starts++;
        String flags = spec().flags();
        if (secrets.isPresent()) {
            flags = flags.replace(" -insecure", "") + secrets.get().flags(id(), lab);
        }
        Launch launch = Launch.in(lab, number).with(environment());
        if (isEmbedded()) {
            launch = launch.running(EmbeddedMember.class);
            long first = 1_000_000_000_000L * (number + 1) + 1_000_000_000L * starts;
            flags += " %s -history=%s -stop=%s -first=%d -rate=%d"
                    .formatted(
                            startMode().embeddedFlag(),
                            run.resolve("history").resolve("place%d-%d".formatted(number + 1, starts)),
                            run.resolve("stop"),
                            first,
                            rate);
        } else {
            launch = member.release().map(launch::running).orElse(launch);
            flags += " " + startMode().flag();
        }
        process = NodeProcess.start(run, flags, launch);
    }

    private Map<String, String> environment() {
        Map<String, String> environment = new HashMap<>();
        disk.ifPresent(d -> environment.putAll(d.environment()));
        clock.ifPresent(c -> c.environment()
                .forEach((name, value) -> environment.merge(name, value, (one, other) -> one + ":" + other)));
        return environment;
    }

    boolean isEmbedded() {
        return member.embedded() && !runsEarlierRelease();
    }

    boolean isRunning() {
        NodeProcess running = process;
        return running != null && running.isAlive();
    }

    NodeProcess process() {
        NodeProcess running = process;
        if (running == null) {
            throw new IllegalStateException("nothing is running in slot " + (number + 1));
        }
        return running;
    }

    void kill() throws IOException, InterruptedException {
        process().kill();
        onExit();
    }

    /** Sends SIGTERM and returns the exit code. Fails if the process does not exit in time. */
    int terminate(Duration timeout) throws IOException, InterruptedException {
        NodeProcess running = process();
        int code = running.terminate(timeout);
        onExit();
        return code;
    }

    private void onExit() throws IOException {
        NodeProcess ended = process();
        log.attach("nodes.log", ended.toString());
        process = null;
        processesEnded++;
    }

    int processesEnded() {
        return processesEnded;
    }

    /** Kills the process, if any, and saves its output. */
    void close() throws IOException, InterruptedException {
        if (process != null) {
            kill();
        }
    }

    void wipe() throws IOException {
        TestFiles.delete(directory());
    }

    /** Returns the response to GET /stats, or a missing node if there is none. */
    JsonNode stats() {
        try {
            Response response = request("GET", "/stats", TIMEOUT_MILLIS);
            return response.status() == 200 ? JSON.readTree(response.body()) : MissingNode.getInstance();
        } catch (IOException unavailable) {
            return MissingNode.getInstance();
        }
    }

    boolean isReady() {
        return isRunning() && readiness().status() == 200;
    }

    /** Returns the response to GET /readyz. */
    Response readiness() {
        try {
            return request("GET", "/readyz", TIMEOUT_MILLIS);
        } catch (IOException unavailable) {
            return new Response(0, unavailable.toString());
        }
    }

    /** Whether the member reports its removal and may be stopped: the jar in its log, an embedded member in /readyz. */
    boolean reportsRemoved() {
        return isEmbedded()
                ? readiness().body().contains(" removed from cluster")
                        && !readiness().body().contains("being removed")
                : process().out().stream().anyMatch(line -> line.contains(id() + " was removed from cluster"));
    }

    HttpConnection connect() {
        return new HttpConnection(lab.localHttpAddress(number));
    }

    Response request(String method, String path, int timeoutMillis) throws IOException {
        return request(method, path, "", timeoutMillis);
    }

    Response request(String method, String path, String body, int timeoutMillis) throws IOException {
        try (HttpConnection connection = connect()) {
            return connection.exchange(method, path, body, timeoutMillis);
        }
    }

    @Override
    public String toString() {
        return id() + (isEmbedded() ? " (embedded)" : runsEarlierRelease() ? " (not upgraded)" : "");
    }
}
