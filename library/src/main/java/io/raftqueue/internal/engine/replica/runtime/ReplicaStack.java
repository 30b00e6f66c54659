package io.raftqueue.internal.engine.replica.runtime;

import io.raftqueue.MembershipException;
import io.raftqueue.NodeFailedException;
import io.raftqueue.NodeOptions;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.Transport;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.lifecycle.Supervisor;
import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.base.tls.NodeTls;
import io.raftqueue.internal.engine.consensus.ConsensusOptions;
import io.raftqueue.internal.engine.jgroups.NodeChannel;
import io.raftqueue.internal.engine.jgroups.TestedVersion;
import io.raftqueue.internal.engine.jgroups.raft.Addresses;
import io.raftqueue.internal.engine.jgroups.raft.HostNode;
import io.raftqueue.internal.engine.jgroups.raft.JGroupsRaft;
import io.raftqueue.internal.engine.jgroups.stack.DirectStack;
import io.raftqueue.internal.engine.jgroups.stack.NodeStack;
import io.raftqueue.internal.engine.jgroups.stack.PeerStack;
import io.raftqueue.internal.engine.jgroups.stack.StackSource;
import io.raftqueue.internal.engine.jgroups.stack.StackXml;
import io.raftqueue.internal.engine.log.CorruptLogException;
import io.raftqueue.internal.engine.log.DataDirectory;
import io.raftqueue.internal.engine.log.DirectoryInUseException;
import io.raftqueue.internal.engine.log.LogException;
import io.raftqueue.internal.engine.log.LogOptions;
import io.raftqueue.internal.engine.log.RejoinMarker;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.log.StoredTransport;
import io.raftqueue.internal.engine.log.WrongDirectoryException;
import io.raftqueue.internal.engine.log.disk.NioDirectory;
import io.raftqueue.internal.engine.membership.LeaderSearch;
import io.raftqueue.internal.engine.membership.LocalNode;
import io.raftqueue.internal.engine.membership.StoredConfiguration;
import io.raftqueue.internal.engine.net.PeerEndpoint;
import io.raftqueue.internal.engine.replica.Environment;
import io.raftqueue.internal.engine.replica.ReplicaEvents;
import io.raftqueue.internal.engine.replica.ReplicaFacade;
import io.raftqueue.internal.engine.replica.offline.BackupRestore;
import io.raftqueue.internal.engine.replica.offline.DataFiles;
import io.raftqueue.internal.model.command.CommandCodec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The resources of a replica: its directory, log, threads, connections and the JGroups channel around them. */
final class ReplicaStack {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaStack.class);
    private static final long SHUTDOWN_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final long DRAIN_SECONDS = 5;

    private final NodeOptions options;
    private final Clock clock;
    private final Consumer<Throwable> onFailure;
    private final NioDirectory disk;
    private final DataDirectory directory;
    final SegmentedLog log;
    private final ScheduledExecutorService background;
    /** Creates the log's next segment, which must not wait for a snapshot or a transfer. */
    private final ExecutorService preallocator;

    /** Calls fsync on the log, which callers wait for. */
    private final ExecutorService fsyncs;

    private final ExecutorService completions;
    final RaftThread raft;
    final @Nullable NodeTls tls;
    private final ReplicaNetwork network;
    final NodeChannel channel;
    final ReplicaFacade core;
    /** The files that were in the directory before this node started. */
    private final Set<String> preexistingFiles;

    private volatile @Nullable Thread teardown;

    private ReplicaStack(
            NodeOptions options,
            TransportChoice choice,
            Timing timing,
            HeapBudget heap,
            int voters,
            Supervisor supervisor,
            ReplicaEvents events,
            HostNode node,
            Consumer<Throwable> onFailure)
            throws Exception {
        this.options = options;
        this.clock = timing.clock();
        this.onFailure = onFailure;
        String name = options.id().isEmpty() ? "node" : options.id();
        this.background = clock.newScheduler(supervisor.threads("raftqueue-disk-" + name));
        this.preallocator = Executors.newSingleThreadExecutor(supervisor.threads("raftqueue-ahead-" + name));
        this.fsyncs = Executors.newSingleThreadExecutor(supervisor.threads("raftqueue-fsync-" + name));
        this.completions = Executors.newSingleThreadExecutor(supervisor.threads("raftqueue-answers-" + name));
        try (Undo undo = new Undo()) {
            undo.add(background::shutdownNow);
            undo.add(preallocator::shutdownNow);
            undo.add(fsyncs::shutdownNow);
            undo.add(completions::shutdownNow);
            this.tls = options.tls() == null ? null : NodeTls.ofMember(options.tls(), options.id());
            undo.add(this::closeTls);
            this.disk = NioDirectory.open(options.directory());
            this.preexistingFiles = Set.copyOf(disk.list());
            if (preexistingFiles.contains(BackupRestore.UNFINISHED)) {
                disk.close();
                throw new IllegalStateException(
                        options.directory() + " holds an incomplete backup: run \"queue restore\" again");
            }
            if (!DataDirectory.holdsData(disk) && options.begin() instanceof Begin.Restart) {
                disk.close();
                throw new IllegalStateException(options.directory()
                        + " holds no data of a node: specify how this node starts, with standalone(), "
                        + "bootstrap(), members(…), join(…) or awaitJoin()");
            }
            this.directory = DataDirectory.open(
                    disk, options.id(), UUID::randomUUID, stored -> choice.checkDirectory(options.directory(), stored));
            undo.add(directory::close);
            if (tls != null) {
                tls.setMemberId(directory.identity().name());
            }
            this.log = directory.openLog(
                    logOptions(options, heap.limits()), CommandCodec::locate, task -> run(preallocator, task));
            undo.add(log::close);
            String raftAddress = raftAddress();
            this.raft = new RaftThread(clock, heap.limits(), onFailure);
            StoredTransport stored = choice.resolve(DataDirectory.transportOf(disk));
            var endpoint = PeerEndpoint.of(
                    HostPort.parse("raftAddress", raftAddress, HostPort.Use.CONNECT), options.bindAddress(), tls);
            Transport transport = TransportChoice.transportOf(stored);
            this.network = new ReplicaNetwork(raft, transport, endpoint);
            // An application's own stack may have other ports, so that the address is only a name.
            String loopbackProblem =
                    choice.stack() == null ? StartupAddresses.checkOwn(endpoint, options.begin()) : null;
            NodeStack peers = openTransport(transport, choice.stack(), endpoint);
            undo.add(peers::close);
            if (peers.usesRaftPort()) {
                endpoint.warnIfExposed();
                network.resolveNames();
            }
            network.sendThrough(peers.links());
            var engine = new JGroupsRaft(id(), transport);
            this.channel = new NodeChannel(peers, engine, node, log, options.directory());
            directory.recordTransport(stored);
            this.core = new ReplicaFacade(new Environment(
                    new LocalNode(
                            directory.identity(),
                            options.directory().toString(),
                            raftAddress,
                            options.httpAddress(),
                            LeaderSearch.begin(options.begin(), directory.rejoinMarker()),
                            directory.rejoinMarker() == null ? timing.bootstrapAfter() : null,
                            directory::adoptCluster,
                            StartupAddresses.checkList(
                                    directory, StoredConfiguration.newest(log), options.begin(), raftAddress, voters),
                            loopbackProblem,
                            voters),
                    ConsensusOptions.of(timing.electionTimeout()).startedAt(clock.instant()),
                    engine,
                    log,
                    network,
                    completions,
                    task -> onDisk(background, task),
                    task -> onDisk(fsyncs, () -> runOrFailNode(task)),
                    task -> DaemonThreads.named("raftqueue-state-" + name)
                            .newThread(task)
                            .start(),
                    task -> raft.execute(task, () -> {}),
                    raft::executeInline,
                    new SplittableRandom(),
                    UUID::randomUUID,
                    clock::nanoTime,
                    clock::currentTimeMillis,
                    events,
                    channel::updateQueues,
                    heap));
            undo.add(core::releaseHeap);
            network.deliverTo(core.inbox());
            undo.keep();
        }
    }

    private NodeStack openTransport(Transport transport, @Nullable StackSource own, PeerEndpoint endpoint)
            throws Exception {
        if (transport == Transport.DIRECT) {
            return DirectStack.open(id(), Addresses.of(directory.identity().incarnation(), id()), endpoint, network);
        }
        return PeerStack.open(own == null ? StackXml.SHIPPED : own, id(), endpoint, network);
    }

    static ReplicaStack open(
            NodeOptions options,
            TransportChoice choice,
            Timing timing,
            HeapBudget heap,
            int voters,
            Supervisor supervisor,
            ReplicaEvents events,
            HostNode node,
            Consumer<Throwable> onFailure) {
        try {
            TestedVersion.check();
            choice.check(options.tls() != null);
            try {
                return new ReplicaStack(options, choice, timing, heap, voters, supervisor, events, node, onFailure);
            } catch (CorruptLogException damage) {
                new DamagedStart(options, choice, timing, damage).beginRejoin();
                return new ReplicaStack(options, choice, timing, heap, voters, supervisor, events, node, onFailure);
            }
        } catch (DirectoryInUseException | WrongDirectoryException e) {
            throw new IllegalStateException(e.getMessage(), e);
        } catch (LogException e) {
            throw new NodeFailedException("not started: " + e.getMessage(), e);
        } catch (RuntimeException e) {
            throw e;
        } catch (IOException e) {
            String remedy = e instanceof AccessDeniedException
                    ? "; choose a directory that this user may write, or run as its owner"
                    : "";
            throw new UncheckedIOException(
                    "cannot start " + options.id() + " from " + options.directory() + ": " + Causes.message(e) + remedy,
                    e);
        } catch (Exception e) {
            throw new IllegalStateException("cannot start node " + options.id() + ": " + e.getMessage(), e);
        }
    }

    private static LogOptions logOptions(NodeOptions options, MemoryLimits limits) {
        LogOptions base = LogOptions.defaults();
        long cache = limits.logTailCache();
        LogOptions defaults = base.withFsync(options.fsync()).withTailCacheBytes(cache);
        return options.diskWatermarkBytes() < 0 ? defaults : defaults.withWatermark(options.diskWatermarkBytes(), 0.99);
    }

    private String raftAddress() {
        String configured = options.raftAddress();
        if (!configured.isEmpty()) {
            return configured;
        }
        RejoinMarker marker = directory.rejoinMarker();
        return marker != null ? marker.ownAddress() : StoredConfiguration.raftAddress(log, directory.identity());
    }

    String id() {
        return directory.identity().name();
    }

    void connect() {
        log.onFailure(onFailure);
        try {
            channel.connect();
        } catch (Exception e) {
            throw new IllegalStateException("cannot start node " + options.id() + ": " + e.getMessage(), e);
        }
    }

    /** Returns why this address is unreachable, or null if it is reachable or nothing was sent there. */
    @Nullable
    String connectionProblem(String raftAddress) {
        return network.connectionProblem(raftAddress);
    }

    private void onDisk(ExecutorService executor, Runnable task) {
        run(executor, () -> {
            try {
                task.run();
            } catch (RuntimeException e) {
                // If the log failed, it has reported that itself, and the node stops.
                LOG.error("disk work of {} failed", options.id(), e);
            }
        });
    }

    /**
     * Runs a task on which commits depend, and fails the node on an Error. Otherwise it would appear to run.
     */
    private void runOrFailNode(Runnable task) {
        try {
            task.run();
        } catch (Error e) {
            onFailure.accept(e);
        }
    }

    /** An executor whose thread ran out of memory may have been unable to replace it, and does so with its next task. */
    void restartThreads() {
        for (ExecutorService executor : List.of(background, preallocator, fsyncs, completions)) {
            run(executor, () -> {});
        }
    }

    private void run(ExecutorService executor, Runnable task) {
        try {
            executor.execute(task);
        } catch (RejectedExecutionException closing) {
            LOG.debug("disk work of node {} was skipped: it is closing", options.id());
        }
    }

    /**
     * Transfers leadership, and completes the future when nothing is in flight or at the deadline. Called on the Raft
     * thread.
     */
    void shutDownGracefully(long deadline, CompletableFuture<Void> done) {
        if (core.tryGracefulShutdown() || clock.nanoTime() - deadline >= 0) {
            done.complete(null);
        } else {
            var unused = background.schedule(
                    () -> raft.execute(() -> shutDownGracefully(deadline, done), () -> done.complete(null)),
                    SHUTDOWN_POLL_NANOS,
                    TimeUnit.NANOSECONDS);
        }
    }

    /** Whether the current thread is closing the node after a failure. */
    boolean isTeardownThread() {
        return Thread.currentThread() == teardown;
    }

    /**
     * After a failure, closes the sockets and stops the Raft thread on another thread, then runs {@code callback}
     * there, which must be safe to repeat.
     */
    void tearDown(Runnable callback) {
        Runnable close = channel::close;
        Thread thread = DaemonThreads.named(
                        "raftqueue-teardown-" + directory.identity().name())
                .newThread(() -> {
                    Supervisor.retryUntilMemoryReturns(close);
                    Supervisor.retryUntilMemoryReturns(callback);
                });
        teardown = thread;
        thread.start();
    }

    /**
     * Deletes the files of a node that was rejected by the cluster on its first start, and so has stored nothing. Files
     * from an earlier run are left to the operator.
     */
    void deleteFilesIfRejected(Throwable cause) {
        if (cause instanceof MembershipException && directory.identity().epoch() == 1) {
            stopDiskWork();
            log.close();
            DataFiles.deleteAllBut(preexistingFiles, options.directory());
        }
    }

    void close() {
        awaitTeardown();
        try (directory;
                log) {
            channel.close();
            awaitTeardown(); // the Raft thread has stopped, possibly with a failure
            core.closeTransfers();
            stopDiskWork();
            core.saveClock();
            drain(completions);
        } finally {
            closeTls();
            awaitTeardown(); // the log may have failed while it was closing
            core.releaseHeap();
        }
        if (options.deleteOnClose()) {
            DataFiles.delete(options.directory());
        }
    }

    private void closeTls() {
        if (tls != null) {
            tls.close();
        }
    }

    /** Nothing may write to the directory after the log is closed, because its owner may move or delete it then. */
    private void stopDiskWork() {
        drain(fsyncs);
        drain(background);
        drain(preallocator);
    }

    /** Waits for the teardown thread, which uses the same objects and may block on the disk as often as this one. */
    private void awaitTeardown() {
        Thread thread = teardown;
        if (thread != null && thread != Thread.currentThread()) {
            try {
                thread.join(TimeUnit.SECONDS.toMillis(3 * DRAIN_SECONDS));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static void drain(ExecutorService executor) {
        executor.shutdown();
        try {
            if (!executor.awaitTermination(DRAIN_SECONDS, TimeUnit.SECONDS)) {
                executor.shutdownNow();
            }
        } catch (InterruptedException e) {
            executor.shutdownNow();
            Thread.currentThread().interrupt();
        }
    }

    /** Rolls back the steps of a failed start, in reverse order. */
    private static final class Undo implements AutoCloseable {
        private final ArrayDeque<Runnable> steps = new ArrayDeque<>();

        void add(Runnable step) {
            steps.push(step);
        }

        void keep() {
            steps.clear();
        }

        @Override
        public void close() {
            steps.forEach(Runnable::run);
        }
    }
}
