package io.raftqueue.internal.node;

import io.raftqueue.internal.node.SingleNodeFixture.AccessMode;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ArgumentsSource;

/** Base class of a suite that runs once in each of the {@link AccessModes}. */
@ParameterizedClass
@ArgumentsSource(AccessModes.class)
abstract class AccessModesTestBase extends SingleNodeTestBase {
    final AccessMode mode;

    AccessModesTestBase(AccessMode mode) {
        this(mode, 1 << 20, 1_000);
    }

    AccessModesTestBase(AccessMode mode, long memory, int maxMessageBytes) {
        super(new SingleNodeFixture(mode, memory, maxMessageBytes));
        this.mode = mode;
    }
}
