package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.RaftQueue;
import io.raftqueue.Settlement;
import io.raftqueue.StaleDeliveryException;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Result;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** A schedule of {@link LeasedMessageRaces} that is too rare for the gate. */
class LeasedMessageTest {
    private Runnable afterNack = () -> {};

    /** Otherwise its worker would go on with the messages behind it in the run. */
    @Test
    void nackCountsAlthoughAnExtensionFindsTheDeliveryStaleFirst() throws InterruptedException {
        try (ReplicatedNode node = MemberNode.start(
                SingleNodeFixture.options(1_000),
                Clock.SYSTEM,
                options -> new InMemoryReplica(options) {
                    @Override
                    public CompletableFuture<Result> submit(Command command, long deadline, Consumer<Result> late) {
                        CompletableFuture<Result> response = super.submit(command, deadline, late);
                        if (command.unwrap() instanceof DeliveryCommand.Nack) {
                            afterNack.run();
                        }
                        return response;
                    }
                },
                1 << 20)) {
            RaftQueue<String> queue = node.queue("jobs", PayloadCodec.string());
            queue.send("job");
            var message =
                    (LeasedMessage<String>) queue.lease(1, Duration.ZERO).all().get(0);
            afterNack = () -> assertThatThrownBy(message.settleAsync(Settlement.extend(Duration.ofMinutes(1)))::join)
                    .hasCauseInstanceOf(StaleDeliveryException.class);

            message.nack();

            assertThat(message.isReturned()).isTrue();
        }
    }
}
