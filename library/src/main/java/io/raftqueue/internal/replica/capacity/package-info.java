/**
 * Decides who is refused when the heap or the disk runs short. In short: <b>the largest tenant of the largest queue is
 * refused first, then that queue, then ever smaller queues, and last the queues that hold next to nothing. Sends are
 * refused before leases. Takes, plain acks and purges are never refused for a share.</b>
 *
 * <p>{@code replica.Admission} takes each command through these steps, on the Raft thread of the member that received it:
 *
 * <ol>
 * <li><b>Watermark.</b> If the disks are at their watermark, refuse every send, and drop the results of acks. The other
 *     steps exist so that this does not happen.
 * <li><b>Estimate.</b> {@link Growth} says what the command adds to the heap and to the disk, and for which queues and
 *     tenants. Only idempotency keys and tracked messages take heap: those that are leased, delayed, dead, grouped, named,
 *     prioritized, or of a tenant. A send without these is <i>plain</i>.
 * <li><b>Shortcut.</b> Admit the command if it would fit even if one tenant held everything.
 * <li><b>Restrict.</b> A consumer's command is reduced rather than refused. A lease gets fewer messages, or only tracked
 *     ones. However full the heap is, each queue may hold a few leases. An ack loses its results, and a nack its error
 *     text, if those alone have used up a share of the disk.
 * <li><b>Queue.</b> {@link Shares} adds up what the growing queues hold and what is in flight for them, so a publish is
 *     judged by all its subscribers. {@link ShareRule} turns that into their room. Refuse a command that needs more. A
 *     command that helps to drain a queue, which is a lease or an ack with sends, has a higher limit on the heap, and its
 *     targets count as half their size on the disk.
 * <li><b>Tenant.</b> {@link ShareRule} divides that room again, among the tenants. Refuse the command if its largest
 *     tenant needs more. So a queue without room is refused with all its tenants.
 * <li><b>Other uses of the heap.</b> {@link HeapCapacity} refuses a batch that is too large for the smallest voter, a send
 *     that needs heap while the application has filled the JVM, and a new queue when the queues themselves have used up
 *     a share. It refuses even plain sends to the queues with the most expiry times or the most of the log's index.
 * <li><b>Retry.</b> Admit a refused command after all if it repeats one that is stored.
 * <li><b>Reserve.</b> Count the growth of an admitted command as in flight, until it is applied and {@link QueueUsages}
 *     has measured it.
 * </ol>
 *
 * <p>Steps 5 to 7 run for the heap, and then 5 and 6 for the disk ({@link DiskCapacity}). Every member stores what any
 * admits, so the heap is that of the smallest voter, and the disk space is what a majority of the voters has. Nothing here
 * is replicated, so a changed rule needs no format level.
 *
 * <p>{@link CapacityRefusal} lists the refusals, and {@link ShortageTexts} adds their figures and remedies.
 */
@NullMarked
package io.raftqueue.internal.replica.capacity;

import org.jspecify.annotations.NullMarked;
