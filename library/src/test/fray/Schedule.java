package io.raftqueue.fray;

import java.lang.reflect.Field;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import kotlin.Unit;
import org.pastalab.fray.core.RunContext;
import org.pastalab.fray.core.command.Configuration;
import org.pastalab.fray.core.command.ExecutionInfo;
import org.pastalab.fray.core.command.LambdaExecutor;
import org.pastalab.fray.core.command.NetworkDelegateType;
import org.pastalab.fray.core.command.SystemTimeDelegateType;
import org.pastalab.fray.core.delegates.DelegateSynchronizer;
import org.pastalab.fray.core.delegates.RuntimeDelegate;
import org.pastalab.fray.core.randomness.ControlledRandomProvider;
import org.pastalab.fray.runtime.Runtime;

/** One run of a scenario under Fray. On a failure, Fray prints the cause and exits the JVM. */
final class Schedule {
    /** A thread that takes no step for so long is blocked where Fray cannot see it, or loops. */
    private static final Duration MAX_STEP = Duration.ofMinutes(2);

    private static final Path REPORTS = Path.of(System.getProperty("java.io.tmpdir"), "fray");

    private static final AtomicLong JDK_SEEDER = jdkSeeder();

    final Scenario scenario;
    final long seed;
    final SeededScheduler scheduler;
    private final SplittableRandom random;
    private boolean passed;

    Schedule(Scenario scenario, long seed) {
        this.scenario = scenario;
        this.seed = seed;
        this.random = new SplittableRandom(seed);
        this.scheduler = new SeededScheduler(random.split());
    }

    /** The levels of a skip list come from this generator, and determine its number of steps. */
    private static AtomicLong jdkSeeder() {
        try {
            Field seeder = ThreadLocalRandom.class.getDeclaredField("seeder");
            seeder.setAccessible(true);
            return (AtomicLong) seeder.get(null);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    void run() throws InterruptedException {
        JDK_SEEDER.set(seed);
        var thread = new Thread(this::runControlled, "scenario");
        thread.setContextClassLoader(scenario.method().getDeclaringClass().getClassLoader());
        thread.start();
        for (int seen = 0; !thread.join(MAX_STEP); seen = scheduler.steps()) {
            if (scheduler.steps() == seen) {
                throw new IllegalStateException("the schedule hangs:\n" + scheduler.stacks());
            }
        }
        if (!passed) {
            throw new IllegalStateException("the schedule did not reach its end");
        }
    }

    private void runControlled() {
        var context = new RunContext(configuration());
        scheduler.control(context);
        Runtime.LOCK_DELEGATE = new RuntimeDelegate(context, new DelegateSynchronizer(context));
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> Runtime.onReportError(failure));
        Runtime.start();
        try {
            scenario.run(random);
        } catch (Throwable e) {
            Runtime.onReportError(e);
        }
        Runtime.onMainExit();
        context.shutDown();
        passed = context.getBugFound() == null;
    }

    private Configuration configuration() {
        // With the longer step, timeouts of milliseconds expire while other threads run.
        long nanosPerStep = random.nextBoolean() ? 1_000 : 100_000;
        return new Configuration(
                new ExecutionInfo(new LambdaExecutor(() -> Unit.INSTANCE), false, false, -1),
                REPORTS,
                /* iter= */ 1,
                /* timeout= */ Integer.MAX_VALUE,
                scheduler,
                new ControlledRandomProvider(),
                /* fullSchedule= */ false,
                /* exploreMode= */ false,
                /* noExitWhenBugFound= */ false,
                /* isReplay= */ true, // saves no recording, since the seed is one
                /* noFray= */ false,
                /* dummyRun= */ false,
                NetworkDelegateType.NONE,
                SystemTimeDelegateType.MOCK,
                nanosPerStep,
                /* ignoreTimedBlock= */ false,
                /* sleepAsYield= */ false,
                /* resetClassLoader= */ false,
                /* redirectStdout= */ false,
                /* abortThreadExecutionAfterMainExit= */ false,
                /* resolveRacingOperationStackTraceHash= */ false,
                /* timelineCoverageType= */ null);
    }
}
