package io.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Runs tests that fail only on their first run twice, as Surefire does, with the services that the build has. */
class RerunPolicyTest {
    private static final Set<Class<?>> FAILED_ONCE = ConcurrentHashMap.newKeySet();

    @ParameterizedTest
    @ValueSource(classes = {LostMessage.class, MessageNeverArrives.class, DynamicFailure.class, FinalCheckFails.class})
    void aFailureIsFinal(Class<?> test) {
        assertThat(failures(test)).isOne();
        assertThat(failures(test)).isOne();
    }

    @Test
    void aSetupTimeoutIsRetried() {
        assertThat(failures(SlowStart.class)).isOne();
        assertThat(failures(SlowStart.class)).isZero();
    }

    @Test
    void aRefusedRerunFailsTheTestAndNotItsClass() {
        run(OneOfTwoFails.class);
        TestExecutionSummary rerun = run(OneOfTwoFails.class);
        assertThat(rerun.getTestsFailedCount()).isOne();
        assertThat(rerun.getContainersFailedCount()).isZero();
    }

    private static long failures(Class<?> test) {
        return run(test).getTotalFailureCount();
    }

    private static TestExecutionSummary run(Class<?> test) {
        var summary = new SummaryGeneratingListener();
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(selectClass(test))
                                // These failures are expected, so FailureNotice must not print them.
                                .configurationParameter("test.quiet", "false")
                                .build(),
                        summary);
        return summary.getSummary();
    }

    private static void failOnce(Class<?> test) {
        assertThat(FAILED_ONCE.add(test)).isFalse();
    }

    private static void timeOutOnce(Class<?> test) {
        if (FAILED_ONCE.add(test)) {
            await().pollDelay(Duration.ZERO).atMost(Duration.ofMillis(20)).until(() -> false);
        }
    }

    static class LostMessage {
        @Test
        void test() {
            failOnce(getClass());
        }
    }

    static class OneOfTwoFails {
        @ParameterizedTest
        @ValueSource(booleans = {true, false})
        void test(boolean fails) {
            if (fails) {
                failOnce(getClass());
            }
        }
    }

    static class MessageNeverArrives {
        @Test
        void test() {
            timeOutOnce(getClass());
        }
    }

    static class DynamicFailure {
        @TestFactory
        List<DynamicTest> tests() {
            return List.of(DynamicTest.dynamicTest("test", () -> failOnce(getClass())));
        }
    }

    static class FinalCheckFails {
        private static boolean ran;

        @Test
        void test() {
            ran = true;
        }

        @AfterAll
        static void check() {
            if (ran) {
                failOnce(FinalCheckFails.class);
            }
        }
    }

    static class SlowStart {
        @Test
        void test() {
            SetupTimeoutException.duringSetup(() -> timeOutOnce(getClass()));
        }
    }
}
