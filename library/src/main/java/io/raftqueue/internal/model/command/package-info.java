/**
 * What a client, a member and the log exchange: the commands of the replicated state machine, their results, the values
 * that both carry, and the wire formats of all these. They are immutable data that any thread may create. The rules that
 * apply them are in {@code io.raftqueue.internal.engine.queue}, which this package does not use. It uses no clock, I/O or threads.
 *
 * <p>{@link io.raftqueue.internal.model.command.Command} is the entry point. Read in this order:
 *
 * <ul>
 * <li>{@code Command}, {@code SendingCommand} and {@code DeliveryCommand}: most commands, each with its validation and
 *     encoding. {@code ClientCommand} adds a client's sequence number to any of them.
 * <li>{@code Redrive}, {@code StartRedrive}, {@code CancelRedrive}, {@code ExtendExpiry} and {@code PurgeTenant}: changes of
 *     many messages.
 *     {@code RedriveStep}, {@code MoveDeadLetters}, {@code ShortenDelays}, {@code ForgetRecords}, {@code MergeBuckets}
 *     and {@code Rewrite}: what only the leader proposes.
 * <li>{@code AckWithResults} adds results to an ack, and {@code LimitOutcomes} bounds the heap of outcomes. An
 *     {@code OutcomeLookup} finds a {@code StoredOutcome} of some {@code OutcomeKind}.
 * <li>{@code CommandTag}: the number and format level of each command; {@code CommandVisitor}: dispatch by its type.
 * <li>{@code CommandBatch}, {@code CommandCodec}: the commands of one Raft entry; {@code EncodedMessages}: the messages of a
 *     large command.
 * <li>{@code Result}, {@code ResultCodec}: what a command returns.
 * <li>{@code MessageBody}, {@code MessageCodec}: a message, with its {@code Scheduling} and, as a dead letter, its
 *     {@code Origin}.
 * <li>What is read from the state: {@code ReplicatedQueueStats}, with each {@code Setting}, the {@code QueueMetadata} and
 *     {@code RedriveProgress}; {@code StoredMessage}, found by {@code StoredState} or {@code Selection}.
 *     {@code QueueStatsCodec} encodes them for clients.
 * </ul>
 *
 * <p>{@code .github/CONTRIBUTING.md} explains how to add a command or a setting.
 *
 * <p>Invariant: a released encoding never changes. {@code GoldenCommandsTest} pins the bytes, and
 * {@code ReleasedLevelsTest} the commands and settings of each released level.
 */
@NullMarked
package io.raftqueue.internal.model.command;

import org.jspecify.annotations.NullMarked;
