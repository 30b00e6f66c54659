package io.raftqueue.server.client;

import static io.raftqueue.http.RawHttp.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import io.raftqueue.http.RawHttp;
import io.raftqueue.internal.model.settings.QueueSetting;
import io.raftqueue.jmx.QueueMXBean;
import io.raftqueue.simulation.Proxies;
import io.raftqueue.simulation.SampleSettings;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;
import javax.management.JMX;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Every setting in {@link QueueSetting#ALL} can be changed and read through every interface. The starter's
 * {@code ModesTest} and {@code WebUiTest} check the remaining two.
 */
class EverySettingTest extends ProxiedNodeFixture {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final Map<String, String> samples = SampleSettings.all();

    @BeforeEach
    void createDeadLetterQueue() {
        node.queue(SampleSettings.DEAD_LETTER_QUEUE, PayloadCodec.raw()).changeSettings(Map.of());
    }

    private void assertShownAndStored(Map<String, String> shown) {
        assertThat(shown).isEqualTo(samples);
        assertThat(queue.settings()).containsExactlyEntriesOf(samples);
    }

    private static Map<String, String> texts(JsonNode object) {
        var texts = new LinkedHashMap<String, String>();
        object.properties()
                .forEach(field -> texts.put(field.getKey(), field.getValue().asText()));
        return texts;
    }

    @Test
    void java() {
        QueueSetting.ALL.forEach(each -> assertThat(queue.settings()).containsEntry(each.name(), each.defaultText()));
        queue.changeSettings(samples);
        queue.configure(unchanged -> unchanged);
        assertShownAndStored(queue.settings());
    }

    @Test
    void anInvalidChangeChangesNothing() {
        Map<String, String> before = queue.settings();
        Map.of("nope", "1", "maxDeliveries", "1000001", "lease", "soon", "deadLetterQueue", "missing")
                .forEach((setting, value) -> assertThatThrownBy(
                                () -> queue.changeSettings(Map.of("paused", "true", setting, value)))
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessageContaining(setting));
        assertThat(queue.settings()).isEqualTo(before);
    }

    @Test
    void client() {
        RaftQueue<String> remote = client.queue(name, PayloadCodec.string());

        remote.changeSettings(samples);

        assertShownAndStored(remote.settings());
    }

    /** Writes each value with the type that the OpenAPI document gives it. */
    @Test
    void httpAndOpenApi() throws IOException {
        JsonNode schemas = json("GET /openapi.json", "").at("/components/schemas/Settings/properties");
        ObjectNode body = JSON.createObjectNode();
        for (QueueSetting setting : QueueSetting.ALL) {
            JsonNode schema = schemas.path(setting.name());
            assertThat(schema.path("description").asText()).isEqualTo(setting.help());
            String value = SampleSettings.of(setting);
            switch (schema.path("type").asText()) {
                case "integer" -> body.put(setting.name(), Long.parseLong(value));
                case "boolean" -> body.put(setting.name(), Boolean.parseBoolean(value));
                default -> body.put(setting.name(), value);
            }
        }
        assertStatus(201, request("PUT " + path, body.toString(), "Content-Type: application/json"));

        assertShownAndStored(texts(json("GET " + path, "").path("settings")));
    }

    @Test
    void httpOnAWrapperOfTheNode() throws IOException {
        RaftNode wrapper = Proxies.of(RaftNode.class, (proxy, method, arguments) -> method.invoke(node, arguments));
        try (HttpAdapter wrapped = Loopback.serve(wrapper)) {
            assertStatus(
                    201, RawHttp.once(wrapped.address(), "PUT " + path, "{\"lease\":\"5m\",\"rateLimit\":\"3/s\"}"));

            assertThat(texts(RawHttp.once(wrapped.address(), "GET " + path, null)
                            .json()
                            .path("settings")))
                    .containsEntry("lease", "5m")
                    .containsEntry("rateLimit", "3/s");
        }
    }

    @Test
    void commandLine() throws IOException {
        CommandRun set = run(Stream.concat(
                                Stream.of("set", name, "--json"),
                                samples.entrySet().stream().map(each -> each.getKey() + "=" + each.getValue()))
                        .toArray(String[]::new))
                .exitedWith(0);
        assertShownAndStored(texts(JSON.readTree(set.out())));
    }

    @Test
    void jmx() throws Exception {
        queue.changeSettings(Map.of());
        MBeanServer server = ManagementFactory.getPlatformMBeanServer();
        var pattern = new ObjectName("io.raftqueue:type=Queue,name=" + name + ",*");
        await().until(() -> !server.queryNames(pattern, null).isEmpty());
        QueueMXBean bean = JMX.newMXBeanProxy(
                server, server.queryNames(pattern, null).iterator().next(), QueueMXBean.class);
        samples.forEach(bean::changeSetting);
        assertShownAndStored(bean.getSettings());
    }

    @Test
    void exportAndImport(@TempDir Path directory) throws IOException, InterruptedException {
        try (RaftNode old = standalone(directory)) {
            old.queue(SampleSettings.DEAD_LETTER_QUEUE, PayloadCodec.raw()).changeSettings(Map.of());
            old.queue(name, PayloadCodec.raw()).changeSettings(samples);
            old.snapshot().join(); // so that the export reads the settings from a snapshot, not from the log
        }
        runWithStdin(ExportImportTest.export(directory), "import", "--settings").exitedWith(0);
        assertThat(queue.settings()).isEqualTo(samples);
    }
}
