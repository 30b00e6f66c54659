/** Test support for applications that use the library: {@link io.raftqueue.testing.TestCluster}, {@link io.raftqueue.testing.TestClock} and {@link io.raftqueue.testing.TestDelivery}. Not for production. */
@NullMarked
package io.raftqueue.testing;

import org.jspecify.annotations.NullMarked;
