package io.raftqueue.server.client.work;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.text.TimeLimits;
import io.raftqueue.internal.text.TimeText;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.OfQueue;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.messages.HeldLeases;
import io.raftqueue.server.client.messages.Received;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Given;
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
public final class WorkCommand extends OfQueue {
    private static final Duration WAIT = Duration.ofSeconds(2);
    private static final Duration PATIENCE = Duration.ofMinutes(10);
    private static final long PAUSE_MILLIS = 500;
    private static final Duration SHORTEST = Duration.ofSeconds(1);

    /** The longest duration that fits in a long of nanoseconds. */
    private static final Duration LONGEST_TIMEOUT = Duration.ofDays(NANOSECONDS.toDays(Long.MAX_VALUE));

    /**
     * Signals this close together count as one: some parent programs forward a signal that this process also received.
     */
    private static final long ONE_SIGNAL_NANOS = 500_000_000;

    private static final Duration UNTIL_KILL = Duration.ofSeconds(5);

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

    private final ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor(task -> {
        var thread = new Thread(task, "clock");
        thread.setDaemon(true);
        return thread;
    });
    private final Set<Working> running = ConcurrentHashMap.newKeySet();
    private volatile boolean stopping;
    /** Whether the command has been executed successfully at least once, whatever its result. */
    private volatile boolean ran;

    @GuardedBy("this")
    private long lastSignal;

    private @Nullable String trouble;
    private volatile @Nullable CommandFailure failure;

    @Override
    public @Nullable Integer call() throws InterruptedException {
        Duration lease = Given.time("--lease", leaseText, TimeLimits.SHORTEST_LEASE, TimeLimits.LONGEST_LEASE);
        Duration timeout = Given.time("--timeout", timeoutText, SHORTEST, LONGEST_TIMEOUT);
        if (parallel < 1) {
            throw CommandFailure.usage("--parallel=" + parallel + " is invalid: use 1 or more");
        }
        if (Children.find(command.get(0)) == null) {
            throw CommandFailure.runtime(
                    "cannot find executable " + command.get(0) + ": check its name and permissions");
        }
        var leases = new HeldLeases(server.connect(), queue, lease, PATIENCE);
        var free = new Semaphore(parallel);
        try (var children = new Children()) {
            Signals.hear(signal -> signalled(signal, children));
            while (!stopping) {
                free.acquire();
                int places = 1 + free.drainPermits();
                boolean idle = places == parallel;
                List<Received> some = stopping ? List.of() : lease(leases, places, idle && untilEmpty);
                free.release(places - some.size());
                for (Received each : some) {
                    begin(leases, children, free, timeout, each);
                }
                if (some.isEmpty() && untilEmpty && idle && trouble == null) {
                    break;
                }
            }
            free.acquire(parallel);
        }
        CommandFailure why = failure;
        if (why != null) {
            throw why;
        }
        return 0;
    }

    /** Leases messages. Returns none while the cluster is temporarily unavailable. */
    private List<Received> lease(HeldLeases leases, int places, boolean atOnce) throws InterruptedException {
        try {
            List<Received> some = leases.lease(Math.min(100, places), atOnce ? Duration.ZERO : WAIT);
            if (trouble != null) {
                say("resumed");
                trouble = null;
            }
            return some;
        } catch (CommandFailure e) {
            boolean noQueue = e.exitCode() == CommandFailure.NOTHING;
            if (!noQueue && !e.isTemporary()) {
                stopping = true; // running commands finish first
                failure = e;
                return List.of();
            }
            if (!noQueue && trouble == null) {
                trouble = CommandFailure.oneLine(e);
                say("waiting: " + trouble);
            }
            TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
            return List.of();
        }
    }

    private void begin(HeldLeases leases, Children children, Semaphore free, Duration timeout, Received message) {
        // The thread lives as long as the command.
        new Thread(
                        () -> {
                            try {
                                handle(leases, children, timeout, message);
                            } catch (InterruptedException e) {
                                Thread.currentThread().interrupt();
                            } catch (CommandFailure e) {
                                say("message " + message.id() + " may be redelivered: " + CommandFailure.oneLine(e));
                            } finally {
                                free.release();
                            }
                        },
                        "message " + message.id())
                .start();
    }

    private void handle(HeldLeases leases, Children children, Duration timeout, Received message)
            throws InterruptedException {
        if (stopping) {
            leases.settle(message, "release");
            return;
        }
        Working working;
        try {
            working = Working.start(children, command, queue, message);
        } catch (IOException e) {
            say(CommandFailure.oneLine(e));
            leases.settle(message, "nack?error=" + ClusterClient.encoded(CommandFailure.oneLine(e)));
            return;
        }
        running.add(working);
        String late = "timed out after " + TimeText.of(timeout);
        Future<?> end = clock.scheduleWithFixedDelay(
                () -> end(working, children, late, false), timeout.toNanos(), UNTIL_KILL.toNanos(), NANOSECONDS);
        String outcome;
        try {
            outcome = working.outcome();
        } finally {
            end.cancel(false);
            running.remove(working);
            children.ended(working.process());
        }
        ran |= working.notRun().isEmpty();
        if (!ran) { // the message is not at fault
            outcome = "release";
            failure = CommandFailure.runtime(command.get(0) + " cannot be run (" + working.notRun()
                    + "): fix the command; its messages were released");
        }
        if (!ran || working.isUnheard()) { // otherwise all other messages would fail too
            stopping = true;
        }
        if (!leases.settle(message, outcome)) {
            say("message " + message.id() + " was redelivered while the command ran: it may be processed twice");
        }
    }

    /** Sends SIGTERM on the first call, and SIGKILL on later calls. */
    private static void end(Working working, Children children, String why, boolean againAtOnce) {
        boolean again = working.isEnded();
        working.ended(why, againAtOnce);
        children.signal(working.process(), again);
    }

    private synchronized void signalled(String signal, Children children) {
        long now = System.nanoTime();
        boolean first = !stopping;
        boolean same = now - lastSignal < ONE_SIGNAL_NANOS || signal.equals("HUP");
        lastSignal = now;
        stopping = true;
        if (first && !running.isEmpty()) {
            say("stopping: waiting for " + running.size() + " running; a second signal stops them");
        } else if (!first && !same) {
            Runnable end = () -> running.forEach(each -> end(each, children, "stopped", true));
            end.run();
            Future<?> unused = clock.schedule(end, UNTIL_KILL.toNanos(), NANOSECONDS);
            Future<?> unusedToo = clock.schedule(this::giveUp, 3 * UNTIL_KILL.toNanos(), NANOSECONDS);
        }
    }

    private void giveUp() {
        say("no node responds: unreleased messages are redelivered when their leases expire");
        Runtime.getRuntime().halt(CommandFailure.RUNTIME);
    }

    private void say(String line) {
        var err = Objects.requireNonNull(spec).commandLine().getErr();
        err.println("queue work " + queue + ": " + line);
        err.flush();
    }
}
