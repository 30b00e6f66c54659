package io.raftqueue.server;

import io.raftqueue.MembershipException;
import io.raftqueue.NodeListener;
import io.raftqueue.NodeStatus;
import io.raftqueue.internal.text.HostPort;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a node in its own process, from its first log line to the exit code. */
final class NodeRun implements NodeListener {
    private static final Logger LOG = LoggerFactory.getLogger(NodeRun.class);

    /** How long the process outlives a failed node, so that probes, JMX and operators can see the cause. */
    private static final long FAILED_SECONDS = 10;

    /** A cluster of -members bootstraps only when all of them are up. The missing ones are checked at this interval. */
    private static final long FOUNDING_SECONDS = 3;

    private final Settings settings;
    private final CompletableFuture<Integer> exitCode = new CompletableFuture<>();
    private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor(task -> {
        var thread = new Thread(task, "launcher");
        thread.setDaemon(true);
        return thread;
    });
    private volatile @Nullable RunningNode server;
    private volatile @Nullable Thread joining;

    NodeRun(Settings settings) {
        this.settings = settings;
    }

    /** Runs until the node fails fatally. A signal ends the JVM independently of this method. */
    int run() {
        Shutdown shutdown = Shutdown.onSignal(this::close);
        try {
            RunningNode started = RunningNode.start(settings, this);
            server = started;
            tellStart(started);
            new IdleMemory().giveBackRegularly(scheduler);
            HostPort through = settings.httpJoin();
            if (through != null) {
                joinThrough(started, through);
            }
            int code = exitCode.join();
            shutdown.exiting();
            close();
            return code;
        } finally {
            shutdown.exiting();
        }
    }

    private void tellStart(RunningNode started) {
        LOG.info(
                "{} data {}, raft {}, http {}://{}",
                settings.id(),
                settings.directory(),
                settings.raft(),
                settings.protection().tls() == null ? "http" : "https",
                settings.advertisedHttp());
        new RoleLines(started.node(), scheduler, this::isJoining).start();
        if (!settings.members().isEmpty()) {
            tellFoundingLater(started, "");
        }
        boolean onItsOwn = settings.leader()
                || settings.httpJoin() != null
                || !settings.members().isEmpty();
        NodeStatus status = started.node().status();
        if (!onItsOwn && status.clusterId() == null && !status.failed()) {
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

    private void tellFoundingLater(RunningNode started, String told) {
        var unused = scheduler.schedule(() -> tellFounding(started, told), FOUNDING_SECONDS, TimeUnit.SECONDS);
    }

    /** Logs which nodes of {@code -members} this node is waiting for, whenever that changes. */
    private void tellFounding(RunningNode started, String told) {
        NodeStatus status = started.node().status();
        if (status.clusterId() == null && !status.failed()) {
            String reason = String.join("; ", status.notReady());
            if (!reason.equals(told)) {
                LOG.info("{} does not serve: {}", settings.id(), reason);
            }
            tellFoundingLater(started, reason);
        }
    }

    private void joinThrough(RunningNode started, HostPort through) {
        var join = new JoinThrough(settings, through, started.node(), started.startedAsVoter(), this::leave);
        var thread = new Thread(join, "join");
        thread.setDaemon(true);
        joining = thread;
        thread.start();
    }

    /** Also true before the join thread starts, which can take a second on a slow machine. */
    private boolean isJoining() {
        Thread join = joining;
        return settings.httpJoin() != null && (join == null || join.getState() != Thread.State.TERMINATED);
    }

    @Override
    public void failed(Throwable cause) {
        for (Throwable t = cause; t != null; t = t.getCause()) {
            if (t instanceof MembershipException refused) {
                leave(CommandFailure.oneLine(refused));
                return;
            }
        }
        LOG.error(
                "{} stopped: {}. The process exits in {} s",
                settings.id(),
                CommandFailure.oneLine(cause),
                FAILED_SECONDS);
        var unused =
                scheduler.schedule(() -> exitCode.complete(CommandFailure.RUNTIME), FAILED_SECONDS, TimeUnit.SECONDS);
    }

    private void leave(String why) {
        System.err.println(why);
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
