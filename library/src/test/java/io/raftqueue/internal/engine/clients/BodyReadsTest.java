package io.raftqueue.internal.engine.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeOptions;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import io.raftqueue.internal.node.InMemoryReplica;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A client reads payloads and error texts one by one if a listing had no room for them. */
class BodyReadsTest {
    private final NodeOptions options = SingleNodeFixture.options(100);
    private final ManualClock clock = new ManualClock();

    @AutoClose
    private final InMemoryReplica replica = new InMemoryReplica(options, clock);

    private final ClientService service =
            new ClientService(replica, replica, options, clock.newSteppedScheduler(), Runnable::run);

    private static MessageBody body(String text) {
        return new MessageBody(text.getBytes(UTF_8), "", Map.of(), 0, null);
    }

    private StoredMessage deadLetter(String queue) {
        replica.submit(new Command.Send(queue, body("payload")), 0).join();
        var leased = (Result.Leased)
                replica.submit(new DeliveryCommand.Lease(queue, 1, 0, 0, 7), 0).join();
        var deliveries = List.of(new DeliveryCommand.Delivery(leased.firstId(), leased.entry()));
        var reject = new DeliveryCommand.Nack(
                queue, leased.queueUid(), deliveries, DeliveryCommand.NackType.REJECT, -1, body("error"));
        replica.submit(reject, 0).join();
        return replica.messages(queue, EnumSet.allOf(StoredState.class), leased.firstId(), 1)
                .join()
                .messages()
                .get(0);
    }

    private List<MessageBody> readOfFirstMessage(long bodyQueue, long body) {
        var request = new ClientRequest.Envelope(
                ClientRequest.VERSION, null, new ClientRequest.Read("q", 1, bodyQueue, body));
        byte[] response = service.respond(request, CommandCodec.LEVEL, (role, queue) -> true, new CompletableFuture<>())
                .join();
        return ProtocolResponse.decode(response).bodies().stream()
                .map(found -> MessageCodec.decode(found.bytes()))
                .toList();
    }

    @Test
    void readReturnsThePayloadOrTheErrorTextOfItsOwnMessageOnly() {
        StoredMessage own = deadLetter("q");

        assertThat(readOfFirstMessage(own.bodyQueue(), own.body())).containsExactly(body("payload"));
        assertThat(readOfFirstMessage(own.errorQueue(), own.errorBody())).containsExactly(body("error"));
        for (StoredMessage other : List.of(deadLetter("q"), deadLetter("other"))) {
            assertThat(readOfFirstMessage(other.bodyQueue(), other.body())).isEmpty();
            assertThat(readOfFirstMessage(other.errorQueue(), other.errorBody()))
                    .isEmpty();
        }
    }
}
