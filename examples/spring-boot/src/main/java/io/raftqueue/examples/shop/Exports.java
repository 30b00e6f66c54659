package io.raftqueue.examples.shop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.raftqueue.CancelResult;
import io.raftqueue.Delivery;
import io.raftqueue.MessageOutcome;
import io.raftqueue.spring.QueueListener;
import io.raftqueue.spring.QueueTemplate;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.core.io.FileSystemResource;
import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Exports the orders to a CSV file, for the page {@code /export.html}. The queue has the progress and the state of each export,
 * so they need no table. After a crash or a deployment, an export continues where it was. Several instances must share the directory.
 */
@RestController
class Exports {

    private static final int PAGE_SIZE = 100;

    /** The page draws its bar from the first two components. The others say where to resume. */
    record Position(long done, long total, String lastOrder, long bytes) {}

    private final QueueTemplate queues;
    private final JdbcTemplate jdbc;
    private final Path directory;

    Exports(QueueTemplate queues, JdbcTemplate jdbc, @Value("${shop.exports}") String directory) {
        this.queues = queues;
        this.jdbc = jdbc;
        this.directory = Path.of(directory);
    }

    @PostMapping("/exports")
    long start() {
        return queues.send("exports", "orders");
    }

    @GetMapping("/exports/{id}")
    MessageOutcome status(@PathVariable long id) {
        return queues.queue("exports", String.class).outcome(id);
    }

    @PostMapping("/exports/{id}/cancel")
    CancelResult cancel(@PathVariable long id) {
        return queues.queue("exports", String.class).cancel(id);
    }

    @GetMapping(path = "/exports/{id}/orders.csv", produces = "text/csv")
    ResponseEntity<FileSystemResource> download(@PathVariable long id) {
        return status(id).state() == MessageOutcome.State.DONE
                ? ResponseEntity.ok(new FileSystemResource(file(id)))
                : ResponseEntity.notFound().build();
    }

    @QueueListener("exports")
    void export(Delivery<String> job) throws IOException {
        Position at = job.checkpoint(Position.class);
        if (at == null) {
            at = new Position(
                    0, Objects.requireNonNull(jdbc.queryForObject("SELECT COUNT(*) FROM orders", Long.class)), "", 0);
        }
        Files.createDirectories(directory);
        try (FileChannel out = FileChannel.open(file(job.id()), CREATE, WRITE)) {
            out.truncate(at.bytes()).position(at.bytes()); // the lines after the checkpoint are written again
            for (List<Order> page = after(at); !page.isEmpty(); page = after(at)) {
                Channels.newOutputStream(out).write(csv(page).getBytes(UTF_8));
                out.force(false); // a checkpoint must not be ahead of the file
                long done = at.done() + page.size();
                at = new Position(
                        done,
                        Math.max(done, at.total()),
                        page.get(page.size() - 1).id(),
                        out.position());
                job.progress(at); // throws if the export was cancelled
            }
        } finally {
            if (job.isCancelled()) {
                Files.deleteIfExists(file(job.id()));
                job.release();
            }
        }
    }

    private List<Order> after(Position at) {
        return jdbc.query(
                "SELECT id, cents FROM orders WHERE id > ? ORDER BY id LIMIT ?",
                (row, number) -> new Order(row.getString(1), row.getInt(2)),
                at.lastOrder(),
                PAGE_SIZE);
    }

    private static String csv(List<Order> orders) {
        return orders.stream()
                .map(order -> '"' + order.id().replace("\"", "\"\"") + "\"," + order.cents() + "\n")
                .collect(Collectors.joining());
    }

    private Path file(long id) {
        return directory.resolve(id + ".csv");
    }
}
