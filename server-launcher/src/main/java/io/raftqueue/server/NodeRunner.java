package io.raftqueue.server;

import io.raftqueue.MembershipException;
import io.raftqueue.NodeListener;
import io.raftqueue.NodeStatus;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a node in its own process, from its first log line to the exit code. */
final class NodeRunner implements NodeListener {
    private static final Logger LOG = LoggerFactory.getLogger(NodeRunner.class);

    /** How long the process outlives a failed node, so that probes, JMX and operators can see the cause. */
    private static final long EXIT_DELAY_SECONDS = 10;

    /** A cluster of -members bootstraps only when all of them are up. The missing ones are checked at this interval. */
    private static final long BOOTSTRAP_CHECK_SECONDS = 3;

    private final Settings settings;
    private final CompletableFuture<Integer> exitCode = new CompletableFuture<>();
    private final ScheduledExecutorService scheduler =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("launcher"));
    private volatile @Nullable RunningNode server;
    private volatile @Nullable Thread joining;
    private volatile boolean joinEnded;

    NodeRunner(Settings settings) {
        this.settings = settings;
    }

    /** Runs until the node fails fatally. A signal ends the JVM independently of this method. */
    int run() {
        boolean unlisted = settings.voters() > 0
                && settings.members().stream().noneMatch(member -> member.startsWith(settings.id() + "="));
        Shutdown shutdown =
                Shutdown.onSignal(this::close, unlisted ? Shutdown.TIMEOUT_WITH_HANDOVER : Shutdown.TIMEOUT);
        BufferedConsole.install();
        LinkageFailures.install();
        try {
            RunningNode started = RunningNode.start(settings, this);
            server = started;
            logStartup(started);
            new IdleMemoryTrimmer().schedule(scheduler);
            HostPort peer = settings.httpJoin();
            if (peer != null) {
                startJoin(started, peer);
            }
            int code = exitCode.join();
            shutdown.exiting();
            close();
            return code;
        } finally {
            shutdown.exiting();
        }
    }

    private void logStartup(RunningNode started) {
        LOG.info(
                "{} data {}, raft {}, http {}://{}",
                settings.id(),
                settings.directory(),
                settings.raft(),
                settings.protection().tls() == null ? "http" : "https",
                settings.advertisedHttp());
        new RoleLogger(started.node(), scheduler, this::isJoining).start();
        if (!settings.members().isEmpty()) {
            scheduleBootstrapCheck(started, "");
        }
        boolean joinsAutomatically = settings.leader()
                || settings.httpJoin() != null
                || !settings.members().isEmpty();
        NodeStatus status = started.node().status();
        if (!joinsAutomatically && status.clusterId() == null && !status.failed()) {
            LOG.info(
                    "{} waits to be joined: curl {}://MEMBER/join -d " + "'{\"id\":\"{}\",\"address\":\"{}\"}'",
                    settings.id(),
                    settings.protection().tls() == null
                            ? "-X POST http"
                            : "--cacert ca.pem -H \"Authorization: Bearer TOKEN\" -X POST https",
                    settings.id(),
                    settings.raft());
        }
    }

    private void scheduleBootstrapCheck(RunningNode started, String lastReason) {
        var unused = scheduler.schedule(
                () -> logBootstrapProgress(started, lastReason), BOOTSTRAP_CHECK_SECONDS, TimeUnit.SECONDS);
    }

    /** Logs which nodes of {@code -members} this node is waiting for, whenever that changes. */
    private void logBootstrapProgress(RunningNode started, String lastReason) {
        NodeStatus status = started.node().status();
        if (status.clusterId() == null && !status.failed()) {
            String reason = String.join("; ", status.notReady());
            if (!reason.equals(lastReason)) {
                LOG.info("{} does not serve: {}", settings.id(), reason);
            }
            scheduleBootstrapCheck(started, reason);
        }
    }

    private void startJoin(RunningNode started, HostPort peer) {
        var join = new JoinTask(settings, peer, started.node(), started.startedAsVoter(), this::exitWithError);
        Thread thread = DaemonThreads.create("join", () -> {
            join.run();
            joinEnded = true;
            if (!exitCode.isDone()) {
                join.watch();
            }
        });
        joining = thread;
        thread.start();
    }

    /** Also true before the join thread starts, which can take a second on a slow machine. */
    private boolean isJoining() {
        return settings.httpJoin() != null && !joinEnded;
    }

    @Override
    public void failed(Throwable cause) {
        LinkageFailures.haltIfUnlinked(cause);
        for (Throwable t = cause; t != null; t = t.getCause()) {
            if (t instanceof MembershipException rejection) {
                exitWithError(CommandFailure.oneLine(rejection));
                return;
            }
        }
        LOG.error(
                "{} stopped: {}. The process exits in {} s",
                settings.id(),
                CommandFailure.oneLine(cause),
                EXIT_DELAY_SECONDS);
        var unused = scheduler.schedule(
                () -> exitCode.complete(CommandFailure.RUNTIME), EXIT_DELAY_SECONDS, TimeUnit.SECONDS);
    }

    private void exitWithError(String reason) {
        System.err.println(reason);
        exitCode.complete(CommandFailure.RUNTIME);
    }

    private void close() {
        scheduler.shutdownNow();
        Thread join = joining;
        if (join != null) {
            join.interrupt();
        }
        RunningNode running = server;
        if (running != null) {
            running.close();
        }
    }
}
