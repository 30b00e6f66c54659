/**
 * Raft without threads, clock, I/O and randomness of its own, as in Ongaro and Ousterhout's paper and Ongaro's thesis.
 *
 * <p>Begin with {@link io.raftqueue.internal.consensus.Consensus}, the entry point, and
 * {@link io.raftqueue.internal.consensus.RaftMessage}, the messages. Then read {@code Server} (the state of one server,
 * with its terms and roles); {@code Inbox} (which messages count); {@code Election}; {@code Leadership}, which decides
 * what is committed, and {@code FollowerLog}, the other side; {@code Replication} and {@code FollowerProgress} (how
 * entries get to one follower); {@code LeaderReads} and {@code Reads}; {@code ConfigurationChange}. The caller provides
 * a {@link io.raftqueue.internal.consensus.RaftStorage}, an {@link io.raftqueue.internal.consensus.RaftOutbox} and a
 * {@link io.raftqueue.internal.consensus.ConsensusListener}.
 *
 * <p>Its tests play each rule as a story, step by step, and all rules together in millions of simulated schedules. With
 * {@code RaftRules} the tests switch off one rule, and check that the simulation notices.
 */
@NullMarked
package io.raftqueue.internal.consensus;

import org.jspecify.annotations.NullMarked;
