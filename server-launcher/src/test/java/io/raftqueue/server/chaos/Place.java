package io.raftqueue.server.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.raftqueue.server.Launch;
import io.raftqueue.server.NodeProcess;
import io.raftqueue.server.chaos.HttpConnection.Answer;
import io.raftqueue.server.faults.FakeClock;
import io.raftqueue.server.faults.FaultyDisk;
import io.raftqueue.server.faults.NetworkLab;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A slot for one node. Its addresses, disk and clock stay fixed while processes start and stop. Its member may move to
 * another slot or be replaced. Some members run the jar, and others a program that embeds the library.
 */
final class Place {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int PATIENCE_MILLIS = 3_000;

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
     */
    private record Member(String id, boolean embedded, Begin begin) {}

    /**
     * @param rate the sends per second of the embedded clients, if this member has any
     */
    Place(Path run, NetworkLab lab, int number, boolean embedded, Optional<Secrets> secrets, int rate, ChaosLog log)
            throws IOException {
        this.run = run;
        this.lab = lab;
        this.number = number;
        this.member = new Member("node" + (number + 1), embedded, Begin.WAITING);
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
        member = new Member("node" + (number + 1) + "-" + renamed, member.embedded(), member.begin());
    }

    /** Makes this slot run the jar with the id and start mode of the other slot's member. */
    void nameAs(Place other) {
        member = new Member(other.id(), false, other.begin());
    }

    Begin begin() {
        return member.begin();
    }

    /** Changes the start mode on the command line. */
    void begin(Begin begin) {
        member = new Member(member.id(), member.embedded(), begin);
    }

    /** Moves each member, with its directory, to the next slot in the list. All must be stopped. */
    static void rotate(List<Place> places) throws IOException {
        List<Member> moving = places.stream().map(place -> place.member).toList();
        for (Place place : places) {
            moveDirectory(place.directory(), place.onTheWay());
        }
        for (int i = 0; i < places.size(); i++) {
            Place to = places.get((i + 1) % places.size());
            to.member = moving.get(i);
            moveDirectory(places.get(i).onTheWay(), to.directory());
        }
    }

    private Path onTheWay() {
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

    String raftAddress() {
        return lab.raftAddress(number);
    }

    String httpAddress() {
        return lab.httpAddress(number);
    }

    /** Starts the member with its usual command line and its current start mode. */
    void start() {
        starts++;
        String flags = "-id=" + id() + " " + lab.flags(number) + " -dir=" + directory();
        if (secrets.isPresent()) {
            flags = flags.replace(" -insecure", "") + secrets.get().flags(id(), lab);
        }
        Launch launch = Launch.in(lab, number).with(environment());
        if (member.embedded()) {
            launch = launch.running(EmbeddedMember.class);
            long first = 1_000_000_000_000L * (number + 1) + 1_000_000_000L * starts;
            flags += " %s -history=%s -stop=%s -first=%d -rate=%d"
                    .formatted(
                            begin().ofProgram(),
                            run.resolve("history").resolve("place%d-%d".formatted(number + 1, starts)),
                            run.resolve("stop"),
                            first,
                            rate);
        } else {
            flags += " " + begin().flag();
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
        return member.embedded();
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
        ended();
    }

    /** Sends SIGTERM and returns the exit code. Fails if the process does not exit in time. */
    int terminate(Duration patience) throws IOException, InterruptedException {
        NodeProcess running = process();
        int code = running.terminate(patience);
        ended();
        return code;
    }

    private void ended() throws IOException {
        NodeProcess ended = process();
        log.keep("nodes.log", ended.toString());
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
        delete(directory());
    }

    static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }

    static void delete(Path directory) throws IOException {
        if (!Files.exists(directory)) {
            return;
        }
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    /** Returns the response to GET /stats, or a missing node if there is none. */
    JsonNode stats() {
        try {
            Answer answer = ask("GET", "/stats", PATIENCE_MILLIS);
            return answer.status() == 200 ? JSON.readTree(answer.body()) : MissingNode.getInstance();
        } catch (IOException notNow) {
            return MissingNode.getInstance();
        }
    }

    boolean isReady() {
        return isRunning() && readiness().status() == 200;
    }

    /** Returns the response to GET /readyz. */
    Answer readiness() {
        try {
            return ask("GET", "/readyz", PATIENCE_MILLIS);
        } catch (IOException notNow) {
            return new Answer(0, notNow.toString());
        }
    }

    /** Whether the member reports its removal and may be stopped: the jar in its log, an embedded member in /readyz. */
    boolean saysRemoved() {
        return member.embedded()
                ? readiness().body().contains(" removed from cluster")
                        && !readiness().body().contains("being removed")
                : process().out().stream().anyMatch(line -> line.contains(id() + " was removed from cluster"));
    }

    HttpConnection connect() {
        return new HttpConnection(lab.door(number));
    }

    Answer ask(String method, String path, int patienceMillis) throws IOException {
        return ask(method, path, "", patienceMillis);
    }

    Answer ask(String method, String path, String body, int patienceMillis) throws IOException {
        try (HttpConnection connection = connect()) {
            return connection.exchange(method, path, body, patienceMillis);
        }
    }

    @Override
    public String toString() {
        return id() + (member.embedded() ? " (embedded)" : "");
    }
}
