package io.raftqueue.internal.node;

import io.raftqueue.internal.node.SingleNodeFixture.AccessMode;
import org.junit.jupiter.api.Tag;

/** Runs {@link WorkerTest} over a delayed link, a narrow link, nginx and HAProxy. */
@Tag("slow")
@AccessModes.OverNetworks
class WorkerOverNetworksTest extends WorkerTest {
    WorkerOverNetworksTest(AccessMode mode) {
        super(mode);
    }
}
