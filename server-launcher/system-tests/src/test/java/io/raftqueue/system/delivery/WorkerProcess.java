package io.raftqueue.system.delivery;

import io.raftqueue.system.harness.HttpConnection;
import io.raftqueue.system.harness.HttpConnection.Response;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A process whose threads lease and acknowledge messages over HTTP until it is killed. Each thread writes every
 * response to its own journal file before it continues, so the journal survives kill -9. {@link WorkerJournals} reads
 * the journals.
 */
final class WorkerProcess {
    /** An ack with this status or higher may not have been applied, and is retried. */
    static final int MIN_RETRY_STATUS = 429;

    private static final int TIMEOUT_MILLIS = 60_000;
    private static final Pattern RECEIPT = Pattern.compile("\"receipt\":\"([^\"]+)\"");

    private final String queue;
    private final HttpConnection node;
    private final OutputStream journal;

    private WorkerProcess(String queue, String node, Path journal) throws IOException {
        this.queue = queue;
        this.node = new HttpConnection(node);
        this.journal = new FileOutputStream(journal.toFile());
    }

    /** Arguments: the queue's path, the prefix of the journal names, and the node of each thread. */
    public static void main(String[] arguments) throws IOException {
        for (int i = 2; i < arguments.length; i++) {
            var worker = new WorkerProcess(arguments[0], arguments[i], Path.of(arguments[1] + "-" + i));
            new Thread(worker::work).start();
        }
    }

    private void work() {
        try {
            while (true) {
                Response leased = post("/lease?wait=5s");
                Matcher receipt = RECEIPT.matcher(leased.body());
                if (leased.status() == 200 && receipt.find()) {
                    Response acked = post("/deliveries/" + receipt.group(1) + "/ack");
                    while (acked.status() >= MIN_RETRY_STATUS) {
                        acked = post("/deliveries/" + receipt.group(1) + "/ack");
                    }
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Response post(String path) throws IOException {
        Response response = node.exchange("POST", queue + path, "", TIMEOUT_MILLIS);
        String line = response.status() + " " + response.body().strip() + "\n";
        journal.write(line.getBytes(StandardCharsets.UTF_8));
        return response;
    }
}
