/**
 * Decides who is refused when the heap or the disk runs short. In short: <b>the largest tenant of the largest queue is
 * refused first, then that queue, then ever smaller queues, and last the queues that hold next to nothing. Sends are
 * refused before leases. Takes, plain acks and purges are never refused for a share.</b>
 *
 * <p>Each resource has its own order, by what a queue holds of that resource. It refuses only commands that add to it:
 *
 * <ul>
 * <li><b>Heap.</b> At 1/2 of the heap, large queues refuse sends that add a tracked message or a key. At 5/8, they refuse
 *     acks with such sends, and leases of untracked messages. A queue's keys do not count against its leases. Smaller queues
 *     go on up to the capacity, 11/16. Plain sends go on throughout, except in step 7.
 * <li><b>Disk.</b> Large queues refuse all sends, plain ones too, and later acks with sends. Leases are never refused.
 * <li><b>Topics.</b> A publish is refused as a whole, for all subscribers that it grows: on the heap by the sum of what they
 *     hold, and on the disk by the largest, because they share the bodies. So it can be refused while each of them still
 *     accepts direct sends. Its key counts for the topic.
 * <li><b>Tenants.</b> The messages without a tenant count as one tenant. Leases are judged only by their queue.
 * </ul>
 *
 * <p>{@code replica.Admission} takes each command through these steps, on the Raft thread of the member that received it:
 *
 * <ol>
 * <li><b>Watermark.</b> If the disks are at their watermark, refuse every send, and drop the results of acks. The other
 *     steps exist so that this does not happen.
 * <li><b>Estimate.</b> {@link Growth} says what the command adds to the heap and to the disk, and for which queues and
 *     tenants. Only idempotency keys and tracked messages take heap: those that are leased, delayed, dead, grouped, named,
 *     prioritized, of a tenant, or that expire individually. A send without these is <i>plain</i>.
 * <li><b>Shortcut.</b> Admit the command if it would fit even if one tenant held everything.
 * <li><b>Restrict.</b> A consumer's command is reduced rather than refused. A lease gets fewer messages, or only tracked
 *     ones. However full the heap is, a queue with only a few tracked messages may lease. An ack loses its results,
 *     and a nack its error text, if those alone have used up a share of the disk.
 * <li><b>Queue.</b> {@link Shares} adds up what the growing queues hold and what is in flight for them. {@link ShareRule}
 *     turns that into their room. Refuse a command that needs more. A lease or an ack with sends <i>drains</i> a queue, so
 *     it has the higher limit on the heap. On the disk, the targets of an ack count as half their size.
 * <li><b>Tenant.</b> {@link ShareRule} divides that room again, among the tenants. Refuse the command if its largest
 *     tenant needs more. A queue without room is refused with all its tenants, but the overdraft gives it more room for the
 *     commands of a small tenant. Among tiny queues in a full heap, a small queue gets no more for such a tenant.
 * <li><b>Other uses of the heap.</b> {@link HeapCapacity} refuses a batch that is too large for the smallest voter, a send
 *     that needs heap while the application has filled the JVM, and a new queue when the queues themselves have used up
 *     a share. It refuses even plain sends to the queues with the most expiry times or the most of the log's index,
 *     and the first progress of further jobs in a queue that is full for sends.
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
package io.raftqueue.internal.engine.replica.capacity;

import org.jspecify.annotations.NullMarked;
