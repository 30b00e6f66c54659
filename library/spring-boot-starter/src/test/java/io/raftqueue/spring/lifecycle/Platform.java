package io.raftqueue.spring.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.spring.lifecycle.Journal.Kind;
import io.raftqueue.spring.lifecycle.Journal.Line;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Runs the instances of the service. It knows of them only what they write to the journal. */
final class Platform implements AutoCloseable {
    /** Allows for a busy machine, and for the minute after which a silent member is replaced. */
    static final Duration TIMEOUT = Duration.ofMinutes(3);

    static final String FIRST_PROCESS = "node01.1";

    /** The number of voters, and of the instances between two events. */
    static final int SIZE = 3;

    /** For runs without faults. It is longer than any wait of the test, so no job may depend on its expiry. */
    private static final Duration LONG_LEASE = Duration.ofMinutes(5);

    /** For runs with faults, after which leases must expire. */
    private static final Duration SHORT_LEASE = Duration.ofSeconds(20);

    /** The number of the instance that bootstraps a cluster without a list of members. The others count from 1. */
    private static final int BOOTSTRAP_NUMBER = 0;

    private static final String SERVICE_NAME = "service.test";

    private final Path directory;
    private final Layout layout;
    private final List<Event> events;
    private final Journal journal;
    private final Invariants invariants;

    /** Every instance so far, by its number. */
    private final Map<Integer, Instance> known = new HashMap<>();

    private final Map<Integer, Integer> ports = new HashMap<>();

    /** The instances that the platform wants to run, from the oldest to the newest. */
    private final List<Instance> instances = new ArrayList<>();

    private final List<Process> processes = new ArrayList<>();
    private int lastNumber;
    private int checkedLines;

    /** @param events those that will happen; they determine the leases, the file systems and the backlog */
    Platform(Path directory, Layout layout, List<Event> events, Invariants invariants) {
        this.directory = directory;
        this.layout = layout;
        this.events = events;
        this.invariants = invariants;
        this.journal = new Journal(directory.resolve(Service.JOURNAL));
    }

    Layout layout() {
        return layout;
    }

    List<Instance> instances() {
        return List.copyOf(instances);
    }

    void announce(Object event) {
        journal.write("platform", Kind.EVENT, event.toString(), "");
    }

    /** The first deployment. Without a list of members, an instance that runs only once bootstraps the cluster. */
    void install(Version version) throws IOException, InterruptedException {
        List<Instance> bootstrapping = layout == Layout.NEW_NAMES ? List.of(instance(BOOTSTRAP_NUMBER)) : List.of();
        for (Instance instance : bootstrapping) {
            instances.add(instance);
            instance.start(version);
            instance.awaitReady();
        }
        Instance first = add(SIZE, version).get(0);
        remove(bootstrapping);
        if (events.contains(Event.DAMAGED_FILE)) {
            first.awaitStatus("archive", "filled");
        }
    }

    /** Starts this many more instances at once, and waits until they are ready. */
    List<Instance> add(int count, Version version) throws IOException {
        List<Instance> added = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            Instance instance = instance(layout == Layout.NEW_NAMES ? ++lastNumber : instances.size() + 1);
            instances.add(instance);
            added.add(instance);
            instance.start(version);
        }
        added.forEach(Instance::awaitReady);
        return added;
    }

    /** Stops these instances at once, and gives them up. Only a StatefulSet keeps their disks. */
    void remove(List<Instance> removed) throws IOException, InterruptedException {
        removed.forEach(Instance::signalStop);
        instances.removeAll(removed);
        publishAddresses();
        for (Instance instance : removed) {
            instance.awaitStopped();
            if (layout == Layout.NEW_NAMES) {
                instance.disk.erase();
            }
        }
    }

    /** Gives up an instance whose machine is gone. */
    void abandon(Instance lost) throws IOException {
        instances.remove(lost);
        publishAddresses();
    }

    private Instance instance(int number) {
        return known.computeIfAbsent(number, unused -> {
            String id = id(number);
            var disk = new Disk(directory.resolve(id), events.contains(Event.FULL_DISK));
            return new Instance(this, journal, number, id, host(number), disk);
        });
    }

    private static String id(int number) {
        return "node%02d".formatted(number);
    }

    /** The instances behind one DNS name share a port, so they need addresses of their own. */
    private String host(int number) {
        return layout == Layout.NEW_NAMES ? "127.0.0." + (2 + number) : "localhost";
    }

    private int port(int number) {
        return ports.computeIfAbsent(layout == Layout.NEW_NAMES ? 0 : number, unused -> FreePorts.one());
    }

    private String address(int number) {
        return host(number) + ":" + port(number);
    }

    /** Lists every instance under the name of the service, ready or not, in the file that replaces DNS. */
    private void publishAddresses() throws IOException {
        List<String> lines = new ArrayList<>(List.of("127.0.0.1 localhost"));
        if (layout == Layout.NEW_NAMES) {
            instances.forEach(instance -> lines.add(instance.host + " " + SERVICE_NAME));
        }
        Path draft = Files.write(directory.resolve("hosts.tmp"), lines);
        Files.move(draft, directory.resolve("hosts"), StandardCopyOption.ATOMIC_MOVE);
    }

    /** Starts the next process of an instance. */
    Process launch(Instance instance, List<String> extra) throws IOException {
        publishAddresses();
        Version version = instance.version();
        var arguments = new ArrayList<>(List.of(
                "--process=" + instance.name(),
                "--run=" + directory,
                "--archive=" + events.contains(Event.DAMAGED_FILE),
                "--filter=" + version.filter(),
                "--spring.main.banner-mode=off",
                "--logging.level.io.raftqueue=info",
                "--raftqueue.id=" + instance.id,
                "--raftqueue.directory=" + instance.disk.directory(),
                "--raftqueue.timeout=1m",
                "--raftqueue.drain=1500ms",
                "--raftqueue.queues.billing.time-to-live=" + version.timeToLive));
        arguments.addAll(extra);
        arguments.addAll(membership(instance));
        Duration lease = events.stream().anyMatch(Event::isFault) ? SHORT_LEASE : LONG_LEASE;
        for (String queue : List.of("quick", "grouped", "billing", "exports")) {
            arguments.add("--raftqueue.queues." + queue + ".max-deliveries=2");
            arguments.add("--raftqueue.queues." + queue + ".lease=" + lease);
        }
        Process process = ChildJvm.startSmall(
                List.of("-Djdk.net.hosts.file=" + directory.resolve("hosts")),
                Service.class,
                directory.resolve(instance.name() + ".log"),
                arguments);
        processes.add(process);
        return process;
    }

    private List<String> membership(Instance instance) {
        String members = "--raftqueue.members="
                + IntStream.rangeClosed(1, SIZE)
                        .mapToObj(number -> id(number) + "=" + address(number))
                        .collect(Collectors.joining(","));
        String voters = "--raftqueue.voters=" + SIZE;
        String address = "--raftqueue.raft-address=" + address(instance.number);
        return switch (layout) {
            case FIXED -> List.of(members);
            case STATEFUL_SET -> List.of(members, voters, address);
            case NEW_NAMES ->
                instance.number == BOOTSTRAP_NUMBER
                        ? List.of(voters, address, "--raftqueue.bootstrap=true")
                        : List.of(voters, address, "--raftqueue.join=" + SERVICE_NAME + ":" + port(0));
        };
    }

    private List<Instance> running() {
        return instances.stream().filter(Instance::isRunning).toList();
    }

    /** Waits until each running instance has, on average, sent as much as it does in this time on an idle machine. */
    void awaitTraffic(Duration duration) {
        long goal = invariants.confirmedQuickJobs() + running().size() * duration.dividedBy(Traffic.INTERVAL);
        awaitThat("the traffic goes on", () -> invariants.confirmedQuickJobs() >= goal);
    }

    /** Waits until the cluster has the settings of a version, as it must once only that version runs. */
    void awaitSettings(Version version) {
        running().forEach(instance -> instance.awaitStatus(StatusReporter.TIME_TO_LIVE, version.timeToLive));
    }

    /** Waits until every running instance sees all votes among the running instances, and returns those that vote. */
    List<Instance> awaitVoters() {
        List<Instance> running = running();
        Instance witness = running.get(0);
        awaitThat(
                "all of " + running.stream().map(Instance::name).toList() + " see the same " + SIZE
                        + " voters among them",
                () -> votersAmong(running, witness).size() == SIZE
                        && running.stream()
                                .allMatch(instance -> instance.status(StatusReporter.VOTERS)
                                        .equals(witness.status(StatusReporter.VOTERS))));
        return votersAmong(running, witness);
    }

    private static List<Instance> votersAmong(List<Instance> candidates, Instance witness) {
        String voters = witness.status(StatusReporter.VOTERS);
        return candidates.stream()
                .filter(instance -> voters.contains(instance.id))
                .toList();
    }

    /** Waits until the members are exactly the platform's instances, and all of those that should vote do. */
    void awaitFullRedundancy() {
        String ids = instances.stream()
                .map(instance -> instance.id)
                .sorted()
                .toList()
                .toString();
        instances.forEach(instance -> instance.awaitStatus(StatusReporter.MEMBERS, ids));
        awaitVoters();
    }

    void recordReplacement(Duration duration) {
        invariants.onVoterReplaced(duration);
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

    void awaitThat(String description, Callable<Boolean> condition) {
        await(description)
                .atMost(TIMEOUT)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(50))
                .until(() -> {
                    check();
                    return condition.call();
                });
    }

    private void check() {
        List<Line> lines = journal.read();
        while (checkedLines < lines.size()) {
            invariants.accept(lines.get(checkedLines++));
        }
    }

    @Override
    public void close() throws IOException {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
        for (Instance instance : known.values()) {
            instance.disk.close();
        }
    }
}
