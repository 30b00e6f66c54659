/**
 * Chaos tests that run the jar and programs that embed the library under hours of injected faults. The FIFO checker
 * verifies every call.
 */
@NullMarked
package io.raftqueue.system.chaos;

import org.jspecify.annotations.NullMarked;
