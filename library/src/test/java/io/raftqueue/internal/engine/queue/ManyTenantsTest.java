package io.raftqueue.internal.engine.queue;

import static io.raftqueue.internal.engine.queue.StateWithLog.body;
import static io.raftqueue.internal.engine.queue.StateWithLog.ofTenant;
import static io.raftqueue.internal.engine.queue.StateWithLog.outgoing;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.PurgeTenant;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.TenantStats;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tenants with more messages, and queues with more tenants, than one entry can process. */
@Tag("deterministic")
@Tag("heavy")
class ManyTenantsTest {
    private static final int STEP = Rules.Limits.DEFAULT.maxExpirations();
    private static final long HOUR = 3_600_000;
    private static final MessageBody BODY = body("m", 1);

    private final StateWithLog node = new StateWithLog();

    private void sendOneEach(int tenants) {
        node.send("q", tenants, number -> outgoing(ofTenant("t" + number, BODY)));
    }

    private void send(String tenant, int messages) {
        node.send("q", Collections.nCopies(messages, outgoing(ofTenant(tenant, BODY))));
    }

    private void setRate(long messages, long period) {
        node.apply(new Command.Configure(
                "q", Map.of(Setting.TENANT_RATE_MESSAGES, messages, Setting.TENANT_RATE_PERIOD, period)));
    }

    private void takeAll(int messages) {
        for (int left = messages; left > 0; left -= 1_000) {
            assertThat(node.take("q", 0)).isEqualTo(Math.min(left, 1_000));
        }
    }

    private long trackedBytes() {
        return node.state.queues().find("q").tracked.heapBytes();
    }

    @Test
    void aNewRateHoldsWhileTheBucketsOfTheOldOneAreRemoved() {
        setRate(1, HOUR);
        sendOneEach(3 * STEP);
        takeAll(3 * STEP);
        send("a", 100);
        send("b", 100);

        setRate(10, 1_000);

        assertThat(node.take("q", 0)).as("a burst of 3 for each").isEqualTo(6);
        node.restart();
        assertThat(node.finishDueWork()).isPositive();
        assertThat(node.take("q", 0)).isZero();
    }

    @Test
    void theDelaysOfOneTenantDoNotHoldBackTheTokensOfAnother() {
        setRate(1, 1_000);
        node.send("q", Collections.nCopies(3 * STEP, new OutgoingMessage(ofTenant("large", BODY), 500, -1)));
        send("small", 2);
        assertThat(node.take("q", 0)).isOne();

        node.time += 1_000;

        assertThat(node.take("q", 0)).as("one for each").isEqualTo(2);
    }

    @Test
    void aTenantIsPurgedInStepsThatDoNotReadTheMessagesOfOthers() {
        send("other", STEP);
        send("large", 2 * PurgeTenant.MAX_MESSAGES + 1);
        var step = new PurgeTenant("q", "large", Long.MAX_VALUE, PurgeTenant.MAX_MESSAGES);

        for (int count : List.of(step.max(), step.max(), 1)) {
            long reads = node.state.trackedReads();
            assertThat(node.apply(step)).isEqualTo(new Result.Purged(count));
            assertThat(node.state.trackedReads() - reads).isLessThan(4L * count + 10);
        }

        assertThat(node.state.tenants("q", 9)).extracting(TenantStats::name).containsExactly("other");
    }

    @Test
    void longNamesThatDifferOnlyAtTheirEndStayApartAndAreFreed() {
        List<String> names = List.of("ä".repeat(16), "ä".repeat(16) + "a", "ä".repeat(16) + "b");
        names.forEach(name -> send(name, 1));
        node.restart();
        assertThat(node.state.tenants("q", 9)).map(TenantStats::name).isEqualTo(names);

        takeAll(names.size());
        assertThat(trackedBytes()).isZero();
    }

    @Test
    void aShortListHasTheLargestTenantsAlsoByDeadLetters() {
        send("dead", 4);
        node.reject("q", node.lease("q", 4), null);
        sendOneEach(500);
        send("t300", 2);
        send("t499", 1);

        assertThat(node.state.tenants("q", 3)).map(TenantStats::name).containsExactly("dead", "t300", "t499");
        assertThat(node.state.tenants("q", 2)).map(TenantStats::name).containsExactly("dead", "t300");
        assertThat(node.state.tenants("q", 0)).isEmpty();
    }

    @Test
    void tenantsAreChargedForTheHeapAndDiskOfTheirMessagesAndDeadLetters() {
        send("a", 30);
        node.reject("q", node.lease("q", 30), null);
        assertThat(node.state.usage("q", "a").heap()).isPositive();
        send("b", 20);
        node.send("q", Collections.nCopies(10, new OutgoingMessage(BODY, HOUR, -1)));

        long each = node.state.usage("q").messageHeap() / 60;
        long disk = node.state.usage("q").disk() / 60;
        Map.of("a", 30, "b", 20, TenantRules.NO_NAME, 10, "unknown", 0)
                .forEach((tenant, count) -> assertThat(node.state.usage("q", tenant))
                        .extracting(TenantUsage::heap, TenantUsage::disk)
                        .containsExactly(count * each, count * disk));

        node.apply(new Command.Purge("q"));
        assertThat(node.state.usage("q", "a").disk()).isEqualTo(30 * disk);
        assertThat(node.state.usage("q", "b").disk()).isZero();
    }

    @Nested
    class WithSeveralSteps extends Crowd {
        WithSeveralSteps() {
            super(3 * STEP);
        }
    }

    @Nested
    @Tag("slow")
    class WithAHundredThousand extends Crowd {
        WithAHundredThousand() {
            super(100_000);
        }
    }

    abstract class Crowd {
        private final int tenants;

        Crowd(int tenants) {
            this.tenants = tenants;
        }

        @Test
        void aDrainFreesAllHeap() {
            sendOneEach(tenants);
            node.restart();

            for (int left = tenants; left > 0; left -= 1_000) {
                long reads = node.state.trackedReads();
                assertThat(node.ack("q", node.lease("q", 1_000))).isEqualTo(new Result.Settled(List.of()));
                assertThat(node.state.trackedReads() - reads).isLessThan(12_000);
            }

            assertThat(trackedBytes()).isZero();
            assertThat(node.bodiesInLog()).isZero();
        }

        @Test
        void aPurgeFreesAllHeapInSteps() {
            sendOneEach(tenants);

            assertThat(node.apply(new Command.Purge("q"))).isEqualTo(new Result.Purged(tenants));
            assertThat(node.state.tenants("q", 9)).isEmpty();
            send("t" + (tenants - 1), 1);
            node.restart();

            assertThat(node.finishDueWork()).isGreaterThanOrEqualTo(tenants / STEP - 2);
            assertThat(node.state.tenants("q", 9)).extracting(TenantStats::name).containsExactly("t" + (tenants - 1));
            assertThat(node.take("q", 0)).isOne();
            assertThat(trackedBytes()).isZero();
            assertThat(node.bodiesInLog()).isZero();
        }

        @Test
        void aChangeOfTheRateFreesAllBucketsInSteps() {
            emptyAllBuckets();

            setRate(0, 1_000);
            node.restart();

            assertThat(node.finishDueWork()).isEqualTo(tenants / STEP);
            assertThat(trackedBytes()).isZero();
        }

        @Test
        void bucketsThatAreFullAgainAreFreedInSteps() {
            emptyAllBuckets();

            node.time += 2 * HOUR;

            assertThat(node.finishDueWork()).isEqualTo(tenants / STEP);
            assertThat(trackedBytes()).isZero();
        }

        private void emptyAllBuckets() {
            setRate(1, HOUR);
            sendOneEach(tenants);
            takeAll(tenants);
            assertThat(trackedBytes()).isBetween(10L * tenants, 100L * tenants);
        }
    }
}
