package io.raftqueue.jmx;

import io.raftqueue.Engine;
import io.raftqueue.Transport;
import java.util.List;
import java.util.Map;

/**
 * A node in JMX: {@code io.raftqueue:type=Node,node=<id>}. Reading an attribute is local and never blocks, with or
 * without a majority. Unknown values are -1 or NaN.
 */
@Description("A member of a RaftQueue cluster: its role, its view of the others, and operations on the membership")
public interface NodeMXBean {
    @Description("The name of this node")
    String getId();

    @Description("The short id of the cluster this node belongs to; empty before it belongs to one")
    String getClusterId();

    /**
     * Returns how this node reaches the other members.
     *
     * @since 0.5.0
     */
    @Description("How this node reaches the other members: direct or jgroups")
    default String getTransport() {
        return Transport.DIRECT.toString();
    }

    @Description(
            "The transport's former name: built-in means direct, and jgroups-raft means jgroups. Every node runs jgroups-raft")
    default String getEngine() {
        return Engine.BUILT_IN.toString();
    }

    @Description("The role of this node: Leader, Follower, Candidate, Learner or Shutdown")
    String getRole();

    @Description("The name of the leader; empty if none is known")
    String getLeader();

    @Description("The current Raft term; it grows with every election")
    long getTerm();

    @Description("The last log entry that this node knows to be committed")
    long getCommitIndex();

    @Description("The last log entry applied to this node's queues")
    long getAppliedIndex();

    @Description("The last entry of this node's log, committed or not")
    long getLastLogIndex();

    @Description("All members in one line; the leader is starred, and followers show their lag if it is known")
    String getSummary();

    @Description("All members as a table; only the leader knows the lag")
    List<MemberRow> getMembers();

    @Description("The response of GET /stats, with string values")
    Map<String, String> getStats();

    @Description("All metrics of this node, by their names in GET /metrics")
    Map<String, Double> getFigures();

    @Description("Whether this node can serve requests now")
    boolean isReady();

    @Description("Why this node is not ready; empty when it is")
    String getNotReadyReason();

    @Description("The last error; empty when there was none")
    String getLastError();

    @Description("Whether this node has failed permanently, after an I/O error or because of a corrupt log: restart it")
    boolean isFailed();

    /**
     * Returns a line for each problem, whose wording may change. Consoles sort by name, so they show it first.
     *
     * @since 0.8.0
     */
    @Description(
            "Every current problem of this node, its cluster and its queues, with its remedy, the worst first; else empty")
    default String getActiveProblems() {
        return "";
    }

    /**
     * Returns {@link #getActiveProblems} in short lines, because consoles cut a text at the width of its cell.
     *
     * @since 0.8.0
     */
    @Description("ActiveProblems in lines that fit the window: double-click the value")
    default List<String> getActiveProblemsWrapped() {
        return List.of();
    }

    /**
     * Returns the number of problems in {@link #getActiveProblems}. It includes warnings about what may be intended, such as a
     * paused queue.
     *
     * @since 0.9.0
     */
    @Description("The number of problems in ActiveProblems, including warnings such as a paused queue")
    default int getProblemCount() {
        return -1;
    }

    /**
     * Returns the number of critical problems in {@link #getActiveProblems}. An election or a restart raises it for a moment,
     * so alert only if it stays above 0.
     *
     * @since 0.9.0
     */
    @Description("The number of critical problems in ActiveProblems: alert if it stays above 0")
    default int getCriticalProblemCount() {
        return -1;
    }

    /**
     * Returns a text for people, whose wording may change.
     *
     * @since 0.6.0
     */
    @Description(
            "Who uses the most of the heap, the disk, the long polls or the queues, if one is nearly used up; else empty")
    default String getAlerts() {
        return "";
    }

    /**
     * See {@link io.raftqueue.NodeFigure#STATE_HEAP_BYTES}.
     *
     * @since 0.6.0
     */
    @Description("Heap bytes that the queues take, with an allowance for snapshots")
    default long getStateHeapBytes() {
        return -1;
    }

    /**
     * See {@link io.raftqueue.NodeFigure#STATE_HEAP_LIMIT_BYTES}.
     *
     * @since 0.6.0
     */
    @Description("Heap bytes from which the largest queues are refused")
    default long getStateHeapLimitBytes() {
        return -1;
    }

    /**
     * See {@link io.raftqueue.NodeFigure#HTTP_CONNECTIONS}.
     *
     * @since 0.6.0
     */
    @Description("Open HTTP connections of this node, including those of Java clients")
    default long getHttpConnections() {
        return -1;
    }

    /**
     * See {@link io.raftqueue.NodeFigure#HTTP_WAITS}.
     *
     * @since 0.6.0
     */
    @Description("Long polls that wait on this node")
    default long getHttpWaits() {
        return -1;
    }

    @Description("The number of queues")
    int getQueueCount();

    /**
     * Returns the counts of all queues.
     *
     * @return the lines of a table for people, the headings first; its layout may change
     * @since 0.5.0
     */
    @Description("All queues in one table: double-click the value. DEAD includes dead letters in a deadLetterQueue")
    default List<String> getQueues() {
        return List.of();
    }

    @Description("Median commit latency of this node's recent commands, in milliseconds")
    double getCommitP50Millis();

    @Description("99th percentile commit latency of this node's recent commands, in milliseconds")
    double getCommitP99Millis();

    @Description("Median latency of recent log fsyncs, in milliseconds")
    double getFsyncP50Millis();

    @Description("99th percentile latency of recent log fsyncs, in milliseconds")
    double getFsyncP99Millis();

    @Description("Milliseconds since the current fsync started; 0 if none is running")
    long getFsyncRunningMillis();

    @Description("Age of these attributes in milliseconds: it grows while the disk is stalled")
    long getStatusAgeMillis();

    @Description("The number of voters")
    long getVoters();

    @Description("The number of reachable voters, including this node")
    long getVotersReachable();

    /**
     * Returns the ids of the voters, separated by commas.
     *
     * @since 0.7.0
     */
    @Description("The members that vote, whether they are reachable or not")
    default String getVoterIds() {
        return "";
    }

    /**
     * Returns the ids of the standbys, separated by commas; see {@link io.raftqueue.RaftNodeBuilder#voters}.
     *
     * @since 0.7.0
     */
    @Description("The members that have caught up, but are not needed as voters")
    default String getStandbyIds() {
        return "";
    }

    /**
     * Returns how many of the reachable voters may fail; negative if they are no majority.
     *
     * @since 0.7.0
     */
    @Description("How many of the reachable voters may fail before the cluster stops; negative without a majority")
    default int getToleratedFailures() {
        return -1;
    }

    /**
     * Returns a line for each recent change, newest first. The wording may change.
     *
     * @since 0.7.0
     */
    @Description("When and why the leader recently promoted, demoted or removed members by itself, newest first")
    default List<String> getMembershipChanges() {
        return List.of();
    }

    @Description("Members to which this node is sending a snapshot, because they are behind the start of the log")
    long getTransfers();

    @Description("Snapshot bytes that these members have received so far")
    long getTransferBytes();

    @Description("Size of the log on disk, in bytes")
    long getLogBytes();

    @Description("Log entries since the last snapshot")
    long getLogEntries();

    @Description("The last entry that the newest snapshot covers; 0 without a snapshot")
    long getSnapshotIndex();

    @Description("Bytes free on the disk that holds the data directory")
    long getDiskFreeBytes();

    @Description("Minimum free bytes: with less on the leader or a voter that the majority needs, sends are rejected;"
            + " 0 disables the check")
    long getDiskWatermarkBytes();

    /**
     * Returns the number of this node's files that are damaged and not yet replaced, or -1 if it is not known.
     *
     * @since 0.7.0
     */
    @Description("Damaged files of this node, which it repairs from the other members")
    default long getDamagedFiles() {
        return -1;
    }

    /**
     * Returns the number of message bodies that this node has yet to repair, or -1 if it is not known.
     *
     * @since 0.7.0
     */
    @Description("Message bodies that this node has yet to repair; receives from their queues wait on this node")
    default long getMissingBodies() {
        return -1;
    }

    /**
     * Returns when this node last finished verifying its files, in ISO 8601; empty if it has not since it started.
     *
     * @since 0.7.0
     */
    @Description(
            "When this node last finished verifying the checksums of its files; empty if it has not since it started")
    default String getLastVerified() {
        return "";
    }

    @Description("Why sends are rejected while receives still work, such as nearly full disks; empty if sends are "
            + "accepted")
    String getSendsRefused();

    @Description("Requests in flight from this node's callers")
    long getPendingRequests();

    @Description("Whole days until this node's certificate expires, negative once it has expired; also -1 without "
            + "certificates")
    long getCertificateDaysLeft();

    @Description("Connections from other members without TLS; -1 if this node has no certificates")
    long getPlainConnections();

    @Description("Adds the node at a Raft address to the cluster; waits until it is a voter, at most 30 seconds")
    String join(
            @Description("The name of the node to add, such as node04") String id,
            @Description("The Raft address it listens on, such as localhost:3007") String address);

    @Description("Removes a member, which may be the leader; rejected if the majority would be lost")
    @Impact(Impact.Kind.DELETES)
    String remove(@Description("The name of the member to remove, such as node03") String id);

    @Description("Transfers leadership to a member; works only on the leader")
    String lead(@Description("The name of the next leader, such as node02") String id);

    /**
     * Like {@link QueueMXBean#send}, but also to a queue that has no MBean, because it does not exist yet.
     *
     * @since 0.5.0
     */
    @Description("Sends a message, and creates its queue if necessary")
    default String send(
            @Description("The name of the queue, such as orders") String queue,
            @Description("The body of the message: JSON, or any other text") String payload) {
        throw new UnsupportedOperationException("send");
    }

    @Description("Permanently deletes a queue with its messages, on all members")
    @Impact(Impact.Kind.DELETES)
    String deleteQueue(@Description("The name of the queue, such as orders") String name);

    @Description("Writes a snapshot now, and deletes the log segments that are no longer needed")
    String snapshot();
}
