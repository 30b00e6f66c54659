package io.raftqueue.internal.engine.membership;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.net.PeerMessage.MemberState;
import io.raftqueue.internal.model.backend.WorkerActivity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Members that close, in simulated time. A message arrives in the step after the one that has sent it. */
@Tag("deterministic")
class DepartureTest {
    private static final Duration STEP = ofMillis(5);
    private static final Duration ROUND_TRIP = STEP.multipliedBy(3);
    private static final WorkerActivity BUSY = new WorkerActivity(true, 0);

    private List<Node> nodes;
    private Configuration configuration;
    private List<Runnable> inFlight;
    private long now = Long.MAX_VALUE - 1_000_000_000;

    private final class Node implements Departure.Surroundings {
        final Member member;
        final Departure departure;
        WorkerActivity activity = WorkerActivity.IDLE;
        boolean older;
        boolean closing;
        boolean up = true;

        Node(int index, boolean voter) {
            member = new Member("n" + index, new UUID(1, index), "n" + index + ":1", "", voter);
            departure = new Departure(member.incarnation(), this);
        }

        void close() {
            activity = WorkerActivity.IDLE;
            closing = true;
            departure.begin(now);
        }

        void drain(Duration timeout) {
            activity = new WorkerActivity(false, timeout.toNanos());
        }

        @Override
        public boolean isUp(Member other, long time) {
            return node(other.incarnation()).up;
        }

        @Override
        public boolean isOlder(Member other) {
            return node(other.incarnation()).older;
        }

        @Override
        public void send(UUID to, MemberState state) {
            Node receiver = node(to);
            inFlight.add(() -> {
                if (receiver.up && !receiver.older) {
                    receiver.departure.onState(member.incarnation(), state);
                }
            });
        }

        @Override
        public WorkerActivity workers() {
            return activity;
        }
    }

    private Node node(UUID incarnation) {
        return node((int) incarnation.getLeastSignificantBits());
    }

    private Node node(int index) {
        return nodes.get(index);
    }

    private void start(int voters, int learners) {
        inFlight = new ArrayList<>();
        nodes = IntStream.range(0, voters + learners)
                .mapToObj(i -> new Node(i, i < voters))
                .toList();
        configuration = new Configuration(
                new UUID(2, 2), nodes.stream().map(node -> node.member).toList());
    }

    private void pass(Duration time) {
        for (long steps = time.dividedBy(STEP); steps > 0; steps--) {
            List<Runnable> arriving = inFlight;
            inFlight = new ArrayList<>();
            arriving.forEach(Runnable::run);
            // All decide before any of them is seen to be gone.
            nodes.stream()
                    .filter(node -> node.up && node.closing && node.departure.mayLeave(configuration, now))
                    .toList()
                    .forEach(node -> node.up = false);
            now += STEP.toNanos();
        }
    }

    private long running() {
        return nodes.stream().filter(node -> node.up).count();
    }

    @Test
    void aMemberThatTheMajorityDoesNotNeedLeavesAfterOneRoundTrip() {
        start(3, 0);
        node(1).activity = BUSY;
        node(2).drain(ofSeconds(20));

        node(0).close();
        pass(ROUND_TRIP);

        assertThat(node(0).up).isFalse();
    }

    @Test
    void idleMembersThatCloseTogetherDoNotWaitForEachOther() {
        start(3, 0);

        nodes.forEach(Node::close);
        pass(ROUND_TRIP);

        assertThat(running()).isZero();
    }

    @Test
    void aNeededMemberWaitsASecondForABusyOneToClose() {
        start(3, 0);
        node(1).up = false;
        node(2).activity = BUSY;

        node(0).close();
        pass(ofSeconds(1));
        assertThat(node(0).up).isTrue();
        pass(STEP);

        assertThat(node(0).up).isFalse();
    }

    @Test
    void aNeededMemberStaysNoLongerThanTheDrainTimeThatWasReported() {
        start(3, 0);
        node(1).up = false;
        node(2).drain(ofSeconds(20)); // and it goes on reporting that

        node(0).close();
        pass(ofSeconds(20));
        assertThat(node(0).up).isTrue();
        pass(ofSeconds(1).plus(STEP));

        assertThat(node(0).up).isFalse();
    }

    @Test
    void nobodyStaysForAMemberThatIsGoneOrForAMajorityThatIs() {
        for (int lost : List.of(4, 3)) {
            start(5, 0);
            node(1).up = false;
            node(2).up = false;
            node(4).drain(ofSeconds(20));
            node(0).close();
            pass(ofSeconds(2));
            assertThat(node(0).up).isTrue();

            node(lost).up = false;
            pass(STEP);

            assertThat(node(0).up).isFalse();
        }
    }

    @Test
    void aVoterStaysForALearnerButNoLearnerStays() {
        start(1, 2);
        node(2).drain(ofSeconds(20));

        node(0).close();
        node(1).close();
        pass(ofSeconds(5));

        assertThat(node(0).up).isTrue();
        assertThat(node(1).up).isFalse();
    }

    @Test
    void aMemberOfAnOlderReleaseIsNeverAwaited() {
        start(3, 0);
        node(1).older = true;
        node(2).up = false;

        node(0).close();
        pass(STEP);

        assertThat(node(0).up).isFalse();
    }

    @Test
    void aMajorityRunsUntilTheLastDrainEndsInWhateverOrderTheSignalsArrive() {
        for (int seed = 0; seed < 100; seed++) {
            var random = new Random(seed);
            start(3 + random.nextInt(5), random.nextInt(2));
            int[] signalAt =
                    random.ints(nodes.size(), 0, random.nextBoolean() ? 3 : 150).toArray();
            int[] drainSteps = new int[nodes.size()];
            for (int i = 0; i < nodes.size(); i++) {
                drainSteps[i] = random.nextInt(3) == 0 ? 1 + random.nextInt(400) : 0;
                node(i).activity = drainSteps[i] > 0 ? BUSY : WorkerActivity.IDLE;
            }
            while (nodes.stream().anyMatch(node -> !node.closing)) {
                if (nodes.stream().anyMatch(node -> !node.activity.equals(WorkerActivity.IDLE))) {
                    assertThat(nodes.stream().filter(node -> node.up && node.member.voter()))
                            .as("the voters of seed %d", seed)
                            .hasSizeGreaterThanOrEqualTo(configuration.majority());
                }
                for (int i = 0; i < nodes.size(); i++) {
                    if (signalAt[i] == -drainSteps[i]) {
                        node(i).close();
                    } else if (signalAt[i] == 0) {
                        node(i).drain(ofSeconds(20));
                    }
                    signalAt[i]--;
                }
                pass(STEP);
            }
            pass(ROUND_TRIP);
            assertThat(running())
                    .as("the members of seed %d that are left", seed)
                    .isZero();
        }
    }
}
