package io.raftqueue.server.client;

import java.util.concurrent.Callable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** A command about one queue, which is named first. */
abstract class OfQueue implements Callable<Integer> {
    @Parameters(index = "0", paramLabel = "QUEUE", description = "Name of the queue.")
    String queue = "";

    static void checkMax(long max, int least) {
        if (max < least) {
            throw CommandFailure.usage("--max=" + max + " is no number of messages: write " + least + " or more");
        }
    }

    /** One that prints some of its messages. */
    abstract static class Some extends OfQueue {
        @Option(
                names = {"-n", "--max"},
                paramLabel = "N",
                description = "At most so many messages. Default: ${DEFAULT-VALUE}.")
        int max;

        Some(int max) {
            this.max = max;
        }
    }
}
