package io.raftqueue.simulation;

import java.lang.reflect.Method;
import org.junit.jupiter.api.extension.DynamicTestInvocationContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/**
 * Shortens mutation testing. PIT starts a JVM for each mutated class, and lists the tests there by running all of them.
 * It ignores those results, so this extension skips the test bodies meanwhile. JUnit loads it as a service.
 */
public final class MutantTestDiscovery implements InvocationInterceptor {
    @Override
    public void interceptTestMethod(
            Invocation<Void> invocation, ReflectiveInvocationContext<Method> method, ExtensionContext context)
            throws Throwable {
        runUnlessListing(invocation);
    }

    @Override
    public void interceptTestTemplateMethod(
            Invocation<Void> invocation, ReflectiveInvocationContext<Method> method, ExtensionContext context)
            throws Throwable {
        runUnlessListing(invocation);
    }

    @Override
    public void interceptDynamicTest(
            Invocation<Void> invocation, DynamicTestInvocationContext test, ExtensionContext context) throws Throwable {
        runUnlessListing(invocation);
    }

    private static void runUnlessListing(Invocation<Void> invocation) throws Throwable {
        if (StackWalker.getInstance().walk(frames -> frames.anyMatch(MutantTestDiscovery::listsTests))) {
            invocation.skip();
        } else {
            invocation.proceed();
        }
    }

    private static boolean listsTests(StackWalker.StackFrame frame) {
        return frame.getClassName().equals("org.pitest.mutationtest.execute.MutationTestMinion")
                && frame.getMethodName().equals("findTestsForTestClasses");
    }
}
