/** Test support for applications that use the library: {@link io.raftqueue.testing.TestCluster} and {@link io.raftqueue.testing.TestDelivery}. Not for production. */
@NullMarked
package io.raftqueue.testing;

import org.jspecify.annotations.NullMarked;
