package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.Loopback;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.simulation.FaultProxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests the requests of a distant worker whose groups deliver one message at a time. */
class GroupRoundTripsTest extends BalancerTestBase {
    @Test
    void acksAndTheNextLeaseShareARequest() throws InterruptedException {
        var shared = new CountDownLatch(20);
        balancer.rule = (connection, request) -> {
            if (isAckAndLease(decode(request))) {
                shared.countDown();
            }
            return forward(connection, request);
        };
        try (FaultProxy link = new FaultProxy(balancer.address()).delay(Duration.ofMillis(10));
                RaftQueueClient client = Loopback.connect(link.address())) {
            for (int i = 0; i < 1_000; i++) {
                fixture.queue().send("m", SendOptions.none().group("g" + i % 4));
            }

            client.queue("orders", PayloadCodec.string()).subscribe(8, delivery -> {});

            assertThat(shared.await(30, TimeUnit.SECONDS)).isTrue();
        }
    }

    private static boolean isAckAndLease(ClientRequest request) {
        List<Command> commands =
                request instanceof ClientRequest.Apply apply ? apply.batch().commands() : List.of();
        return commands.size() == 2
                && commands.get(0) instanceof DeliveryCommand.Ack
                && commands.get(1) instanceof DeliveryCommand.Lease;
    }
}
