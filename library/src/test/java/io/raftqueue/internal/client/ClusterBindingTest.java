package io.raftqueue.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.client.http.ConnectionPool.Failures;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.StoreProgress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When a client follows a new cluster, and how it keeps the messages of the old one apart. */
@Tag("deterministic")
class ClusterBindingTest {
    private static final UUID OWN = new UUID(0, 1);
    private static final UUID OTHER = new UUID(0, 2);

    private final AtomicInteger changes = new AtomicInteger();
    private final ClusterBinding binding = new ClusterBinding(changes::incrementAndGet);

    @Test
    void clientMovesOnlyWhenAllItsServersNameTheSameCluster() {
        reject(0, OTHER);
        assertThat(binding.onServed(0, OWN)).isTrue();
        assertThat(binding.onServed(1, null)).isTrue();
        assertThat(binding.onServed(2, OTHER)).isFalse();
        reject(0, OTHER);
        reject(1, new UUID(0, 3));
        binding.onServed(0, OWN);
        reject(1, OTHER);
        assertThat(binding.epoch()).isEqualTo(new ClusterBinding.Epoch(1, OWN));

        reject(0, OTHER);
        assertThat(binding.epoch()).isEqualTo(new ClusterBinding.Epoch(2, OTHER));

        reject(0, OTHER);
        reject(1, OTHER);
        assertThat(changes).as("after delayed rejections").hasValue(1);
    }

    private void reject(int server, UUID cluster) {
        var host = new Failures(List.of(address(0, false)), 0, 0);
        binding.onRejected(server, address(0, false), cluster, List.of(host, host));
    }

    private static InetSocketAddress address(int number, boolean ipv6) {
        return new InetSocketAddress(ipv6 ? "::1" : "127.0.0.1", 3000 + number);
    }

    /**
     * One name, whose addresses are in the new cluster (N), down (-), or in the old cluster without a leader (o). Its IPv6
     * addresses are in the new cluster (n) or down (6).
     */
    @ParameterizedTest
    @CsvSource({
        "N,1",
        "NNN,1",
        "N6,1",
        "NN-,1",
        "NN-666,1",
        "N-,0",
        "N--,0",
        "N-n6,0",
        "No,0",
        "no,0",
        "NNo,0",
        "Nooo,0"
    })
    void clientLeavesANameOnlyIfNoAddressHasItsClusterAndMostHaveTheNewOne(String addresses, int moves) {
        binding.onServed(0, OWN);
        int count = addresses.length();
        List<InetSocketAddress> all = IntStream.range(0, count)
                .mapToObj(i -> address(i, "n6".indexOf(addresses.charAt(i)) >= 0))
                .toList();
        for (int failures = 0; failures < 4 * count; failures++) {
            char state = addresses.charAt(failures % count);
            if (state == 'N' || state == 'n') {
                binding.onRejected(
                        0,
                        all.get(failures % count),
                        OTHER,
                        List.of(new Failures(all, failures, Math.max(0, failures - count + 1))));
            } else if (state == 'o') {
                binding.onResponse(OWN);
            }
        }
        assertThat(changes).hasValue(moves);
    }

    private static List<Command> settlements(long uid) {
        var deliveries = List.of(new DeliveryCommand.Delivery(5, 6));
        var body = LaneFixture.BODY;
        var ack = new DeliveryCommand.Ack("q", uid, deliveries);
        return List.of(
                ack,
                new DeliveryCommand.AckLeased("q", uid, deliveries),
                new StoreProgress("q", uid, deliveries.get(0), body),
                new AckWithResults(ack, List.of(0), List.of(body)),
                new DeliveryCommand.Nack("q", uid, deliveries, DeliveryCommand.NackType.RELEASE, -1, null),
                new DeliveryCommand.Extend("q", uid, deliveries, 1_000, true),
                new DeliveryCommand.SettleAnyDelivery("q", uid, deliveries, 1_000),
                new SendingCommand.AckAndSend(
                        "q", uid, deliveries.get(0), List.of(new SendingCommand.TargetedSend("other", body))));
    }

    @Test
    void everySettlementNamesItsQueueOnlyInItsOwnCluster() {
        var runs = new Result.Runs(List.of(new Result.Taken(3, 1, 1), new Result.Taken(3, 5, 1)));
        long uid = ((Result.Taken) ClusterEpochs.tag(runs, 1).parts().get(1)).queueUid();
        List<Command> tagged = settlements(uid);

        assertThat(uid).isNotEqualTo(3);
        assertThat(tagged)
                .<Class<?>>map(Command::getClass)
                .containsExactlyInAnyOrder(DeliveryCommand.SettleCommand.class.getPermittedSubclasses());
        assertThat(tagged).map(command -> ClusterEpochs.untag(command, 1)).isEqualTo(settlements(3));
        assertThat(tagged)
                .map(command -> ClusterEpochs.untag(ClusterEpochs.bind(command, 2), 2))
                .isEqualTo(tagged);
        assertThat(settlements(3))
                .map(command -> ClusterEpochs.bind(command, 1))
                .isEqualTo(tagged);
    }
}
