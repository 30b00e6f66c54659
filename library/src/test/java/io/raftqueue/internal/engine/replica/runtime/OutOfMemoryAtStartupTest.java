package io.raftqueue.internal.engine.replica.runtime;

import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.deadlineIn;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.onFailure;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NodeListener;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.engine.replica.CoreProbe;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.simulation.ChildJvm;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A large stored state is named as the cause of an {@link OutOfMemoryError} until the node has caught up, wherever the
 * error struck. A member cannot catch up while the others are down, so the error is injected at a known stage.
 */
@Tag("slow")
class OutOfMemoryAtStartupTest {
    /** They count as a sixth of the child's heap. */
    private static final int MANY_QUEUES = 2_400;

    private static final String ADVICE = "too little heap for the stored state.* -Xmx\\d+m";
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    /** Restarts a member, injects the error, and prints why the node has stopped. */
    public static final class Restart {
        private Restart() {}

        public static void main(String[] arguments) {
            var failure = new CompletableFuture<Throwable>();
            NodeListener listener = onFailure(failure::complete);
            Path data = Path.of(System.getProperty("data"));
            try (RunningReplica replica = ReplicasFixture.start("", data, new Begin.Restart(), "", List.of(listener))) {
                if (Boolean.getBoolean("catchUp")) {
                    await().until(() -> replica.status().ready());
                }
                Runnable error = () -> {
                    throw new OutOfMemoryError("Java heap space");
                };
                if (System.getProperty("thread").equals("fsync")) {
                    CoreProbe.environment(replica.core).fsyncs().execute(error);
                } else {
                    replica.stack.raft.execute(error, () -> {});
                }
                System.out.println("cause: " + failure.join().getMessage());
                System.out.println(replica.status().notReady());
            }
        }
    }

    /** Stores the queues in a cluster, and returns the output of a follower's restart. */
    private String restartWithError(int queues, String thread, boolean catchUp) throws Exception {
        try (var cluster = new ReplicasFixture(directory, 3)) {
            int follower = cluster.follower();
            IntStream.range(0, queues)
                    .mapToObj(i -> new Command.Send("queue" + i, ReplicasFixture.body("a")))
                    .map(send -> cluster.replica(follower).submit(send, deadlineIn(TIMEOUT)))
                    .toList()
                    .forEach(CompletableFuture::join);
            cluster.node(follower).snapshot().join();
            IntStream.rangeClosed(1, 3).filter(i -> i == follower || !catchUp).forEach(cluster::kill);
            List<String> flags = List.of(
                    "-Xmx64m", "-Ddata=" + cluster.directory(follower), "-Dthread=" + thread, "-DcatchUp=" + catchUp);
            return ChildJvm.run(Restart.class, directory, flags).output();
        }
    }

    @Test
    void largeStateIsTheCauseOfAnErrorOutsideTheReplay() throws Exception {
        assertThat(restartWithError(MANY_QUEUES, "raft", false))
                .containsPattern("cause: " + ADVICE)
                .containsPattern("failed: " + ADVICE);
    }

    /** That error fails the node at once, so only the listeners and the log get the explanation. */
    @Test
    void largeStateIsTheCauseOfAnErrorOnTheFsyncThread() throws Exception {
        assertThat(restartWithError(MANY_QUEUES, "fsync", false)).containsPattern("cause: " + ADVICE);
    }

    @Test
    void smallStateIsNotTheCause() throws Exception {
        assertThat(restartWithError(MANY_QUEUES / 2, "raft", false)).contains("cause: Java heap space");
    }

    @Test
    void stateIsNotTheCauseOnceTheNodeHasCaughtUp() throws Exception {
        assertThat(restartWithError(MANY_QUEUES, "raft", true)).contains("cause: Java heap space");
    }
}
