package io.raftqueue.internal.client;

import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.ClientRequest.AwaitDemand;
import io.raftqueue.internal.model.protocol.ClientRequest.PollId;
import io.raftqueue.internal.model.protocol.ClientRequest.RevokePolls;
import io.raftqueue.internal.model.protocol.Demand;
import io.raftqueue.internal.model.protocol.DemandReport;
import io.raftqueue.internal.model.protocol.DemandReport.State;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which polls carry a client's demands to one address, without a clock, threads or I/O. Not thread-safe.
 *
 * <ul>
 *   <li>A demand is sent once, and stays in the table of whichever node receives it. So the work for a message does not
 *       depend on the number of queues, and no two nodes lease for one demand.
 *   <li>Several polls wait at once, so that a node still holds one while responses and their successors travel.
 *   <li>A load balancer may send each poll to another node. A withdrawal, and a poll for a table that has few left, are
 *       therefore repeated until they reach their node.
 *   <li>The polls are also the heartbeat, because no other request is sure to reach the node that has the demands. Each table
 *       holds one that returns within {@link #HEARTBEAT_MILLIS}, so a table that stays silent, or whose report is missing, is lost.
 *   <li>Every failure has the same remedy: this object {@linkplain #abandon is abandoned}, its unanswered polls are revoked
 *       through the log, and the callers state their demands again in a new one.
 * </ul>
 */
final class Demands {
    /** The duration of a poll that is no heartbeat. Shorter than the default timeouts of proxies. */
    static final long POLL_MILLIS = 8_000;

    /** The duration of a poll that shows whether its node is alive and still has the demands. */
    static final long HEARTBEAT_MILLIS = 1_500;

    /** The interval at which {@link #tick} must be called. */
    static final long TICK_MILLIS = 250;

    /** After this many consecutive reports of one table, all polls are taken to reach its node, and one heartbeat suffices. */
    private static final int SAME_TABLE_REPORTS = 16;

    /** The number of long polls that are kept in flight, if there are as many demands. */
    private static final int MIN_LONG_POLLS = 8;

    /** Up to this number, a poll that carries new demands stays at the node. A message then costs only one request. */
    private static final int MAX_LONG_POLLS = 12;

    /** The same if several nodes hold demands, because each needs its own spare polls. */
    private static final int MAX_SPREAD_LONG_POLLS = 20;

    /** Beyond the long polls, this many may carry changes and return at once. */
    private static final int MAX_SHORT_POLLS = 4;

    /** After this many attempts, a node counts as unreachable. */
    private static final int MAX_MISSES = 24;

    /** Later attempts are delayed, because a withdrawn demand may be in a request or response that is under way. */
    private static final int IMMEDIATE_MISSES = 12;

    private static final long MISS_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** A table with demands reports at least once for each heartbeat, unless a proxy has hidden a failure. */
    private static final long MAX_SILENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(HEARTBEAT_MILLIS + 1_750);

    /** The same while responses are being downloaded. */
    private static final long MAX_DOWNLOAD_NANOS = TimeUnit.SECONDS.toNanos(11);

    /** A node has long dropped a table that has been silent for this time. */
    private static final long FORGET_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** @param misses how many polls with the same purpose have not reached their node */
    record Poll(AwaitDemand request, int misses) {
        long delayNanos() {
            return misses < IMMEDIATE_MISSES ? 0 : MISS_DELAY_NANOS;
        }
    }

    /** What the reports of one node's table have said. They may arrive in any order. */
    private static final class Table {
        State state = State.EMPTY;
        long newest;

        /** All reports up to this one have arrived. */
        long complete;

        final Set<Long> afterGap = new HashSet<>();
        long progressAt;

        /** The number of polls for this table that are in flight. */
        int sought;

        /** The number of polls that it has used up, and that should be replaced there. */
        int owed;

        /** The number of polls for this table that have reached other nodes since its last report. */
        int misses;

        boolean needsPoll() {
            return owed > 0 || (state == State.UNATTENDED && sought == 0);
        }

        boolean owesReport() {
            return state != State.EMPTY || complete < newest;
        }

        void onReport(DemandReport report, long now) {
            if (!owesReport() || report.sequence() == complete + 1) {
                progressAt = now;
            }
            afterGap.add(report.sequence());
            while (afterGap.remove(complete + 1)) {
                complete++;
            }
            if (report.sequence() > newest) {
                newest = report.sequence();
                state = report.state();
            }
            misses = 0;
        }
    }

    private final LongSupplier randomIds;
    private final long client;
    private final Map<Long, Demand> unsent = new LinkedHashMap<>();
    private final Map<Long, Demand> sent = new LinkedHashMap<>();

    /** The sent demands that are no longer wanted, each with the number of its misses. */
    private final Map<Long, Integer> withdrawn = new LinkedHashMap<>();

    private final Map<Long, Table> tables = new LinkedHashMap<>();

    /** The numbers for further polls. Sessions are reused, because the cluster keeps a limited number. */
    private final ArrayDeque<PollId> unused = new ArrayDeque<>();

    /**
     * The numbers of polls that missed their table. They are used again unchanged: such a response comes at once, perhaps before
     * the lease of a copy that a proxy has sent to the right node is applied.
     */
    private final ArrayDeque<PollId> misdirected = new ArrayDeque<>();

    private final List<PollId> inDoubt = new ArrayList<>();

    /** Queues that the polls in doubt may have leased from. */
    private final Set<String> doubtfulQueues = new LinkedHashSet<>();

    /** The queues for which the polls in doubt have stated demands, which may have ended since. */
    private final Set<String> statedQueues = new LinkedHashSet<>();

    private int polls;
    private int longPolls;

    /** The long polls in flight that last {@link #HEARTBEAT_MILLIS}. */
    private int heartbeats;

    private long lastTable;
    private int reportsOfLastTable;
    private boolean frugal;
    private boolean withdrawing;
    private boolean leaving;
    private boolean abandoned;

    Demands(LongSupplier randomIds) {
        this.randomIds = randomIds;
        this.client = randomIds.getAsLong();
    }

    /** Sets whether to keep only one long poll, for a node that refuses more. */
    void setFrugal(boolean frugal) {
        this.frugal = frugal;
    }

    private int maxLongPolls() {
        if (frugal) {
            return 1;
        }
        return tables.size() > 1 ? MAX_SPREAD_LONG_POLLS : MAX_LONG_POLLS;
    }

    void add(Demand demand) {
        unsent.put(demand.id(), demand);
    }

    /** Returns true if the demand has ended, because it was never sent. Otherwise a response will end it. */
    boolean withdraw(long id) {
        if (sent.containsKey(id)) {
            withdrawn.putIfAbsent(id, 0);
        }
        return unsent.remove(id) != null;
    }

    /** Withdraws all demands and then abandons this object, which moves to another address without a write to the log. */
    void leave() {
        if (!leaving) {
            leaving = true;
            sent.keySet().forEach(id -> withdrawn.putIfAbsent(id, 0));
        }
        abandoned |= sent.isEmpty();
    }

    boolean hasNextPoll() {
        return !abandoned
                && polls < RevokePolls.MAX_POLLS
                && (tableThatNeedsPoll() != null || mayWithdraw() || mayAdd() || lacksLongPolls());
    }

    /** No poll is replaced while leaving, because each can bring more messages for as long as a withdrawal is under way. */
    private Map.@Nullable Entry<Long, Table> tableThatNeedsPoll() {
        for (Map.Entry<Long, Table> each : tables.entrySet()) {
            if (!leaving && each.getValue().needsPoll()) {
                return each;
            }
        }
        return null;
    }

    private boolean mayWithdraw() {
        return !withdrawing && !withdrawn.isEmpty();
    }

    private boolean mayAdd() {
        return !leaving && !unsent.isEmpty() && (longPolls < maxLongPolls() || polls - longPolls < MAX_SHORT_POLLS);
    }

    private boolean lacksLongPolls() {
        int wanted = Math.min(sent.size() - withdrawn.size(), Math.min(MIN_LONG_POLLS, maxLongPolls()));
        return longPolls < wanted || (wanted > 0 && heartbeats == 0);
    }

    /** Returns the poll to send now, or null. {@link #onResponse} or {@link #onFailure} must follow. */
    @Nullable
    Poll nextPoll() {
        if (!hasNextPoll()) {
            return null;
        }
        Map.Entry<Long, Table> needy = tableThatNeedsPoll();
        if (needy != null) {
            Table table = needy.getValue();
            table.sought++;
            table.owed = Math.max(0, table.owed - 1);
            return new Poll(start(needy.getKey(), List.of(), List.of(), true), table.misses);
        } else if (mayWithdraw()) {
            withdrawing = true;
            List<Long> ids =
                    withdrawn.keySet().stream().limit(ClientRequest.MAX_QUEUES).toList();
            return new Poll(start(0, List.of(), ids, false), withdrawn.getOrDefault(ids.get(0), 0));
        }
        List<Demand> added =
                unsent.values().stream().limit(ClientRequest.MAX_QUEUES).toList();
        for (Demand demand : added) {
            unsent.remove(demand.id());
            sent.put(demand.id(), demand);
        }
        return new Poll(start(0, added, List.of(), longPolls < maxLongPolls()), 0);
    }

    private AwaitDemand start(long table, List<Demand> added, List<Long> ids, boolean waits) {
        polls++;
        boolean spare = table == 0 && added.isEmpty() && heartbeats > 0 && reportsOfLastTable >= SAME_TABLE_REPORTS;
        long millis = spare ? POLL_MILLIS : HEARTBEAT_MILLIS;
        longPolls += waits ? 1 : 0;
        heartbeats += waits && !spare ? 1 : 0;
        ArrayDeque<PollId> numbers = misdirected.isEmpty() ? unused : misdirected;
        PollId poll = numbers.isEmpty() ? new PollId(randomIds.getAsLong(), 2) : numbers.pop();
        return new AwaitDemand(client, poll, table, added, ids, waits ? millis : 0);
    }

    private void onEnded(AwaitDemand request) {
        polls--;
        longPolls -= request.waitMillis() > 0 ? 1 : 0;
        heartbeats -= request.waitMillis() == HEARTBEAT_MILLIS ? 1 : 0;
        withdrawing &= request.withdrawn().isEmpty();
    }

    /** Returns whether the demands in the report have ended. If not, the response must be ignored, and its poll is revoked. */
    boolean onResponse(AwaitDemand request, ProtocolResponse response, long now) {
        DemandReport report = Objects.requireNonNull(response.demands());
        if (!sent.keySet().containsAll(report.leased())) { // a proxy has given a demand to two nodes
            doubtfulQueues.addAll(response.queues().keySet());
            onFailure(request, true);
            return false;
        }
        onEnded(request);
        if (request.table() != 0 && report.equals(DemandReport.MISDIRECTED)) {
            misdirected.push(request.poll());
        } else {
            unused.push(new PollId(request.poll().session(), request.poll().request() + 1));
        }
        report.leased().forEach(this::remove);
        report.ended().forEach(this::remove);
        report.refused().keySet().forEach(this::remove);
        int misses = 0;
        for (Long id : request.withdrawn()) {
            Integer own = withdrawn.computeIfPresent(id, (key, before) -> before + 1);
            misses = Math.max(misses, own == null ? 0 : own);
        }
        boolean unreachable = !updateTables(request, report, now);
        if (report.state() == State.CLOSED || misses >= MAX_MISSES || unreachable || (leaving && sent.isEmpty())) {
            abandon();
        }
        return true;
    }

    /** Returns false if a table that has no poll cannot be reached. */
    private boolean updateTables(AwaitDemand request, DemandReport report, long now) {
        boolean same = report.table() != 0 && report.table() == lastTable;
        reportsOfLastTable = same ? Math.min(SAME_TABLE_REPORTS, reportsOfLastTable + 1) : 0;
        lastTable = report.table();
        if (report.table() != 0) {
            Table table = tables.computeIfAbsent(report.table(), id -> new Table());
            table.onReport(report, now);
            boolean usedUp = request.waitMillis() > 0
                    && !(report.leased().isEmpty() && report.ended().isEmpty());
            if (usedUp && report.state() == State.SHORT_OF_POLLS && tables.size() > 1) {
                table.owed++;
            }
        }
        Table sought = tables.get(request.table());
        if (sought == null) {
            return true;
        }
        sought.sought--;
        if (report.table() != request.table()) {
            sought.misses++;
            sought.owed += sought.misses < IMMEDIATE_MISSES ? 1 : 0;
        }
        return sought.misses < MAX_MISSES;
    }

    private void remove(long id) {
        sent.remove(id);
        withdrawn.remove(id);
    }

    /** @param maybeApplied whether a node may have leased into the poll, or may still do so */
    void onFailure(AwaitDemand request, boolean maybeApplied) {
        onEnded(request);
        if (maybeApplied) {
            inDoubt.add(request.poll());
            statedQueues.addAll(leasedQueues(request.added()));
        }
        abandon();
    }

    /** Stops waiting for a withdrawal. What the demand has leased is then revoked. */
    void giveUp(long id) {
        abandon();
        remove(id);
    }

    /**
     * Returns true if it has found a table lost. The caller then fails over, because its idle connections may lead to that node.
     *
     * @param downloading whether a response is arriving. On a slow link, it may be the report that a table owes
     */
    boolean tick(long now, boolean downloading) {
        long patience = downloading ? MAX_DOWNLOAD_NANOS : MAX_SILENCE_NANOS;
        boolean lost = !abandoned
                && tables.values().stream().anyMatch(table -> table.owesReport() && now - table.progressAt > patience);
        if (lost) {
            abandon();
        }
        tables.values().removeIf(table -> now - table.progressAt > FORGET_NANOS);
        return lost;
    }

    /** Starts no more polls. The caller aborts those in flight, sends the {@link #revocation}, and ends all demands. */
    void abandon() {
        if (!abandoned) {
            abandoned = true;
            doubtfulQueues.addAll(leasedQueues(sent.values()));
        }
    }

    private static List<String> leasedQueues(Collection<Demand> demands) {
        return demands.stream()
                .filter(demand -> demand.lease() != null)
                .map(Demand::queue)
                .toList();
    }

    boolean isAbandoned() {
        return abandoned;
    }

    /**
     * Returns null if nothing can have been leased. Call it when no poll is in flight.
     *
     * @param proxied whether a proxy may have repeated a poll. A demand that has ended on one node may then have leased on another
     */
    @Nullable
    RevokePolls revocation(boolean proxied) {
        if (proxied) {
            doubtfulQueues.addAll(statedQueues);
        }
        List<PollId> revoked =
                Stream.concat(inDoubt.stream(), misdirected.stream()).toList();
        return revoked.isEmpty() || doubtfulQueues.isEmpty()
                ? null
                : new RevokePolls(
                        client,
                        revoked,
                        doubtfulQueues.stream().limit(ClientRequest.MAX_QUEUES).toList());
    }
}
