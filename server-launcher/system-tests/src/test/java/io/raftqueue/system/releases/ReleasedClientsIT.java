package io.raftqueue.system.releases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.KeyReusedException;
import io.raftqueue.Message;
import io.raftqueue.MessageOutcome;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.QueueFullException;
import io.raftqueue.QueueSettings;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.RateLimit;
import io.raftqueue.RedriveOptions;
import io.raftqueue.RedriveStatus;
import io.raftqueue.SendOptions;
import io.raftqueue.StaleDeliveryException;
import io.raftqueue.Subscription;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.released.ReleasesSince;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ReleasedJars;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;

/** The Java client and the commands of each release with a client work against a cluster of this build, through a follower. */
@Tag("compatibility")
class ReleasedClientsIT extends ReleaseFixture {

    private Path jar;
    private int follower;

    private void start(String release) {
        jar = ReleasedJars.of(release);
        cluster.startAll();
        follower = (cluster.leader() + 1) % 3;
    }

    @ParameterizedTest
    @ReleasesSince(value = "2d4fa509", live = true)
    void itsJavaClientSendsLeasesAndRunsAWorker(String release) throws Exception {
        start(release);
        assertThat(outputOf(startProgram(ClientProgram.class, jar, follower), jar))
                .containsExactly(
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

    @ParameterizedTest
    @ReleasesSince(value = "740f17c7", live = true)
    void itsJavaClientAndCommandsUseLevel7(String release) throws Exception {
        start(release);
        assertPrints(Level7Program.class, Level7Program.EXPECTED);

        // The program has left message 1 leased, and messages 2 and 3 as dead letters.
        assertThat(printed("consumers repairs")).contains("\"leased\":1");
        assertThat(printed("errors repairs")).contains("no customer #", "\"count\":2");
        assertThat(printed("search repairs second")).contains("\"id\":\"2\"");
        processes.run(
                "edit repairs 2",
                launch().withInput(Files.writeString(processes.directory().resolve("body"), "fixed")));
        succeeds("remove repairs 3 --yes");
        succeeds("release repairs 1");
        succeeds("send repairs urgent --priority=9");
        succeeds("send repairs later --name=r-17 --delay=1h");
        assertThat(printed("find repairs r-17")).contains("later", "delayed");
        succeeds("cancel repairs r-17");
        assertThat(succeeds("receive repairs --body --max=10")).containsExactly("urgent", "first", "fixed");
        assertThat(cluster.node(follower).get("/queues/repairs").body()).contains("\"delayed\":0,\"dead\":0");
    }

    @ParameterizedTest
    @ReleasesSince(value = "2b8e069f", live = true)
    void itsJavaClientAndCommandsUseLevel8(String release) throws Exception {
        start(release);
        assertPrints(Level8Program.class, Level8Program.EXPECTED);

        // The program has left the dead letter "c".
        succeeds("set steps timeToLive=3h --extend-waiting");
        succeeds("redrive steps");
        assertThat(succeeds("redrive steps --list")).hasSize(2).allMatch(line -> line.contains("\"completed\""));
        assertThat(succeeds("receive steps --body")).containsExactly("c");
    }

    @ParameterizedTest
    @ReleasesSince(value = "c93a9305", live = true)
    void itsJavaClientAndCommandsUseLevel9(String release) throws Exception {
        start(release);
        assertPrints(Level9Program.class, Level9Program.EXPECTED);

        succeeds("subscribe news audit --filter=type=paid");
        succeeds("send news hello --tenant=acme --header=type=paid");
        assertThat(printed("subscriptions news")).contains("audit", "billing");
        assertThat(printed("tenants audit")).contains("\"name\":\"acme\",\"ready\":1");
        assertThat(succeeds("purge audit --tenant=acme --yes")).containsExactly("{\"purged\":1}");
        succeeds("unsubscribe news audit --yes");
        succeeds("send reports echo --key=R-2");
        succeeds("work reports --until-empty --result -- cat");
        assertThat(succeeds("outcome reports --key=R-2 --result")).containsExactly("echo");
    }

    @ParameterizedTest
    @ReleasesSince(value = "2b81866c", live = true)
    void itsJavaClientAndCommandsUseLevel10(String release) throws Exception {
        start(release);
        assertPrints(Level10Program.class, Level10Program.EXPECTED);

        succeeds("send exports waiting");
        succeeds("cancel exports --id=2");
        assertThat(run("outcome exports 2").awaitExit()).as("cancelled").isEqualTo(7);
    }

    @ParameterizedTest
    @ReleasesSince(value = "dbcc26be", live = true)
    void itsJavaClientUsesLevel11(String release) throws Exception {
        start(release);
        assertPrints(Level11Program.class, Level11Program.EXPECTED);
    }

    @ParameterizedTest
    @ReleasesSince(value = "2d4fa509", live = true)
    void itsCommandsMoveMessagesAndInspectTheCluster(String release) throws Exception {
        start(release);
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

        assertThat(printed("status")).contains("node01", "node02", "node03");
        assertThat(printed("members")).contains("node01", "node02", "node03");
        succeeds("backup cluster.backup");
        assertThat(processes.directory().resolve("cluster.backup")).isNotEmptyFile();

        succeeds("send parcels fourth");
        assertThat(succeeds("purge parcels --yes")).containsExactly("{\"purged\":1}");
        succeeds("delete parcels --yes");
        assertThat(run("receive orders").awaitExit()).as("an empty queue").isEqualTo(3);
    }

    private void assertPrints(Class<?> program, List<String> expected) throws Exception {
        assertThat(outputOf(startProgram(program, jar, follower), jar)).containsExactlyElementsOf(expected);
    }

    private List<String> succeeds(String command) throws InterruptedException {
        return run(command).succeeds();
    }

    private String printed(String command) throws InterruptedException {
        return String.join("\n", succeeds(command));
    }

    private NodeProcess run(String command) {
        return processes.start(command, launch());
    }

    private Launch launch() {
        return Launch.plain().running(jar).with(Map.of("RAFTQUEUE_SERVER", cluster.httpAddress(follower)));
    }

    /** Uses what release dbcc26be added to the client, and no newer API. */
    static final class Level11Program {
        static final List<String> EXPECTED = List.of("LEASED, cancelled false", "LEASED, cancelled true");

        private Level11Program() {}

        public static void main(String[] args) throws Exception {
            try (RaftQueueClient client = ReleasedClient.open(args)) {
                RaftQueue<String> videos = client.queue("videos", PayloadCodec.string());
                videos.changeSettings(Map.of("keepOutcomes", "1h", "lease", "1h"));
                long id = videos.send("encode");
                Delivery<String> running = videos.lease();
                print(videos.outcome(id));
                videos.cancel(id);
                print(videos.outcome(id));
                running.release();
            }
        }

        private static void print(MessageOutcome outcome) {
            System.out.println(outcome.state() + ", cancelled " + outcome.isCancelled());
        }
    }

    /** Uses what release 2b81866c added to the client, and no newer API. */
    static final class Level10Program {
        static final List<String> EXPECTED =
                List.of("checkpoint page 7", "progress page 7", "refused CANCELLED", "outcome CANCELLED");

        private Level10Program() {}

        public static void main(String[] args) throws Exception {
            try (RaftQueueClient client = ReleasedClient.open(args)) {
                RaftQueue<String> exports = client.queue("exports", PayloadCodec.string());
                exports.changeSettings(Map.of("keepOutcomes", "1h", "lease", "1h"));
                long id = exports.send("export");
                Delivery<String> first = exports.lease();
                first.progress("page 7");
                first.release();

                Delivery<String> second = exports.lease();
                System.out.println("checkpoint " + second.checkpoint(String.class));
                System.out.println("progress " + exports.progress(id, String.class));
                exports.cancel(id);
                second.extend(Duration.ofHours(2)); // learns of the cancellation
                try {
                    second.progress("page 8");
                } catch (StaleDeliveryException expected) {
                    System.out.println("refused " + expected.errorCause().code().name());
                }
                second.release();
                System.out.println("outcome " + exports.outcome(id).state());
            }
        }
    }

    /** Uses what release c93a9305 added to the client, and no newer API. */
    static final class Level9Program {
        static final List<String> EXPECTED = List.of(
                "tenant refused",
                "largest a 3",
                "turns [a1, b1]",
                "purged 2",
                "subscriber refused",
                "subscription [type=paid] 1 1",
                "forwarded paid",
                "outcome DONE 7 rows",
                "outcome DEAD no data");

        private Level9Program() {}

        public static void main(String[] args) throws Exception {
            try (RaftQueueClient client = ReleasedClient.open(args)) {
                useTenants(client.queue("shared", PayloadCodec.string()));
                useTopic(client.queue("news", PayloadCodec.string()), client.queue("billing", PayloadCodec.string()));
                useOutcomes(client.queue("reports", PayloadCodec.string()));
            }
        }

        private static void useTenants(RaftQueue<String> shared) throws InterruptedException {
            shared.changeSettings(Map.of("tenantMaxMessages", "3"));
            shared.sendAll(
                    List.of("a1", "a2", "a3", "b1"), job -> SendOptions.none().tenant(job.substring(0, 1)));
            try {
                shared.send("a4", SendOptions.none().tenant("a"));
            } catch (QueueFullException expected) {
                System.out.println("tenant refused");
            }
            shared.tenants(1).forEach(tenant -> System.out.println("largest " + tenant.name() + " " + tenant.ready()));
            System.out.println("turns " + List.of(shared.take(), shared.take()));
            System.out.println("purged " + shared.purgeTenant("a"));
        }

        private static void useTopic(RaftQueue<String> news, RaftQueue<String> billing) throws InterruptedException {
            billing.changeSettings(Map.of("maxMessages", "1"));
            news.addSubscription(Subscription.of(billing.name()).where("type", "paid"));
            SendOptions paid = SendOptions.none().header("type", "paid");
            news.send("unmatched");
            news.send("paid", paid);
            try {
                news.send("one too many", paid);
            } catch (QueueFullException expected) {
                System.out.println("subscriber refused");
            }
            var status = news.subscriptions().get(0);
            System.out.printf(
                    "subscription %s %s %s%n", status.subscription().filter(), status.forwarded(), status.refused());
            System.out.println("forwarded " + billing.take());
        }

        private static void useOutcomes(RaftQueue<String> reports) throws Exception {
            reports.changeSettings(Map.of("keepOutcomes", "1h"));
            var awaited = reports.outcomeAsync(reports.send("good"), Duration.ofMinutes(1));
            Delivery<String> good = reports.lease();
            good.setResult("7 rows");
            good.ack();
            MessageOutcome done = awaited.get();
            System.out.println("outcome " + done.state() + " " + done.result(String.class));

            reports.send("bad", SendOptions.none().key("R-1"));
            reports.lease().reject("no data");
            MessageOutcome dead = reports.outcomeByKey("R-1");
            System.out.println("outcome " + dead.state() + " " + dead.error());
        }
    }

    /** Uses what release 2b8e069f added to the client, and no newer API. */
    static final class Level8Program {
        static final List<String> EXPECTED =
                List.of("settings true 2h", "run [a, b, c]", "redrive COMPLETED 2", "redriven [a, b]");

        private Level8Program() {}

        public static void main(String[] args) throws Exception {
            try (RaftQueueClient client = ReleasedClient.open(args)) {
                RaftQueue<String> steps = client.queue("steps", PayloadCodec.string());
                steps.changeSettings(Map.of("pipelinedReceives", "true", "timeToLive", "1h", "lease", "1h"));
                List<Long> ids = steps.sendAll(
                        List.of("a", "b", "c"), step -> SendOptions.none().group("g"));
                steps.extendTimeToLive(Duration.ofHours(2));
                Map<String, String> settings = steps.settings();
                System.out.println("settings " + settings.get("pipelinedReceives") + " " + settings.get("timeToLive"));

                List<Delivery<String>> run =
                        steps.pipelined().lease(3, Duration.ofMinutes(1)).all();
                System.out.println("run " + run.stream().map(Delivery::payload).toList());
                run.forEach(delivery -> delivery.reject("broken"));

                RaftQueue<String> target = client.queue("steps-v2", PayloadCodec.string());
                target.changeSettings(Map.of("maxMessages", "100"));
                steps.deadLetters()
                        .redrive(RedriveOptions.byIds(ids.subList(0, 2)).to("steps-v2"));
                List<String> redriven = List.of(target.take(), target.take());
                RedriveStatus status = await().atMost(Duration.ofMinutes(1))
                        .until(() -> steps.deadLetters().redrives().get(0), RedriveStatus::hasEnded);
                System.out.println("redrive " + status.state() + " " + status.redriven());
                System.out.println("redriven " + redriven);
            }
        }
    }

    /** Uses what release 740f17c7 added to the client, and no newer API. */
    static final class Level7Program {
        static final List<String> EXPECTED = List.of(
                "settings 1000/PT1S 9 jobs-dead 99",
                "submitted STORED REPLACED KEPT",
                "found moved",
                "cancelled true",
                "too large",
                "sent atomically 2",
                "polled [urgent, bulk]",
                "worker mailer has hello",
                "moved hello");

        private Level7Program() {}

        public static void main(String[] args) throws Exception {
            try (RaftQueueClient client = ReleasedClient.open(args)) {
                RaftQueue<String> jobs = client.queue("jobs", PayloadCodec.string());
                client.queue("jobs-dead", PayloadCodec.string()).configure(settings -> settings.maxMessages(100));
                jobs.configure(settings -> settings.rateLimit(RateLimit.perSecond(1_000))
                        .maxLeased(9)
                        .deadLetterQueue("jobs-dead")
                        .maxMessageBytes(99));
                QueueSettings settings = client.queues().stream()
                        .filter(queue -> queue.name().equals("jobs"))
                        .findFirst()
                        .orElseThrow()
                        .settings();
                System.out.printf(
                        "settings %s/%s %s %s %s%n",
                        settings.rateLimit().messages(),
                        settings.rateLimit().period(),
                        settings.maxLeased(),
                        settings.deadLetterQueue(),
                        settings.maxMessageBytes());

                SendOptions named = SendOptions.none().name("r-17").delay(Duration.ofHours(1));
                System.out.printf(
                        "submitted %s %s %s%n",
                        jobs.submit("first", named).status(),
                        jobs.submit("moved", named).status(),
                        jobs.submit("ignored", named.keepExisting(true)).status());
                System.out.println("found " + jobs.find("r-17").message().payload());
                System.out.println("cancelled " + jobs.cancel("r-17").cancelled());
                try {
                    jobs.send("x".repeat(100));
                } catch (MessageTooLargeException expected) {
                    System.out.println("too large");
                }

                RaftQueue<String> mails = client.queue("mails", PayloadCodec.string());
                var sent = client.sendAtomically(sends -> {
                    sends.send(mails, "bulk");
                    sends.send(jobs, "hello");
                });
                System.out.println("sent atomically " + sent.size());
                mails.send("urgent", SendOptions.none().priority(9));
                System.out.println("polled "
                        + mails.poll(10, Duration.ZERO).stream()
                                .map(Message::payload)
                                .toList());

                try (Worker worker = jobs.subscribe(WorkerOptions.of(1).name("mailer"), delivery -> {
                    System.out.println("worker " + jobs.consumers().get(0).name() + " has " + delivery.payload());
                    delivery.reject("broken");
                })) {
                    System.out.println("moved "
                            + client.queue("jobs-dead", PayloadCodec.string()).take());
                }

                RaftQueue<String> repairs = client.queue("repairs", PayloadCodec.string());
                repairs.configure(all -> all.lease(Duration.ofHours(1)));
                repairs.sendAll(List.of("first", "second", "third"));
                repairs.lease();
                repairs.lease().reject("no customer 17");
                repairs.lease().reject("no customer 18");
            }
        }
    }

    /** Runs with the released jar first on its class path, so it must use only the API of that release. */
    static final class ClientProgram {
        private ClientProgram() {}

        public static void main(String[] args) throws Exception {
            ReleasedClient.printLibrary();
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
