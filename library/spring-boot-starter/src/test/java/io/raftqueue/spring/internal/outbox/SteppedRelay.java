package io.raftqueue.spring.internal.outbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.test.util.ReflectionTestUtils.invokeMethod;

import io.raftqueue.SendOptions;
import io.raftqueue.codec.EncodedPayload;
import io.raftqueue.simulation.Prerequisites;
import io.raftqueue.simulation.TestFiles;
import io.raftqueue.spring.internal.support.SetupException;
import java.lang.invoke.MethodHandles;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import javax.sql.DataSource;
import javax.tools.ToolProvider;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.util.FileSystemUtils;

/** Relays one batch at a time, with the current {@link OutboxTable} or with that of release 0.5.0, which claims the oldest rows. */
final class SteppedRelay {
    private static final String RELEASED_SOURCES =
            "c93a9305:library/spring-boot-starter/src/main/java/io/raftqueue/spring/";
    private static final List<String> SQL_CLASSES = List.of("OutboxDialect", "MySqlDialect", "OutboxTable");
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final EncodedPayload PAYLOAD = new EncodedPayload(new byte[100], "application/octet-stream");
    private static Class<?> releasedTable;

    private final Object table;
    private final JdbcTemplate jdbc;
    private final String name;
    private final int batchSize;

    private SteppedRelay(Object table, DataSource dataSource, String name, int batchSize) {
        this.table = table;
        this.jdbc = new JdbcTemplate(dataSource);
        this.name = name;
        this.batchSize = batchSize;
        invokeMethod(table, "prepare", true);
        invokeMethod(table, "tryRelaying");
        invokeMethod(table, "tryWriting");
    }

    static SteppedRelay current(DataSource dataSource, String name, int batchSize) {
        return new SteppedRelay(new OutboxTable(dataSource, name, TIMEOUT), dataSource, name, batchSize);
    }

    static synchronized SteppedRelay released(DataSource dataSource, String name, int batchSize) throws Exception {
        if (releasedTable == null) {
            Path directory = Files.createTempDirectory("released-outbox");
            try {
                releasedTable = compileReleased(directory);
            } finally {
                FileSystemUtils.deleteRecursively(directory);
            }
        }
        Object table = releasedTable
                .getDeclaredConstructor(DataSource.class, String.class, Duration.class)
                .newInstance(dataSource, name, TIMEOUT);
        return new SteppedRelay(table, dataSource, name, batchSize);
    }

    /** Takes the classes from the repository's history, and adds them to this package under other names. */
    private static Class<?> compileReleased(Path directory) throws Exception {
        List<String> arguments =
                new ArrayList<>(List.of("-proc:none", "-nowarn", "-cp", System.getProperty("java.class.path")));
        for (String type : SQL_CLASSES) {
            Process git = new ProcessBuilder(Prerequisites.executable("git"), "show", RELEASED_SOURCES + type + ".java")
                    .start();
            String source = new String(git.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (git.waitFor() != 0) {
                Prerequisites.missing("the repository's history");
            }
            String renamed = source.replaceAll(String.join("|", SQL_CLASSES), "Released$0")
                    .replace("new ClassPathResource(", "new ClassPathResource(\"/io/raftqueue/spring/\" + ")
                    .replace(
                            "package io.raftqueue.spring;",
                            "package " + SteppedRelay.class.getPackageName() + "; import "
                                    + SetupException.class.getName() + ";");
            arguments.add(Files.writeString(directory.resolve("Released" + type + ".java"), renamed)
                    .toString());
        }
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new)))
                .isZero();
        Comparator<Path> interfaceFirst = Comparator.comparing(file -> !file.endsWith("ReleasedOutboxDialect.class"));
        for (Path file : TestFiles.list(directory, ".class").stream()
                .sorted(interfaceFirst)
                .toList()) {
            MethodHandles.lookup().defineClass(Files.readAllBytes(file));
        }
        return Class.forName(SteppedRelay.class.getPackageName() + ".ReleasedOutboxTable");
    }

    void insert(String queue, SendOptions options) {
        invokeMethod(table, "insert", queue, PAYLOAD, options);
    }

    /** Copies the rows until the table has this many. */
    void multiplyTo(int rows) {
        String columns = "id, queue, order_key, content_type, payload, options";
        for (int count = jdbc.queryForObject("SELECT COUNT(*) FROM " + name, Integer.class); count < rows; ) {
            count += jdbc.update("INSERT INTO " + name + " (" + columns + ") SELECT " + columns + " FROM " + name
                    + " LIMIT " + (rows - count));
        }
    }

    /** Claims a batch, deletes it if the send succeeds, and returns it. */
    List<OutboxRow> batch(Predicate<List<OutboxRow>> send) {
        return batch(send, () -> {}, () -> {});
    }

    /** Also runs an action at the start and at the end of the batch's transaction. */
    List<OutboxRow> batch(Predicate<List<OutboxRow>> send, Runnable first, Runnable last) {
        List<OutboxRow> rows = new ArrayList<>();
        invokeMethod(table, "inTransaction", (BooleanSupplier) () -> {
            first.run();
            List<OutboxRow> claimed = invokeMethod(table, "claim", batchSize, Set.of());
            if (rows.addAll(claimed) && send.test(rows)) {
                invokeMethod(table, "delete", rows);
            }
            last.run();
            return true;
        });
        assertThat(rows).hasSizeLessThanOrEqualTo(batchSize);
        return rows;
    }

    /** Adds a row, and returns the number of batches until it is relayed, or 100 if those are not enough. */
    int batchesFor(String queue, SendOptions options) {
        insert(queue, options.key("awaited"));
        int batches = 1;
        while (batches < 100
                && batch(rows -> true).stream().noneMatch(row -> row.id().equals("awaited"))) {
            batches++;
        }
        return batches;
    }
}
