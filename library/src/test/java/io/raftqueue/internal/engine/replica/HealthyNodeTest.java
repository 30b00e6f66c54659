package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.engine.replica.OrdinaryQueue.Incident;
import io.raftqueue.internal.engine.replica.OrdinaryQueue.Option;
import io.raftqueue.internal.engine.replica.OrdinaryQueue.Producer;
import io.raftqueue.internal.engine.replica.OrdinaryQueue.Worker;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.health.HealthIssue;
import io.raftqueue.internal.model.health.HealthMonitor;
import io.raftqueue.internal.model.health.ProblemTracker;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A healthy node raises no alarm. Three simulated members serve ordinary applications through pauses and rolling restarts, and
 * each has the real health model. Whatever that lists or announces must have a cause in the test's own record, and must last as
 * long as the cause. A few real incidents show that it is not merely silent.
 *
 * <p>{@code -Dhealth.seed=7 -Dhealth.seeds=100} runs other seeds.
 */
@Tag("deterministic")
class HealthyNodeTest {
    private static final long FIRST_SEED = Long.getLong("health.seed", 1);
    private static final int SEEDS = Integer.getInteger("health.seeds", 1);
    private static final int SECONDS = 1_000;
    private static final int STEP_MILLIS = 200;

    /**
     * The deadlines for a kind of problem, in seconds.
     *
     * @param earliest how long its cause must have lasted before it may be announced
     * @param latest by when it must be announced
     * @param lingers how long it may outlast its cause
     */
    private record Deadlines(int earliest, int latest, int lingers) {}

    /** Any other kind is a false alarm. */
    private static final Map<String, Deadlines> KINDS = Map.of(
            "handler-hangs", new Deadlines(0, 250, 6),
            "nobody-takes", new Deadlines(55, 110, 6),
            "dead-letters", new Deadlines(55, 170, 6),
            "paused", new Deadlines(0, 4, 6),
            "deliveries-fail", new Deadlines(0, 70, 70),
            "member-away", new Deadlines(3, 12, 6),
            "no-leader", new Deadlines(2, 12, 6));

    /** What a member may list for a moment around an election or its own pause, but may announce only with a cause. */
    private static final Set<String> MOMENTARY = Set.of("no-leader", "not-ready", "member-away", "disk-hangs");

    private static final int MOMENT_SECONDS = 6;

    @Test
    void whateverIsReportedIsTrueAndEndsWithItsCause() {
        Set<String> ended = new TreeSet<>();
        try (var quiet = new SuppressedLogging()) {
            for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
                try (var run = new Run(seed, ended)) {
                    run.run();
                } catch (AssertionError | RuntimeException e) {
                    throw new AssertionError("-Dhealth.seed=" + seed + ": " + e.getMessage(), e);
                }
            }
        }
        assertThat(ended)
                .as("the kinds that began and ended with -Dhealth.seed=%d", FIRST_SEED)
                .contains("handler-hangs", "nobody-takes", "dead-letters", "paused", "deliveries-fail", "member-away");
    }

    private static String kind(String id) {
        return id.split(" ", -1)[0];
    }

    private static final class Run implements AutoCloseable {
        private final ManualClock clock = new ManualClock();
        private final Random random;
        private final SimulatedNodes nodes;
        private final NodeDelivery network;
        private final Set<String> ended;
        private final List<OrdinaryQueue> queues = new ArrayList<>();
        private final Map<SimulatedMember, Observer> observers = new LinkedHashMap<>();

        /** When each cause last began. */
        private final Map<String, Long> beganAt = new HashMap<>();

        private Set<String> lastCauses = Set.of();

        /** When a member last stopped, started, paused or resumed. */
        private long disturbedAt;

        Run(long seed, Set<String> ended) {
            this.random = new Random(seed);
            this.nodes = new SimulatedNodes(seed);
            this.network = new NodeDelivery(nodes, nodes.random);
            this.ended = ended;
            nodes.admission = true;
            nodes.logOptions = nodes.logOptions.withSegmentBytes(1 << 20).withRetainedBytes(1 << 20);
        }

        private void add(String name, Producer producer, Worker worker, Incident incident) {
            queues.add(new OrdinaryQueue(name, producer, worker, incident, random, this::apply, clock::instant));
        }

        void run() {
            nodes.bootstrap(3);
            add(
                    "prefetch",
                    new Producer(25, 90, Option.PRIORITY),
                    new Worker(2, 18, 1, 8, 1, 9),
                    Incident.HANDLER_HANGS);
            add("groups", new Producer(14, 90, Option.GROUP), new Worker(1, 10, 1, 8, 1, 0), Incident.NONE);
            add("batches", new Producer(20, 30, Option.NONE), new Worker(1, 30, 15, 35, 3, 0), Incident.NONE);
            add("expiry", new Producer(1, 30, Option.NONE), new Worker(9, 0, 1, 0, 5, 0), Incident.WORKER_AWAY);
            add("resumed", new Producer(1, 20, Option.DELAY), new Worker(4, 0, 1, 1, 7, 0), Incident.PAUSED);
            add("retries", new Producer(1, 12, Option.NONE), new Worker(1, 0, 1, 2, 4, 6), Incident.ALL_FAIL);
            configure("expiry", Map.of(Setting.TIME_TO_LIVE, 130_000L, Setting.KEEP_EXPIRED, 1L));
            configure("retries", Map.of(Setting.MAX_DELIVERIES, 0L));
            nodes.members.forEach(this::observe);
            long restartAt = 400L + random.nextInt(200);
            while (seconds() < SECONDS) {
                work(20 + random.nextInt(40));
                var unusedSnapshot = nodes.any().core.snapshots.take();
                if (seconds() >= restartAt) {
                    restartAt = seconds() + 300 + random.nextInt(100);
                    nodes.members.forEach(this::restart);
                } else if (random.nextBoolean()) {
                    pause(List.of(nodes.any()), 4 + random.nextInt(20));
                } else { // as at a breakpoint in an application that has all members
                    pause(nodes.members, random.nextInt(4) == 0 ? 70 : 4);
                }
            }
            assertThat(nodes.violations).isEmpty();
        }

        private void configure(String queue, Map<Setting, Long> settings) {
            Result unused = apply(new Command.Configure(queue, settings));
        }

        private long seconds() {
            return clock.elapsed().toSeconds();
        }

        private void observe(SimulatedMember member) {
            observers.put(member, new Observer(member));
        }

        private void restart(SimulatedMember member) {
            observers.remove(member).node.close();
            disturbedAt = seconds();
            nodes.shutDown(member);
            stepUntil(() -> !member.up);
            work(1 + random.nextInt(25));
            nodes.start(member);
            disturbedAt = seconds();
            observe(member);
            observers.get(member).check(); // it has only its snapshot yet
            stepUntil(() -> NodeHealthCheck.isReady(member));
            work(MOMENT_SECONDS);
        }

        private void pause(List<SimulatedMember> members, int seconds) {
            members.forEach(member -> member.paused = true);
            disturbedAt = seconds();
            if (members.size() == 1) {
                work(seconds);
            } else {
                long end = seconds() + seconds;
                stepUntil(() -> seconds() >= end);
            }
            members.forEach(member -> member.paused = false);
            disturbedAt = seconds();
            for (SimulatedMember member : members) {
                if (random.nextBoolean()) { // which thread wakes first
                    observers.get(member).check();
                }
            }
        }

        private void work(int seconds) {
            for (int i = 0; i < seconds; i++) {
                long next = seconds() + 1;
                queues.forEach(OrdinaryQueue::runSecond);
                stepUntil(() -> seconds() >= next);
            }
        }

        private Result apply(Command command) {
            stepUntil(() -> nodes.servingLeader() != null);
            var result = new CompletableFuture<Result>();
            nodes.servingLeader().submit(command, result, Duration.ofMinutes(1).toNanos());
            network.deliverUntil(result::isDone);
            stepUntil(result::isDone);
            return result.join();
        }

        private void stepUntil(BooleanSupplier condition) {
            long deadline = seconds() + 100;
            while (!condition.getAsBoolean()) {
                assertThat(seconds()).as("the cluster makes progress").isLessThan(deadline);
                clock.advance(Duration.ofMillis(STEP_MILLIS));
                nodes.advance(STEP_MILLIS);
                network.deliverAll();
                if (clock.elapsed().toMillisPart() == 0) {
                    observers.values().stream()
                            .filter(observer -> !observer.member.paused)
                            .forEach(Observer::check);
                }
            }
        }

        /** Returns the ids of the problems that are true now. */
        private Set<String> causes() {
            Set<String> causes = new HashSet<>();
            queues.forEach(queue -> causes.addAll(queue.causes()));
            nodes.members.stream()
                    .filter(member -> !member.up || member.paused || member.shutdown != null)
                    .forEach(member -> causes.add("member-away " + member.name));
            if (nodes.servingLeader() == null) {
                causes.add("no-leader election");
            }
            causes.stream().filter(id -> !lastCauses.contains(id)).forEach(id -> beganAt.put(id, seconds()));
            lastCauses = causes;
            return causes;
        }

        @Override
        public void close() {
            observers.values().forEach(observer -> observer.node.close());
        }

        /** Compares the health model of one member with the truth. It counts the seconds in which that member can know it. */
        private final class Observer {
            final SimulatedMember member;
            final MemberNode node;
            private boolean wasReady;
            private final HealthMonitor health;
            private final ProblemTracker tracker;
            private final Set<String> announced = new HashSet<>();

            /** For how many checks each cause has been true, and for how many each former cause has been over. */
            private final Map<String, Integer> lasted = new HashMap<>();

            private final Map<String, Integer> over = new HashMap<>();

            Observer(SimulatedMember member) {
                this.member = member;
                this.node = MemberNode.withBackend(
                        SingleNodeFixture.options(100), clock, options -> new ObservedReplica(member, clock));
                this.health = new HealthMonitor(node, clock, Runnable::run);
                this.tracker = new ProblemTracker(health, this::onChange);
                observers.values().forEach(other -> over.putAll(other.over));
            }

            void check() {
                recordTruth();
                wasReady |= NodeHealthCheck.isReady(member);
                health.tick();
                tracker.check();
                Set<String> listed = new HashSet<>();
                for (HealthIssue issue : health.all()) {
                    List<String> ids = Stream.concat(issue.queues().stream(), issue.subjects().stream())
                            .map(subject -> issue.kind() + " " + subject)
                            .toList();
                    listed.addAll(ids);
                    // Until it has caught up, it lists its snapshot's queues beside the reason why it is not ready.
                    boolean momentary = isDisturbed() && (MOMENTARY.contains(issue.kind()) || !wasReady);
                    require(!issue.description().startsWith("The disk"), "blames a healthy disk: " + issue);
                    require(
                            momentary || (!ids.isEmpty() && ids.stream().allMatch(this::hasCause)),
                            "lists without a cause: " + issue);
                }
                announced.forEach(id -> require(hasCause(id), "does not end " + id));
                lasted.forEach((id, checks) -> {
                    if (checks > KINDS.get(kind(id)).latest() && !isDisturbed()) {
                        require(announced.contains(id) && listed.contains(id), "does not report " + id);
                    }
                });
            }

            private boolean isDisturbed() {
                return seconds() - disturbedAt <= MOMENT_SECONDS;
            }

            private void recordTruth() {
                Set<String> causes = causes();
                int second = nodes.servingLeader() == null ? 0 : 1;
                lasted.keySet().stream().filter(id -> !causes.contains(id)).forEach(id -> over.put(id, 0));
                lasted.keySet().retainAll(causes);
                over.keySet().removeAll(causes);
                over.replaceAll((id, checks) -> checks + second);
                causes.forEach(id -> lasted.merge(id, second, Integer::sum));
            }

            private boolean hasCause(String id) {
                return lasted.containsKey(id)
                        || (over.containsKey(id)
                                && over.get(id) <= KINDS.get(kind(id)).lingers());
            }

            private void onChange(ProblemTracker.Change change) {
                String id = change.id();
                if (change.began()) {
                    require(hasCause(id), "announces without a cause: " + change.issue());
                    require(seconds() - beganAt.get(id) >= KINDS.get(kind(id)).earliest(), "is early with " + id);
                    announced.add(id);
                } else {
                    require(!lasted.containsKey(id), "ends " + id + ", whose cause remains");
                    announced.remove(id);
                    ended.add(kind(id));
                }
            }

            private void require(boolean condition, String violation) {
                assertThat(condition)
                        .withFailMessage(() ->
                                "at " + seconds() + " s, " + member.name + " " + violation + "; true are " + lasted)
                        .isTrue();
            }
        }
    }
}
