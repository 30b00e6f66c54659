package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Delivery;
import io.raftqueue.KeyReusedException;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.Worker;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The Java client and the commands of release 2d4fa509 work against a cluster of this build, through a follower. */
@Tag("compatibility")
class ReleasedClientsIT {
    @RegisterExtension
    final Processes processes = new Processes();

    private Path jar;
    private ThreeNodeCluster cluster;
    private int follower;

    @BeforeEach
    void start() {
        jar = ReleasedJars.of("2d4fa509");
        cluster = new ThreeNodeCluster(processes).startAll();
        follower = (cluster.leader() + 1) % 3;
    }

    @Test
    void itsJavaClientSendsLeasesAndRunsAWorker() throws Exception {
        NodeProcess client =
                processes.start(cluster.httpAddress(follower), Launch.plain().running(ClientProgram.class, jar));

        assertThat(client.awaitExit()).as(client::toString).isZero();
        assertThat(client.out())
                .containsExactly(
                        "library " + jar,
                        "sent 1, again 1",
                        "key reused",
                        "sent [2, 3, 4]",
                        "took a",
                        "leased b, delivery 1",
                        "dead b: broken",
                        "worker c",
                        "worker d",
                        "size 0");
    }

    @Test
    void itsCommandsMoveMessagesAndInspectTheCluster() throws Exception {
        succeeds("send orders first --key=A-1");
        succeeds("send orders first --key=A-1");
        succeeds("send orders second");
        succeeds("send orders third");
        assertThat(succeeds("set orders maxDeliveries=5"))
                .singleElement()
                .asString()
                .contains("\"maxDeliveries\":5");
        assertThat(succeeds("peek orders")).hasSize(3);
        assertThat(succeeds("list")).singleElement().asString().contains("orders");
        assertThat(succeeds("receive orders --body")).containsExactly("first");

        succeeds("move orders parcels");
        Path reject = Files.writeString(processes.directory().resolve("reject.sh"), "exit 100\n");
        succeeds("work parcels --until-empty -- sh " + reject);
        assertThat(succeeds("dead parcels")).hasSize(2);
        succeeds("requeue parcels");
        assertThat(succeeds("receive parcels --body --max=10")).containsExactly("second", "third");

        assertThat(String.join("\n", succeeds("status"))).contains("node01", "node02", "node03");
        assertThat(String.join("\n", succeeds("members"))).contains("node01", "node02", "node03");
        succeeds("backup cluster.backup");
        assertThat(processes.directory().resolve("cluster.backup")).isNotEmptyFile();

        succeeds("send parcels fourth");
        assertThat(succeeds("purge parcels --yes")).containsExactly("{\"purged\":1}");
        succeeds("delete parcels --yes");
        assertThat(run("receive orders").awaitExit()).as("an empty queue").isEqualTo(3);
    }

    private List<String> succeeds(String command) throws InterruptedException {
        NodeProcess process = run(command);
        assertThat(process.awaitExit()).as(process::toString).isZero();
        return process.out();
    }

    private NodeProcess run(String command) {
        return processes.start(
                command, Launch.plain().running(jar).with(Map.of("RAFTQUEUE_SERVER", cluster.httpAddress(follower))));
    }

    /** Runs with the released jar first on its class path, so it must use only the API of that release. */
    static final class ClientProgram {
        private ClientProgram() {}

        public static void main(String[] args) throws Exception {
            var library = RaftQueue.class.getProtectionDomain().getCodeSource().getLocation();
            System.out.println("library " + Path.of(library.toURI()));
            try (RaftQueueClient client =
                    RaftQueueClient.builder().to("http://" + args[0]).open()) {
                RaftQueue<String> orders = client.queue("orders", String.class);
                SendOptions key = SendOptions.none().key("A-1");
                System.out.println("sent " + orders.send("a", key) + ", again " + orders.send("a", key));
                try {
                    orders.send("other", key);
                } catch (KeyReusedException expected) {
                    System.out.println("key reused");
                }
                System.out.println("sent " + orders.sendAll(List.of("b", "c", "d")));
                System.out.println("took " + orders.take());

                Delivery<String> delivery = orders.lease();
                System.out.println("leased " + delivery.payload() + ", delivery " + delivery.deliveryCount());
                delivery.extend(Duration.ofMinutes(1));
                delivery.reject("broken");
                var dead = orders.deadLetters().browse(1).get(0);
                System.out.println("dead " + dead.message().payload() + ": " + dead.error());

                BlockingQueue<String> handled = new LinkedBlockingQueue<>();
                try (Worker worker = orders.subscribe(1, next -> handled.add(next.payload()))) {
                    System.out.println("worker " + handled.take());
                    System.out.println("worker " + handled.take());
                }
                System.out.println("size " + orders.size());
            }
        }
    }
}
