/**
 * The public API over a replica. Users hold a {@link io.raftqueue.internal.node.ReplicatedNode} and its
 * {@code ReplicatedQueue}s. Below them is one {@link io.raftqueue.internal.replica.QueueBackend}, which applies commands and
 * answers.
 *
 * <p>A send, an ack or a change of settings is one command: {@code ReplicatedQueue} or {@code Leases} submits it, and
 * {@code Calls} gives the answer to the thread that waits, or to a future. A call that asks for messages is a
 * {@code Caller} and waits in line. Read in this order:
 *
 * <ul>
 *   <li>{@code WaitingCallers}: one line of callers, event by event. Its parts are {@code CallerLine} (who is next),
 *       {@code Fetches} (which commands are in flight for them), {@code CallerFailures} (why they got nothing), {@code Deadlines}, and {@code Handovers} (messages that
 *       left the queue and have not reached a caller yet).
 *   <li>{@code Asking} and {@code FetchCommands}: which command fetches messages, how many fit into memory
 *       ({@code FetchedBytes}), and how a result becomes {@code FetchedMessage}s. A queue has one line for takes, and one
 *       for each length of lease that callers ask for; {@code LocalConsumers} keeps them.
 *   <li>{@code Returns}: puts messages that reached no caller back to their old places. {@code TakenBatch}: does so for
 *       a caller who cannot use them.
 *   <li>{@code Leases} and {@code LeasedMessage}: the messages that this node leased. {@code Receipts} identifies them
 *       for other processes.
 *   <li>{@code HandlingWorker}: runs a handler for each message, or for a batch of them: its {@code HandlerRun}. Its parts
 *       ask for messages ({@code Intake}) and make batches of them ({@code UnbegunMessages}), extend the leases meanwhile
 *       ({@code HandlerLeases}), report what a handler throws ({@code HandlerFailures}), settle the messages
 *       ({@code Settling}), and wait for handlers at the end ({@code Draining}). {@code Traces} runs a handler in the trace
 *       of its message.
 *   <li>{@code Browse} and {@code Inspection}: messages that stay in the queue, alone or with their deliveries. The log may
 *       have moved a body since ({@code StoredBody}), and a codec may not read it ({@code Decoded}).
 *   <li>{@code SettingsChange}: changes the settings that the whole cluster has, as far as all members can read them.
 * </ul>
 *
 * <p>Threads: users' threads may call everything. The raft thread, and the replica's thread for answers, run
 * {@code WaitingCallers} and never users' code: callbacks on users' futures run on {@code NodeThreads}. Each line of
 * callers has one lock; under it, no future is completed and nothing blocks. A worker has a lock of its own.
 *
 * <p>Invariants, and the tests that check them:
 *
 * <ul>
 *   <li>A message that was taken reaches one caller, or is back in its old place: {@code PutBackTest},
 *       {@code WaitingCallersStressTest}, {@code CallersOfAClusterTest}.
 *   <li>Callers of one line are served in the order in which they came, and each of them gets an answer:
 *       {@code WaitingCallersTest}, {@code CrowdStressTest}, {@code CallersAtClosingTest}.
 *   <li>Both hold in any order of events: {@code CallersModelTest}.
 *   <li>No message overtakes one that is being put back, and none comes back after a purge: {@code GivingUpStressTest}.
 *   <li>Waiting on an empty queue writes no log entry, however many callers wait: {@code WaitingCallersTest},
 *       {@code LeasesOfAClusterTest}.
 *   <li>Users' code may call the queue and wait: {@code ReplicatedQueueTest}. A handler may close its worker, its queue
 *       or its node: {@code WorkerTest}.
 *   <li>Whatever fails around a handler, its message is settled as it said, and its place becomes free:
 *       {@code WorkerInTroubleTest}. The same holds for each message of a batch: {@code WorkerBatchesTest}.
 * </ul>
 */
@NullMarked
package io.raftqueue.internal.node;

import org.jspecify.annotations.NullMarked;
