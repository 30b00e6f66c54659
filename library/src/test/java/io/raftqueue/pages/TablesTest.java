package io.raftqueue.pages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.Subscription;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.http.monitoring.PrometheusExporter;
import io.raftqueue.internal.model.settings.QueueSetting;
import io.raftqueue.internal.model.spi.InternalNode;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanInfo;
import javax.management.MBeanOperationInfo;
import javax.management.ObjectName;
import org.junit.jupiter.api.Test;

/** Checks the manual's reference tables against the product. */
class TablesTest {
    private static final String TYPE = "# TYPE ";

    @Test
    void everyQueueSettingIsDocumentedWithItsDefault() throws Exception {
        List<String> page = new ArrayList<>();
        for (List<String> row : Page.of("library/docs/settings.md").tables("## Reference")) {
            page.add(Page.code(row.get(0)).get(0) + " " + row.get(1).replaceFirst(",.*", ""));
        }
        assertThat(page)
                .isEqualTo(QueueSetting.ALL.stream()
                        .map(setting -> setting.name() + " " + inWords(setting.defaultText()))
                        .toList());
    }

    private static String inWords(String value) {
        return value.isEmpty()
                ? "none"
                : value.replaceFirst("^0ms$", "0")
                        .replaceFirst("(?<=\\d)m$", "min")
                        .replaceFirst("(?<=\\d)(?=[a-z])", " ");
    }

    @Test
    void everyNodeOptionIsDocumented() throws Exception {
        Set<String> page = new TreeSet<>();
        for (List<String> row :
                Page.of("library/docs/embedding.md").tables("## Bootstrap modes", "## Builder options")) {
            page.add(Page.code(row.get(0)).get(0).replaceFirst("\\(.*", ""));
        }
        List<String> older = Page.olderNames();
        assertThat(Stream.of(RaftNodeBuilder.class.getDeclaredMethods())
                        .filter(method -> method.getReturnType() == RaftNodeBuilder.class)
                        .filter(method -> java.lang.reflect.Modifier.isPublic(method.getModifiers()))
                        .map(Method::getName)
                        .filter(name -> !older.contains(name)))
                .containsExactlyInAnyOrderElementsOf(page);
    }

    @Test
    void everyMBeanMemberIsDocumented() throws Exception {
        List<List<String>> rows = Page.of("library/docs/jmx.md").tables("## MBeans");
        try (RaftNode node = RaftNode.temporary()) {
            node.queue("default", io.raftqueue.codec.PayloadCodec.string()).send("a");
            for (String type : List.of("Node", "Queue")) {
                var server = ManagementFactory.getPlatformMBeanServer();
                var pattern = new ObjectName(
                        "io.raftqueue:type=" + type + ",node=" + node.status().id() + ",*");
                await().until(() -> !server.queryNames(pattern, null).isEmpty());
                MBeanInfo bean = server.getMBeanInfo(
                        server.queryNames(pattern, null).iterator().next());
                Set<String> known = new TreeSet<>();
                Stream.of(bean.getAttributes()).map(MBeanAttributeInfo::getName).forEach(known::add);
                Stream.of(bean.getOperations())
                        .map(MBeanOperationInfo::getName)
                        .map(name -> name + "()")
                        .forEach(known::add);
                known.removeAll(Page.olderNames());
                assertThat(beans(rows).get(type)).isEqualTo(known);
            }
        }
    }

    /** The node's table is followed by the queue's; each ends with its operations. */
    private static Map<String, Set<String>> beans(List<List<String>> rows) {
        Map<String, Set<String>> beans = new HashMap<>();
        String type = "Node";
        for (List<String> row : rows) {
            Set<String> names = beans.computeIfAbsent(type, each -> new TreeSet<>());
            if (row.get(0).equals("operations")) {
                Page.code(row.get(1)).forEach(name -> names.add(name.replaceFirst("\\(.*", "()")));
                type = "Queue";
            } else {
                names.addAll(List.of(row.get(1).split(", ")));
            }
        }
        return beans;
    }

    /** OpenApiTest compares openapi.json with the routes that are served. */
    @Test
    void everyHttpRouteIsDocumented() throws Exception {
        Map<String, Set<String>> page = new HashMap<>();
        List<List<String>> rows = Page.of("server-launcher/docs/http-api.md")
                .tables(
                        "## Comments",
                        "## Messages and queues",
                        "## Topics",
                        "## Workers",
                        "## Dead letters",
                        "## Outcomes",
                        "## Administration");
        for (List<String> row : rows) {
            for (String request : Page.code(row.get(0))) {
                if (request.matches("(GET|POST|PUT|DELETE) /.*")) {
                    String path = request.replaceFirst(".* ", "").replaceAll("\\{\\w+}", "{}");
                    page.computeIfAbsent(path, each -> new TreeSet<>())
                            .add(request.replaceFirst(" .*", "").toLowerCase(Locale.ROOT));
                }
            }
        }
        Map<String, Set<String>> described = new HashMap<>();
        new ObjectMapper()
                .readTree(HttpAdapter.class.getResourceAsStream("openapi.json"))
                .path("paths")
                .properties()
                .forEach(path -> {
                    Set<String> methods = new TreeSet<>();
                    path.getValue().fieldNames().forEachRemaining(methods::add);
                    described.put(path.getKey().replaceAll("\\{\\w+}", "{}"), methods);
                });
        assertThat(page).isEqualTo(described);
    }

    /** The metrics page lists exactly the metrics of {@code GET /metrics}, with their types. */
    @Test
    void everyMetricIsDocumented() throws Exception {
        List<String> documented = Page.of("server-launcher/docs/metrics.md")
                .tables(
                        "## Queues",
                        "## Topics",
                        "## Outcomes",
                        "## Node and cluster",
                        "## Replication",
                        "## Storage",
                        "## Shared limits",
                        "## HTTP, TLS and process")
                .stream()
                .flatMap(row -> Page.code(row.get(0)).stream().map(name -> name + " " + row.get(1)))
                .toList();

        try (RaftNode node = RaftNode.temporary()) {
            node.queue("orders", PayloadCodec.string()).send("a");
            node.queue("events", PayloadCodec.string()).addSubscription(Subscription.of("orders"));
            node.queue("orders", PayloadCodec.string()).changeSettings(Map.of("keepOutcomes", "1h"));
            await().until(() -> !node.queues().isEmpty());
            // Rendered directly, because a server reports unprepared requests only during a migration to TLS.
            String exposed = new PrometheusExporter(InternalNode.of(node), Map.of(200, 1L), Map.of("plain", 0L))
                    .pieces(List.of(node.queues())).stream().map(Supplier::get).collect(Collectors.joining());

            assertThat(exposed.lines().filter(line -> line.startsWith(TYPE)).map(line -> line.substring(TYPE.length())))
                    .containsExactlyInAnyOrderElementsOf(documented);
        }
    }
}
