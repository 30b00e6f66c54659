package io.raftqueue.server.client;

import io.raftqueue.server.client.terminal.CommandFailure;
import java.util.concurrent.Callable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** A command about one queue, which is named first. */
public abstract class OfQueue implements Callable<Integer> {
    @Parameters(index = "0", paramLabel = "QUEUE", description = "Name of the queue.")
    public String queue = "";

    public static void checkMax(long max, int least) {
        if (max < least) {
            throw CommandFailure.usage("--max=" + max + " is no number of messages: write " + least + " or more");
        }
    }

    /** One that prints some of its messages. */
    public abstract static class Some extends OfQueue {
        public @Option(
                names = {"-n", "--max"},
                paramLabel = "N",
                description = "At most so many messages. Default: ${DEFAULT-VALUE}.") int max;

        public Some(int max) {
            this.max = max;
        }
    }
}
