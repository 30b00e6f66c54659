package io.raftqueue.system.delivery;

import static io.raftqueue.system.harness.Waits.eventually;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.pages.Page;
import io.raftqueue.simulation.Prerequisites;
import io.raftqueue.simulation.ReverseProxy;
import io.raftqueue.simulation.SetupTimeoutException;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessGroup;
import io.raftqueue.system.harness.Processes;
import io.raftqueue.system.harness.ThreeNodeFixture;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs boto3, Celery and the AWS SDK for JavaScript with sqs-consumer, all with their default retries, against three nodes
 * with an access file behind the shipped HAProxy configuration. {@code .ci/run} installs them.
 */
@Tag("campaign")
class SqsClientsIT extends ThreeNodeFixture {
    private static final Path PROGRAMS = Path.of("system-tests/src/test/sqs");
    private static final Path NODE_MODULES = Page.ROOT.resolve("target/tools/sqs/node_modules");

    /** Debian 12's boto3 speaks the Query protocol. The one on the PATH is current, and speaks JSON. */
    private static final String DEBIAN_PYTHON = "/usr/bin/python3";

    private static final List<String> QUEUES = List.of("jobs", "jobs.fifo");
    private static final int GROUPS_PER_QUEUE = 2;
    private static final int SENDS_PER_PHASE = 20;

    private final Map<String, String> credentials = new HashMap<>();
    private String endpoint;

    /** A line of a program's output. A body is a group and a number that increases within it. */
    private record Message(String queue, String group, int number, String id) {
        String stream() {
            return queue + " " + group;
        }

        String body() {
            return stream() + " " + number;
        }
    }

    private record Program(Process process, Path output) {
        /** Returns the complete lines, because the program may be writing one. */
        List<String> lines() throws IOException {
            String text = Files.readString(output);
            return text.substring(0, text.lastIndexOf('\n') + 1).lines().toList();
        }

        List<Message> messages(String verb) throws IOException {
            return lines().stream()
                    .map(line -> line.split(" ", -1))
                    .filter(words -> words[0].equals(verb))
                    .map(words -> new Message(words[1], words[2], Integer.parseInt(words[3]), words[4]))
                    .toList();
        }

        List<String> diagnostics() throws IOException {
            return lines().stream()
                    .filter(line -> !line.matches("(sent|received) .*"))
                    .distinct()
                    .toList();
        }

        boolean succeeds() throws IOException, InterruptedException {
            process.getOutputStream().close();
            return process.waitFor(NodeProcess.TIMEOUT.toSeconds(), TimeUnit.SECONDS) && process.exitValue() == 0;
        }

        void finish() throws IOException, InterruptedException {
            boolean succeeded = succeeds();
            assertThat(succeeded).as("%s", diagnostics()).isTrue();
        }
    }

    @Test
    void examplesRunAndFailoverNeitherLosesNorDuplicatesNorReorders() throws Exception {
        String node = Prerequisites.executable("node");
        String python = Prerequisites.executable("python3");
        Prerequisites.require(Files.isDirectory(NODE_MODULES), "the npm packages of " + PROGRAMS);
        for (String each : List.of(python, DEBIAN_PYTHON)) {
            Prerequisites.require(
                    Files.isExecutable(Path.of(each))
                            && start(each, "-c", "import boto3").succeeds(),
                    "boto3 for " + each);
        }
        for (String file : List.of("package.json", "producer.py", "worker.js")) {
            Files.copy(PROGRAMS.resolve(file), processes.directory().resolve(file));
        }
        Files.createSymbolicLink(processes.directory().resolve("node_modules"), NODE_MODULES);
        startCluster();
        startProxy();

        runExamples(python, node);

        // The worker is last, because it exits once the queues are empty.
        Program worker = startClient(node, "worker.js", "js");
        List<Program> clients = List.of(
                startClient(python, "producer.py", "json"), startClient(DEBIAN_PYTHON, "producer.py", "query"), worker);
        awaitMoreSends(clients);
        cluster.node(leader()).kill();
        awaitMoreSends(clients);
        var sent = new ArrayList<Message>();
        for (Program client : clients) {
            client.finish();
            sent.addAll(client.messages("sent"));
        }
        verify(Set.copyOf(sent), worker.messages("received"));
    }

    @Test
    void celeryKeepsTheOrderOfAGroupThroughFailover() throws Exception {
        String python = Prerequisites.executable("python3");
        Prerequisites.require(
                start(python, "-c", "import boto3, celery, pycurl").succeeds(), "Celery for " + python);
        String program = PROGRAMS.resolve("celery_tasks.py").toAbsolutePath().toString();
        startCluster();
        startProxy();
        // A backlog, so that the worker receives several messages at once.
        Program producer = start(python, program, endpoint, "jobs.fifo", "send");
        awaitMore(producer, "sent");
        Program worker = start(python, program, endpoint, "jobs.fifo", "work");
        awaitMore(worker, "received");

        cluster.node(leader()).kill();

        awaitMore(producer, "sent");
        producer.finish();
        List<Message> sent = producer.messages("sent");
        eventually()
                .untilAsserted(() -> assertThat(worker.messages("received"))
                        .as("%s", worker.diagnostics())
                        .contains(sent.get(sent.size() - 1)));
        assertThat(worker.messages("received").stream().distinct()).containsExactlyElementsOf(sent);
    }

    private static void awaitMore(Program program, String verb) throws IOException {
        int target = program.messages(verb).size() + SENDS_PER_PHASE;
        eventually()
                .untilAsserted(() -> assertThat(program.messages(verb))
                        .as("%s", program.diagnostics())
                        .hasSizeGreaterThan(target));
    }

    private static void verify(Set<Message> sent, List<Message> received) {
        var lost = new HashSet<>(sent);
        received.forEach(lost::remove);
        assertThat(lost).as("acknowledged, but never received").isEmpty();
        // A redelivery has the same id, and a second copy has another.
        assertThat(received.stream().distinct().map(Message::body)).doesNotHaveDuplicates();
        received.stream()
                .filter(message -> message.queue().endsWith(".fifo") && sent.contains(message))
                .collect(groupingBy(Message::group, mapping(Message::number, toList())))
                .forEach((group, numbers) -> assertThat(numbers).as(group).isSorted());
    }

    private void runExamples(String python, String node) throws Exception {
        Program boto3 = start(python, example("python", "boto3.client", "example.py"));
        boto3.finish();
        assertThat(boto3.lines()).contains("hello");

        Program consumer = start(node, example("js", "Consumer.create", "example.js"));
        eventually().untilAsserted(() -> assertThat(consumer.lines()).contains("hello"));
        consumer.process().destroyForcibly().waitFor();
    }

    /** Writes a block of the manual to a file, changing only the endpoint. */
    private String example(String language, String marker, String file) throws IOException {
        String text = Page.of("server-launcher/docs/sqs.md").blocks(language).stream()
                .map(Page.Block::text)
                .filter(block -> block.contains(marker))
                .findFirst()
                .orElseThrow();
        assertThat(text).contains("http://localhost:3000");
        Files.writeString(processes.directory().resolve(file), text.replace("http://localhost:3000", endpoint));
        return file;
    }

    private void startCluster() throws Exception {
        processes.run("token shop send,receive,browse --sqs").stream()
                .map(line -> line.split("=", 2))
                .forEach(pair -> credentials.put(pair[0], pair[1]));

        cluster.useFixedMembers();
        for (int i = 0; i < 3; i++) {
            cluster.startWith(i, "-access=access.txt");
        }
        SetupTimeoutException.duringSetup(() -> eventually().untilAsserted(() -> {
            for (int i = 0; i < 3; i++) {
                assertThat(curl(i, "/readyz")).startsWith("200");
                for (String queue : QUEUES) {
                    assertThat(createQueue(i, queue)).startsWith("200");
                }
            }
        }));
    }

    /** The visibility timeout is short, because the messages of a response that the failover loses wait for it. */
    private String createQueue(int node, String queue) throws IOException, InterruptedException {
        String fifo = queue.endsWith(".fifo") ? ",'FifoQueue':'true','ContentBasedDeduplication':'true'" : "";
        String body = "{'QueueName':'%s','Attributes':{'VisibilityTimeout':'3'%s}}".formatted(queue, fifo);
        return curl(
                node,
                "/",
                "--aws-sigv4",
                "aws:amz:us-east-1:sqs",
                "-u" + credentials.get("AWS_ACCESS_KEY_ID") + ":" + credentials.get("AWS_SECRET_ACCESS_KEY"),
                "-HX-Amz-Target: AmazonSQS.CreateQueue",
                "-HContent-Type: application/x-amz-json-1.0",
                "-d" + body.replace('\'', '"'));
    }

    /** Uses the shipped configuration without TLS, which ShippedProxiesTest covers. */
    private void startProxy() throws IOException {
        int port = processes.freePort();
        String configuration = Files.readString(Path.of("dist/haproxy.cfg"))
                .replaceAll("(?m)^ +(log|user|group|option httplog)\\b.*", "")
                .replaceAll("bind .*", "bind 127.0.0.1:" + port)
                .replaceAll(" (ssl verify|verifyhost) .*", "");
        for (int i = 0; i < 3; i++) {
            configuration = configuration.replace(
                    "queue" + (i + 1) + ".internal:3000", cluster.httpAddress(i).replace("localhost", "127.0.0.1"));
        }
        ReverseProxy proxy = ReverseProxy.haproxy(port, configuration);
        processes.<Closeable>register(proxy::close);
        endpoint = proxy.address();
    }

    private int leader() {
        return eventually("a leader").until(this::findLeader, node -> node >= 0);
    }

    private int findLeader() throws IOException, InterruptedException {
        for (int i = 0; i < 3; i++) {
            String stats = curl(i, "/stats", "-ux:" + credentials.get("AWS_SECRET_ACCESS_KEY"));
            if (stats.contains("\"state\":\"Leader\"")) {
                return i;
            }
        }
        return -1;
    }

    private String curl(int node, String path, String... options) throws IOException, InterruptedException {
        return Processes.curl(
                processes.directory(),
                Stream.concat(Stream.of(options), Stream.of("http://" + cluster.httpAddress(node) + path)));
    }

    /** Waits until every group of every client has had further sends acknowledged. */
    private static void awaitMoreSends(List<Program> clients) throws IOException {
        var counts = new HashMap<Program, Integer>();
        for (Program client : clients) {
            counts.put(client, client.messages("sent").size());
        }
        for (Program client : clients) {
            int before = counts.get(client);
            eventually().untilAsserted(() -> {
                var streams = client.messages("sent").stream().skip(before).collect(groupingBy(Message::stream));
                assertThat(streams.values())
                        .as("%s", client.diagnostics())
                        .hasSize(QUEUES.size() * GROUPS_PER_QUEUE)
                        .allMatch(messages -> messages.size() >= SENDS_PER_PHASE);
            });
        }
    }

    private Program startClient(String interpreter, String program, String name) throws IOException {
        return start(Stream.concat(Stream.of(interpreter, program, endpoint, name), QUEUES.stream())
                .toArray(String[]::new));
    }

    private Program start(String... command) throws IOException {
        Path output = Files.createTempFile(processes.directory(), "client", ".log");
        var builder = new ProcessBuilder(command)
                .directory(processes.directory().toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        // Keeps the SDKs from the developer's own AWS account, and from looking for credentials on the network.
        Map<String, String> environment = builder.environment();
        environment.keySet().removeIf(name -> name.startsWith("AWS_"));
        environment.putAll(credentials);
        if (endpoint != null) {
            environment.put("AWS_ENDPOINT_URL", endpoint);
        }
        environment.putAll(Map.of(
                "AWS_CONFIG_FILE", "/dev/null",
                "AWS_SHARED_CREDENTIALS_FILE", "/dev/null",
                "AWS_EC2_METADATA_DISABLED", "true",
                "AWS_REGION", "us-east-1",
                "AWS_DEFAULT_REGION", "us-east-1"));
        Process process = builder.start();
        processes.<Closeable>register(() -> ProcessGroup.kill(process));
        return new Program(process, output);
    }
}
