package io.raftqueue.server.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.RaftNode;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.internal.http.json.SendOption;
import io.raftqueue.internal.model.settings.QueueSetting;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Combines every send option and queue setting with every {@link Transit}, restarts the node, and compares their effects with
 * {@code options-in-transit.txt}.
 */
class OptionsInTransitTest {
    private static Map<Transit, String> expectations() throws IOException {
        try (InputStream file = OptionsInTransitTest.class.getResourceAsStream("/options-in-transit.txt")) {
            List<String[]> lines = new String(file.readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> !line.isBlank() && !line.startsWith("#"))
                    .map(line -> line.split(" +"))
                    .toList();
            Map<Transit, String> table = new LinkedHashMap<>();
            for (String[] line : lines.subList(1, lines.size())) {
                for (int i = 1; i < line.length; i++) {
                    table.put(new Transit(line[0], Transit.Kind.valueOf(lines.get(0)[i])), line[i]);
                }
            }
            return table;
        }
    }

    @Test
    void everyOptionAndSettingHasAProbeAndAllExpectations() throws IOException {
        List<String> rows = new ArrayList<>();
        for (SendOption<?> option : SendOption.ALL) {
            rows.add("send." + option.name());
            assertThat(option.field(OptionProbes.of("send." + option.name()).options()))
                    .as(option.name())
                    .isNotEmpty();
        }
        for (QueueSetting setting : QueueSetting.ALL) {
            rows.add(setting.name());
            assertThat(OptionProbes.of(setting.name()).settings()).containsKey(setting.name());
        }
        assertThat(expectations())
                .containsOnlyKeys(rows.stream()
                        .flatMap(row -> Stream.of(Transit.Kind.values()).map(kind -> new Transit(row, kind)))
                        .toList());
    }

    @TestFactory
    @Tag("slow")
    Stream<DynamicTest> effectAfterTheTransition(@TempDir Path old, @TempDir Path current)
            throws IOException, InterruptedException {
        Map<Transit, String> table = expectations();
        play(old, table.keySet().stream().filter(Transit::isImported), List.of());
        play(current, table.keySet().stream().filter(each -> !each.isImported()), ExportImportTest.export(old));
        var json = new ObjectMapper();
        List<JsonNode> stored = new ArrayList<>();
        for (String line : ExportImportTest.export(current)) { // only an export shows the time to live
            stored.add(json.readTree(line));
        }
        RaftNode node = start(current);
        return table.keySet().stream()
                .map(each -> dynamicTest(
                        each.row() + " " + each.kind(),
                        () -> assertThat(observe(node, each, stored)).isEqualTo(table.get(each))))
                .onClose(node::close);
    }

    private static RaftNode start(Path directory) {
        return RaftNode.builder().directory(directory).standalone().start();
    }

    private static void play(Path directory, Stream<Transit> transits, List<String> toImport) {
        ExecutorService threads = Executors.newFixedThreadPool(16);
        try (RaftNode node = start(directory);
                HttpAdapter http =
                        HttpAdapter.builder(node).address("127.0.0.1:0").start()) {
            var environment = Map.of(ServerOptions.SERVER, http.address(), "HOME", "/nonexistent");
            transits.map(each -> CompletableFuture.runAsync(
                            () -> each.play(node, (from, to) -> move(environment, from, to)), threads))
                    .toList()
                    .forEach(CompletableFuture::join);
            if (!toImport.isEmpty()) {
                var stdin = new ByteArrayInputStream(String.join("\n", toImport).getBytes(UTF_8));
                CommandRun.withStdin(stdin, http.address(), "import", "--settings")
                        .exitedWith(0);
            }
        } finally {
            threads.shutdownNow();
        }
    }

    /** One at a time, because the command replaces the JVM's signal handlers while it runs. */
    private static synchronized void move(Map<String, String> environment, String from, String to) {
        CommandRun run = CommandRun.queue(environment, "move", from, to);
        if (run.code() != 0) {
            assertThat(run.err()).as("the reason why nothing left " + from).isNotBlank();
        }
    }

    private static String observe(RaftNode node, Transit transit, List<JsonNode> stored) {
        List<JsonNode> copies = stored.stream()
                .filter(line -> line.has("id") && line.path("queue").asText().startsWith(transit.source()))
                .toList();
        assertThat(copies).map(line -> line.path("payload").asText()).containsExactly(OptionProbes.PAYLOAD);
        JsonNode message = copies.get(0);
        if (!message.path("queue").asText().equals(transit.destination())) {
            return "away";
        }
        var arrived = new OptionProbes.Arrived(
                node.queue(transit.destination(), PayloadCodec.string()),
                message.path("id").asLong(),
                message.has("ttl") ? TimeText.parse(message.path("ttl").asText()) : null);
        return OptionProbes.of(transit.row()).observe().apply(arrived);
    }
}
