package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.ResultCodec;
import io.raftqueue.internal.model.command.ResultRuns;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Deduplicates client commands. A client numbers its requests and sends them one at a time, so a session caches only
 * the results of the latest request. A retried command receives its original result.
 *
 * <p>A session starts with its first request and never times out. The least recently used session is evicted when there
 * are too many.
 */
final class ClientSessions {
    static final int MAX_SESSIONS = 10_000;

    /**
     * The maximum total weight of the cached results, roughly the number of values they contain. A run weighs as much
     * as its first result.
     */
    static final int MAX_WEIGHT = 50_000;

    private static final int SESSION_BYTES = 150;
    private static final int BYTES_PER_WEIGHT = 64;

    /** The results of the commands at positions {@code from} to {@code from + length - 1}. */
    private record Run(int from, int length, Result first) {}

    private static final class Session {
        private long request;

        /** The highest position that has a result, or -1. */
        private int lastPosition = -1;

        private final List<Run> results = new ArrayList<>(1);

        /** Whether some results were evicted. */
        private boolean evicted;
    }

    /** Least recently used first. That order is replicated, so only {@link #use} may change it, and no read. */
    private final Map<Long, Session> sessions = new LinkedHashMap<>();

    /** The last of {@link #sessions}, or null if it is unknown. */
    private @Nullable Session mostRecent;

    private int weight;

    long heapBytes() {
        return (long) SESSION_BYTES * sessions.size() + (long) BYTES_PER_WEIGHT * weight;
    }

    /** Whether a command of this request, or of a later one, has been applied. */
    boolean hasApplied(long session, long request) {
        Session found = sessions.get(session);
        return found != null && found.request >= request;
    }

    /** Returns a session, and makes it the most recently used. */
    private @Nullable Session use(long number) {
        Session session = sessions.get(number);
        if (session != null && session != mostRecent) {
            sessions.remove(number);
            sessions.put(number, session);
            mostRecent = session;
        }
        return session;
    }

    /** Returns the command's original result or a rejection, or null if the command should be applied now. */
    @Nullable
    Result previousResult(ClientCommand command) {
        Session session = use(command.session());
        if (session == null) {
            return command.request() == 1 ? null : new Result.Refused(Result.Refusal.NO_SUCH_SESSION);
        } else if (command.request() < session.request) {
            return new Result.Refused(Result.Refusal.REQUEST_OVER);
        } else if (command.request() > session.request || command.position() > session.lastPosition) {
            return null;
        }
        for (Run run : session.results) {
            int offset = command.position() - run.from;
            if (offset >= 0 && offset < run.length) {
                return ResultRuns.following(run.first, offset);
            }
        }
        return new Result.Refused(session.evicted ? Result.Refusal.REQUEST_OVER : Result.Refusal.PASSED_OVER);
    }

    /** Caches the result of a command that was just applied. */
    void recordResult(ClientCommand command, Result result) {
        Session session = use(command.session());
        if (session == null) {
            evictOldestSessions();
            session = new Session();
            sessions.put(command.session(), session);
            mostRecent = session;
        }
        if (session.request != command.request()) {
            clearResults(session);
            session.request = command.request();
            session.lastPosition = -1;
            session.evicted = false;
        }
        int newest = session.results.size() - 1;
        Run run = newest < 0 ? null : session.results.get(newest);
        if (run != null
                && run.from + run.length == command.position()
                && result.equals(ResultRuns.following(run.first, run.length))) {
            session.results.set(newest, new Run(run.from, run.length + 1, run.first));
        } else {
            session.results.add(new Run(command.position(), 1, result));
            weight += weight(result);
        }
        session.lastPosition = Math.max(session.lastPosition, command.position());
        if (weight > MAX_WEIGHT) {
            evictOldResults();
        }
    }

    private static int weight(Result result) {
        if (result instanceof Result.SentEach sent) {
            return sent.ids().size();
        } else if (result instanceof Result.SentWithStatus sent) {
            return sent.outcomes().size();
        } else if (result instanceof Result.Runs runs) {
            return runs.parts().size();
        }
        return result instanceof Result.Settled settled ? 1 + settled.stale().size() : 1;
    }

    private void clearResults(Session session) {
        for (Run run : session.results) {
            weight -= weight(run.first);
        }
        session.results.clear();
    }

    private void evictOldestSessions() {
        while (sessions.size() >= MAX_SESSIONS) {
            Map.Entry<Long, Session> oldest = sessions.entrySet().iterator().next();
            clearResults(oldest.getValue());
            sessions.remove(oldest.getKey());
        }
    }

    /** Evicts down to half the maximum weight, so that eviction is rare. */
    private void evictOldResults() {
        for (Session session : sessions.values()) {
            if (weight <= MAX_WEIGHT / 2) {
                return;
            }
            session.evicted |= !session.results.isEmpty();
            clearResults(session);
        }
    }

    /**
     * Writes the sessions, least recently used first: varint count, then for each: varint session, request, last
     * position plus 1; a flag for evicted results; varint number of runs, each: varint position, length minus 1, the
     * first result.
     */
    void write(WireWriter out) {
        out.putVarint(sessions.size());
        sessions.forEach((number, session) -> {
            out.putVarint(number);
            out.putVarint(session.request);
            out.putVarint(session.lastPosition + 1L);
            out.putFlag(session.evicted);
            out.putVarint(session.results.size());
            for (Run run : session.results) {
                out.putVarint(run.from);
                out.putVarint(run.length - 1L);
                ResultCodec.write(run.first, out);
            }
        });
    }

    static ClientSessions read(WireReader in) {
        var restored = new ClientSessions();
        int count = in.getCount(0, MAX_SESSIONS, 5, "number of client sessions");
        for (int i = 0; i < count; i++) {
            long number = in.getVarint(1, Long.MAX_VALUE, "client session");
            var session = new Session();
            session.request = in.getVarint(1, Long.MAX_VALUE, "client request");
            session.lastPosition =
                    (int) in.getVarint(0, ClientCommand.MAX_COMMANDS_PER_REQUEST, "last position of a request") - 1;
            session.evicted = in.getFlag();
            int runs = in.getCount(0, ClientCommand.MAX_COMMANDS_PER_REQUEST, 3, "number of client results");
            for (int j = 0; j < runs; j++) {
                int from = (int) in.getVarint(0, session.lastPosition, "position of a result");
                int length = 1 + (int) in.getVarint(0, session.lastPosition - from, "length of a run of results");
                Result first = ResultCodec.read(in);
                if (ResultRuns.following(first, length - 1) == null) {
                    throw in.malformed("a run of results past the last id");
                }
                session.results.add(new Run(from, length, first));
                restored.weight += weight(first);
            }
            if (restored.sessions.put(number, session) != null) {
                throw in.malformed("duplicate client session " + number + " in the snapshot");
            }
        }
        return restored;
    }
}
