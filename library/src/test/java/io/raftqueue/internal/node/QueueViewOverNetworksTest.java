package io.raftqueue.internal.node;

import io.raftqueue.internal.node.SingleNodeFixture.AccessMode;
import org.junit.jupiter.api.Tag;

/** Runs {@link QueueViewTest} over a delayed link, a narrow link, nginx and HAProxy. */
@Tag("slow")
@AccessModes.OverNetworks
class QueueViewOverNetworksTest extends QueueViewTest {
    QueueViewOverNetworksTest(AccessMode mode) {
        super(mode);
    }
}
