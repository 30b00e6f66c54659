package io.raftqueue.spring.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.SmallJvm;
import io.raftqueue.spring.lifecycle.Journal.Kind;
import io.raftqueue.spring.lifecycle.Journal.Line;
import io.raftqueue.spring.lifecycle.Service.Failure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.springframework.util.FileSystemUtils;

/** Runs the three instances of the service. It knows of them only what they write to the journal. */
final class Platform implements AutoCloseable {
    /** Allows for a busy machine. */
    static final Duration TIMEOUT = Duration.ofMinutes(2);

    static final String FIRST_PROCESS = "node01.1";

    private final Path directory;
    private final Duration lease;
    private final Journal journal;
    private final Invariants invariants;
    private final List<Instance> instances =
            IntStream.rangeClosed(1, 3).mapToObj(n -> new Instance("node0" + n)).toList();
    private final List<Process> processes = new ArrayList<>();
    private int checkedLines;

    /** @param lease of the service's queues */
    Platform(Path directory, Duration lease, Invariants invariants) {
        this.directory = directory;
        this.lease = lease;
        this.invariants = invariants;
        this.journal = new Journal(directory.resolve(Service.JOURNAL));
    }

    /** A name with its address and its disk, and the process that last had them. */
    final class Instance {
        private final String id;
        private final int port = FreePorts.one();
        private int starts;
        private Version version = Version.BLUE;
        private Process process;

        private Instance(String id) {
            this.id = id;
        }

        Version version() {
            return version;
        }

        private String name() {
            return id + "." + starts;
        }

        private Path log() {
            return directory.resolve(name() + ".log");
        }

        void start(Version started) throws IOException {
            start(started, Failure.NONE);
        }

        private void start(Version started, Failure failure) throws IOException {
            version = started;
            starts++;
            String members = instances.stream()
                    .map(member -> member.id + "=localhost:" + member.port)
                    .collect(Collectors.joining(","));
            var arguments = new ArrayList<>(List.of(
                    "--process=" + name(),
                    "--run=" + directory,
                    "--failure=" + failure,
                    "--filter=" + version.filter(),
                    "--spring.main.banner-mode=off",
                    "--logging.level.io.raftqueue=info",
                    "--raftqueue.id=" + id,
                    "--raftqueue.members=" + members,
                    "--raftqueue.directory=" + directory.resolve(id),
                    "--raftqueue.timeout=1m",
                    "--raftqueue.drain=1500ms",
                    "--raftqueue.queues.billing.time-to-live=" + version.timeToLive));
            for (String queue : List.of("quick", "grouped", "billing", "exports")) {
                arguments.add("--raftqueue.queues." + queue + ".max-deliveries=2");
                arguments.add("--raftqueue.queues." + queue + ".lease=" + lease);
            }
            journal.write(name(), Kind.STARTED, "", version);
            process = SmallJvm.start(Service.class, log(), arguments.toArray(String[]::new));
            processes.add(process);
        }

        void failToStart(Version started, Failure failure) throws IOException, InterruptedException {
            start(started, failure);
            assertThat(awaitExit()).as("the exit status of %s", log()).isEqualTo(1);
        }

        void awaitReady() {
            awaitThat(log() + " is ready", () -> {
                assertThat(process.isAlive()).as("%s runs", log()).isTrue();
                return !latest(Kind.READY, "").equals("unknown");
            });
        }

        void signalStop() {
            journal.write(name(), Kind.STOPPING, "", "");
            process.destroy();
        }

        void awaitStopped() throws InterruptedException {
            assertThat(awaitExit()).as("the exit status of %s", log()).isEqualTo(143);
        }

        void stop() throws InterruptedException {
            signalStop();
            awaitStopped();
        }

        /** One step of a rolling update. */
        void restart(Version started) throws IOException, InterruptedException {
            stop();
            start(started);
            awaitReady();
        }

        void kill() throws InterruptedException {
            journal.write(name(), Kind.KILLED, "", "");
            process.destroyForcibly();
            awaitExit();
        }

        void loseDisk() throws IOException {
            FileSystemUtils.deleteRecursively(directory.resolve(id));
        }

        private int awaitExit() throws InterruptedException {
            assertThat(process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                    .as("%s exits", log())
                    .isTrue();
            journal.write(name(), Kind.EXITED, "", "");
            return process.exitValue();
        }

        private String latest(Kind kind, String subject) {
            List<Line> lines = journal.read();
            String name = name();
            for (int i = lines.size() - 1; i >= 0; i--) {
                Line line = lines.get(i);
                if (line.kind() == kind
                        && line.process().equals(name)
                        && line.subject().equals(subject)) {
                    return line.value();
                }
            }
            return "unknown";
        }

        private void awaitStatus(String aspect, String value) {
            awaitThat(
                    log() + " reports " + aspect + " " + value,
                    () -> latest(Kind.STATUS, aspect).equals(value));
        }
    }

    List<Instance> instances() {
        return instances;
    }

    void announce(Object event) {
        journal.write("platform", Kind.EVENT, event.toString(), "");
    }

    void startAll(Version version) throws IOException {
        for (Instance instance : instances) {
            instance.start(version);
        }
        instances.forEach(Instance::awaitReady);
    }

    /** Waits until each running instance has, on average, sent as much as it does in this time on an idle machine. */
    void awaitTraffic(Duration duration) {
        long running = instances.stream()
                .filter(instance -> instance.process.isAlive())
                .count();
        long goal = invariants.confirmedQuickJobs() + running * duration.dividedBy(Traffic.INTERVAL);
        awaitThat("the traffic goes on", () -> invariants.confirmedQuickJobs() >= goal);
    }

    /** Waits until the cluster has the settings of a version, as it must once only that version runs. */
    void awaitSettings(Version version) {
        instances.stream()
                .filter(instance -> instance.process.isAlive())
                .forEach(instance -> instance.awaitStatus(StatusReporter.TIME_TO_LIVE, version.timeToLive));
    }

    void awaitFullRedundancy() {
        instances.forEach(instance -> instance.awaitStatus(StatusReporter.VOTERS, "3"));
    }

    /** Ends the traffic, and waits until all work is done. */
    void finish() throws IOException {
        announce("FINISH");
        Files.createFile(directory.resolve(Service.FINISH));
        instances.forEach(instance -> instance.awaitStatus("traffic", "ended"));
        await().atMost(TIMEOUT).untilAsserted(() -> {
            check();
            assertThat(invariants.outstanding())
                    .as("messages that are neither done nor dead")
                    .isEmpty();
        });
        instances.forEach(instance -> instance.awaitStatus(StatusReporter.BACKLOG, "[]"));
    }

    private void awaitThat(String description, BooleanSupplier condition) {
        await(description)
                .atMost(TIMEOUT)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(50))
                .until(() -> {
                    check();
                    return condition.getAsBoolean();
                });
    }

    private void check() {
        List<Line> lines = journal.read();
        while (checkedLines < lines.size()) {
            invariants.accept(lines.get(checkedLines++));
        }
    }

    @Override
    public void close() {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
    }
}
