/**
 * The queue: its commands, their bytes, and the rules that apply them, without clock, I/O or threads. The raft thread
 * owns the state; commands and results are values, which any thread may make.
 *
 * <p>{@link io.raftqueue.internal.queue.QueueState} is the entry point. Read in this order:
 *
 * <ul>
 *   <li>{@code Command}, {@code SendingCommand} and {@code DeliveryCommand}: the commands, each with its bytes and its
 *       effect; {@code CommandCodec}: a batch of them as one Raft entry; {@code EncodedMessages}: the
 *       messages of a large one.
 *   <li>{@code Queues}: applies a batch, command by command; {@code Session}: ensures that a batch is applied once.
 *   <li>{@code Queue}: one queue. Most messages are a {@code Range} of ids, with the sums of each {@code Stretch} in
 *       {@code Backlog} and times to live in {@code Lifetimes}. Each other message has a {@code Tracked} in
 *       {@code TrackedMessages}. {@code Counters} count what happened to all.
 *   <li>{@code DeliveryRules}: leases, acks, failures, and the end of leases and delays; {@code Group}: one message of a
 *       group at a time.
 *   <li>{@code SendRules}: sends, also those that are stored once, by a key in {@code Keys} or with an ack.
 *   <li>{@code SettledDeliveries}: which ack may be repeated, because its answer was lost. {@code InterimLevels} reads
 *       older forms of it.
 *   <li>{@code Returnable}: which taken messages may be put back; {@code LastTaken}: what they had.
 *   <li>{@code MessageBodies}: where the log has the bodies (payload and headers). The log frees them in order;
 *       {@code BodyQueue} remembers those that left out of order, {@code MovedBodies} where some were written again.
 *   <li>{@code StateSnapshot}: the whole state as bytes.
 * </ul>
 *
 * <p>In names, "set aside" means that a message became a dead letter. {@code .github/CONTRIBUTING.md} says how to add a
 * command or a setting.
 *
 * <p>Invariant: equal batches at equal indexes give equal answers and equal snapshots on every member. The scripts in
 * {@code src/test/resources/scripts} show the rules. {@code StateModelTest} compares the state with a plain model and
 * with its own snapshot, {@code GoldenSnapshotTest} with pinned bytes.
 */
@NullMarked
package io.raftqueue.internal.queue;

import org.jspecify.annotations.NullMarked;
