package io.raftqueue.internal.engine.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeOptions;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import io.raftqueue.internal.node.InMemoryReplica;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The roles that a client needs to store a result, and to read an outcome. */
class OutcomeAccessTest {
    private static final MessageBody BODY = new MessageBody(new byte[1], "", Map.of(), 0, null);

    private final NodeOptions options = SingleNodeFixture.options(100);
    private final ManualClock clock = new ManualClock(0);

    @AutoClose
    private final InMemoryReplica replica = new InMemoryReplica(options, clock);

    private final ClientService service =
            new ClientService(replica, replica, options, clock.newSteppedScheduler(), Runnable::run);

    private ProtocolResponse respond(ClientRequest request, ClientRole granted) {
        return ProtocolResponse.decode(service.respond(
                        ClientRequest.decode(request.encode(ClientRequest.VERSION, null)),
                        CommandCodec.LEVEL,
                        (role, queue) -> role == granted && queue.equals("orders"),
                        new CompletableFuture<>())
                .join());
    }

    private ProtocolResponse apply(long session, Command command, ClientRole granted) {
        return respond(
                new ClientRequest.Apply(new CommandBatch(new UUID(0, session), 0, 1, List.of(command)), 0, 0), granted);
    }

    @Test
    void resultNeedsReceiveAndOutcomeNeedsBrowse() {
        replica.submit(new Command.Configure("orders", Map.of(Setting.KEEP_OUTCOMES, 60_000L)), 0)
                .join();
        replica.submit(new Command.Send("orders", BODY), 0).join();
        var leased = (Result.Leased) replica.submit(new DeliveryCommand.Lease("orders", 1, 0, 0, 7), 0)
                .join();
        var delivery = new DeliveryCommand.Delivery(1, leased.entry());
        var ack = new AckWithResults(
                new DeliveryCommand.Ack("orders", leased.queueUid(), List.of(delivery)), List.of(0), List.of(BODY));
        Command sending = ack.withAck(plain -> new SendingCommand.AckAndSend(
                "orders", leased.queueUid(), delivery, List.of(new SendingCommand.TargetedSend("other", BODY))));

        assertThat(apply(1, ack, ClientRole.SEND).failures().get(0).text()).contains("role receive for queue orders");
        assertThat(apply(2, sending, ClientRole.RECEIVE).failures().get(0).text())
                .contains("role send for queue other");
        assertThat(apply(3, ack, ClientRole.RECEIVE).failures()).isEmpty();

        var own = new OutcomeLookup("orders", 1);
        var lookup = new ClientRequest.GetOutcomes(List.of(own), 0);
        assertThat(respond(lookup, ClientRole.BROWSE).bodies()).hasSize(1);
        assertThat(respond(lookup, ClientRole.RECEIVE).bodies()).isEmpty();
        ProtocolResponse mixed = respond(
                new ClientRequest.GetOutcomes(List.of(own, new OutcomeLookup("other", 1)), 1), ClientRole.BROWSE);
        assertThat(mixed.failures()).containsOnlyKeys(2);
        assertThat(mixed.results()).isEmpty();
    }
}
