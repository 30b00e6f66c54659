/**
 * The replicated state machine: the state of the queues, and the rules that apply the commands of
 * {@link io.raftqueue.internal.model.command} to it. Only members need it. It uses no clock, I/O or threads, and the state is
 * confined to the Raft thread.
 *
 * <p>{@link io.raftqueue.internal.engine.queue.QueueState} is the entry point. Read in this order:
 *
 * <ul>
 * <li>{@code Queues}: applies a batch; {@code CommandRules}: leads each command to its queue and its rule;
 *     {@code Session} and {@code ClientSessions}: deduplicate the batches of members and the commands of clients.
 * <li>{@code Rule}: what differs between format levels; {@code Rules}: the rules and limits of one level.
 * <li>{@code QueueData}: one queue. Most messages are stored as a {@code MessageIdRange}, with totals per
 *     {@code BacklogBucket} in {@code Backlog} and expiry times in {@code ExpiryIndex}. Every other message has a
 *     {@code TrackedMessage} in {@code TrackedMessages}, packed into a row of a {@code MessageTable}.
 *     {@code Counters} holds the cumulative counts.
 * <li>{@code DeliveryRules}: leases, acks, nacks, and the expiry of leases and delays; {@code Groups}: delivers the
 *     messages of a group one at a time.
 * <li>{@code NameIndex}: the messages with a name; {@code PurgedMessages}: finishes a large purge;
 *     {@code TokenBucket}: the rate limit; {@code ConfigureRules}: settings and labels; {@code DeadlineRules}: changes
 *     the TTLs and delays of stored messages.
 * <li>{@code DeadLetterMoves}: into a dead-letter queue; {@code RedriveRules}: out of it, at once or as a
 *     {@code RedriveTask}, whose steps the leader prepares from a {@code RedrivePage}.
 * <li>{@code SendRules}: sends, including idempotent ones (with a key in {@code IdempotencyKeys}, a retry id in
 *     {@code RecentSends}, or an ack); {@code AtomicSend}: checks and stores the messages of one command.
 * <li>{@code TopicRules}: the subscriptions in a {@code Topic}; {@code Publication}: the copies of one command.
 * <li>{@code OutcomeTable}: what became of the messages that have left a queue. Each removal in {@code QueueData} must
 *     name an outcome, so none is inferred; {@code OutcomeRules} adds results and successors, and looks them up;
 *     {@code OutcomeBudget} makes the largest queue forget.
 * <li>{@code SettledDeliveries}: which acks may be retried after a lost response. {@code InterimLevels} reads its older
 *     formats.
 * <li>{@code ReturnableIds}: which taken messages may be returned to the queue; {@code RecentTakes}: their delivery
 *     counts and expiry times.
 * <li>{@code MessageBodies}: the log locations of the bodies (payload and headers). The log frees bodies in order;
 *     {@code BodyQueue} tracks those released out of order, {@code MovedBodies} those that were rewritten, as
 *     chosen by {@code Cleaning}.
 * <li>{@code StateSnapshot}: the snapshot format; {@code StateImage}: writes and hashes it on another thread. Whatever
 *     grows with a backlog is in a {@link io.raftqueue.internal.engine.packed.PackedTable}, which freezes in constant time.
 * </ul>
 *
 * <p>{@code .github/CONTRIBUTING.md} explains how to add a command or change a rule.
 *
 * <p>Invariant: the same batches at the same indexes produce the same results and the same snapshots on every member.
 * The scripts in {@code src/test/resources/scripts} illustrate the rules. {@code StateModelTest} compares the state
 * with a reference model and with its own snapshot, {@code GoldenSnapshotTest} with golden bytes.
 */
@NullMarked
package io.raftqueue.internal.engine.queue;

import org.jspecify.annotations.NullMarked;
