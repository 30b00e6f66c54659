package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.testing.QueueTestSuiteBuilder;
import com.google.common.collect.testing.TestStringQueueGenerator;
import com.google.common.collect.testing.features.CollectionFeature;
import com.google.common.collect.testing.features.CollectionSize;
import io.raftqueue.RaftNode;
import io.raftqueue.TestNodes;
import io.raftqueue.codec.PayloadCodec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.stream.Stream;
import junit.framework.Test;
import junit.framework.TestFailure;
import junit.framework.TestResult;
import junit.framework.TestSuite;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/**
 * Runs Guava's {@link Queue} test suite on {@code asBlockingQueue()}. The one deviation, documented in
 * {@link QueueView}, is that only the head can be removed.
 */
class QueueViewSuiteTest {
    /** Testers of unsupported operations, which must fail with UnsupportedOperationException. */
    private static final Set<String> UNSUPPORTED_TESTERS = Set.of(
            "CollectionRemoveTester",
            "CollectionRemoveAllTester",
            "CollectionRemoveIfTester",
            "CollectionRetainAllTester");

    /** Queues are deleted at this count, because a node allows at most 1,000. */
    private static final int MAX_QUEUES = 200;

    @AutoClose
    private static final RaftNode NODE = TestNodes.temporary();

    private static final List<String> QUEUES = new ArrayList<>();
    private static int created;

    private static Queue<String> queue(String... elements) {
        if (QUEUES.size() == MAX_QUEUES) {
            QUEUES.forEach(name -> NODE.deleteQueue(name).join());
            QUEUES.clear();
        }
        String name = "q" + created++;
        QUEUES.add(name);
        Queue<String> queue = NODE.queue(name, PayloadCodec.string()).asBlockingQueue();
        Collections.addAll(queue, elements);
        return queue;
    }

    @TestFactory
    Stream<DynamicTest> behavesAsAQueueDoes() {
        TestSuite suite = QueueTestSuiteBuilder.using(new TestStringQueueGenerator() {
                    @Override
                    public Queue<String> create(String[] elements) {
                        return queue(elements);
                    }
                })
                .named("asBlockingQueue")
                .withFeatures(
                        CollectionSize.ANY,
                        CollectionFeature.SUPPORTS_ADD,
                        CollectionFeature.SUPPORTS_REMOVE,
                        CollectionFeature.KNOWN_ORDER,
                        CollectionFeature.NON_STANDARD_TOSTRING,
                        CollectionFeature.ALLOWS_NULL_QUERIES)
                .createTestSuite();
        return leaves(suite).map(test -> DynamicTest.dynamicTest(name(test), () -> run(test)));
    }

    private static Stream<Test> leaves(Test test) {
        return test instanceof TestSuite suite
                ? Collections.list(suite.tests()).stream().flatMap(QueueViewSuiteTest::leaves)
                : Stream.of(test);
    }

    private static String name(Test test) {
        return test.getClass().getSimpleName() + "." + test;
    }

    private static void run(Test test) throws Throwable {
        var result = new TestResult();
        test.run(result);
        List<TestFailure> failures = new ArrayList<>(Collections.list(result.failures()));
        failures.addAll(Collections.list(result.errors()));
        for (TestFailure failure : failures) {
            Throwable thrown = failure.thrownException();
            if (UNSUPPORTED_TESTERS.stream().noneMatch(name(test)::startsWith)) {
                throw thrown;
            }
            assertThat(thrown).isInstanceOf(UnsupportedOperationException.class);
        }
    }
}
