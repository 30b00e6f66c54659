package io.raftqueue.internal.node;

import io.raftqueue.internal.node.SingleNodeFixture.AccessMode;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.EnumSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.ArgumentsProvider;
import org.junit.jupiter.params.support.ParameterDeclarations;

/** Runs a behaviour suite on a member and on a directly connected client. */
public final class AccessModes implements ArgumentsProvider {
    /** Marks a subclass of a suite that runs in all other modes instead. */
    @Retention(RetentionPolicy.RUNTIME)
    @interface OverNetworks {}

    @Override
    public Stream<Arguments> provideArguments(ParameterDeclarations parameters, ExtensionContext context) {
        EnumSet<AccessMode> direct = EnumSet.of(AccessMode.MEMBER, AccessMode.CLIENT);
        boolean overNetworks = context.getRequiredTestClass().isAnnotationPresent(OverNetworks.class);
        return (overNetworks ? EnumSet.complementOf(direct) : direct).stream().map(Arguments::of);
    }
}
