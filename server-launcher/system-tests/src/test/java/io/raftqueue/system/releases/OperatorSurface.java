package io.raftqueue.system.releases;

import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.server.client.CommandRun;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.system.harness.JmxAgent;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.management.JMException;
import javax.management.MBeanFeatureInfo;
import javax.management.MBeanInfo;
import javax.management.MBeanParameterInfo;
import javax.management.MBeanServerConnection;
import javax.management.ObjectName;
import javax.management.openmbean.ArrayType;
import javax.management.openmbean.CompositeType;
import javax.management.openmbean.OpenType;
import javax.management.openmbean.TabularType;

/**
 * Lists everything besides the Java API that programs, scripts and dashboards can rely on, one item per line: MBeans,
 * metrics, routes and their parameters, responses and their fields, flags, environment variables, exit codes, and the
 * fields that commands print.
 *
 * <p>{@link #main} records a release: {@code java -Dqueue.jar=ITS-QUEUE.JAR -cp ITS-QUEUE.JAR:TEST-CLASS-PATH
 * io.raftqueue.system.releases.OperatorSurface > library/src/test/resources/released/COMMIT-server.txt}
 */
final class OperatorSurface {
    /**
     * Sent in this order to a new node. A placeholder in braces is filled from an earlier response. Append new requests
     * at the end, because the recorded lists refer to them by number.
     */
    private static final List<String> REQUESTS = List.of(
            "GET /",
            "GET /livez",
            "GET /readyz",
            "GET /stats",
            "GET /members",
            "GET /members/node01",
            "GET /members/node09",
            "POST /send {\"timestamp\":\"2022-05-15T17:19:09Z\",\"author\":\"John Doe\",\"content\":\"hi\"}",
            "GET /recieve",
            "GET /receive",
            "POST /send no JSON",
            "PUT /queues/orders {\"maxMessages\":1000,\"maxBytes\":0}",
            "PUT /queues/orders {\"maxMessages\":100}",
            "PUT /queues/orders {\"lease\":\"5m\"}",
            "PUT /queues/orders {\"colour\":1}",
            "POST /queues/orders/messages {\"id\":\"A-1\",\"cents\":990}",
            "POST /queues/orders/messages?group=c42 hello",
            "POST /queues/orders/messages?delay=1h later",
            "POST /queues/orders/messages:batch [1,\"two\",{\"three\":3}]",
            "POST /queues/orders/messages:batch {\"messages\":[{\"payload\":1,\"key\":\"A-1\",\"group\":\"c42\"}]}",
            "GET /queues",
            "GET /queues/orders",
            "GET /queues/none",
            "GET /queues/orders/messages?limit=100",
            "GET /queues/orders/messages?state=ready",
            "POST /queues/orders/receive",
            "POST /queues/orders/receive?max=0",
            "POST /queues/orders/lease?max=1&wait=1s&lease=5m",
            "POST /queues/orders/deliveries/{receipt}/extend?lease=10m",
            "POST /queues/orders/deliveries/{receipt}/ack",
            "POST /queues/orders/deliveries/{receipt}/nack",
            "POST /queues/orders/lease?max=1",
            "POST /queues/orders/deliveries/{receipt}/ack {\"sends\":[{\"queue\":\"mails\",\"payload\":\"hi\"}]}",
            "POST /queues/orders/lease?max=1",
            "POST /queues/orders/deliveries/{receipt}/release",
            "POST /queues/orders/lease",
            "POST /queues/orders/deliveries/{receipt}/reject?reason=broken",
            "GET /queues/orders/messages?state=dead",
            "POST /queues/orders/messages:requeue?max=1000",
            "POST /queues/orders/lease",
            "POST /queues/orders/deliveries:ack {\"receipts\":[\"{receipt}\"]}",
            "POST /queues/orders/messages last",
            "DELETE /queues/orders/messages/{id}",
            "DELETE /queues/orders/messages",
            "POST /queues/orders/receive?max=10",
            "POST /queues/orders/lease?max=10",
            "DELETE /queues/orders",
            "DELETE /queues/orders",
            "DELETE /members/node01",
            "POST /join {\"id\":\"node04\"}",
            "POST /snapshot",
            "PUT /queues/jobs {\"rateLimit\":\"1000/s\",\"maxLeased\":9,\"maxMessageBytes\":99}",
            "PUT /queues/parcels {\"deadLetterQueue\":\"jobs\"}",
            "POST /queues/jobs/messages?name=r-17&delay=1h&ttl=2h&priority=3 first",
            "POST /queues/jobs/messages?name=r-17&delay=1h&priority=3 second",
            "GET /queues/jobs/messages/{id}",
            "POST /queues/jobs/messages?name=r-17&keepExisting=true third",
            "GET /queues/jobs/messages:find?name=r-17",
            "POST /queues/jobs/messages/{id}/release",
            "POST /queues/jobs/lease?lease=1h&consumer=mailer",
            "GET /queues/jobs/consumers",
            "GET /queues/jobs/messages:search?text=second",
            "POST /queues/jobs/deliveries/{receipt}/reject?reason=broken",
            "GET /queues/jobs/errors",
            "POST /queues/jobs/dead/{id}/requeue edited",
            "POST /queues/jobs/lease?lease=1h",
            "POST /queues/jobs/deliveries/{receipt}/reject?reason=broken",
            "POST /queues/jobs/dead-letters:requeue?ids={id}",
            "POST /queues/jobs/lease?lease=1h",
            "POST /queues/jobs/deliveries/{receipt}/reject?reason=broken",
            "POST /queues/jobs/dead-letters:delete?ids={id}",
            "POST /messages {\"sends\":[{\"queue\":\"jobs\",\"payload\":1,\"name\":\"r-18\"}]}",
            "POST /queues/jobs/messages:cancel?name=r-18",
            "POST /queues/jobs/messages:cancel?name=r-18",
            "GET /queues/jobs",
            "PUT /queues/runs {\"timeToLive\":\"1h\",\"pipelinedReceives\":true}",
            "POST /queues/runs/messages?group=c42 first",
            "POST /queues/runs/messages?group=c42 second",
            "PUT /queues/runs?extendWaiting=true {\"timeToLive\":\"2h\"}",
            "POST /queues/runs/lease?max=2&lease=1h&pipelined=true",
            "POST /queues/runs/deliveries/{receipt}/reject?reason=broken",
            "POST /queues/runs/redrives",
            "POST /queues/runs/redrives?all=true&to=jobs&rate=100",
            "POST /queues/runs/redrives/{id}/cancel",
            "GET /queues/runs/redrives",
            "GET /queues/parcels/errors?moved=true",
            "GET /queues/parcels/messages:search?text=none&moved=true",
            "POST /queues/parcels/dead-letters:delete?all=true&moved=true",
            "GET /queues/runs",
            "PUT /queues/shared {\"tenantMaxLeased\":1,\"tenantRateLimit\":\"1000/s\",\"tenantMaxMessages\":2}",
            "POST /queues/shared/messages?tenant=acme first",
            "POST /queues/shared/messages:batch {\"messages\":[{\"payload\":2,\"tenant\":\"acme\"}]}",
            "POST /queues/shared/messages?tenant=acme third",
            "POST /queues/shared/lease?lease=1h",
            "GET /queues/shared/tenants?limit=10",
            "GET /queues/shared/messages:search?tenant=acme",
            "GET /queues/shared",
            "DELETE /queues/shared/tenants/acme",
            "PUT /queues/news/subscriptions/billing",
            "PUT /queues/news/subscriptions/billing {\"filter\":{\"type\":[\"paid\"]},\"dropWhenFull\":true}",
            "POST /queues/news/messages unmatched",
            "GET /queues/news/subscriptions",
            "GET /queues/news/subscriptions/billing",
            "GET /queues/news",
            "DELETE /queues/news/subscriptions/billing",
            "PUT /queues/shared/subscriptions/billing",
            "POST /queues/shared/subscriptions:convert {\"subscriptions\":[{\"queue\":\"billing\"}]}",
            "PUT /queues/reports {\"keepOutcomes\":\"1h\"}",
            "POST /queues/reports/messages:batch {\"messages\":[{\"payload\":1,\"key\":\"R-1\"}]}",
            "POST /queues/reports/lease?lease=1h",
            "POST /queues/reports/deliveries/{receipt}/ack {\"result\":{\"rows\":7}}",
            "GET /queues/reports/messages:outcome?key=R-1&wait=1s",
            "POST /queues/reports/messages second",
            "POST /queues/reports/lease?lease=1h",
            "POST /queues/reports/deliveries/{receipt}/reject?reason=broken",
            "GET /queues/reports/messages/{id}/outcome",
            "GET /queues/reports",
            "POST /queues/reports/messages long",
            "POST /queues/reports/lease?lease=1h",
            "POST /queues/reports/deliveries/{receipt}/progress {\"progress\":{\"done\":1,\"total\":2}}",
            "POST /queues/reports/deliveries/{receipt}/release",
            "POST /queues/reports/lease?lease=1h",
            "GET /queues/reports/messages/{id}",
            "GET /queues/reports/messages/{id}/outcome",
            "POST /queues/reports/messages/{id}/cancel",
            "POST /queues/reports/deliveries/{receipt}/extend?lease=2h",
            "POST /queues/reports/deliveries/{receipt}/progress {\"progress\":2}",
            "POST /queues/reports/deliveries/{receipt}/release?delay=5m",
            "POST /queues/reports/messages cancelled",
            "POST /queues/reports/lease?lease=1h",
            "POST /queues/reports/messages/{id}/cancel",
            "GET /queues/reports/messages/{id}",
            "GET /queues/reports/messages/{id}/outcome");

    /** Run in this order against that node, with their output in a pipe. Append new commands at the end. */
    private static final List<String> COMMANDS = List.of(
            "set tasks maxDeliveries=5 rateLimit=1000/s maxLeased=9 maxMessageBytes=99",
            "send tasks first --key=A-1 --group=c42 --header=source=shop --ttl=1h",
            "send tasks later --name=r-17 --delay=1h --priority=3",
            "send tasks ignored --name=r-17 --keep-existing",
            "list",
            "peek tasks",
            "tail tasks",
            "find tasks none",
            "search tasks later",
            "work tasks --until-empty -- sh reject.sh",
            "dead tasks",
            "errors tasks",
            "requeue tasks",
            "receive tasks",
            "receive tasks",
            "find tasks r-17",
            "release tasks {id}",
            "cancel tasks r-17",
            "send tasks third",
            "remove tasks {id} --yes",
            "send tasks fourth",
            "move tasks done",
            "purge done --yes",
            "delete done --yes",
            "consumers held",
            "members",
            "set tasks timeToLive=1h",
            "send tasks fifth",
            "set tasks timeToLive=2h --extend-waiting",
            "work tasks --until-empty -- sh reject.sh",
            "redrive tasks --to=held --rate=100",
            "redrive tasks --list",
            "redrive tasks --cancel={id}",
            "redrive tasks --detach",
            "set plans tenantMaxLeased=1 tenantRateLimit=1000/s tenantMaxMessages=1 fairReceives=true",
            "send plans first --tenant=acme",
            "tenants plans --max=10",
            "search plans --tenant=acme",
            "purge plans --tenant=acme --yes",
            "subscribe events audit --filter=type=paid,refunded --drop-when-full",
            "subscriptions events",
            "unsubscribe events audit --yes",
            "set answers keepOutcomes=1h",
            "send answers question --key=Q-1",
            "outcome answers {id}",
            "work answers --until-empty --result -- cat",
            "outcome answers --key=Q-1",
            "send answers question --key=Q-1 --wait --json",
            "outcome answers --key=none",
            "send answers cancelled",
            "cancel answers --id={id}",
            "outcome answers {id}");

    /** An invalid value for each flag, so that a node that reads the corresponding variable exits. */
    private static final Map<String, String> INVALID_VALUES = Map.ofEntries(
            Map.entry("-leader", "maybe"),
            Map.entry("-raddr", "here"),
            Map.entry("-haddr", "here"),
            Map.entry("-paddr", "here"),
            Map.entry("-members", "!"),
            Map.entry("-voters", "maybe"),
            Map.entry("-rbind", "here"),
            Map.entry("-host", "a/b"),
            Map.entry("-insecure", "maybe"),
            Map.entry("-jmx", "maybe"),
            Map.entry("-tls-mode", "maybe"),
            Map.entry("-engine", "maybe"),
            Map.entry("-election-timeout", "maybe"));

    private static final Pattern FLAG = Pattern.compile("^ +(-[a-zA-Z-]+), (?:(-[a-z]+), )?(--[a-z-]+).*");
    private static final Pattern COMPLETION_FUNCTION = Pattern.compile("function _picocli_(\\w+)\\(\\) \\{");
    private static final Pattern COMPLETION_OPTIONS = Pattern.compile(" *local (?:flag|arg)_opts=\"(.*)\"");
    private static final Pattern SAMPLE = Pattern.compile("([a-z_]+)\\{(.*)} .*");
    private static final Pattern LABEL = Pattern.compile("([a-z]+)=\"(?:[^\"\\\\]|\\\\.)*\"");
    private static final ObjectMapper JSON = new ObjectMapper();

    private final SortedSet<String> lines = new TreeSet<>();
    private final HttpClient client = HttpClient.newHttpClient();
    private final Path directory;
    private final String http = "localhost:" + FreePorts.one();

    private OperatorSurface(Path directory) {
        this.directory = directory;
    }

    public static void main(String[] args) throws Exception {
        of(Files.createTempDirectory("queue-surface-")).forEach(System.out::println);
        System.exit(0);
    }

    /** Returns the surface of {@code queue.jar}, running its nodes in the given directory. */
    static SortedSet<String> of(Path directory) throws Exception {
        var surface = new OperatorSurface(directory);
        surface.commandLines();
        surface.node();
        return surface.lines;
    }

    private void commandLines() throws Exception {
        var flags = new TreeSet<String>();
        runToExit("-V", Map.of());
        for (String line : runToExit("-h", Map.of()).out()) {
            Matcher flag = FLAG.matcher(line);
            if (flag.matches()) {
                flags.add(flag.group(1));
                for (int i = 1; i <= flag.groupCount(); i++) {
                    if (flag.group(i) != null) {
                        lines.add("flag " + flag.group(i));
                    }
                }
            }
        }
        subcommands();
        runToExit("", Map.of());
        runToExit("-id=node01 -colour=red", Map.of());
        runToExit("status localhost:" + FreePorts.one(), Map.of());
        for (String flag : flags) {
            if (INVALID_VALUES.containsKey(flag)) {
                runToExit("-id=node01", Map.of(variable(flag), INVALID_VALUES.get(flag)));
            }
        }
    }

    /** Subcommands with their options, read from the completion script, which lists them all in one run. */
    private void subcommands() throws Exception {
        try (var completion = NodeProcess.start(directory, "completion", Launch.plain())) {
            completion.awaitExit();
            String command = "";
            for (String line : completion.out()) {
                Matcher function = COMPLETION_FUNCTION.matcher(line);
                Matcher options = COMPLETION_OPTIONS.matcher(line);
                if (function.matches()) {
                    command = "command " + function.group(1).replace('_', ' ');
                    lines.add(command);
                } else if (options.matches()) {
                    for (String option : options.group(1).replace("'", "").split(" ", -1)) {
                        if (!option.isEmpty()) {
                            lines.add(command + " takes " + option);
                        }
                    }
                }
            }
        }
    }

    private static String variable(String flag) {
        return "RAFTQUEUE_" + flag.substring(1).toUpperCase(Locale.ROOT).replace('-', '_');
    }

    private NodeProcess runToExit(String commandLine, Map<String, String> environment) throws Exception {
        try (var process =
                NodeProcess.start(directory, commandLine, Launch.plain().with(environment))) {
            int code = process.awaitExit();
            String normalized = commandLine.replaceAll("localhost:\\d+", "HOST:PORT");
            lines.add("exit code " + code + " of: queue " + normalized
                    + (environment.isEmpty() ? "" : " with " + environment));
            return process;
        }
    }

    private void node() throws Exception {
        JmxAgent jmx = JmxAgent.onFreePort();
        Map<String, String> environment = Map.of(
                variable("-id"), "node01",
                variable("-leader"), "true",
                variable("-dir"), "data",
                variable("-raddr"), "localhost:" + FreePorts.one(),
                variable("-haddr"), http);

        try (var node = NodeProcess.start(
                directory, "", Launch.plain().with(environment).withJvmFlags(jmx.jvmFlags()))) {
            node.awaitLine("node01 is leader of .*");
            environment.keySet().forEach(name -> lines.add("environment variable " + name));
            send("POST", "/queues/mails/messages", "seen by JMX");
            beans(jmx);
            metrics(send("GET", "/metrics", "").body());
            routes(JSON.readTree(send("GET", "/openapi.json", "").body()));
            runToExit("status " + http, Map.of());
            responses();
            outputs();
            metrics(send("GET", "/metrics", "").body()); // those of topics and outcomes exist only now
            lines.add("exit code " + node.terminate() + " after SIGTERM");
        }
        runToExit("log verify data", Map.of());
        runToExit("log dump data", Map.of());
        runToExit("log verify nowhere", Map.of());
        printed(runToExit("export data --settings", Map.of()).out(), "queue export prints lines ");
    }

    private HttpResponse<String> send(String method, String path, String body)
            throws IOException, InterruptedException {
        return client.send(
                HttpRequest.newBuilder(URI.create("http://" + http + path))
                        .timeout(Duration.ofMinutes(1))
                        .method(method, body.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(body))
                        .build(),
                BodyHandlers.ofString());
    }

    private void responses() throws IOException, InterruptedException {
        String receipt = "none";
        String id = "0";
        for (int i = 0; i < REQUESTS.size(); i++) {
            String[] words = REQUESTS.get(i).split(" ", 3);
            String body = words.length < 3 ? "" : words[2].replace("{receipt}", receipt);
            HttpResponse<String> response =
                    send(words[0], words[1].replace("{receipt}", receipt).replace("{id}", id), body);
            String request = "request %02d %s is answered ".formatted(i + 1, REQUESTS.get(i));
            lines.add(request + response.statusCode());
            response.headers()
                    .firstValue("Content-Type")
                    .ifPresent(type -> lines.add(request + "with Content-Type " + type));
            response.headers().firstValue("Message-Id").ifPresent(declared -> lines.add(request + "with Message-Id"));
            if (response.headers().firstValue("Content-Type").orElse("").contains("json")) {
                JsonNode json = JSON.readTree(response.body());
                fields(json, "", request);
                receipt = json.at("/messages/0/receipt").asText(receipt);
                id = json.path("id").asText(id);
            }
        }
    }

    private void outputs() throws IOException, InterruptedException {
        send("POST", "/queues/held/messages", "1");
        send("POST", "/queues/held/lease?lease=1h&consumer=mailer", "");
        Path reject = Files.writeString(directory.resolve("reject.sh"), "echo broken >&2; exit 100\n");
        Map<String, String> environment = Map.of("RAFTQUEUE_SERVER", http, "HOME", directory.toString());
        String id = "0";
        for (int i = 0; i < COMMANDS.size(); i++) {
            String[] arguments = Stream.of(COMMANDS.get(i).replace("{id}", id).split(" "))
                    .map(word -> word.equals("reject.sh") ? reject.toString() : word)
                    .toArray(String[]::new);
            CommandRun run = CommandRun.queue(environment, arguments);
            String command = "run %02d of queue %s ".formatted(i + 1, COMMANDS.get(i));
            lines.add(command + "exits with " + run.code());
            printed(run.lines(), command + "prints lines ");
            if (run.out().startsWith("{")) {
                id = JSON.readTree(run.lines().get(0)).path("id").asText(id);
            }
        }
    }

    private void printed(List<String> output, String prefix) throws IOException {
        for (String line : output) {
            if (line.startsWith("{")) {
                fields(JSON.readTree(line), "", prefix);
            }
        }
    }

    private void fields(JsonNode json, String path, String request) {
        if (json.isArray()) {
            json.forEach(element -> fields(element, path + "[]", request));
        } else if (json.isObject()) {
            json.properties().forEach(field -> fields(field.getValue(), path + "." + field.getKey(), request));
        } else {
            lines.add(request + "with " + path + " " + json.getNodeType().name().toLowerCase(Locale.ROOT));
        }
    }

    private void routes(JsonNode description) {
        description.path("paths").properties().forEach(path -> {
            String template = path.getKey().replaceAll("\\{[^}]*}", "{}");
            path.getValue().properties().forEach(operation -> {
                if (!operation.getKey().equals("parameters")) {
                    String route = "route " + operation.getKey().toUpperCase(Locale.ROOT) + " " + template;
                    lines.add(route);
                    Stream.of(path.getValue(), operation.getValue())
                            .forEach(owner -> owner.path("parameters").forEach(declared -> {
                                JsonNode parameter = declared.has("$ref")
                                        ? description.at(
                                                declared.get("$ref").asText().substring(1))
                                        : declared;
                                if (!parameter.path("in").asText().equals("path")) {
                                    lines.add(route + " takes "
                                            + parameter.path("name").asText() + " in its "
                                            + parameter.path("in").asText());
                                }
                            }));
                    operation.getValue().path("responses").fieldNames().forEachRemaining(status -> {
                        if (!status.equals("default")) {
                            lines.add(route + " may answer " + status);
                        }
                    });
                }
            });
        });
    }

    private void metrics(String text) {
        text.lines().forEach(line -> {
            if (line.startsWith("# TYPE ")) {
                lines.add("metric " + line.substring("# TYPE ".length()));
            }
            Matcher sample = SAMPLE.matcher(line);
            if (sample.matches()) {
                Matcher label = LABEL.matcher(sample.group(2));
                while (label.find()) {
                    lines.add("metric " + sample.group(1) + " has the label " + label.group(1));
                }
            }
        });
    }

    private void beans(JmxAgent jmx) throws IOException, JMException {
        try (var connector = jmx.connect()) {
            MBeanServerConnection jvm = connector.getMBeanServerConnection();
            for (String name : List.of("type=Node,node=node01", "type=Queue,node=node01,name=mails")) {
                var bean = new ObjectName("io.raftqueue:" + name);
                await().until(() -> jvm.isRegistered(bean));
                bean(jvm.getMBeanInfo(bean), "MBean " + name + " ");
            }
        }
    }

    private void bean(MBeanInfo info, String bean) {
        Stream.of(info.getAttributes()).forEach(attribute -> type(attribute, bean + attribute.getName() + " is "));
        Stream.of(info.getOperations()).forEach(operation -> {
            String types = Stream.of(operation.getSignature())
                    .map(MBeanParameterInfo::getType)
                    .collect(Collectors.joining(", "));
            type(operation, bean + operation.getName() + "(" + types + ") returns ");
        });
        Stream.of(info.getNotifications())
                .flatMap(notification -> Stream.of(notification.getNotifTypes()))
                .forEach(type -> lines.add(bean + "notifies " + type));
    }

    private void type(MBeanFeatureInfo feature, String prefix) {
        type((OpenType<?>) feature.getDescriptor().getFieldValue("openType"), prefix);
    }

    /** Records each column separately, because rows may gain columns. */
    private void type(OpenType<?> type, String prefix) {
        if (type instanceof ArrayType<?> array && !array.isPrimitiveArray()) {
            type(array.getElementOpenType(), prefix + "an array of ");
        } else if (type instanceof TabularType table) {
            type(table.getRowType(), prefix + "a table of ");
        } else if (type instanceof CompositeType row) {
            row.keySet().forEach(column -> type(row.getType(column), prefix + "rows with " + column + ", "));
        } else {
            lines.add(prefix + type.getClassName());
        }
    }
}
