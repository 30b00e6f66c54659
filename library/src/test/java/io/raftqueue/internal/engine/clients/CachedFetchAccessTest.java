package io.raftqueue.internal.engine.clients;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeOptions;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import io.raftqueue.internal.node.InMemoryReplica;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A request that names the position of an earlier fetch gets its messages only with the role receive. */
@Tag("deterministic")
class CachedFetchAccessTest {
    private static final long SESSION = 7;
    private static final String PAYLOAD = "confidential";
    private static final Command SEND =
            new Command.Send("orders", new MessageBody(PAYLOAD.getBytes(ISO_8859_1), "", Map.of(), 0, null));

    private final NodeOptions options = SingleNodeFixture.options(100);
    private final ManualClock clock = new ManualClock(0);
    private final InMemoryReplica replica = new InMemoryReplica(options, clock) {
        @Override
        public CompletableFuture<Result> submit(Command command, long deadlineNanos, Consumer<Result> late) {
            return CompletableFuture.completedFuture(apply(command));
        }
    };
    private final ClientService service =
            new ClientService(replica, replica, options, clock.newSteppedScheduler(), Runnable::run);

    static List<ClientRequest> requestsOfASender() {
        return List.of(
                new ClientRequest.Resolve(
                        SESSION, 1, List.of(new ClientRequest.Resolve.Position(0, ClientRole.SEND, "orders"))),
                new ClientRequest.Fence(SESSION, 1, ClientRole.SEND, "orders"),
                firstRequest(SEND));
    }

    @ParameterizedTest
    @MethodSource("requestsOfASender")
    void senderGetsNeitherMessagesNorTheReceiptSecret(ClientRequest request) {
        replica.submit(SEND, 0).join();
        respond(firstRequest(new Lease("orders", 1, 0, 0, 7)), ClientRole.RECEIVE);

        ProtocolResponse response = respond(request, ClientRole.SEND);

        assertThat(response.bodies()).isEmpty();
        assertThat(response.secret()).isZero();
        assertThat(response.results()).containsExactly(new Result.Refused(Result.Refusal.REQUEST_OVER));
        var recovery = new ClientRequest.Fence(SESSION, 1, ClientRole.RECEIVE, "orders");
        assertThat(respond(recovery, ClientRole.RECEIVE).bodies()).hasSize(1);
    }

    private static ClientRequest firstRequest(Command command) {
        return new ClientRequest.Apply(
                new CommandBatch(CommandCodec.LEVEL, new UUID(0, SESSION), 0, 1, List.of(command)), 0, 0);
    }

    private ProtocolResponse respond(ClientRequest request, ClientRole granted) {
        return ProtocolResponse.decode(service.respond(
                        new ClientRequest.Envelope(ClientRequest.VERSION, null, request),
                        CommandCodec.LEVEL,
                        (role, queue) -> role == granted,
                        new CompletableFuture<>())
                .join());
    }
}
