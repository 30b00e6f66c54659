package io.raftqueue.system.chaos;

import io.raftqueue.simulation.Prerequisites;
import io.raftqueue.simulation.TestFiles;
import io.raftqueue.system.chaos.Cluster.NotRecoveredException;
import io.raftqueue.system.chaos.FaultKind.Requirement;
import io.raftqueue.system.faults.FakeClock;
import io.raftqueue.system.faults.FaultyDisk;
import io.raftqueue.system.faults.NetworkLab;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.Secrets;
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
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** One run, from empty directories to the report: injects faults one after another while clients use every node. */
final class ChaosRun {
    private static final int HTTP_SENDS_PER_SECOND = 215;
    private static final int JAVA_SENDS_PER_SECOND = 25;
    private static final Duration RECOVERY = Duration.ofMinutes(2);
    /**
     * The maximum time without an acknowledgement during a rolling restart, enough for an election on a busy machine.
     */
    private static final long MAX_GAP_MILLIS = 15_000;

    /**
     * The settings of a run.
     *
     * @param minutes the minimum duration; a run continues for up to three times as long until it has enough coverage
     *     to be valid
     * @param kinds the kinds of faults that may be injected
     * @param tls whether members and clients use TLS, and clients a token
     * @param release the jar of an earlier release, on which the members start. They are upgraded one by one during
     *     the first two thirds of the run
     */
    record Settings(double minutes, long seed, int nodes, Set<FaultKind> kinds, boolean tls, Optional<Path> release) {
        /** Whether this is a short run, in which faults are held only briefly. */
        boolean brief() {
            return minutes < 10;
        }

        int minFaultsPerKind() {
            return (int) Math.floor(5 * Math.min(60, minutes) / 60);
        }

        /** Sleeps for a random time of up to the given number of seconds. */
        void hold(Random random, int atMostSeconds) throws InterruptedException {
            int maxSeconds = brief() ? Math.min(atMostSeconds, 3) : atMostSeconds;
            TimeUnit.MILLISECONDS.sleep(300 + random.nextInt(1_000 * maxSeconds - 300));
        }
    }

    private final Settings settings;
    private final Path directory;
    private final ChaosLog log;
    private final List<String> violations = new ArrayList<>();
    private final List<String> skipped = new ArrayList<>();
    private final Map<FaultKind, Integer> faults = new EnumMap<>(FaultKind.class);
    private Optional<FinalChecks> finalChecks = Optional.empty();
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
        long start = System.nanoTime();
        int leaderChanges;
        int processesEnded;
        Operator operator;
        try (var lab = NetworkLab.open(settings.nodes() + 1);
                var cluster =
                        new Cluster(directory, lab, settings.nodes(), secrets, JAVA_SENDS_PER_SECOND, random, log)) {
            log.info(settings + ", " + lab.describe());
            List<FaultKind> kinds = supportedKinds(lab);
            operator = new Operator(directory, cluster, lab, random, log, settings);
            cluster.members().forEach(slot -> slot.release(settings.release()));
            cluster.bootstrap(RECOVERY);
            try (var watch = new InvariantMonitor(cluster);
                    NodeProcess clients = startHttpClients(lab)) {
                try {
                    injectFaults(
                            cluster,
                            operator,
                            new FaultInjector(cluster, operator, lab, random, log, settings),
                            kinds,
                            random,
                            watch,
                            clients);
                    log.info("healed; waiting for the cluster to settle");
                    cluster.awaitSettled(RECOVERY);
                    stopClients();
                    watch.close();
                    var end = new FinalChecks(directory, cluster, lab, log, settings);
                    finalChecks = Optional.of(end);
                    end.run(clients);
                } catch (NotRecoveredException e) {
                    log.info("NOT RECOVERED: " + e.getMessage());
                    violations.add(e.getMessage());
                    stopClients();
                }
                leaderChanges = watch.leaderChanges();
                processesEnded = cluster.processesEnded();
                violations.addAll(watch.violations());
                log.attach("nodes.log", clients.toString());
            }
        } finally {
            secrets.ifPresent(Secrets::disable);
        }
        return report(operator, leaderChanges, processesEnded, Duration.ofNanos(System.nanoTime() - start));
    }

    private List<FaultKind> supportedKinds(NetworkLab lab) throws IOException {
        List<FaultKind> kinds = new ArrayList<>(settings.kinds());
        skipUnless(kinds, Requirement.NETWORK, lab.canCut(), lab.describe());
        skipUnless(kinds, Requirement.DISK, FaultyDisk.isAvailable(), "no C compiler for the fsync shim");
        skipUnless(kinds, Requirement.CLOCK, FakeClock.isAvailable(), "no C compiler for the clock shim");
        skipped.forEach(log::info);
        kinds.forEach(kind -> faults.put(kind, 0));
        return kinds;
    }

    private void skipUnless(List<FaultKind> kinds, Requirement requirement, boolean possible, String reason) {
        Predicate<FaultKind> needsIt = kind -> kind.requirement() == requirement;
        if (kinds.stream().anyMatch(needsIt) && !Prerequisites.optional(possible, reason)) {
            kinds.stream().filter(needsIt).forEach(kind -> skipped.add("SKIPPED: " + kind + " (" + reason + ")"));
            kinds.removeIf(needsIt);
        }
    }

    private NodeProcess startHttpClients(NetworkLab lab) {
        String nodes = String.join(
                ",", IntStream.range(0, lab.nodes()).mapToObj(lab::httpAddress).toList());
        Launch hubLaunch = Launch.plain().through(lab.hubPrefix().toArray(String[]::new));
        return NodeProcess.start(
                directory,
                "-history=%s -stop=%s -first=0 -rate=%d -nodes=%s"
                        .formatted(
                                directory.resolve("history").resolve("http"),
                                directory.resolve("stop"),
                                HTTP_SENDS_PER_SECOND,
                                nodes),
                hubLaunch
                        .withJvmFlags(secrets.map(Secrets::jvmFlags).orElse(List.of()))
                        .running(HttpClients.class));
    }

    private void injectFaults(
            Cluster cluster,
            Operator operator,
            FaultInjector injector,
            List<FaultKind> kinds,
            Random random,
            InvariantMonitor watch,
            NodeProcess clients)
            throws IOException, InterruptedException {
        var failures =
                new FaultDeck(kinds.stream().filter(kind -> !kind.isStep()).toList(), random);
        var steps = new FaultDeck(kinds.stream().filter(FaultKind::isStep).toList(), random);
        boolean step = false;
        long start = System.nanoTime();
        long minNanos = (long) (settings.minutes() * TimeUnit.MINUTES.toNanos(1));
        while (System.nanoTime() - start < minNanos
                || (!hasEnoughCoverage(watch) && System.nanoTime() - start < 3 * minNanos)) {
            injector.undo(false);
            double upgraded = 1.5 * (System.nanoTime() - start) / minNanos;
            operator.upgradeAllBut((int) Math.max(0, (settings.nodes() - 1) * (1 - upgraded) + 1));
            step = failures.isEmpty() || (!step && !steps.isEmpty());
            FaultKind kind = injector.resolve((step ? steps : failures).next());
            // Operator steps wait for a settled cluster, because putting a second directory at risk could lose the
            // majority. One in four failures is injected while the cluster is still recovering from the previous one.
            if (step || random.nextInt(4) > 0) {
                cluster.awaitSettled(RECOVERY);
            }
            TimeUnit.MILLISECONDS.sleep(random.nextInt(settings.brief() ? 500 : 8_000));
            log.info(kind + " (leader "
                    + cluster.currentLeader().map(NodeSlot::id).orElse("none") + ", " + lastLine(clients) + ")");
            injector.inject(kind);
            faults.merge(kind, 1, Integer::sum);
            for (NodeSlot slot : cluster.members()) {
                if (!slot.isRunning()) {
                    throw new NotRecoveredException(slot + " exited unexpectedly: " + slot.process());
                }
            }
            if (!clients.isAlive()) {
                throw new NotRecoveredException("the HTTP clients exited: " + clients);
            }
        }
        injector.undo(true);
        operator.upgradeAllBut(0);
    }

    private boolean hasEnoughCoverage(InvariantMonitor watch) {
        return watch.leaderChanges() >= Report.MIN_LEADER_CHANGES
                && faults.entrySet().stream()
                        .allMatch(e -> e.getValue()
                                >= Math.max(
                                        settings.minFaultsPerKind(), e.getKey().isStep() ? 1 : 0));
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
        History history = History.of(TestFiles.list(directory.resolve("history")));
        violations.addAll(
                history.violations(finalChecks.map(FinalChecks::drained).orElse(false)));
        long gap = operator.rollingRestarts().stream()
                .mapToLong(restarts -> history.longestGapMillis(restarts.from(), restarts.to()))
                .max()
                .orElse(0);
        if (gap > MAX_GAP_MILLIS) {
            violations.add("a rolling restart stopped the cluster: nothing was acknowledged for " + gap + " ms");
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
                violations);
        log.info(System.lineSeparator() + report);
        return report;
    }

    ChaosLog log() {
        return log;
    }
}
