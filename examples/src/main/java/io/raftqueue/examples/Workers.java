package io.raftqueue.examples;

import io.raftqueue.Delivery;
import io.raftqueue.RaftQueue;
import io.raftqueue.Worker;
import io.raftqueue.codec.PayloadCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * Handles eight orders at a time by writing a file for each. On SIGTERM, running handlers finish. After kill -9, the
 * orders in progress are redelivered. The first run sends three orders.
 *
 * <pre>java -cp examples/target/examples.jar io.raftqueue.examples.Workers [DIRECTORY]</pre>
 */
public final class Workers {
    private static final int CONCURRENCY = 8;

    private final Path shipped;

    private Workers(Path shipped) {
        this.shipped = shipped;
    }

    /** Runs until the process is stopped. */
    public static void main(String[] args) throws IOException, InterruptedException {
        Path directory = Path.of(args.length == 0 ? "data/workers" : args[0]);
        boolean firstRun = !Files.exists(directory.resolve("queue"));
        var workers = new Workers(Files.createDirectories(directory.resolve("shipped")));
        try (RaftQueue<String> orders = RaftQueue.builder(PayloadCodec.string())
                        .directory(directory.resolve("queue"))
                        .standalone()
                        .start();
                Worker worker = orders.subscribe(CONCURRENCY, workers::ship)) {
            if (firstRun) {
                orders.sendAll(List.of("A-1", "A-2", "A-3"));
            }
            System.out.println("waiting for orders: send some with JConsole, or stop with Ctrl-C");
            worker.join(); // until SIGTERM or Ctrl-C, after which running handlers finish
        }
    }

    /** The order is acknowledged when this returns, and redelivered later if it throws. Shipping is idempotent. */
    private void ship(Delivery<String> order) throws IOException {
        Files.writeString(shipped.resolve(order.payload()), order.receipt(), StandardOpenOption.CREATE);
        System.out.println("shipped " + order.payload());
    }
}
