/**
 * Raft around the protocols of jgroups-raft, with no threads, clock, I/O or randomness of its own, following Ongaro and
 * Ousterhout's paper and Ongaro's thesis.
 *
 * <p>Start with {@link io.raftqueue.internal.engine.consensus.Consensus}, the entry point, and
 * {@link io.raftqueue.internal.engine.consensus.RaftMessage}, the messages. Then read {@code Server} (the term, role and other
 * state of one server); {@code Inbox} (message validation and dispatch); {@code Election}; {@code Leadership}, which
 * advances the commit index, and {@code FollowerLog}, its counterpart on followers; {@code Replication} and
 * {@code FollowerProgress} (replication to one follower); {@code LeaderReads} and {@code Reads} (ReadIndex);
 * {@code ConfigurationChange}. They leave votes, appends and commits to a
 * {@link io.raftqueue.internal.engine.consensus.RaftEngine}, which runs the protocols of jgroups-raft.
 * The caller provides a {@link io.raftqueue.internal.engine.consensus.RaftStorage}, a
 * {@link io.raftqueue.internal.engine.consensus.RaftOutbox} and a {@link io.raftqueue.internal.engine.consensus.ConsensusListener}.
 *
 * <p>The tests cover each rule with a step-by-step scenario, and all rules together with millions of simulated
 * schedules. {@code MutantsTest} removes one rule at a time from the source, and checks that they detect it.
 */
@NullMarked
package io.raftqueue.internal.engine.consensus;

import org.jspecify.annotations.NullMarked;
