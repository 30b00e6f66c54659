/** Fault injection for real processes: network partitions, slow or failing disks, and clock jumps. */
@NullMarked
package io.raftqueue.system.faults;

import org.jspecify.annotations.NullMarked;
