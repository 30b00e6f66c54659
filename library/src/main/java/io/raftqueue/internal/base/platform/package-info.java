/**
 * The differences between operating systems. No other code reads the system's name. The command line asks here, and keeps
 * what only it needs in {@code StandardStreams} and {@code ChildProcesses}. {@code TransferBuffers} bounds the native
 * memory of reads and writes.
 */
@NullMarked
package io.raftqueue.internal.base.platform;

import org.jspecify.annotations.NullMarked;
