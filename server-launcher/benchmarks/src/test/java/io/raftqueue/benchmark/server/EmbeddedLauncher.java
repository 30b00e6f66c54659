package io.raftqueue.benchmark.server;

import static io.raftqueue.benchmark.server.BestPeerTable.OURS;

import io.raftqueue.benchmark.server.BestPeerTable.Peer;
import io.raftqueue.benchmark.server.BestPeerTable.Row;
import io.raftqueue.system.faults.FaultyDisk;
import io.raftqueue.system.harness.DrivenJvm;
import io.raftqueue.system.harness.ProcessGroup;
import io.raftqueue.system.harness.ReleasedJars;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.activemq.artemis.utils.VersionLoader;

/** Starts standalone nodes and embedded Artemis, each in a new JVM and a new directory, on equally slow disks. */
final class EmbeddedLauncher implements AutoCloseable {
    private static final List<String> JOURNALS = List.of(
            System.getProperty("benchmark.journals", "NIO,UNBUFFERED,AIO").split(","));

    static final Peer ARTEMIS = new Peer("Artemis " + VersionLoader.getVersion().getFullVersion(), JOURNALS);
    static final Duration FSYNC_DELAY = Duration.ofMillis(2);
    static final Row START = Row.cost("JVM start to first ack", " s");

    private final List<ProcessGroup> running = new ArrayList<>();
    private final Path directory;
    private final long fsyncNanos;

    EmbeddedLauncher(Path directory) throws IOException {
        this.directory = directory;
        fsyncNanos = medianFsyncNanos() + FSYNC_DELAY.toNanos();
        EmbeddedArtemis.extractNativeLibrary(directory);
    }

    /** Starts the systems one after another, and measures how long each takes. */
    List<EmbeddedSystem> startAll(List<String> names, BestPeerTable table) throws IOException {
        List<EmbeddedSystem> systems = new ArrayList<>();
        for (String name : names) {
            EmbeddedSystem system = start(name);
            long start = System.nanoTime();
            system.passOneMessage();
            table.add(START, name, (System.nanoTime() - start) / 1e9);
            systems.add(system);
        }
        return systems;
    }

    /**
     * Returns as soon as the process exists.
     *
     * @param name {@link BestPeerTable#OURS}, a journal of Artemis, or the commit of a release
     */
    EmbeddedSystem start(String name) throws IOException {
        Path home = Files.createTempDirectory(directory, name);
        FaultyDisk disk = FaultyDisk.below(home, directory).slowFsync(FSYNC_DELAY);
        var group = new ProcessGroup(home, disk.environment());
        running.add(group);
        return new EmbeddedSystem(name, launch(group, name), disk, fsyncNanos);
    }

    private DrivenJvm launch(ProcessGroup group, String name) throws IOException {
        String data = group.directory().resolve("data").toString();
        if (!JOURNALS.contains(name)) {
            Path jar = name.equals(OURS) ? LoadJvm.shippedJar() : ReleasedJars.of(name);
            return LoadJvm.start(group, name, jar, List.of(), EmbeddedRaftQueue.class, data);
        }
        return LoadJvm.start(
                group,
                name,
                LoadJvm.shippedJar(),
                List.of("-Djava.library.path=" + directory),
                EmbeddedArtemis.class,
                data,
                name,
                Long.toString(fsyncNanos));
    }

    /** Times writes of one block into a preallocated file, as a journal makes them. */
    private long medianFsyncNanos() throws IOException {
        long[] nanos = new long[201];
        Path probe = Files.write(directory.resolve("probe"), new byte[4096 * nanos.length]);
        try (FileChannel file = FileChannel.open(probe, StandardOpenOption.WRITE)) {
            for (int i = 0; i < nanos.length; i++) {
                long start = System.nanoTime();
                file.write(ByteBuffer.allocate(4096));
                file.force(false);
                nanos[i] = System.nanoTime() - start;
            }
        }
        Arrays.sort(nanos);
        return nanos[nanos.length / 2];
    }

    void printFsyncTime() {
        System.out.printf("An fsync takes %d us.%n", fsyncNanos / 1_000);
    }

    void killAll() {
        running.forEach(ProcessGroup::close);
        running.clear();
    }

    @Override
    public void close() {
        killAll();
    }
}
