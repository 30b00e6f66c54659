/** Disks that are slow, full, failing or damaged, and power cuts. */
package io.raftqueue.system.disks;
