package io.raftqueue.server.client.work;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.text.TimeLimits;
import io.raftqueue.internal.text.TimeText;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.SingleQueueCommand;
import io.raftqueue.server.client.messages.HeldLeases;
import io.raftqueue.server.client.messages.ReceivedMessage;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.OptionValue;
import io.raftqueue.server.client.terminal.Signals;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Runs a command for each message. */
@Command(
        name = "work",
        sortOptions = false,
        customSynopsis = "queue work QUEUE [--parallel=N] [OPTIONS] -- COMMAND [ARGUMENT ...]",
        description = {
            "Run a command for each message. The body is passed on stdin. The environment has MESSAGE_ID,"
                    + " MESSAGE_QUEUE, MESSAGE_DELIVERIES, MESSAGE_KEY, MESSAGE_GROUP, and one variable per header,"
                    + " such as MESSAGE_HEADER_SOURCE.",
            "",
            "Exit code 0 acks the message and 100 dead-letters it. Any other exit code redelivers it with"
                    + " backoff; \"queue dead\" shows the end of the command's stderr.",
            "",
            "Ctrl-C or SIGTERM waits for running commands to finish. A second signal stops them and "
                    + "releases their messages immediately."
        },
        footer = {"", "Exit codes: 0 after a signal or with --until-empty; 1 on failure; 2 on a usage error."})
public final class WorkCommand extends SingleQueueCommand {
    private static final Duration POLL_WAIT = Duration.ofSeconds(2);
    private static final Duration RETRY_TIMEOUT = Duration.ofMinutes(10);
    private static final long PAUSE_MILLIS = 500;
    private static final Duration MIN_TIMEOUT = Duration.ofSeconds(1);

    /** The longest duration that fits in a long of nanoseconds. */
    private static final Duration MAX_TIMEOUT = Duration.ofDays(NANOSECONDS.toDays(Long.MAX_VALUE));

    /**
     * Signals this close together count as one: some parent programs forward a signal that this process also received.
     */
    private static final long SIGNAL_DEBOUNCE_NANOS = 500_000_000;

    private static final Duration KILL_GRACE_PERIOD = Duration.ofSeconds(5);

    @Parameters(
            index = "1..*",
            arity = "1..*",
            paramLabel = "COMMAND",
            description = "The command and its arguments, after --.")
    private List<String> command = List.of();

    @Option(names = "--parallel", paramLabel = "N", description = "Number of commands to run concurrently. Default: 1.")
    private int parallel = 1;

    @Option(
            names = "--lease",
            paramLabel = "TIME",
            description = "Lease duration (visibility timeout): how soon a message is redelivered if this worker dies. "
                    + "Default: 30s.")
    private String leaseText = "30s";

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            description = "Stop a command that runs longer than this. Default: 1h.")
    private String timeoutText = "1h";

    @Option(names = "--until-empty", description = "Exit when no message is ready.")
    private boolean untilEmpty;

    @Mixin
    private final ServerOptions server = new ServerOptions();

    @Spec
    private @Nullable CommandSpec spec;

    private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor(task -> {
        var thread = new Thread(task, "clock");
        thread.setDaemon(true);
        return thread;
    });
    private final Set<MessageProcess> running = ConcurrentHashMap.newKeySet();
    private volatile boolean stopping;
    /** Whether the command has been executed successfully at least once, whatever its result. */
    private volatile boolean everRan;

    @GuardedBy("this")
    private long lastSignal;

    private @Nullable String lastError;
    private volatile @Nullable CommandFailure failure;

    @Override
    public @Nullable Integer call() throws InterruptedException {
        Duration lease = OptionValue.duration("--lease", leaseText, TimeLimits.MIN_LEASE, TimeLimits.MAX_LEASE);
        Duration timeout = OptionValue.duration("--timeout", timeoutText, MIN_TIMEOUT, MAX_TIMEOUT);
        if (parallel < 1) {
            throw CommandFailure.usage("--parallel=" + parallel + " is invalid: use 1 or more");
        }
        if (ChildProcesses.find(command.get(0)) == null) {
            throw CommandFailure.runtime(
                    "cannot find executable " + command.get(0) + ": check its name and permissions");
        }
        var leases = new HeldLeases(server.connect(), queue, lease, RETRY_TIMEOUT);
        var free = new Semaphore(parallel);
        try (var children = new ChildProcesses()) {
            Signals.onSignal(signal -> onSignal(signal, children));
            while (!stopping) {
                free.acquire();
                int slots = 1 + free.drainPermits();
                boolean idle = slots == parallel;
                List<ReceivedMessage> batch = stopping ? List.of() : lease(leases, slots, idle && untilEmpty);
                free.release(slots - batch.size());
                for (ReceivedMessage item : batch) {
                    startHandler(leases, children, free, timeout, item);
                }
                if (batch.isEmpty() && untilEmpty && idle && lastError == null) {
                    break;
                }
            }
            free.acquire(parallel);
        }
        CommandFailure reason = failure;
        if (reason != null) {
            throw reason;
        }
        return 0;
    }

    /** Leases messages. Returns none while the cluster is temporarily unavailable. */
    private List<ReceivedMessage> lease(HeldLeases leases, int slots, boolean noWait) throws InterruptedException {
        try {
            List<ReceivedMessage> batch = leases.lease(Math.min(100, slots), noWait ? Duration.ZERO : POLL_WAIT);
            if (lastError != null) {
                log("resumed");
                lastError = null;
            }
            return batch;
        } catch (CommandFailure e) {
            boolean noQueue = e.exitCode() == CommandFailure.NOT_FOUND;
            if (!noQueue && !e.isTemporary()) {
                stopping = true; // running commands finish first
                failure = e;
                return List.of();
            }
            if (!noQueue && lastError == null) {
                lastError = CommandFailure.oneLine(e);
                log("waiting: " + lastError);
            }
            TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
            return List.of();
        }
    }

    private void startHandler(
            HeldLeases leases, ChildProcesses children, Semaphore free, Duration timeout, ReceivedMessage message) {
        // The thread lives as long as the command.
        new Thread(
                        () -> {
                            try {
                                handle(leases, children, timeout, message);
                            } catch (InterruptedException e) {
                                Thread.currentThread().interrupt();
                            } catch (CommandFailure e) {
                                log("message " + message.id() + " may be redelivered: " + CommandFailure.oneLine(e));
                            } finally {
                                free.release();
                            }
                        },
                        "message " + message.id())
                .start();
    }

    private void handle(HeldLeases leases, ChildProcesses children, Duration timeout, ReceivedMessage message)
            throws InterruptedException {
        if (stopping) {
            leases.settle(message, "release");
            return;
        }
        MessageProcess process;
        try {
            process = MessageProcess.start(children, command, queue, message);
        } catch (IOException e) {
            log(CommandFailure.oneLine(e));
            leases.settle(message, "nack?error=" + ClusterClient.encoded(CommandFailure.oneLine(e)));
            return;
        }
        running.add(process);
        String timeoutReason = "timed out after " + TimeText.of(timeout);
        Future<?> termination = scheduler.scheduleWithFixedDelay(
                () -> terminate(process, children, timeoutReason, false),
                timeout.toNanos(),
                KILL_GRACE_PERIOD.toNanos(),
                NANOSECONDS);
        String outcome;
        try {
            outcome = process.awaitOutcome();
        } finally {
            termination.cancel(false);
            running.remove(process);
            children.onExit(process.process());
        }
        everRan |= process.execFailure().isEmpty();
        if (!everRan) { // the message is not at fault
            outcome = "release";
            failure = CommandFailure.runtime(command.get(0) + " cannot be run (" + process.execFailure()
                    + "): fix the command; its messages were released");
        }
        if (!everRan || process.isStdoutClosed()) { // otherwise all other messages would fail too
            stopping = true;
        }
        if (!leases.settle(message, outcome)) {
            log("message " + message.id() + " was redelivered while the command ran: it may be processed twice");
        }
    }

    /** Sends SIGTERM on the first call, and SIGKILL on later calls. */
    private static void terminate(
            MessageProcess process, ChildProcesses children, String reason, boolean redeliverNow) {
        boolean kill = process.isTerminated();
        process.markTerminated(reason, redeliverNow);
        children.signal(process.process(), kill);
    }

    private synchronized void onSignal(String signal, ChildProcesses children) {
        long now = System.nanoTime();
        boolean first = !stopping;
        boolean same = now - lastSignal < SIGNAL_DEBOUNCE_NANOS || signal.equals("HUP");
        lastSignal = now;
        stopping = true;
        if (first && !running.isEmpty()) {
            log("stopping: waiting for " + running.size() + " running; a second signal stops them");
        } else if (!first && !same) {
            Runnable termination = () -> running.forEach(item -> terminate(item, children, "stopped", true));
            termination.run();
            Future<?> unused = scheduler.schedule(termination, KILL_GRACE_PERIOD.toNanos(), NANOSECONDS);
            Future<?> unusedToo = scheduler.schedule(this::giveUp, 3 * KILL_GRACE_PERIOD.toNanos(), NANOSECONDS);
        }
    }

    private void giveUp() {
        log("no node responds: unreleased messages are redelivered when their leases expire");
        Runtime.getRuntime().halt(CommandFailure.RUNTIME);
    }

    private void log(String line) {
        var err = Objects.requireNonNull(spec).commandLine().getErr();
        err.println("queue work " + queue + ": " + line);
        err.flush();
    }
}
