package io.raftqueue.system.failover;

import io.raftqueue.QueueSettings;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueException;
import io.raftqueue.http.HttpAdapter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * A program with an embedded node that repeatedly calls every Java API method that reads or writes messages. It prints
 * successful calls as {@code answered METHOD START END}, in wall-clock milliseconds. Arguments: id, directory, Raft
 * address, HTTP address, members.
 */
final class IsolatedMember {
    private static final Duration TIMEOUT = Duration.ofMillis(700);

    /** Pause between two calls of a method; the aim is to observe the node, not to load it. */
    private static final long PAUSE_MILLIS = 50;

    private IsolatedMember() {}

    public static void main(String[] arguments) throws Exception {
        RaftNode node = RaftNode.builder()
                .id(arguments[0])
                .directory(Path.of(arguments[1]))
                .raftAddress(arguments[2])
                .httpAddress(arguments[3])
                .members(arguments[4].split(","))
                .start();
        HttpAdapter.builder(node).address(arguments[3]).insecure(true).start();
        RaftQueue<String> queue = node.queue("default", String.class).withTimeout(TIMEOUT);
        RaftQueue<String> empty = node.queue("empty", String.class).withTimeout(TIMEOUT);
        Map<String, Callable<?>> calls = Map.of(
                "send",
                () -> queue.send("message"),
                "sendAll",
                () -> queue.sendAll(List.of("one", "other")),
                "poll",
                queue::poll,
                "pollOfNothing",
                empty::poll,
                "pollAndWait",
                () -> queue.poll(Duration.ofMillis(100)),
                "peek",
                queue::peek,
                "browse",
                () -> queue.browse(5),
                "size",
                queue::size,
                "purge",
                empty::purge,
                "configureQueue",
                () -> node.configureQueue("default", QueueSettings.DEFAULTS).get());
        ScheduledExecutorService threads = Executors.newScheduledThreadPool(calls.size());
        calls.forEach((name, call) -> {
            var unused = threads.scheduleWithFixedDelay(() -> run(name, call), 0, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
        });
    }

    private static void run(String name, Callable<?> call) {
        long start = System.currentTimeMillis();
        try {
            call.call();
            System.out.println("answered " + name + " " + start + " " + System.currentTimeMillis());
        } catch (RaftQueueException rejected) {
            System.out.println("refused " + name + " " + start + " " + rejected.retry());
        } catch (Exception e) {
            System.out.println("refused " + name + " " + start + " " + e);
        }
    }
}
