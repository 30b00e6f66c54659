/**
 * Finds and counts dead letters, for the Java API, HTTP, JMX and the command line. That takes scans, because a message's
 * error and origin are in the log, and not in the replicated state.
 *
 * <ul>
 *   <li>{@code ErrorGroups} counts messages by their error, and merges the families of errors.
 *   <li>{@code MovedDeadLetters} finds those of one queue in its dead-letter queue.
 *   <li>{@code MovedCounts} caches their numbers, in an {@code OriginScan} for each dead-letter queue.
 *   <li>{@code ScanPacer} limits the time that scans take.
 * </ul>
 */
@NullMarked
package io.raftqueue.internal.model.deadletter;

import org.jspecify.annotations.NullMarked;
