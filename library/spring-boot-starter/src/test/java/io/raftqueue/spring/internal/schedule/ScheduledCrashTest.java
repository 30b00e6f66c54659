package io.raftqueue.spring.internal.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.simulation.ChildJvm;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.spring.Applications;
import io.raftqueue.spring.Applications.StarterOnly;
import io.raftqueue.spring.QueueScheduled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Value;

/** Three processes, each a node, share a job that ticks every two seconds. They are killed in turn. */
@Tag("slow")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class ScheduledCrashTest {
    private static final int KILLS = Integer.getInteger("queue.rounds", 3);
    private static final Duration PATIENCE = Duration.ofMinutes(3);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    private final Process[] processes = new Process[3];
    private final String members = IntStream.range(0, processes.length)
            .mapToObj(n -> "node" + n + "=localhost:" + FreePorts.one())
            .collect(Collectors.joining(","));

    static class Job {
        @Value("${runs}")
        String runs;

        public static void main(String[] properties) {
            new Applications().start(List.of(Job.class, StarterOnly.class), context -> {}, properties);
        }

        @QueueScheduled(value = "ticks", cron = "*/2 * * * * *")
        void run(Delivery<Instant> tick) throws IOException {
            Files.writeString(Path.of(runs), tick.payload() + " " + tick.id() + "\n", StandardOpenOption.APPEND);
        }
    }

    private Path log(int n) {
        return directory.resolve("node" + n + ".log");
    }

    private void start(int n) throws IOException {
        processes[n] = ChildJvm.startSmall(
                Job.class,
                log(n),
                "runs=" + directory.resolve("runs"),
                "logging.level.io.raftqueue.spring=info",
                "raftqueue.id=node" + n,
                "raftqueue.members=" + members,
                "raftqueue.directory=" + directory.resolve("node" + n),
                "raftqueue.queues.ticks.lease=3s",
                "raftqueue.queues.ticks.deduplication-window=0");
    }

    private void awaitListening(int n) {
        await(log(n) + " listens").atMost(PATIENCE).until(() -> {
            assertThat(processes[n].isAlive()).as(Files.readString(log(n))).isTrue();
            return Files.readString(log(n)).contains("Job.run listens");
        });
    }

    /** A run that is cut short is repeated, but with the ID of the same message. */
    private SortedMap<Instant, Set<String>> messagesByTick() throws IOException {
        SortedMap<Instant, Set<String>> messages = new TreeMap<>();
        String text = Files.readString(directory.resolve("runs"));
        text.substring(0, text.lastIndexOf('\n') + 1).lines().forEach(line -> {
            String[] fields = line.split(" ", -1);
            messages.computeIfAbsent(Instant.parse(fields[0]), tick -> new TreeSet<>())
                    .add(fields[1]);
        });
        return messages;
    }

    private void awaitNewTick() {
        Instant now = Instant.now();
        await("a tick after " + now)
                .atMost(PATIENCE)
                .until(() -> !messagesByTick().tailMap(now).isEmpty());
    }

    @AfterEach
    void killAll() throws InterruptedException {
        for (Process process : processes) {
            if (process != null) {
                process.destroyForcibly().waitFor();
            }
        }
    }

    @Test
    void everyTickHasOneMessageAndTheScheduleNeverStops() throws Exception {
        Files.createFile(directory.resolve("runs"));
        for (int n = 0; n < processes.length; n++) {
            start(n);
        }
        IntStream.range(0, processes.length).forEach(this::awaitListening);
        for (int kill = 0; kill < KILLS; kill++) {
            int n = kill % processes.length;
            awaitNewTick();
            processes[n].destroyForcibly().waitFor();
            awaitNewTick();
            start(n);
            awaitListening(n);
        }
        awaitNewTick();

        SortedMap<Instant, Set<String>> messages = messagesByTick();
        assertThat(messages.keySet())
                .hasSizeGreaterThan(2 * KILLS)
                .containsExactlyElementsOf(Stream.iterate(messages.firstKey(), tick -> tick.plusSeconds(2))
                        .limit(messages.size())
                        .toList());
        assertThat(messages)
                .allSatisfy((tick, ids) ->
                        assertThat(ids).as("messages of %s", tick).hasSize(1));
    }
}
