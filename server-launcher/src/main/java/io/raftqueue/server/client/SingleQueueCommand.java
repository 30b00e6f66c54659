package io.raftqueue.server.client;

import io.raftqueue.server.client.terminal.CommandFailure;
import java.util.concurrent.Callable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** A command whose first argument is a queue name. */
public abstract class SingleQueueCommand implements Callable<Integer> {
    @Parameters(index = "0", paramLabel = "QUEUE", description = "Queue name.")
    public String queue = "";

    public static void checkMax(long max, int min) {
        if (max < min) {
            throw CommandFailure.usage("--max=" + max + " is not a valid message count: use " + min + " or more");
        }
    }

    /** A command that prints a limited number of messages. */
    public abstract static class WithLimit extends SingleQueueCommand {
        public @Option(
                names = {"-n", "--max"},
                paramLabel = "N",
                description = "Maximum number of messages. Default: ${DEFAULT-VALUE}.") int max;

        public WithLimit(int max) {
            this.max = max;
        }
    }
}
