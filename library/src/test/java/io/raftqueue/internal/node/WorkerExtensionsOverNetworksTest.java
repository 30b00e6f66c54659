package io.raftqueue.internal.node;

import io.raftqueue.internal.node.SingleNodeFixture.AccessMode;
import org.junit.jupiter.api.Tag;

/** Runs {@link WorkerExtensionsTest} over a delayed link, a narrow link, nginx and HAProxy. */
@Tag("slow")
@AccessModes.OverNetworks
class WorkerExtensionsOverNetworksTest extends WorkerExtensionsTest {
    WorkerExtensionsOverNetworksTest(AccessMode mode) {
        super(mode);
    }
}
