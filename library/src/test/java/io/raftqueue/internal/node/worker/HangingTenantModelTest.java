package io.raftqueue.internal.node.worker;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Settlement;
import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.node.worker.ScriptedWorker.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Two tenants have a backlog, and the jobs of one begin to hang. Handlers, requests and responses are delayed at random, as
 * when their threads are preempted.
 */
@Tag("deterministic")
class HangingTenantModelTest {
    private static final int SCHEDULES = Integer.getInteger("simulation.schedules", 100);
    private static final long FIRST_SEED = Long.getLong("simulation.seed", 0);
    private static final int MESSAGES = 200;

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 8})
    void theOtherTenantKeepsAHandler(int concurrency) {
        WorkerOptions options = WorkerOptions.of(concurrency);

        assertThat(LongStream.range(FIRST_SEED, FIRST_SEED + SCHEDULES)
                        .filter(seed -> !new Schedule(options, seed).servesOtherTenant()))
                .as("seeds with which one tenant got all handlers, or the other starved")
                .isEmpty();
    }

    /** A tenant as the queue sees it. */
    private static final class Tenant {
        final String name;
        final TreeSet<Long> ready = new TreeSet<>();
        int leased;
        int running;
        long turn;

        Tenant(String name, long firstId) {
            this.name = name;
            LongStream.range(firstId, firstId + MESSAGES).forEach(ready::add);
        }
    }

    private record Event(long at, long sequence, Runnable action) {}

    private static final class Schedule {
        private final Random random;
        private final ScriptedWorker worker;
        private final Tenant hanging = new Tenant("hanging", 0);
        private final Tenant other = new Tenant("other", MESSAGES);
        private final long firstHangingId;
        private final int stallsOneIn;
        private final PriorityQueue<Event> events =
                new PriorityQueue<>(Comparator.comparingLong(Event::at).thenComparingLong(Event::sequence));
        private long sequence;
        private long lastCommandAt = Long.MIN_VALUE;
        private long lastResponseAt = Long.MIN_VALUE;
        private int served;

        Schedule(WorkerOptions options, long seed) {
            random = new Random(seed * 0x9E3779B97F4A7C15L);
            worker = new ScriptedWorker(options, 1);
            firstHangingId = random.nextInt(MESSAGES / 2);
            stallsOneIn = 5 + random.nextInt(25);
        }

        boolean servesOtherTenant() {
            long deadline = worker.now + Duration.ofSeconds(10).toNanos();
            // Any job might hang, so it is enough that the tenant has all handlers for a moment.
            while (served < MESSAGES / 2 && hanging.running < worker.machine.concurrency() && worker.now < deadline) {
                scheduleEffects();
                if (events.isEmpty()) {
                    worker.pass(Duration.ofMillis(10)); // until the worker's timer
                    continue;
                }
                Event next = events.remove();
                worker.pass(Duration.ofNanos(next.at() - worker.now));
                next.action().run();
            }
            return served == MESSAGES / 2;
        }

        private void scheduleEffects() {
            while (!worker.settlements.isEmpty()) {
                Settlements.Command<Message> command = worker.settlements.remove();
                send(() -> settle(command));
            }
            while (!worker.requests.isEmpty()) {
                LeaseRequest request = worker.requests.remove();
                send(() -> lease(request));
            }
            while (!worker.queuedTasks.isEmpty()) {
                Task<Message> task = worker.queuedTasks.remove();
                at(inAbout(50), () -> {
                    worker.report(now -> worker.machine.taskStarted(task, now));
                    handle(task);
                });
            }
        }

        private void send(Runnable command) {
            lastCommandAt = Math.max(lastCommandAt, inAbout(500));
            at(lastCommandAt, command);
        }

        private void respond(LongConsumer response) {
            lastResponseAt = Math.max(lastResponseAt, inAbout(500));
            at(lastResponseAt, () -> worker.report(response));
        }

        /** Returns a time that is sometimes up to 10 ms later. */
        private long inAbout(int micros) {
            int delay = micros + random.nextInt(micros);
            if (random.nextInt(stallsOneIn) == 0) {
                delay += random.nextInt(10_000);
            }
            return worker.now + 1_000L * delay;
        }

        private void at(long time, Runnable action) {
            events.add(new Event(time, sequence++, action));
        }

        private void handle(Task<Message> task) {
            for (long id : ScriptedWorker.handled(task)) {
                tenantOf(id).running++;
                if (tenantOf(id) == hanging && id >= firstHangingId) {
                    return;
                }
                at(inAbout(10), () -> {
                    tenantOf(id).running--;
                    served += tenantOf(id) == other ? 1 : 0;
                    worker.succeed(task);
                    handle(task);
                });
            }
        }

        /** Serves the tenant with the fewest leases, and then the one that has waited longest. */
        private void lease(LeaseRequest request) {
            List<Message> messages = new ArrayList<>();
            while (messages.size() < request.max && !(hanging.ready.isEmpty() && other.ready.isEmpty())) {
                boolean isHangingNext =
                        hanging.leased == other.leased ? hanging.turn <= other.turn : hanging.leased < other.leased;
                Tenant tenant = other.ready.isEmpty() || (isHangingNext && !hanging.ready.isEmpty()) ? hanging : other;
                long id = tenant.ready.first();
                tenant.ready.remove(id);
                tenant.leased++;
                tenant.turn = ++sequence;
                Message message = worker.messages(id, id).get(0);
                message.tenant = tenant.name;
                messages.add(message);
            }
            respond(now -> worker.machine.leased(request, messages, 0, 64 << 20, false, now));
        }

        private void settle(Settlements.Command<Message> command) {
            for (Message message : command.messages) {
                tenantOf(message.id).leased--;
                if (command.settlement.kind() == Settlement.Kind.RELEASE) {
                    tenantOf(message.id).ready.add(message.id);
                }
            }
            respond(now -> worker.machine.settled(command, List.of(), now));
        }

        private Tenant tenantOf(long id) {
            return id < MESSAGES ? hanging : other;
        }
    }
}
