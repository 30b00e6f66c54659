package io.raftqueue.jmx;

import java.util.List;
import java.util.Map;

/**
 * A queue in JMX: {@code io.raftqueue:type=Queue,node=<id>,name=<queue>}. The attributes are this node's local stats,
 * which may lag slightly behind the leader's. Reading them never blocks.
 */
@Description("A replicated queue, as this member sees it")
public interface QueueMXBean {
    @Description("The name of the queue, the same on every member")
    String getName();

    /**
     * Returns a line for each problem, whose wording may change.
     *
     * @since 0.8.0
     */
    @Description("Why the messages of this queue do not move, with the remedy; else empty")
    default String getActiveProblems() {
        return "";
    }

    @Description("Messages available to the next take or lease")
    long getReady();

    @Description("Waiting messages: the same as Ready")
    long getDepth();

    @Description("Messages currently leased to workers")
    long getLeased();

    @Description("Messages waiting for a delay to expire: they were sent with a delay, or await a retry")
    long getDelayed();

    @Description("Ready messages that are blocked by another message of their group")
    long getBlocked();

    @Description("Dead letters: browseDead shows the reasons, and requeue makes them ready again")
    long getDead();

    /**
     * Returns the number of this queue's dead letters in its dead-letter queue. A move counts at once. Other changes, such
     * as a removal or an import, count once the node has read that queue again, in the background.
     *
     * @since 0.4.0
     */
    @Description(
            "Dead letters that wait in the deadLetterQueue: browseDeadMoved shows the reasons, and redrive returns them")
    default long getDeadMoved() {
        return 0;
    }

    /**
     * Returns the sum of {@link #getDead} and {@link #getDeadMoved}.
     *
     * @since 0.5.0
     */
    @Description("All dead letters, in this queue and in its deadLetterQueue: errors counts them by cause")
    default long getDeadTotal() {
        return getDead() + getDeadMoved();
    }

    @Description("Messages dead-lettered since the queue was created")
    long getDeadLettered();

    @Description("Redeliveries since the queue was created")
    long getRedelivered();

    /**
     * Returns the number of failed deliveries.
     *
     * @since 0.3.0
     */
    @Description("Deliveries that were nacked or rejected, or whose lease expired")
    default long getFailed() {
        return 0;
    }

    /**
     * Returns whether this node refuses new leases because the queue has used up its share of the heap.
     *
     * @since 0.3.0
     */
    @Description("Whether this node refuses new leases because the queue has used up its share of the heap")
    default boolean isLeasesRefused() {
        return false;
    }

    @Description("Messages dropped because their TTL expired, since the queue was created")
    long getExpired();

    @Description("Messages that workers acknowledged since the queue was created")
    long getAcknowledged();

    @Description("Payload bytes of all messages except dead letters")
    long getBytes();

    @Description("Messages that this node has removed and not yet passed to a caller")
    long getInFlight();

    @Description("Milliseconds since the first ready message was sent, by wall clock; 0 if none is ready")
    long getOldestAgeMillis();

    @Description("Messages accepted since the queue was created")
    long getSent();

    @Description("Messages removed by poll and take since the queue was created")
    long getTaken();

    @Description("Messages removed by purges since the queue was created")
    long getPurged();

    @Description("Messages rejected because the queue or their tenant was full, since it was created")
    long getRefused();

    /**
     * Returns -1 if the value is unknown.
     *
     * @since 0.6.0
     */
    @Description("Heap bytes of the queue's tracked messages, keys and outcomes, with an allowance for snapshots")
    default long getHeapBytes() {
        return -1;
    }

    /**
     * Returns -1 if the value is unknown.
     *
     * @since 0.6.0
     */
    @Description("Approximate disk bytes of the queue's messages, dead letters, errors and results")
    default long getDiskBytes() {
        return -1;
    }

    /**
     * Returns -1 if the value is unknown.
     *
     * @since 0.6.0
     */
    @Description("Consumers that wait on this node for a message of the queue")
    default long getWaitingConsumers() {
        return -1;
    }

    /**
     * Returns 0 without the setting {@code keepOutcomes}.
     *
     * @since 0.5.0
     */
    @Description("Finished messages whose outcomes the queue remembers now")
    default long getOutcomesKept() {
        return 0;
    }

    /**
     * Does not count outcomes that have expired.
     *
     * @since 0.5.0
     */
    @Description("Outcomes that were forgotten early for lack of heap or disk space, since the queue was created")
    default long getOutcomesForgotten() {
        return 0;
    }

    @Description("Messages accepted per second, over about the last ten seconds")
    double getSentPerSecond();

    @Description("Messages removed by poll and take per second, over about the last ten seconds; excludes workers")
    double getTakenPerSecond();

    @Description("Messages that workers acknowledged per second, over about the last ten seconds")
    double getAcknowledgedPerSecond();

    @Description("Sends are rejected once the queue holds this many messages; 0 means no limit")
    long getMaxMessages();

    @Description("Sends are rejected once the queue holds this many payload bytes; 0 means no limit")
    long getMaxBytes();

    /**
     * Returns the setting {@code maxMessageBytes}.
     *
     * @since 0.4.0
     */
    @Description("Larger messages are rejected; 0 means that only the limit of the node applies")
    default long getMaxMessageBytes() {
        return 0;
    }

    /**
     * Returns the setting {@code maxLeased}.
     *
     * @since 0.4.0
     */
    @Description("At most this many messages are leased at a time; 0 means no limit")
    default long getMaxLeased() {
        return 0;
    }

    /**
     * Returns the setting {@code rateLimit} in deliveries per second.
     *
     * @since 0.4.0
     */
    @Description("Deliveries per second that the rateLimit allows; 0 means no limit")
    default double getRateLimitPerSecond() {
        return 0;
    }

    @Description("Whether the queue is paused: nothing can be received or leased, but sends still work")
    boolean isPaused();

    @Description(
            "The settings of the queue, by the names that changeSetting accepts; optional ones only if they are set")
    Map<String, String> getSettings();

    @Description("Lists messages from the head of the queue, with their states; removes nothing")
    @Impact(Impact.Kind.READS)
    List<MessageRow> browse(@Description("The maximum number of messages to list, up to 1000; 0 lists 100") int n);

    @Description("Lists the dead letters, with the errors of their workers; removes nothing")
    @Impact(Impact.Kind.READS)
    List<MessageRow> browseDead(@Description("The maximum number of messages to list, up to 1000; 0 lists 100") int n);

    /**
     * Lists dead letters like {@link io.raftqueue.DeadLetters#browseMoved}.
     *
     * @since 0.4.0
     */
    @Description("Lists the dead letters that wait in the deadLetterQueue, with their ids there; removes nothing")
    @Impact(Impact.Kind.READS)
    default List<MessageRow> browseDeadMoved(
            @Description("The maximum number of messages to list, up to 1000; 0 lists 100") int n) {
        throw new UnsupportedOperationException("browseDeadMoved");
    }

    /**
     * Counts the dead letters by error, also those in the dead-letter queue. It reads them all.
     *
     * @return the lines of a table for people, the headings first; its layout may change
     * @since 0.5.0
     */
    @Description("Counts the dead letters by error, also those in the deadLetterQueue; removes nothing")
    @Impact(Impact.Kind.READS)
    default List<String> errors() {
        throw new UnsupportedOperationException("errors");
    }

    /**
     * Lists the dead letters with one of the {@link #errors}, those in the dead-letter queue first.
     *
     * @since 0.5.0
     */
    @Description("Lists the dead letters with one error, also those in the deadLetterQueue; removes nothing")
    @Impact(Impact.Kind.READS)
    default List<MessageRow> browseByError(
            @Description("The id of the error, as the first column of errors shows it") String error,
            @Description("The maximum number of messages to list, up to 1000; 0 lists 100") int n) {
        throw new UnsupportedOperationException("browseByError");
    }

    /**
     * Sends a text, as JSON if it is valid JSON and as plain text otherwise. Refuses the text {@code String}, which consoles
     * fill in. A retry sends it again.
     *
     * @since 0.5.0
     */
    @Description("Sends a message to this queue")
    default String send(@Description("The body of the message: JSON, or any other text") String payload) {
        throw new UnsupportedOperationException("send");
    }

    @Description("Makes a dead letter ready again, at its original position")
    String requeue(@Description("The id of the message, as browseDead shows it") long id);

    @Description("Makes all dead letters in this queue ready again, and returns how many there were; see also redrive")
    int requeueAll();

    /**
     * Starts a {@linkplain io.raftqueue.DeadLetters#redrive redrive} of all dead letters, and returns its status.
     *
     * @since 0.4.0
     */
    @Description("Starts to return all dead letters to this queue, also those in the deadLetterQueue")
    default String redrive(@Description("The maximum number of messages per second, or 0 for no limit") int rate) {
        throw new UnsupportedOperationException("redrive");
    }

    /**
     * Starts a redrive of the dead letters with one of the {@link #errors}, and returns its status.
     *
     * @since 0.5.0
     */
    @Description("Starts to return the dead letters with one error to this queue, also those in the deadLetterQueue")
    default String redriveByError(
            @Description("The id of the error, as the first column of errors shows it") String error,
            @Description("The maximum number of messages per second, or 0 for no limit") int rate) {
        throw new UnsupportedOperationException("redriveByError");
    }

    /**
     * Lists the running redrives and the last 10 that have ended, the newest first.
     *
     * @since 0.4.0
     */
    @Description("Lists the running and recent redrives with their progress, one line each")
    @Impact(Impact.Kind.READS)
    default List<String> redrives() {
        throw new UnsupportedOperationException("redrives");
    }

    /**
     * Cancels a redrive, unless it has ended, and returns its final status.
     *
     * @since 0.4.0
     */
    @Description("Cancels a redrive; the remaining messages stay dead letters")
    default String cancelRedrive(@Description("The id of the redrive, as redrives shows it") long id) {
        throw new UnsupportedOperationException("cancelRedrive");
    }

    /**
     * Ends the delay or lease of a message.
     *
     * @since 0.3.0
     */
    @Description("Makes a delayed or leased message ready now; a worker that holds it can no longer acknowledge it")
    default String release(@Description("The id of the message, as browse shows it") long id) {
        throw new UnsupportedOperationException("release");
    }

    /**
     * Lists the consumers that hold leases.
     *
     * @since 0.3.0
     */
    @Description("Lists the consumers that hold leases, one line each")
    @Impact(Impact.Kind.READS)
    default List<String> consumers() {
        throw new UnsupportedOperationException("consumers");
    }

    /**
     * Lists the {@linkplain io.raftqueue.RaftQueue#tenants tenants} with the most messages.
     *
     * @return the lines of a table for people, the headings first; its layout may change
     * @since 0.5.0
     */
    @Description("Lists the tenants with the most messages, and the limits that they have reached")
    @Impact(Impact.Kind.READS)
    default List<String> tenants(@Description("The maximum number of tenants to list, up to 1000; 0 lists 100") int n) {
        throw new UnsupportedOperationException("tenants");
    }

    /**
     * Purges one tenant like {@link io.raftqueue.RaftQueue#purgeTenant}. Refuses the name {@code String}, which consoles fill
     * in.
     *
     * @since 0.5.0
     */
    @Description(
            "Permanently deletes ALL ready and delayed messages of one tenant, without asking, and returns their number")
    @Impact(Impact.Kind.DELETES)
    default long purgeTenant(@Description("The name of the tenant, as tenants shows it") String tenant) {
        throw new UnsupportedOperationException("purgeTenant");
    }

    /**
     * Lists the {@linkplain io.raftqueue.RaftQueue#subscriptions subscriptions} of this topic.
     *
     * @return the lines of a table for people, the headings first; its layout may change
     * @since 0.5.0
     */
    @Description("Lists the subscribers of this topic, their backlogs, and which of them blocks or drops")
    @Impact(Impact.Kind.READS)
    default List<String> subscriptions() {
        throw new UnsupportedOperationException("subscriptions");
    }

    /**
     * Adds or replaces a subscription like {@link io.raftqueue.RaftQueue#addSubscription}. The filter {@code String} and the
     * flag {@code true}, which consoles fill in, give the defaults.
     *
     * @since 0.5.0
     */
    @Description("Makes this queue a topic that forwards its sends to another queue, or changes that subscription")
    default String subscribe(
            @Description("The name of the subscriber's queue, such as billing") String queue,
            @Description("Conditions such as type=paid,refunded; region=eu-*; !test. String or * matches all")
                    String filter,
            @Description("Whether a full subscriber refuses sends; with false it misses them") boolean blockWhenFull) {
        throw new UnsupportedOperationException("subscribe");
    }

    /**
     * Adds subscriptions without filters like {@link io.raftqueue.RaftQueue#convertToTopic}.
     *
     * @since 0.5.0
     */
    @Description("Makes this queue a topic although it is in use: its consumers then get only what it still holds")
    default String convertToTopic(@Description("The names of the subscribers, such as billing,emails") String queues) {
        throw new UnsupportedOperationException("convertToTopic");
    }

    /**
     * Removes a subscription like {@link io.raftqueue.RaftQueue#removeSubscription}, and refuses an unknown one.
     *
     * @since 0.5.0
     */
    @Description("Stops forwarding to a subscriber, which keeps its messages")
    default String unsubscribe(@Description("The name of the subscriber, as subscriptions shows it") String queue) {
        throw new UnsupportedOperationException("unsubscribe");
    }

    /**
     * Describes the {@linkplain io.raftqueue.RaftQueue#outcome outcome} of a message.
     *
     * @return text for people, with the first 1,000 characters of the result; its layout may change
     * @since 0.5.0
     */
    @Description(
            "Shows what has become of a message, with its progress, result or error. Only progress works without keepOutcomes")
    @Impact(Impact.Kind.READS)
    default String outcome(@Description("The id that the send of the message returned") long id) {
        throw new UnsupportedOperationException("outcome");
    }

    /**
     * Like {@link #outcome}, by idempotency key.
     *
     * @since 0.5.0
     */
    @Description("Shows what has become of the message that was sent with an idempotency key")
    @Impact(Impact.Kind.READS)
    default String outcomeByKey(@Description("The idempotency key of the send") String key) {
        throw new UnsupportedOperationException("outcomeByKey");
    }

    @Description("Permanently deletes one message, unless it is leased")
    @Impact(Impact.Kind.DELETES)
    String delete(@Description("The id of the message, as browse shows it") long id);

    @Description(
            "Permanently deletes ALL ready and delayed messages at once, without asking, and returns their number; on a topic, not those of its subscribers")
    @Impact(Impact.Kind.DELETES)
    long purge();

    @Description(
            "Permanently deletes ALL dead letters in this queue at once, without asking, and returns their number; on a topic, not those of its subscribers")
    @Impact(Impact.Kind.DELETES)
    long purgeDead();

    @Description("Changes one setting of this queue on all members")
    String changeSetting(
            @Description("The name of the setting, as Settings shows it") String name,
            @Description(
                            "The new value: a whole number, a duration such as 30s, true or false, a rate such as 10/s, or a queue name")
                    String value);

    /**
     * Restores the default of a setting.
     *
     * @since 0.3.0
     */
    @Description("Restores the default of one setting on all members; this unsets rateLimit or deadLetterQueue")
    default String resetSetting(@Description("The name of the setting, as Settings shows it") String name) {
        throw new UnsupportedOperationException("resetSetting");
    }

    /**
     * Raises the setting {@code timeToLive}, also for the stored messages, like {@link io.raftqueue.RaftQueue#extendTimeToLive}.
     *
     * @since 0.4.0
     */
    @Description("Raises timeToLive on all members, also for the stored messages that have none of their own")
    default String extendTimeToLive(@Description("A duration such as 14d, or 0 for no limit") String timeToLive) {
        throw new UnsupportedOperationException("extendTimeToLive");
    }

    /**
     * Finds a message by its name.
     *
     * @since 0.3.0
     */
    @Description("Shows the message with a name; removes nothing")
    @Impact(Impact.Kind.READS)
    default MessageRow find(@Description("The name with which the message was sent") String name) {
        throw new UnsupportedOperationException("find");
    }

    /**
     * Cancels a message by its name.
     *
     * @since 0.3.0
     */
    @Description("Permanently deletes the ready or delayed message with a name")
    @Impact(Impact.Kind.DELETES)
    default String cancel(@Description("The name with which the message was sent") String name) {
        throw new UnsupportedOperationException("cancel");
    }

    /**
     * {@linkplain io.raftqueue.RaftQueue#cancel(long) Cancels} a message by its id.
     *
     * @return text for people
     * @since 0.6.0
     */
    @Description("Permanently deletes a message, even one that is being processed: its handler is told to stop")
    @Impact(Impact.Kind.DELETES)
    default String cancelById(@Description("The id of the message, as browse shows it") long id) {
        throw new UnsupportedOperationException("cancelById");
    }
}
