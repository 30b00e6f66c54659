package io.raftqueue.server.client.work;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.Settlement;
import io.raftqueue.Worker;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.text.ConsumerName;
import io.raftqueue.internal.base.text.TimeLimits;
import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.SingleQueueCommand;
import io.raftqueue.server.client.messages.Leased;
import io.raftqueue.server.client.messages.QueueClient;
import io.raftqueue.server.client.messages.QueueClient.Verdict;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.OptionValue;
import io.raftqueue.server.client.terminal.Signals;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * Runs a command for each message.
 *
 * <p>{@code --until-empty} waits for ready messages that {@code rateLimit} or {@code maxLeased} holds back, and for all ready
 * messages if the queue has {@code tenantRateLimit} or {@code tenantMaxLeased}.
 *
 * <p>{@code queue work} exits by itself in three cases. If its output pipe closes, a message whose output was not read becomes
 * ready again. If the command cannot be run (status 126 or 127) and has never run, the messages are released without counting a
 * failure. If the token is rejected, it exits with 1: at once when it starts, and otherwise after 30 s without a valid token.
 *
 * <p>Results keep every byte on every system, including a final newline. Empty output stores no result, and neither does a
 * command that fails. Output over the node's limit for a message dead-letters the message, with that error.
 */
@Command(
        name = "work",
        sortOptions = false,
        customSynopsis = "queue work QUEUE [--parallel=N] [OPTIONS] -- COMMAND [ARGUMENT ...]",
        description = {
            "Run a command for each message. The body is passed on stdin. The environment has MESSAGE_ID,"
                    + " MESSAGE_QUEUE, MESSAGE_DELIVERIES, MESSAGE_KEY, MESSAGE_GROUP, MESSAGE_TENANT, and one"
                    + " variable per header, such as MESSAGE_HEADER_SOURCE.",
            "",
            "Exit code 0 acks the message and 100 dead-letters it. Any other exit code redelivers it with"
                    + " backoff; \"queue dead\" shows the end of the command's stderr. The command of a cancelled message is terminated.",
            "",
            "Ctrl-C or SIGTERM waits for running commands to finish. A second signal stops them and "
                    + "releases their messages immediately."
        },
        footer = {"", "Exit codes: 0 after a signal or with --until-empty; 1 on failure; 2 on a usage error."})
public final class WorkCommand extends SingleQueueCommand {
    /** The concurrency limit of one {@link Worker}. */
    private static final int MAX_CONCURRENCY = 1_000;

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);
    private static final long PAUSE_MILLIS = 500;
    private static final long IDLE_CHECK_MILLIS = 20;
    private static final long HEALTH_CHECK_MILLIS = 2_000;

    /** How long a running worker outlasts a rejection of its token, which the rotation of a token file may cause. */
    private static final Duration REJECTION_GRACE_PERIOD = Duration.ofSeconds(30);

    private static final Duration TOPIC_CHECK_INTERVAL = Duration.ofSeconds(30);

    private static final Duration MIN_TIMEOUT = Duration.ofSeconds(1);

    /** The longest duration that fits in a long of nanoseconds. */
    private static final Duration MAX_TIMEOUT =
            Duration.ofDays(Duration.ofNanos(Long.MAX_VALUE).toDays());

    /**
     * Signals this close together count as one: some parent programs forward a signal that this process also received.
     */
    private static final long SIGNAL_DEBOUNCE_NANOS = 500_000_000;

    private static final Duration KILL_GRACE_PERIOD = Duration.ofSeconds(5);

    /** The termination reason of a command that a second signal has stopped. */
    private static final String STOPPED = "stopped";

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

    @Option(
            names = "--name",
            paramLabel = "NAME",
            description = "The name shown by \"queue consumers\". Default: process id and host, such as 4711@web-1.")
    private @Nullable String name;

    @Option(
            names = "--result",
            description =
                    "Store the command's stdout as the message's result, instead of printing it. The queue needs the setting keepOutcomes.")
    private boolean storesResult;

    @Option(names = "--until-empty", description = "Exit when no message is ready.")
    private boolean untilEmpty;

    @Mixin
    private final ServerOptions server = new ServerOptions();

    @Spec
    private @Nullable CommandSpec spec;

    private final ScheduledExecutorService scheduler =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("clock"));
    private final Set<MessageProcess> running = ConcurrentHashMap.newKeySet();
    private final CountDownLatch stop = new CountDownLatch(1);

    /** The number of messages between the start and the end of {@link #handle}. */
    private final AtomicInteger handling = new AtomicInteger();

    /** Whether the workers are being closed, so that no command may start. */
    private volatile boolean draining;

    /** Whether the command has been executed successfully at least once, whatever its result. */
    private volatile boolean everRan;

    @GuardedBy("this")
    private long lastSignal;

    private boolean failing;
    private boolean notedTopic;
    private long nextTopicCheckNanos = System.nanoTime();

    /** When the token was last not known to be rejected. */
    private long lastAcceptedNanos;

    private volatile @Nullable CommandFailure failure;

    @Override
    public @Nullable Integer call() throws InterruptedException {
        Duration lease = OptionValue.duration("--lease", leaseText, TimeLimits.MIN_LEASE, TimeLimits.MAX_LEASE);
        Duration timeout = OptionValue.duration("--timeout", timeoutText, MIN_TIMEOUT, MAX_TIMEOUT);
        if (name != null && !ConsumerName.isValid(name)) {
            throw CommandFailure.usage(
                    "--name is invalid: use 1 to " + ConsumerName.MAX_LENGTH + " printable ASCII characters");
        }
        if (parallel < 1) {
            throw CommandFailure.usage("--parallel=" + parallel + " is invalid: use 1 or more");
        }
        if (ChildProcesses.find(command.get(0)) == null) {
            throw CommandFailure.runtime(
                    "cannot find executable " + command.get(0) + ": check its name and permissions");
        }
        ClusterClient.checkQueue(queue);
        ClusterClient cluster = server.connect();
        try (var children = new ChildProcesses()) {
            Signals.onSignal(signal -> onSignal(signal, children));
            try (QueueClient client = connect(cluster)) {
                if (client != null && !isStopping()) {
                    work(client, lease, (leased, cancelled) -> handle(client, children, timeout, leased, cancelled));
                }
            }
        }
        CommandFailure reason = failure;
        if (reason != null) {
            throw reason;
        }
        return 0;
    }

    private boolean isStopping() {
        return stop.getCount() == 0;
    }

    /** Waits until the cluster is available. Returns null after a signal. */
    private @Nullable QueueClient connect(ClusterClient cluster) throws InterruptedException {
        do {
            try {
                // A worker would retry forever without the role. Nodes check it before they reject the count.
                ClusterClient.Request check = cluster.post(ClusterClient.queue(queue) + "/lease?max=0")
                        .readOnly();
                NodeClient.Response response = check.execute();
                if (response.status() == 403 && response.problem() != null) {
                    throw check.toFailure(response);
                }
                QueueClient client = QueueClient.open(cluster, CALL_TIMEOUT, "receive");

                onSuccess();
                return client;
            } catch (CommandFailure e) {
                if (!e.isTemporary()) {
                    throw e;
                }
                onFailure(e);
            }
        } while (!stop.await(PAUSE_MILLIS, MILLISECONDS));
        return null;
    }

    /** Runs workers until the command stops or, with {@code --until-empty}, they are idle. */
    private void work(QueueClient client, Duration lease, QueueClient.Job job) throws InterruptedException {
        var workers = new ArrayList<Worker>();
        try {
            for (int remaining = parallel; remaining > 0; remaining -= MAX_CONCURRENCY) {
                workers.add(
                        client.subscribe(queue, Math.min(remaining, MAX_CONCURRENCY), lease, name, untilEmpty, job));
            }
            while (!stop.await(untilEmpty ? IDLE_CHECK_MILLIS : HEALTH_CHECK_MILLIS, MILLISECONDS)) {
                if (isDone(client, workers)) {
                    break;
                }
            }
        } finally {
            draining = true;
            workers.forEach(Worker::pause);
            while (handling.get() > 0) { // closing a worker would give them only a limited time
                MILLISECONDS.sleep(IDLE_CHECK_MILLIS);
            }
            workers.forEach(Worker::close);
        }
    }

    /** Checks the connection, and returns whether the workers have paused because there is nothing left to do. */
    private boolean isDone(QueueClient client, List<Worker> workers) throws InterruptedException {
        if (workers.stream().anyMatch(worker -> worker.running() > 0)) {
            lastAcceptedNanos = System.nanoTime();
            workers.forEach(Worker::resume); // the others help if more messages arrive
            return false;
        }
        boolean idle = workers.stream().allMatch(Worker::isPaused);
        try {
            boolean backlog = client.hasBacklog(queue);
            onSuccess();
            noteIfTopic(client);
            if (idle && !client.isHeldBack(queue)) {
                return true;
            }
            if (backlog) {
                workers.forEach(Worker::resume);
            }
            return false;
        } catch (CommandFailure e) {
            onFailure(e);
            return false;
        }
    }

    /** Asks again now and then, because the queue may become a topic while the command waits. */
    private void noteIfTopic(QueueClient client) throws InterruptedException {
        if (!notedTopic && System.nanoTime() - nextTopicCheckNanos >= 0) {
            nextTopicCheckNanos = System.nanoTime() + TOPIC_CHECK_INTERVAL.toNanos();
            String hint = client.topicHint(queue);
            if (hint != null) {
                notedTopic = true;
                log(hint);
            }
        }
    }

    private void onSuccess() {
        if (failing) {
            log("resumed");
        }
        failing = false;
        lastAcceptedNanos = System.nanoTime();
    }

    private void onFailure(CommandFailure cause) {
        if (!failing) {
            log("waiting: " + CommandFailure.oneLine(cause));
        }
        failing = true;
        if (cause.isTemporary()) {
            lastAcceptedNanos = System.nanoTime();
        } else if (System.nanoTime() - lastAcceptedNanos > REJECTION_GRACE_PERIOD.toNanos()) {
            failure = cause;
            stop.countDown();
        }
    }

    private Verdict handle(
            QueueClient client, ChildProcesses children, Duration timeout, Leased leased, BooleanSupplier cancelled)
            throws InterruptedException {
        handling.incrementAndGet();
        try {
            return draining || isStopping()
                    ? new Verdict(Settlement.release())
                    : run(client, children, timeout, leased, cancelled);
        } finally {

            handling.decrementAndGet();
        }
    }

    private Verdict run(
            QueueClient client, ChildProcesses children, Duration timeout, Leased leased, BooleanSupplier cancelled)
            throws InterruptedException {

        MessageProcess process;
        try {
            process = MessageProcess.start(children, command, queue, leased, storesResult);
        } catch (IOException e) {
            log(CommandFailure.oneLine(e));
            return new Verdict(Settlement.nack(CommandFailure.oneLine(e)));
        }
        running.add(process);
        String timeoutReason = "timed out after " + TimeText.of(timeout);
        Future<?> termination = scheduler.scheduleWithFixedDelay(
                () -> terminate(process, children, timeoutReason, false),
                timeout.toNanos(),
                KILL_GRACE_PERIOD.toNanos(),
                NANOSECONDS);
        Future<?> cancellation = terminateWhen(cancelled, process, children);
        Settlement outcome;
        try {
            outcome = process.awaitOutcome();
        } finally {
            termination.cancel(false);
            cancellation.cancel(false);
            running.remove(process);
            children.onExit(process.process());
        }
        if (outcome.kind() == Settlement.Kind.NACK && wasEndedByShutdown(process) && !client.allowsOneDelivery(queue)) {
            outcome = Settlement.release();
        }
        everRan |= process.execFailure().isEmpty();
        if (!everRan) { // the message is not at fault
            outcome = Settlement.release();
            failure = CommandFailure.runtime(command.get(0) + " cannot be run (" + process.execFailure()
                    + "): fix the command; its messages were released");
        }
        if (!everRan || process.isStdoutClosed()) { // otherwise all other messages would fail too
            stop.countDown();
        }
        return new Verdict(outcome, outcome.kind() == Settlement.Kind.ACK ? process.result() : null);
    }

    /** A service manager signals the commands together with this program, whose own signal may be handled a moment later. */
    private boolean wasEndedByShutdown(MessageProcess process) throws InterruptedException {
        return process.terminationReason().equals(STOPPED)
                || (process.wasTerminatedFromOutside() && stop.await(PAUSE_MILLIS, MILLISECONDS));
    }

    private Future<?> terminateWhen(BooleanSupplier cancelled, MessageProcess process, ChildProcesses children) {
        var nextSignal = new AtomicLong(System.nanoTime());
        return scheduler.scheduleWithFixedDelay(
                () -> {
                    if (cancelled.getAsBoolean() && System.nanoTime() - nextSignal.get() >= 0) {
                        nextSignal.set(System.nanoTime() + KILL_GRACE_PERIOD.toNanos());
                        terminate(process, children, "cancelled", true);
                    }
                },
                PAUSE_MILLIS,
                PAUSE_MILLIS,
                MILLISECONDS);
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
        boolean first = !isStopping();
        boolean same = now - lastSignal < SIGNAL_DEBOUNCE_NANOS || signal.equals("HUP");
        lastSignal = now;
        stop.countDown();
        if (first && !running.isEmpty()) {
            log("stopping: waiting for " + running.size() + " running; a second signal stops them");
        } else if (!first && !same) {
            Runnable termination = () -> running.forEach(item -> terminate(item, children, STOPPED, true));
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
