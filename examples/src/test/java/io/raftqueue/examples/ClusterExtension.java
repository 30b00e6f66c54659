package io.raftqueue.examples;

import io.raftqueue.testing.TestCluster;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Copy this into your tests: with {@code @ExtendWith(ClusterExtension.class)}, all tests of a class that have a
 * {@link TestCluster} parameter share one three-node cluster. JUnit closes it after the last test.
 */
final class ClusterExtension implements ParameterResolver {
    private static final Namespace NAMESPACE = Namespace.create(ClusterExtension.class);

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext test) {
        return parameter.getParameter().getType() == TestCluster.class;
    }

    @Override
    public TestCluster resolveParameter(ParameterContext parameter, ExtensionContext test) {
        ExtensionContext classContext =
                test.getTestMethod().isPresent() ? test.getParent().orElse(test) : test;
        return classContext
                .getStore(NAMESPACE)
                .computeIfAbsent(TestCluster.class, none -> TestCluster.start(3), TestCluster.class);
    }
}
