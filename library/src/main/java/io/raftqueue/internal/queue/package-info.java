/**
 * The replicated state machine: the queue commands, their wire format, and the rules that apply them. It uses no clock,
 * I/O or threads. The state is confined to the Raft thread; commands and results are values that any thread may create.
 *
 * <p>{@link io.raftqueue.internal.queue.QueueState} is the entry point. Read in this order:
 *
 * <ul>
 * <li>{@code Command}, {@code SendingCommand} and {@code DeliveryCommand}: the commands, each with its encoding and its
 *     effect; {@code CommandCodec}: a batch of commands as one Raft entry; {@code EncodedMessages}: the messages of a
 *     large command.
 * <li>{@code Queues}: applies a batch, command by command; {@code Session}: deduplicates batches.
 * <li>{@code QueueData}: one queue. Most messages are stored as a {@code MessageIdRange}, with totals per
 *     {@code BacklogBucket} in {@code Backlog} and expiry times in {@code ExpiryIndex}. Every other message has a
 *     {@code TrackedMessage} in {@code TrackedMessages}, packed into a row of a {@code MessageTable}.
 *     {@code Counters} holds the cumulative counts.
 * <li>{@code DeliveryRules}: leases, acks, nacks, and the expiry of leases and delays; {@code Groups}: delivers the
 *     messages of a group one at a time.
 * <li>{@code NameIndex}: the messages with a name; {@code PurgedMessages}: finishes a large purge;
 *     {@code TokenBucket}: the rate
 *     limit; {@code MoveDeadLetters}, {@code Redrive}: dead-letter queues; {@code ConfigureRules}: settings and labels.
 * <li>{@code SendRules}: sends, including idempotent ones (with a key in {@code IdempotencyKeys}, a retry id in
 *     {@code RecentSends}, or an ack); {@code AtomicSend}: checks and stores the messages of one command.
 * <li>{@code SettledDeliveries}: which acks may be retried after a lost response. {@code InterimLevels} reads its older
 *     formats.
 * <li>{@code ReturnableIds}: which taken messages may be returned to the queue; {@code RecentTakes}: their delivery
 *     counts and expiry times.
 * <li>{@code MessageBodies}: the log locations of the bodies (payload and headers). The log frees bodies in order;
 *     {@code BodyQueue} tracks those released out of order, {@code MovedBodies} those that were rewritten, as
 *     chosen by {@code Cleaning}.
 * <li>{@code StateSnapshot}: the snapshot format; {@code StateImage}: writes and hashes it on another thread. Whatever
 *     grows with a backlog is in a {@link io.raftqueue.internal.packed.PackedTable}, which freezes in constant time.
 * </ul>
 *
 * <p>{@code .github/CONTRIBUTING.md} explains how to add a command or a setting.
 *
 * <p>Invariant: the same batches at the same indexes produce the same results and the same snapshots on every member.
 * The scripts in {@code src/test/resources/scripts} illustrate the rules. {@code StateModelTest} compares the state
 * with a reference model and with its own snapshot, {@code GoldenSnapshotTest} with golden bytes.
 */
@NullMarked
package io.raftqueue.internal.queue;

import org.jspecify.annotations.NullMarked;
