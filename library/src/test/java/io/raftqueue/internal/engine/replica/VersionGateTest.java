package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.Failures.failureOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.ClosedException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerMessage.Forward;
import io.raftqueue.internal.engine.net.PeerMessage.Hello;
import io.raftqueue.internal.engine.net.PeerMessage.HelloResponse;
import io.raftqueue.internal.engine.replica.call.ClientSession;
import io.raftqueue.internal.engine.replica.call.ClientSession.Submission;
import io.raftqueue.internal.engine.replica.call.VersionGate;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests commands that a member may be unable to decode. Each command uses its own queue name as a label. */
@Tag("deterministic")
class VersionGateTest {
    private static final MessageBody BODY = new MessageBody(new byte[1], "text/plain", Map.of(), 0, null);

    private boolean open = true;
    private long now;
    private final List<String> sent = new ArrayList<>();
    private final IsolatedCore node = new IsolatedCore();
    private ReplicaFacade facade;
    private ReplicaCore core;
    private ClientSession session;

    private void start() {
        facade = new ReplicaFacade(node.environment(new Begin.Join("app1:3001")));
        core = facade.core;
        core.start();
        session = new CoreSessionHost(core) {
            @Override
            public boolean canForward() {
                return open;
            }

            @Override
            public void forward(Forward batch) {
                CommandCodec.decode(batch.batch()).commands().stream()
                        .map(Command::queue)
                        .filter(name -> !sent.contains(name)) // a batch is resent until it is applied
                        .forEach(sent::add);
            }
        }.newSession(ClientSession.epochOf(100, 7));
    }

    @BeforeEach
    void joinMemberOfUnknownLevel() {
        node.formatLevel = 0;
        start();
        node.receiveCommitted(core, IsolatedCore.configuration(1, true));
    }

    private CompletableFuture<Result> submit(Command command, long timeoutMillis) {
        var call = new Submission(
                command, new CompletableFuture<>(), late -> {}, now + timeoutMillis * IsolatedCore.MILLI, now);
        assertThat(core.calls.admit(call)).isTrue();
        session.add(call);
        return call.caller;
    }

    private CompletableFuture<Result> gated(String name, long timeoutMillis) {
        return submit(
                new SendingCommand.SendEach(name, List.of(new SendingCommand.OutgoingMessage(BODY, 1, -1))),
                timeoutMillis);
    }

    private CompletableFuture<Result> plain(String name, long timeoutMillis) {
        return submit(new Command.Send(name, BODY), timeoutMillis);
    }

    private void advance(long millis) {
        for (int i = 0; i < millis; i += 20) {
            now += 20 * IsolatedCore.MILLI;
            core.calls.tick(now, () -> "the state");
            session.tick(now);
            session.pump(now);
        }
    }

    private void reportLevel(int level) {
        node.reportLevel(core, level);
    }

    /** Lets the connections report the level, which no message confirms. */
    private void connectAt(int level) {
        node.formatLevel = level;
        node.advance(core, 20);
    }

    private void stateLevel(int level) {
        node.receive(core, new PeerMessage.MemberReport(level, 0, 1L << 40, PeerMessage.MemberReport.MAX_BYTES));
    }

    private static void assertRejected(CompletableFuture<Result> call, String feature) {
        assertThat(call).isCompletedExceptionally();
        assertThat(failureOf(call))
                .isInstanceOf(NoLeaderException.class)
                .hasMessageStartingWith("not applied: not every member of the cluster is known to run a release that "
                        + feature + "; upgrade the others, or retry when they are up");
    }

    @Test
    void commandsWaitInOrderUntilTheMemberReports() {
        gated("a", 10_000);
        gated("b", 10_000);
        plain("c", 10_000);
        advance(100);
        assertThat(sent).isEmpty();
        assertThat(session.lingerNanos(now)).as("the Raft thread may sleep").isEqualTo(Long.MAX_VALUE);

        reportLevel(CommandCodec.LEVEL);
        gated("d", 10_000);
        advance(20);

        assertThat(sent).containsExactly("a", "b", "c", "d");
    }

    @Test
    void timeWithoutALeaderDoesNotCount() {
        open = false;
        gated("a", 30_000);
        plain("b", 30_000);
        advance(20_000);
        open = true;
        advance(100);
        reportLevel(CommandCodec.LEVEL);
        advance(20);
        assertThat(sent).containsExactly("a", "b");
    }

    @Test
    void aFailoverDoesNotUseUpTheGracePeriod() {
        gated("a", 30_000);
        plain("b", 30_000);
        advance(100);
        open = false;
        advance(5_000);
        open = true;
        advance(100);
        reportLevel(CommandCodec.LEVEL);
        advance(20);
        assertThat(sent).containsExactly("a", "b");
    }

    /** With a member down, only the log shows which level the cluster has reached. */
    @Test
    void replayAfterARestartDoesNotUseUpTheGracePeriod() {
        assertThat(facade.assumedFormatLevel()).isEqualTo(CommandCodec.LEVEL_1);
        node.disk = node.disk.killed();
        start();
        node.receiveFromLeader(core, new AppendRequest(1, 1, 1, 2, 0, List.of()));
        gated("a", 30_000);
        plain("b", 30_000);
        advance(5_000);
        assertThat(facade.assumedFormatLevel()).as("during the replay").isEqualTo(CommandCodec.LEVEL);

        var batch = new CommandBatch(CommandCodec.LEVEL, IsolatedCore.LEADER, 1, 1, List.of(new Command.Purge("x")));
        var entry = new Entry(2, 1, false, 0, CommandCodec.encode(batch));
        node.receiveFromLeader(core, new AppendRequest(1, 1, 1, 2, 0, List.of(entry)));
        advance(20);

        assertThat(sent).containsExactly("a", "b");
    }

    @Test
    void aMemberAddedLaterGetsItsOwnGracePeriod() {
        gated("a", 100);
        advance(100);
        reportLevel(CommandCodec.LEVEL);
        advance(60_000);
        node.formatLevel = 0;
        node.receiveCommitted(core, IsolatedCore.threeVoters(2));

        gated("b", 10_000);
        plain("c", 10_000);
        advance(2_000);
        reportLevel(CommandCodec.LEVEL);
        advance(20);

        assertThat(sent).containsExactly("b", "c");
    }

    @Test
    void theNodeAtTheAddressOfASilentMemberDoesNotReportForIt() {
        node.receiveCommitted(core, IsolatedCore.threeVoters(2));

        connectAt(CommandCodec.LEVEL);
        assertThat(core.membership.formatLevel()).isEqualTo(CommandCodec.LEVEL_1);

        node.receivePresence(core, IsolatedCore.THIRD, "node03", "app4:3001");
        node.advance(core, 20);
        assertThat(core.membership.formatLevel()).isEqualTo(CommandCodec.LEVEL);
    }

    @Test
    void anUpgradedMemberThatTakesTheAddressOfAnOlderOneDoesNotReportForIt() {
        node.receiveCommitted(core, IsolatedCore.threeVoters(2));
        reportLevel(CommandCodec.LEVEL_8);

        node.receivePresence(core, IsolatedCore.LEADER, "node01", "app3:3001");
        connectAt(CommandCodec.LEVEL);

        assertThat(core.membership.formatLevel()).isEqualTo(CommandCodec.LEVEL_8);
    }

    /** In a JGroups view, an address changes its holder without a disconnect. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNewLevelAtAnAddressCountsOnlyOnceItsMemberIsHeardAgain(boolean disconnects) {
        reportLevel(CommandCodec.LEVEL_8);
        if (disconnects) {
            reportLevel(0);
            reportLevel(0);
        }

        connectAt(CommandCodec.LEVEL);
        assertThat(core.membership.formatLevel()).isEqualTo(CommandCodec.LEVEL_8);

        reportLevel(CommandCodec.LEVEL);
        assertThat(core.membership.formatLevel()).isEqualTo(CommandCodec.LEVEL);
    }

    @Test
    void aRollbackIsRememberedIfTheMemberStopsBeforeItsNextMessage() {
        reportLevel(CommandCodec.LEVEL);

        connectAt(CommandCodec.LEVEL_8);
        connectAt(0);

        assertThat(core.membership.formatLevel()).isEqualTo(CommandCodec.LEVEL_8);
    }

    @Test
    void anOlderMemberAtTheAddressOfAStoppedOneDoesNotLowerItsLevel() {
        node.receiveCommitted(core, IsolatedCore.threeVoters(2));
        reportLevel(CommandCodec.LEVEL);
        core.peerLost(IsolatedCore.THIRD);

        for (int level : new int[] {CommandCodec.LEVEL_8, CommandCodec.LEVEL}) {
            node.receivePresence(core, IsolatedCore.LEADER, "node01", "app3:3001");
            connectAt(level);
            node.receivePresence(core, IsolatedCore.LEADER, "node01", "app3:3001");
            node.advance(core, 20);

            assertThat(core.membership.formatLevel()).isEqualTo(level);
        }
    }

    @Test
    void theFirstLevelAtAnAddressDoesNotCountForAMemberThatHasDisconnected() {
        core.peerLost(IsolatedCore.LEADER);

        connectAt(CommandCodec.LEVEL);

        assertThat(core.membership.formatLevel()).isEqualTo(CommandCodec.LEVEL_1);
    }

    /** A newer node has taken the member's address, and the member's disconnect has not been noticed yet. */
    @Test
    void aConnectionNeverRaisesTheLevelThatAMemberHasStated() {
        stateLevel(CommandCodec.LEVEL_8);
        reportLevel(CommandCodec.LEVEL);
        assertThat(core.membership.formatLevel()).isEqualTo(CommandCodec.LEVEL_8);
    }

    @Test
    void aStatedLevelCountsWithoutAConnectionToTheMember() {
        stateLevel(CommandCodec.LEVEL);
        core.peerLost(IsolatedCore.LEADER);
        node.advance(core, 20);
        assertThat(core.membership.formatLevel()).isEqualTo(CommandCodec.LEVEL);
    }

    @Test
    void connectionsCountAgainAfterARollbackToAReleaseThatStatesNothing() {
        stateLevel(CommandCodec.LEVEL);
        reportLevel(CommandCodec.LEVEL_7);
        reportLevel(0);
        assertThat(core.membership.formatLevel()).isEqualTo(CommandCodec.LEVEL_7);
        reportLevel(CommandCodec.LEVEL_8);
        assertThat(core.membership.formatLevel()).isEqualTo(CommandCodec.LEVEL_8);
    }

    @Test
    void aMemberStatesItsLevelEverySecond() {
        node.advance(core, 20);
        node.sentMessages.clear();
        node.advance(core, 3_000);
        assertThat(node.sentMessages)
                .filteredOn(PeerMessage.MemberReport.class::isInstance)
                .hasSize(3)
                .containsOnly(new PeerMessage.MemberReport(
                        CommandCodec.LEVEL, core.appliedIndex(), 1L << 40, PeerMessage.MemberReport.MAX_BYTES));
    }

    /** Until it has its snapshot, a new member knows only the leader. */
    @Test
    void aSilentMemberIsAskedOnceAndItsResponseConfirmsItsLevel() {
        node.receiveCommitted(core, IsolatedCore.threeVoters(2));
        node.formatLevel = CommandCodec.LEVEL;
        node.advance(core, 200);
        assertThat(node.sentMessages).filteredOn(Hello.class::isInstance).containsExactly(new Hello("app3:3001"));

        var response = new HelloResponse("node03", "app3:3001", "", IsolatedCore.CLUSTER, false, "", "", "app3:3001");
        node.receiveFrom(core, IsolatedCore.THIRD, "node03", "app3:3001", response);
        node.advance(core, 20);

        assertThat(core.membership.formatLevel()).isEqualTo(CommandCodec.LEVEL);
    }

    /** The commands that worked before a rolling upgrade must not pause when it reaches the last member. */
    @Test
    void anOlderMemberThatRestartsDelaysNoPlainCommand() {
        reportLevel(CommandCodec.LEVEL_1);
        reportLevel(0);
        var blocker = gated("a", 10_000);
        plain("b", 10_000);
        gated("c", 10_000);
        advance(20);
        assertThat(sent).containsExactly("b");
        assertRejected(blocker, "can do this");

        advance(5_000);
        reportLevel(CommandCodec.LEVEL);
        advance(20);
        assertThat(sent).containsExactly("b", "c");
    }

    @Test
    void aWaitingCommandDoesNotDelayGracefulShutdown() {
        session = core.session;
        var send = gated("a", 10_000);
        advance(20);

        assertThat(facade.tryGracefulShutdown()).isTrue();

        assertRejected(send, "can do this");
    }

    @Test
    void olderMemberCausesRejectionAndDelaysNothingElse() {
        reportLevel(CommandCodec.LEVEL_1);
        var send = gated("a", 10_000);
        var lease = submit(new DeliveryCommand.Lease("b", 1, 0, 0, 7), 10_000);
        plain("c", 10_000);
        session.pump(now);
        assertRejected(send, "can do this");
        assertRejected(lease, "has leases");
        assertThat(sent).containsExactly("c");
    }

    @Test
    void nonBlockingCommandWaitsUntilItsDeadline() {
        var send = gated("a", 10_000);
        advance(9_980);
        assertThat(send).isNotDone();
        advance(20);
        assertRejected(send, "can do this");
    }

    @Test
    void plainCommandIsBlockedForAtMostHalfItsTimeout() {
        var blocker = gated("a", 10_000);
        plain("b", 200);
        var behind = gated("c", 10_000);
        advance(120);
        assertRejected(blocker, "can do this");
        assertThat(sent).containsExactly("b");
        assertThat(behind).isNotDone();
    }

    @Test
    void aMemberThatStaysDownBlocksPlainCommandsOnlyOnce() {
        var first = gated("a", 60_000);
        plain("b", 60_000);
        advance(TimeUnit.NANOSECONDS.toMillis(VersionGate.MAX_BLOCKING_NANOS));
        assertThat(sent).isEmpty();
        advance(20);
        assertRejected(first, "can do this");

        var second = gated("c", 60_000);
        plain("d", 60_000);
        advance(20);
        assertRejected(second, "can do this");
        assertThat(sent).containsExactly("b", "d");
    }

    @Test
    void aCancelledCommandBlocksNothing() {
        gated("a", 10_000).cancel(false);
        plain("b", 10_000);
        session.pump(now);
        assertThat(sent).containsExactly("b");
    }

    @Test
    void closingFailsAWaitingCommand() {
        var send = gated("a", 10_000);
        advance(20);
        session.close(() -> new ClosedException("not applied"), "closed");
        assertThat(failureOf(send)).isInstanceOf(ClosedException.class);
    }
}
