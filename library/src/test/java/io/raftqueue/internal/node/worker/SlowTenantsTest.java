package io.raftqueue.internal.node.worker;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.node.worker.ScriptedWorker.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A worker of four handlers whose prefetch window a quick tenant has opened. */
@Tag("deterministic")
class SlowTenantsTest {
    private static final int HANDLERS = 4;

    private final ScriptedWorker worker = new ScriptedWorker(WorkerOptions.of(HANDLERS), 1);
    private long lastId;

    @BeforeEach
    void openTheWindow() {
        handleQuickly(3);
        assertThat(requested()).isGreaterThan(4 * HANDLERS);
        worker.actions();
    }

    private void receive(String tenant, int count) {
        List<Message> messages = worker.messages(lastId + 1, lastId + count);
        messages.forEach(message -> message.tenant = tenant);
        lastId += count;
        worker.receive(messages);
    }

    private List<Task<Message>> startHandlers() {
        List<Task<Message>> started = new ArrayList<>();
        while (!worker.queuedTasks.isEmpty()) {
            started.add(worker.startTask());
        }
        started.removeIf(task -> task.invocation == null);
        return started;
    }

    /** Answers each open request with one message, and handles those. */
    private void handleQuickly(int rounds) {
        for (int round = 0; round < rounds; round++) {
            for (int open = worker.requests.size(); open > 0; open--) {
                receive("quick", round == 0 ? Math.min(3, worker.requests.getFirst().max) : 1);
            }
            for (Task<Message> task : startHandlers()) {
                while (task.invocation != null) {
                    worker.succeed(task);
                }
            }
            worker.confirm();
        }
    }

    private List<String> releases() {
        return worker.actions().stream()
                .filter(action -> action.startsWith("release"))
                .toList();
    }

    private int requested() {
        return worker.requests.stream().mapToInt(request -> request.max).sum();
    }

    @Test
    void prefetchedMessagesOfAnUnknownTenantGetHalfOfTheHandlers() {
        long first = lastId + 1;
        receive("unknown", 5);

        assertThat(startHandlers()).hasSize(HANDLERS / 2);
        assertThat(worker.actions()).containsExactly("release " + (first + 2) + " " + (first + 3) + " " + (first + 4));
    }

    /** The queue counts the prefetched messages of quick tenants as busy handlers, and so it offers as many of each slow one. */
    @Test
    void severalUnknownTenantsGetOneHandlerEachAndOneMoreTogether() {
        receiveOneOfEach("a", "b", "a", "b", "quick");

        assertThat(startHandlers()).flatMap(ScriptedWorker::handled).containsExactly(101L, 102L, 103L, 105L);
    }

    @Test
    void soDoTenantsThatWereQuickUntilTheirRunningJobs() {
        receiveOneOfEach("a", "b");
        startHandlers().forEach(worker::succeed);
        worker.confirm();
        receiveOneOfEach("a", "b");
        startHandlers();
        worker.pass(Duration.ofMillis(50));

        receiveOneOfEach("a", "b", "quick");

        assertThat(startHandlers()).flatMap(ScriptedWorker::handled).containsExactly(105L, 107L);
    }

    /** Answers a request with messages whose IDs continue from 101. */
    private void receiveOneOfEach(String... tenants) {
        long first = Math.max(lastId, 100) + 1;
        lastId = first + tenants.length - 1;
        List<Message> messages = worker.messages(first, lastId);
        messages.forEach(message -> message.tenant = tenants[(int) (message.id - first)]);
        worker.receive(messages);
    }

    @Test
    void thoseOfAQuickTenantGetAll() {
        receive("quick", 5);

        assertThat(startHandlers()).hasSize(HANDLERS);
        assertThat(worker.actions()).isEmpty();
    }

    @Test
    void aQuickTenantThatBeginsToHangLeavesHalfOfTheHandlersToAnother() {
        receive("other", 1);
        worker.succeed(startHandlers().get(0));
        worker.confirm();
        worker.actions();
        List<Message> messages = worker.messages(101, 105);
        messages.forEach(message -> message.tenant = message.id == 105 ? "other" : "quick");

        worker.receive(messages);

        assertThat(startHandlers()).flatMap(ScriptedWorker::handled).containsExactly(101L, 102L, 105L);
        worker.pass(Duration.ofMillis(10));
        assertThat(releases()).containsExactly("release 103 104");
    }

    @Test
    void messagesBeyondTheShareWaitForQuickHandlers() {
        receiveOneOfEach("other", "quick", "quick", "quick");
        List<Task<Message>> running = startHandlers();

        worker.succeed(running.get(1));

        assertThat(ScriptedWorker.handled(running.get(1))).containsExactly(104L);
        assertThat(releases()).isEmpty();
    }

    @Test
    void theyAreReleasedOnceThoseHandlersProveSlow() {
        receiveOneOfEach("other", "quick", "quick", "quick");
        assertThat(startHandlers()).hasSize(3);

        worker.pass(Duration.ofMillis(9));
        assertThat(worker.actions()).isEmpty();

        worker.pass(Duration.ofMillis(1));
        assertThat(worker.actions()).containsExactly("release 104");
    }

    @Test
    void theyAreReleasedAtOnceIfHandlersTakeLongerThanARoundTrip() {
        receive("quick", 1);
        Task<Message> task = startHandlers().get(0);
        worker.pass(Duration.ofMillis(5));
        worker.succeed(task);
        worker.confirm();
        worker.actions();

        receiveOneOfEach("other", "quick", "quick", "quick");

        assertThat(startHandlers()).hasSize(3);
        assertThat(worker.actions()).containsExactly("release 104");
    }

    /** The queue passed over the other tenant because of its lease, so the quick jobs show nothing about its backlog. */
    @Test
    void soDoesOneAfterManyQuickJobsThatWereRequestedBesideAnotherTenantsJob() {
        receive("other", 1);
        Task<Message> other = startHandlers().get(0);
        worker.pass(Duration.ofMillis(1));
        worker.succeed(other);
        receive("quick", 4 * HANDLERS);
        Task<Message> quick = worker.startTask();
        for (int i = 0; i < 2 * HANDLERS; i++) {
            worker.succeed(quick);
        }

        assertThat(startHandlers()).hasSize(HANDLERS / 2 - 1);
    }

    @Test
    void messagesThatWereRequestedAfterAnotherTenantsLastJobGetAllHandlers() {
        receive("other", 1);
        worker.succeed(startHandlers().get(0));
        worker.pass(Duration.ofMillis(1));
        handleQuickly(2);

        receive("quick", 5);

        assertThat(startHandlers()).hasSize(HANDLERS);
    }

    @Test
    void littleIsPrefetchedUntilAWhileAfterASlowHandler() {
        receive("slow", 1);
        Task<Message> slow = startHandlers().get(0);
        worker.pass(Duration.ofMillis(50));
        handleQuickly(5);
        assertThat(requested()).isBetween(1, 2 * HANDLERS - 1);

        worker.succeed(slow);
        handleQuickly(5);
        assertThat(requested()).isBetween(1, 2 * HANDLERS);

        worker.pass(Duration.ofSeconds(1));
        handleQuickly(5);
        assertThat(requested()).isGreaterThan(2 * HANDLERS);
    }
}
