package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.ClosedException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.net.PeerMessage.Forward;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.CommandCodec;
import io.raftqueue.internal.queue.DeliveryCommand;
import io.raftqueue.internal.queue.MessageBody;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.SendingCommand;
import io.raftqueue.internal.replica.call.ClientSession;
import io.raftqueue.internal.replica.call.ClientSession.Submission;
import io.raftqueue.internal.replica.call.VersionGate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests commands that a member may be unable to decode. Each command uses its own queue name as a label. */
class VersionGateTest {
    private static final MessageBody BODY = new MessageBody(new byte[1], "text/plain", Map.of(), 0, null);

    private boolean open = true;
    private long now;
    private final List<String> sent = new ArrayList<>();
    private final LoneCore node = new LoneCore();
    private final ReplicaCore core = node.start(new Begin.Join("app1:3001"));
    private final ClientSession session = new CoreSessionHost(core) {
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

    @BeforeEach
    void joinAMemberOfUnknownLevel() {
        node.formatLevel = 0;
        node.hears(core, new AppendRequest(1, 0, 0, 1, 0, List.of(LoneCore.configuration(1, true))));
    }

    private CompletableFuture<Result> submit(Command command, long timeoutMillis) {
        var call = new Submission(
                command, new CompletableFuture<>(), late -> {}, now + timeoutMillis * LoneCore.MILLI, now);
        assertThat(core.calls.enter(call)).isTrue();
        session.add(call);
        return call.caller;
    }

    private CompletableFuture<Result> gated(String name, long timeoutMillis) {
        return submit(
                new SendingCommand.SendEach(name, List.of(new SendingCommand.Sending(BODY, 1, -1))), timeoutMillis);
    }

    private CompletableFuture<Result> plain(String name, long timeoutMillis) {
        return submit(new Command.Send(name, BODY), timeoutMillis);
    }

    private void pass(long millis) {
        for (int i = 0; i < millis; i += 20) {
            now += 20 * LoneCore.MILLI;
            core.calls.tick(now, () -> "the state");
            session.tick(now);
            session.pump(now);
        }
    }

    private void reports(int level) {
        node.formatLevel = level;
        node.pass(core, 20);
    }

    private static void assertRefused(CompletableFuture<Result> call, String what) {
        assertThat(call).isCompletedExceptionally();
        assertThat(call.handle((result, why) -> why).join())
                .isInstanceOf(NoLeaderException.class)
                .hasMessageStartingWith("not applied: not every member of the cluster is known to run a release that "
                        + what + "; upgrade the others, or retry when they are up");
    }

    @Test
    void commandsWaitInOrderUntilTheMemberReports() {
        gated("a", 10_000);
        gated("b", 10_000);
        plain("c", 10_000);
        pass(100);
        assertThat(sent).isEmpty();
        assertThat(session.gatherNanos(now)).as("the Raft thread may sleep").isEqualTo(Long.MAX_VALUE);

        reports(CommandCodec.LEVEL);
        gated("d", 10_000);
        pass(20);

        assertThat(sent).containsExactly("a", "b", "c", "d");
    }

    @Test
    void timeWithoutALeaderDoesNotCount() {
        open = false;
        gated("a", 30_000);
        plain("b", 30_000);
        pass(20_000);
        open = true;
        pass(100);
        reports(CommandCodec.LEVEL);
        pass(20);
        assertThat(sent).containsExactly("a", "b");
    }

    @Test
    void anOlderMemberCausesARefusalAndDelaysNothingElse() {
        reports(CommandCodec.FIRST_LEVEL);
        var send = gated("a", 10_000);
        var lease = submit(new DeliveryCommand.Lease("b", 1, 0, 0, 7), 10_000);
        plain("c", 10_000);
        session.pump(now);
        assertRefused(send, "can do this");
        assertRefused(lease, "has leases");
        assertThat(sent).containsExactly("c");
    }

    @Test
    void aCommandThatBlocksNobodyWaitsUntilItsDeadline() {
        var send = gated("a", 10_000);
        pass(9_980);
        assertThat(send).isNotDone();
        pass(20);
        assertRefused(send, "can do this");
    }

    @Test
    void aPlainCommandIsBlockedForHalfOfItsTimeAtMost() {
        var blocker = gated("a", 10_000);
        plain("b", 200);
        var behind = gated("c", 10_000);
        pass(120);
        assertRefused(blocker, "can do this");
        assertThat(sent).containsExactly("b");
        assertThat(behind).isNotDone();
    }

    @Test
    void aMemberThatStaysDownBlocksPlainCommandsOnlyOnce() {
        var first = gated("a", 60_000);
        plain("b", 60_000);
        pass(TimeUnit.NANOSECONDS.toMillis(VersionGate.MAX_BLOCKING_NANOS));
        assertThat(sent).isEmpty();
        pass(20);
        assertRefused(first, "can do this");

        var second = gated("c", 60_000);
        plain("d", 60_000);
        pass(20);
        assertRefused(second, "can do this");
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
        pass(20);
        session.close(() -> new ClosedException("not applied"), "closed");
        assertThat(send.handle((result, why) -> why).join()).isInstanceOf(ClosedException.class);
    }
}
