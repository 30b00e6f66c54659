package io.raftqueue.server.chaos;

import io.raftqueue.server.Launch;
import io.raftqueue.server.NodeProcess;
import io.raftqueue.server.chaos.Cluster.NotRecoveredException;
import io.raftqueue.server.chaos.FaultKind.Need;
import io.raftqueue.server.faults.FakeClock;
import io.raftqueue.server.faults.FaultyDisk;
import io.raftqueue.server.faults.NetworkLab;
import io.raftqueue.simulation.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** One run, from empty directories to the report: injects faults one after another while clients use every node. */
final class ChaosRun {
    private static final int HTTP_SENDS_PER_SECOND = 215;
    private static final int JAVA_SENDS_PER_SECOND = 25;
    private static final Duration RECOVERY = Duration.ofSeconds(120);
    /**
     * The maximum time without an acknowledgement during a rolling restart, enough for an election on a busy machine.
     */
    private static final long LONGEST_GAP_MILLIS = 15_000;

    /**
     * The settings of a run.
     *
     * @param minutes the minimum duration; a run continues for up to three times as long until it has enough coverage
     *     to be valid
     * @param kinds the kinds of faults that may be injected
     * @param tls whether members and clients use TLS, and clients a token
     */
    record Settings(double minutes, long seed, int nodes, Set<FaultKind> kinds, boolean tls) {
        /** Whether this is a short run, in which faults are held only briefly. */
        boolean brief() {
            return minutes < 10;
        }

        int floorPerKind() {
            return (int) Math.floor(5 * Math.min(60, minutes) / 60);
        }

        /** Sleeps for a random time of up to the given number of seconds. */
        void hold(Random random, int atMostSeconds) throws InterruptedException {
            int most = brief() ? Math.min(atMostSeconds, 3) : atMostSeconds;
            TimeUnit.MILLISECONDS.sleep(300 + random.nextInt(1_000 * most - 300));
        }
    }

    private final Settings settings;
    private final Path directory;
    private final ChaosLog log;
    private final List<String> verdicts = new ArrayList<>();
    private final List<String> skipped = new ArrayList<>();
    private final Map<FaultKind, Integer> faults = new EnumMap<>(FaultKind.class);
    private Optional<Ending> ending = Optional.empty();
    private Optional<Secrets> secrets = Optional.empty();

    ChaosRun(Settings settings, Path directory) {
        this.settings = settings;
        this.directory = directory;
        this.log = new ChaosLog(directory.resolve("chaos.log"));
    }

    Report run() throws IOException, InterruptedException {
        for (String part : List.of("history", "scratch")) {
            Files.createDirectories(directory.resolve(part));
        }
        Random random = new Random(settings.seed());
        if (settings.tls()) {
            secrets = Optional.of(Secrets.create(directory.resolve("certs")));
        }
        long began = System.nanoTime();
        int leaderChanges;
        int processesEnded;
        Operator operator;
        try (var lab = NetworkLab.open(settings.nodes() + 1);
                var cluster =
                        new Cluster(directory, lab, settings.nodes(), secrets, JAVA_SENDS_PER_SECOND, random, log)) {
            log.say(settings + ", " + lab.describe());
            List<FaultKind> kinds = possible(lab);
            operator = new Operator(directory, cluster, lab, random, log, settings);
            cluster.begin(RECOVERY);
            try (var watch = new Watch(cluster);
                    NodeProcess clients = startHttpClients(lab)) {
                try {
                    trouble(
                            cluster,
                            new Faults(cluster, operator, lab, random, log, settings),
                            kinds,
                            random,
                            watch,
                            clients);
                    log.say("healed; waiting for the cluster to settle");
                    cluster.awaitSettled(RECOVERY);
                    stopClients();
                    watch.close();
                    var end = new Ending(directory, cluster, lab, log, settings);
                    ending = Optional.of(end);
                    end.run(clients);
                } catch (NotRecoveredException e) {
                    log.say("NOT RECOVERED: " + e.getMessage());
                    verdicts.add(e.getMessage());
                    stopClients();
                }
                leaderChanges = watch.leaderChanges();
                processesEnded = cluster.processesEnded();
                verdicts.addAll(watch.verdicts());
                log.keep("nodes.log", clients.toString());
            }
        } finally {
            secrets.ifPresent(Secrets::forget);
        }
        return report(operator, leaderChanges, processesEnded, Duration.ofNanos(System.nanoTime() - began));
    }

    private List<FaultKind> possible(NetworkLab lab) throws IOException {
        List<FaultKind> kinds = new ArrayList<>(settings.kinds());
        leaveOut(kinds, Need.NETWORK, lab.canCut(), lab.describe());
        leaveOut(kinds, Need.DISK, FaultyDisk.isAvailable(), "no C compiler for the fsync shim");
        leaveOut(kinds, Need.CLOCK, FakeClock.isAvailable(), "no C compiler for the clock shim");
        skipped.forEach(log::say);
        kinds.forEach(kind -> faults.put(kind, 0));
        return kinds;
    }

    private void leaveOut(List<FaultKind> kinds, Need need, boolean possible, String why) {
        if (kinds.stream().anyMatch(kind -> kind.need() == need) && !Prerequisites.optional(possible, why)) {
            kinds.removeIf(kind -> {
                if (kind.need() == need) {
                    skipped.add("SKIPPED: " + kind + " (" + why + ")");
                }
                return kind.need() == need;
            });
        }
    }

    private NodeProcess startHttpClients(NetworkLab lab) {
        String nodes = String.join(
                ",", IntStream.range(0, lab.nodes()).mapToObj(lab::httpAddress).toList());
        Launch inTheHub = new Launch(lab.hubPrefix(), Map.of(), List.of(), List.of(), Optional.empty());
        return NodeProcess.start(
                directory,
                "-history=%s -stop=%s -first=0 -rate=%d -nodes=%s"
                        .formatted(
                                directory.resolve("history").resolve("http"),
                                directory.resolve("stop"),
                                HTTP_SENDS_PER_SECOND,
                                nodes),
                inTheHub.withJvmFlags(secrets.map(Secrets::jvmFlags).orElse(List.of()))
                        .running(HttpClients.class));
    }

    private void trouble(
            Cluster cluster, Faults strikes, List<FaultKind> kinds, Random random, Watch watch, NodeProcess clients)
            throws IOException, InterruptedException {
        var accidents = new Deck(kinds.stream().filter(kind -> !kind.isStep()).toList(), random);
        var steps = new Deck(kinds.stream().filter(FaultKind::isStep).toList(), random);
        boolean step = false;
        long began = System.nanoTime();
        long least = (long) (settings.minutes() * TimeUnit.MINUTES.toNanos(1));
        while (System.nanoTime() - began < least || !seenEnough(watch) && System.nanoTime() - began < 3 * least) {
            strikes.undo(false);
            step = accidents.isNone() || !step && !steps.isNone();
            FaultKind kind = strikes.possible((step ? steps : accidents).next());
            // Operator steps wait for a settled cluster, because putting a second directory at risk could lose the
            // majority. One in four failures is injected while the cluster is still recovering from the previous one.
            if (step || random.nextInt(4) > 0) {
                cluster.awaitSettled(RECOVERY);
            }
            TimeUnit.MILLISECONDS.sleep(random.nextInt(settings.brief() ? 500 : 8_000));
            log.say(kind + " (leader " + cluster.leaderNow().map(Place::id).orElse("none") + ", " + lastLine(clients)
                    + ")");
            strikes.strike(kind);
            faults.merge(kind, 1, Integer::sum);
            for (Place place : cluster.members()) {
                if (!place.isRunning()) {
                    throw new NotRecoveredException(place + " exited unexpectedly: " + place.process());
                }
            }
            if (!clients.isAlive()) {
                throw new NotRecoveredException("the HTTP clients exited: " + clients);
            }
        }
        strikes.undo(true);
    }

    private boolean seenEnough(Watch watch) {
        return watch.leaderChanges() >= Report.LEAST_LEADER_CHANGES
                && faults.entrySet().stream()
                        .allMatch(e -> e.getValue()
                                >= Math.max(settings.floorPerKind(), e.getKey().isStep() ? 1 : 0));
    }

    private static String lastLine(NodeProcess clients) {
        List<String> lines = clients.out();
        return lines.isEmpty() ? "no calls yet" : lines.get(lines.size() - 1);
    }

    private void stopClients() throws IOException {
        if (!Files.exists(directory.resolve("stop"))) {
            Files.createFile(directory.resolve("stop"));
        }
    }

    private Report report(Operator operator, int leaderChanges, int processesEnded, Duration took) throws IOException {
        List<Path> files;
        try (Stream<Path> found = Files.list(directory.resolve("history"))) {
            files = found.sorted().toList();
        }
        History history = History.of(files);
        verdicts.addAll(history.verdicts(ending.map(Ending::drained).orElse(false)));
        long gap = operator.rollingRestarts().stream()
                .mapToLong(restarts -> history.longestGapMillis(restarts.from(), restarts.to()))
                .max()
                .orElse(0);
        if (gap > LONGEST_GAP_MILLIS) {
            verdicts.add("a rolling restart stopped the cluster: nothing was acknowledged for " + gap + " ms");
        }
        var report = new Report(
                settings,
                took,
                faults,
                skipped,
                leaderChanges,
                processesEnded,
                operator.longestUntilReady(),
                gap,
                history,
                verdicts);
        log.say(System.lineSeparator() + report);
        return report;
    }

    Path directory() {
        return directory;
    }

    ChaosLog log() {
        return log;
    }
}
