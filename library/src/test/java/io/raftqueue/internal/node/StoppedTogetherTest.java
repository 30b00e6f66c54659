package io.raftqueue.internal.node;

import static io.raftqueue.internal.node.SingleNodeFixture.closeOnNewThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.Role;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.model.spi.InternalNode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** All members of a real cluster stop while one of them is running a job. {@code DepartureTest} has the rules. */
@Tag("gate")
class StoppedTogetherTest {
    private final CountDownLatch mayFinish = new CountDownLatch(1);
    private ClusterFixture cluster;
    private RaftNode busy;
    private List<RaftNode> idle;
    private Worker worker;

    @BeforeEach
    @SuppressWarnings("ReferenceEquality")
    void startJob(@TempDir Path directory) throws InterruptedException {
        cluster = ClusterFixture.started(directory, 3);
        cluster.awaitContact();
        busy = cluster.node(cluster.follower());
        idle = cluster.nodes().stream().filter(node -> node != busy).toList();
        busy.queue("reports", String.class).send("not leased"); // one queue with a lease must suffice
        RaftQueue<String> mails = busy.queue("mails", String.class);
        mails.send("welcome");
        var started = new CountDownLatch(1);
        worker = mails.subscribe(WorkerOptions.of(1).drain(ChronoUnit.FOREVER.getDuration()), mail -> {
            started.countDown();
            mayFinish.await();
        });
        started.await();
        await().until(() -> idle.stream()
                .map(node -> node.queueStats("mails"))
                .allMatch(stats -> stats != null && stats.leased() == 1));
    }

    @AfterEach
    void stop() {
        ((ReplicatedNode) busy).crash(); // without a majority, its unlimited drain would never end
        mayFinish.countDown();
        cluster.close();
    }

    /** As in a Spring application, the busy instance closes its worker first, and its node much later. */
    @Test
    void idleMembersKeepTheMajorityUntilTheJobIsAcknowledged() throws Exception {
        FutureTask<Void> drained = closeOnNewThread(worker);
        await().until(() -> ((ReplicatedNode) busy).workers.activity().drainNanos() > 0);
        List<FutureTask<Void>> closing =
                idle.stream().map(SingleNodeFixture::closeOnNewThread).toList();
        await().until(() -> idle.stream().allMatch(node -> node.status().role() == Role.SHUTDOWN));

        await("a member that stays beyond any graceful shutdown of its own")
                .during(Duration.ofSeconds(2))
                .until(() -> !closing.stream().allMatch(FutureTask::isDone));
        mayFinish.countDown();

        drained.get();
        assertThat(busy.queueStats("mails").acked()).isEqualTo(1);
        for (FutureTask<Void> each : closing) {
            each.get();
        }
    }

    @Test
    void aMemberWithALimitLeavesBeforeTheDrainEnds() throws Exception {
        closeOnNewThread(worker);
        await().until(() -> ((ReplicatedNode) busy).workers.activity().drainNanos() > 0);
        idle.get(0).close(); // the majority does not need it

        InternalNode.of(idle.get(1)).limitStay(Duration.ofMillis(100));
        idle.get(1).close();

        assertThat(worker.running()).isEqualTo(1);
    }
}
