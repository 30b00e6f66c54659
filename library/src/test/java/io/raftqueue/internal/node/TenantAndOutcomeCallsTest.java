package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.raftqueue.ClosedException;
import io.raftqueue.Delivery;
import io.raftqueue.MessageOutcome;
import io.raftqueue.NoLeaderException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.TenantStatus;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.internal.model.backend.OutcomeSource;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.OutcomeKind;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.PurgeTenant;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.StoredOutcome;
import io.raftqueue.internal.model.command.TenantStats;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The calls for tenants and outcomes that take several steps, when something happens between those steps. */
class TenantAndOutcomeCallsTest {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final SendOptions ACME = SendOptions.none().tenant("acme");

    private final ManualClock clock = new ManualClock();
    private final Queue<RuntimeException> watchFailures = new ConcurrentLinkedQueue<>();
    private volatile Runnable afterPurgeStep = () -> {};
    private volatile Runnable beforeBodyRead = () -> {};

    private final InMemoryReplica replica = new InMemoryReplica(SingleNodeFixture.options(1 << 20), clock) {
        @Override
        protected Result apply(Command command) {
            Result result = super.apply(command);
            if (command instanceof PurgeTenant) {
                afterPurgeStep.run();
            }
            return result;
        }

        @Override
        public MessageBody body(long bodyQueue, long body) {
            beforeBodyRead.run();
            return super.body(bodyQueue, body);
        }

        @Override
        public CompletableFuture<List<StoredOutcome>> awaitOutcomes(List<OutcomeLookup> lookups) {
            RuntimeException failure = watchFailures.poll();
            return failure == null ? super.awaitOutcomes(lookups) : CompletableFuture.failedFuture(failure);
        }
    };

    @AutoClose
    private final MemberNode node = MemberNode.start(replica.options(), clock, options -> replica, 64 << 20);

    private final RaftQueue<String> queue = node.queue("orders", PayloadCodec.string());

    TenantAndOutcomeCallsTest() {
        queue.changeSettings(Map.of("keepOutcomes", "1h", "lease", "12h"));
    }

    private void sendTwoStepsOfAPurge() {
        queue.sendAll(Collections.nCopies(PurgeTenant.MAX_MESSAGES + 1, "old"), payload -> ACME);
    }

    private CompletableFuture<MessageOutcome> watched(CompletableFuture<MessageOutcome> wait) {
        await().pollInterval(Duration.ofMillis(2)).until(() -> replica.outcomeWaits.get() == 1);
        return wait;
    }

    private long completeWithResult() throws InterruptedException {
        long id = queue.send("job");
        Delivery<String> job = queue.lease();
        job.setResult("result");
        job.ack();
        return id;
    }

    @Test
    void aPurgeOnALaggingMemberCoversAllEarlierSends() {
        queue.send("old", ACME);
        replica.simulateRestart();

        assertThat(queue.purgeTenant("acme")).isOne();
    }

    @Test
    void aPurgeSparesWhatIsSentBetweenItsSteps() {
        sendTwoStepsOfAPurge();
        var later = new MessageBody(new byte[1], "text/plain", Map.of(ReservedHeaders.TENANT, "acme"), 0, null);
        afterPurgeStep = () -> replica.apply(new Command.Send("orders", later));

        assertThat(queue.purgeTenant("acme")).isEqualTo(PurgeTenant.MAX_MESSAGES + 1);
        assertThat(queue.size()).isEqualTo(2);
    }

    @Test
    void aFailedPurgeSaysWhetherItHasRemovedMessages() {
        sendTwoStepsOfAPurge();
        afterPurgeStep = () -> replica.rejection = new NoLeaderException("no leader");

        assertThatThrownBy(() -> queue.purgeTenant("acme"))
                .isInstanceOf(OutcomeUnknownException.class)
                .hasMessageContaining(PurgeTenant.MAX_MESSAGES + " messages");
        assertThatThrownBy(() -> queue.purgeTenant("acme")).isInstanceOf(NoLeaderException.class);
    }

    @Test
    void aTenantHasAnAgeAndIsThrottledOnlyWhileAMessageIsReady() {
        queue.changeSettings(Map.of("tenantRateLimit", "1/h"));
        List<Long> ids = queue.sendAll(List.of("a", "b"), payload -> ACME);
        queue.send("c", ACME.delay(HOUR));
        queue.poll();
        clock.advance(Duration.ofSeconds(3));
        assertThat(queue.tenants(1))
                .map(TenantStatus::oldestAge, TenantStatus::throttledBy)
                .containsExactly(tuple(Duration.ofSeconds(3), "tenantRateLimit"));

        queue.delete(ids.get(1));
        assertThat(queue.tenants(1))
                .map(TenantStatus::oldestAge, TenantStatus::throttledBy, TenantStatus::delayed, TenantStatus::dead)
                .containsExactly(tuple(Duration.ZERO, null, 1L, 0L));
    }

    @Test
    void callsCheckTheirLimitAndTheirHandle() {
        assertThat(queue.tenants(0)).isEmpty();
        assertThat(queue.tenants(TenantStats.MAX_LISTED)).isEmpty();
        assertThatThrownBy(() -> queue.tenants(-1)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> queue.tenants(TenantStats.MAX_LISTED + 1))
                .isInstanceOf(IllegalArgumentException.class);

        queue.close();
        assertThatThrownBy(() -> queue.tenants(1)).isInstanceOf(ClosedException.class);
        assertThatThrownBy(() -> queue.purgeTenant("acme")).isInstanceOf(ClosedException.class);
        assertThatThrownBy(() -> queue.outcome(1)).isInstanceOf(ClosedException.class);
    }

    @Test
    void anOutcomeIsNotReadFromAStateThatMayBeOutdated() {
        long id = queue.send("job");
        replica.leaderless(true);

        assertThatThrownBy(() -> queue.outcome(id)).isInstanceOf(NoLeaderException.class);
    }

    @ParameterizedTest
    @CsvSource({"false, LEASED", "true, READY"})
    void aWaitEndsWithTheLatestStateThatItCouldRead(boolean leaderless, MessageOutcome.State expected)
            throws InterruptedException {
        CompletableFuture<MessageOutcome> wait = watched(queue.outcomeAsync(queue.send("job"), Duration.ofSeconds(3)));
        queue.lease();
        replica.leaderless(leaderless);
        clock.advance(Duration.ofSeconds(3));

        assertThat(wait.join().state()).isEqualTo(expected);
    }

    @Test
    void aWaitByKeyStaysWithItsMessageWhenTheKeyIsReused() {
        long first = queue.send("first", SendOptions.none().key("k"));
        CompletableFuture<MessageOutcome> wait = watched(queue.outcomeByKeyAsync("k", HOUR));
        replica.advanceTime(HOUR);
        queue.delete(queue.send("second", SendOptions.none().key("k")));
        queue.poll();

        assertThat(wait.join().id()).isEqualTo(first);
        assertThat(wait.join().state()).isEqualTo(MessageOutcome.State.TAKEN);
    }

    @Test
    void aWaitIsRetriedOnlyAfterTransientFailures() {
        var permanent = new IllegalStateException("broken");
        watchFailures.addAll(List.of(new NoLeaderException("no leader"), new OverloadedException("busy"), permanent));
        CompletableFuture<MessageOutcome> wait = queue.outcomeAsync(queue.send("job"), HOUR);
        await().pollInterval(Duration.ofMillis(2)).until(() -> {
            clock.advance(Duration.ofMillis(200));
            return wait.isDone();
        });

        assertThatThrownBy(wait::join).hasRootCauseMessage(permanent.getMessage());
    }

    @Test
    void aResultThatExpiresWhileItIsReadIsUnknown() throws InterruptedException {
        long id = completeWithResult();
        beforeBodyRead = () -> {
            replica.advanceTime(HOUR.multipliedBy(2));
            replica.forgetBodies();
        };

        assertThat(queue.outcome(id).state()).isEqualTo(MessageOutcome.State.UNKNOWN);
    }

    @Test
    void anUnreadableResultFailsTheLookup() throws InterruptedException {
        long id = completeWithResult();
        replica.forgetBodies();

        assertThatThrownBy(() -> queue.outcome(id)).hasMessageContaining("no longer stored");
    }

    @ParameterizedTest
    @CsvSource({
        "READY, READY",
        "LEASED, LEASED",
        "DELAYED, DELAYED",
        "FAILED, DEAD",
        "REJECTED, DEAD",
        "EXPIRED_AS_DEAD_LETTER, DEAD",
        "REDRIVEN, DEAD",
        "DONE, DONE",
        "EXPIRED, EXPIRED",
        "CANCELLED, CANCELLED",
        "TAKEN, TAKEN",
        "MOVED, TAKEN",
        "UNKNOWN, UNKNOWN"
    })
    void eachKindOfOutcomeHasItsPublicState(OutcomeKind kind, MessageOutcome.State state) {
        var report = new OutcomeSource.Report(new StoredOutcome(1, kind), null);
        MessageOutcome outcome = ReportedOutcome.of("orders", report, true, null);

        assertThat(outcome.state()).isEqualTo(state);
        assertThat(outcome.isPending()).isEqualTo(kind.isPending());
        assertThat(outcome.error() != null)
                .isEqualTo(state == MessageOutcome.State.DEAD && kind != OutcomeKind.REDRIVEN);
    }
}
