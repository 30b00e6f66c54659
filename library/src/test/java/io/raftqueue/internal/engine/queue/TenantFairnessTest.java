package io.raftqueue.internal.engine.queue;

import static io.raftqueue.internal.engine.queue.StateWithLog.body;
import static io.raftqueue.internal.engine.queue.StateWithLog.ofTenant;
import static io.raftqueue.internal.engine.queue.TestCommands.deliveries;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.MessageBody;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Simulates handlers that lease from the real state, for tenants that always have work. */
@Tag("deterministic")
class TenantFairnessTest {
    private static final long QUICK = 1;
    private static final long ENDLESS = 1_000_000_000;

    /** The manual's bound for the least-leased tenants, and for one with a single lease while no tenant holds two. */
    private static final int MAX_ROUNDS = 5;

    @ParameterizedTest
    @CsvSource({"3, 2, 0", "3, 21, 0", "8, 21, 0", "8, 21, 1", "64, 200, 0"})
    void aTenantWithOneLongJobIsServedEveryFewRounds(int handlers, int tenants, int holder) {
        var simulation = new Simulation(handlers, tenants);
        simulation.run(tenants, tenant -> tenant == holder ? ENDLESS : QUICK);

        simulation.run(3 * MAX_ROUNDS * tenants, tenant -> QUICK);

        assertThat(simulation.served[holder]).isGreaterThan(3);
        assertThat(simulation.longestWait).isLessThanOrEqualTo(MAX_ROUNDS * tenants);
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 8, 64})
    void theBoundHoldsForJobsOfAnyLength(int handlers) {
        var random = new Random(handlers);
        for (int tenants : List.of(2, handlers, 2 * handlers)) {
            var simulation = new Simulation(handlers, tenants);
            simulation.run(1_500, tenant -> random.nextInt(40) == 0 ? 1L << random.nextInt(12) : QUICK);
            assertThat(simulation.longestWait).isLessThanOrEqualTo(MAX_ROUNDS * tenants);
        }
    }

    @Test
    void anUndeletedSqsMessageDoesNotStopItsTenantAtASingleConsumer() {
        var simulation = new Simulation(2, 10);
        simulation.epochMillis = 1;
        simulation.run(1, tenant -> ENDLESS);

        simulation.run(MAX_ROUNDS * 10, tenant -> QUICK);

        assertThat(simulation.served[0]).isEqualTo(2);
    }

    static Stream<Arguments> slowTenants() {
        return Stream.of(2, 8, 64)
                .flatMap(handlers -> Stream.of(2, 10, 100)
                        .flatMap(
                                tenants -> Stream.of(100, 100_000).map(slow -> Arguments.of(handlers, tenants, slow))));
    }

    @ParameterizedTest
    @MethodSource("slowTenants")
    @Tag("gate")
    void aSlowTenantStaysNearItsShareAndNeverHasAllHandlers(int handlers, int tenants, int slow) {
        var simulation = new Simulation(handlers, tenants);

        simulation.run(Integer.getInteger("fairness.leases", 4_000), tenant -> tenant == 0 ? slow : QUICK);

        assertThat(simulation.mostLeased[0])
                .isLessThan(handlers)
                .isLessThanOrEqualTo(Math.max(2, handlers / tenants + 1));
        assertThat(simulation.longestWait).isLessThanOrEqualTo(MAX_ROUNDS * tenants);
    }

    /** Each slow tenant holds one handler, and one of them a second. */
    @ParameterizedTest
    @CsvSource({"1, 2, 1", "1, 4, 2", "2, 4, 1", "3, 8, 4", "4, 8, 3", "5, 8, 2", "6, 8, 1", "7, 9, 1", "8, 16, 7"})
    void quickTenantsKeepTheirHandlersBesideSlowTenants(int slowTenants, int handlers, int kept) {
        for (long slow : List.of(30L, 300L, ENDLESS)) {
            var simulation = new Simulation(handlers, slowTenants + 10);

            simulation.run(600, tenant -> tenant < slowTenants ? slow : QUICK);

            assertThat(simulation.averageHandlersFrom(slowTenants))
                    .as("beside jobs of length %s", slow)
                    .isGreaterThan(0.95 * kept);
        }
    }

    @ParameterizedTest
    @CsvSource({"10, 7", "11, 4"})
    void onlyOneOfThreeHangingTenantsGetsASecondHandlerFromLevel11(int level, int held) {
        var simulation = new Simulation(8, 9, level);

        simulation.run(2_000, tenant -> tenant < 3 ? ENDLESS : QUICK);

        assertThat(Arrays.stream(simulation.mostLeased, 0, 3).sum()).isEqualTo(held);
    }

    @Test
    void tenTenantsShareEightHandlersAsTheBenchmarksSay() {
        var equal = new Simulation(8, 10);
        equal.run(3_000, tenant -> QUICK);
        var slow = new Simulation(8, 10);
        slow.run(3_000, tenant -> tenant == 0 ? 100 : QUICK);

        assertThat(Arrays.stream(equal.served)).allMatch(jobs -> Math.abs(jobs - 300) <= 3);
        assertThat(slow.mostLeased[0]).isEqualTo(2);
        assertThat(slow.rateOfOthers() / equal.rateOfOthers()).isGreaterThan(0.8);
    }

    @Test
    void aNewcomerGetsTheNextHandlerOfAFlood() {
        var simulation = new Simulation(8, 1);
        simulation.run(100, tenant -> QUICK);

        simulation.send(7);

        assertThat(simulation.tenantOf(simulation.lease().id())).isEqualTo(7);
    }

    @Test
    void theOldRuleHoldsUntilAnUpgradeWithLeasesOutstanding() {
        var simulation = new Simulation(3, 5, CommandCodec.LEVEL_9);
        simulation.run(1, tenant -> ENDLESS);
        simulation.run(50, tenant -> QUICK);
        simulation.node.restart();
        simulation.run(50, tenant -> QUICK);
        assertThat(simulation.served[0]).isOne();

        simulation.node.level = CommandCodec.LEVEL_10;
        simulation.run(1, tenant -> QUICK);
        assertThat(simulation.served[0]).isEqualTo(2);
        simulation.node.restart();
        simulation.run(MAX_ROUNDS * 5, tenant -> QUICK);
        assertThat(simulation.served[0]).isEqualTo(3);
    }

    @ParameterizedTest
    @CsvSource({"9, 0", "10, 2"})
    void takesIgnoreLeasesFromLevel10(int level, int takenOfHolder) {
        var simulation = new Simulation(3, 1, level);
        simulation.run(3, tenant -> ENDLESS);
        IntStream.range(0, 4).forEach(i -> simulation.send(2));

        assertThat(simulation.node.apply(new Command.Take("q", 4, 0, true)).takes())
                .filteredOn(taken -> simulation.tenantOf(taken.firstId()) == 0)
                .hasSize(takenOfHolder);
    }

    private record Job(long end, int tenant, Delivery delivery) {}

    /** The state's clock stands still, so no lease expires. Tenant 1 stands for the messages without a tenant. */
    private static final class Simulation {
        final StateWithLog node = new StateWithLog();
        final int[] served;
        final int[] mostLeased;

        /** The most leases in a row that have passed over a tenant for which the bound holds. */
        int longestWait;

        /** Positive for the receives of SQS. */
        long epochMillis;

        private final int handlers;
        private final int[] leased;
        private final int[] waits;
        private final long[] handlerTime;
        private final List<Integer> senders = new ArrayList<>();
        private final PriorityQueue<Job> running = new PriorityQueue<>(Comparator.comparingLong(Job::end));
        private final Random jitter = new Random(1);
        private long now;

        Simulation(int handlers, int tenants) {
            this(handlers, tenants, CommandCodec.LEVEL);
        }

        Simulation(int handlers, int tenants, int level) {
            this.handlers = handlers;
            node.level = level;
            served = new int[tenants];
            mostLeased = new int[tenants];
            leased = new int[tenants];
            waits = new int[tenants];
            handlerTime = new long[tenants];
            IntStream.range(0, 2 * tenants).forEach(i -> send(i % tenants));
            if (tenants > 1) { // the messages without a tenant have the first turn
                node.apply(new Command.Take("q", 1, 0, true));
            }
        }

        void send(int tenant) {
            MessageBody body = body("m", 1);
            node.send("q", tenant == 1 ? body : ofTenant("t" + tenant, body));
            senders.add(tenant);
        }

        int tenantOf(long id) {
            return senders.get((int) id - 1);
        }

        Delivery lease() {
            return deliveries(node.apply(new DeliveryCommand.Lease("q", 1, 0, 0, 7, null, true, epochMillis)))
                    .get(0);
        }

        /** @param length how long a job of a tenant takes, relative to a quick job */
        void run(int jobs, IntToLongFunction length) {
            for (int i = 0; i < jobs; i++) {
                if (running.size() == handlers) {
                    Job done = running.remove();
                    Arrays.setAll(handlerTime, tenant -> handlerTime[tenant] + leased[tenant] * (done.end() - now));
                    now = done.end();
                    node.ack("q", List.of(done.delivery()));
                    leased[done.tenant()]--;
                }
                Delivery delivery = lease();
                int tenant = tenantOf(delivery.id());
                countWaits(tenant);
                served[tenant]++;
                mostLeased[tenant] = Math.max(mostLeased[tenant], ++leased[tenant]);
                running.add(new Job(now + length.applyAsLong(tenant) * (950 + jitter.nextInt(100)), tenant, delivery));
                send(tenant);
            }
        }

        private void countWaits(int chosen) {
            int fewest = Arrays.stream(leased).min().orElseThrow();
            boolean mayOvertake = running.size() > 1 && Arrays.stream(leased).allMatch(count -> count <= 1);
            for (int tenant = 0; tenant < leased.length; tenant++) {
                boolean bounded = leased[tenant] == fewest || mayOvertake;
                waits[tenant] = bounded && tenant != chosen ? waits[tenant] + 1 : 0;
                longestWait = Math.max(longestWait, waits[tenant]);
            }
        }

        /** Returns how many handlers the tenants from this one on have held, on average over time. */
        double averageHandlersFrom(int firstTenant) {
            return (double) Arrays.stream(handlerTime).skip(firstTenant).sum() / now;
        }

        double rateOfOthers() {
            return (double) Arrays.stream(served).skip(1).sum() / now;
        }
    }
}
