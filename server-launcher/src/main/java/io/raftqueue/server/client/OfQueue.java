package io.raftqueue.server.client;

import io.raftqueue.server.client.terminal.CommandFailure;
import java.util.concurrent.Callable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** A command whose first argument is a queue name. */
public abstract class OfQueue implements Callable<Integer> {
    @Parameters(index = "0", paramLabel = "QUEUE", description = "Queue name.")
    public String queue = "";

    public static void checkMax(long max, int least) {
        if (max < least) {
            throw CommandFailure.usage("--max=" + max + " is not a valid message count: use " + least + " or more");
        }
    }

    /** A command that prints a limited number of messages. */
    public abstract static class Some extends OfQueue {
        public @Option(
                names = {"-n", "--max"},
                paramLabel = "N",
                description = "Maximum number of messages. Default: ${DEFAULT-VALUE}.") int max;

        public Some(int max) {
            this.max = max;
        }
    }
}
