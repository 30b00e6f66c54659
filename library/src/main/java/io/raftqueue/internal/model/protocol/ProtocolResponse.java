package io.raftqueue.internal.model.protocol;

import io.raftqueue.internal.base.access.VisibleNames;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.QueueStatsCodec;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.ResultCodec;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredOutcome;
import io.raftqueue.internal.model.command.TopicRefusals;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A server's response to a client request.
 *
 * @param level see {@link QueueBackend#formatLevel}
 * @param secret see {@link QueueBackend#secret}
 * @param waitedMillis how long the server held the request before it submitted its commands; 0 in version 1
 * @param statusLine the server's one-line status; empty unless this responds to a stats request
 * @param queues the current stats of the queues in the request; null for a queue that does not exist
 * @param results one per command; null where the command failed
 * @param failures keyed by command position. Other requests use 0, and a request about several queues also uses the
 *     1-based position of a queue
 * @param bodies the bodies of the fetched or browsed messages
 * @param messages the browsed messages
 * @param demands present only in the response to a {@link ClientRequest.AwaitDemand}
 */
public record ProtocolResponse(
        int level,
        long secret,
        ServerInfo server,
        long waitedMillis,
        String statusLine,
        Map<String, @Nullable ReplicatedQueueStats> queues,
        List<@Nullable Result> results,
        Map<Integer, ClientFailure> failures,
        List<Body> bodies,
        QueueBackend.@Nullable Messages messages,
        @Nullable DemandReport demands) {

    /**
     * A message body, encoded by {@link io.raftqueue.internal.model.command.MessageCodec}.
     *
     * @param queue with {@code body}, its location in the log
     */
    public @SuppressWarnings("ArrayRecordComponent") // never compared
    record Body(long queue, long body, byte[] bytes) {}

    private static final int MAX_TEXT_LENGTH = 1 << 16;
    private static final Result NONE = new Result.Done();

    public ProtocolResponse(
            int level,
            long secret,
            ServerInfo server,
            long waitedMillis,
            String statusLine,
            Map<String, @Nullable ReplicatedQueueStats> queues,
            List<@Nullable Result> results,
            Map<Integer, ClientFailure> failures,
            List<Body> bodies,
            QueueBackend.@Nullable Messages messages) {
        this(level, secret, server, waitedMillis, statusLine, queues, results, failures, bodies, messages, null);
    }

    /** Returns a copy with this report and these stats. */
    public ProtocolResponse withDemands(DemandReport report, Map<String, @Nullable ReplicatedQueueStats> stats) {
        return new ProtocolResponse(
                level, secret, server, waitedMillis, statusLine, stats, results, failures, bodies, messages, report);
    }

    public byte[] encode(int version) {
        Protocol protocol = Protocol.of(version);
        return protocol.translate(this).write(protocol);
    }

    /** Returns this response without the queues and tenants that the client may not see in its refusals. */
    public ProtocolResponse visibleTo(VisibleNames names) {
        if (failures.isEmpty() && results.stream().noneMatch(Result.Refused.class::isInstance)) {
            return this;
        }
        List<@Nullable Result> visibleResults = new ArrayList<>(results);
        visibleResults.replaceAll(result -> result instanceof Result.Refused refused && refused.queue() != null
                ? new Result.Refused(refused.reason(), refused.at(), refused.tenant(), names.queue(refused.queue()))
                : result);
        Map<Integer, ClientFailure> visibleFailures = new HashMap<>(failures);
        visibleFailures.replaceAll((position, failure) -> failure.visibleTo(names));
        return new ProtocolResponse(
                level,
                secret,
                server,
                waitedMillis,
                statusLine,
                queues,
                visibleResults,
                visibleFailures,
                bodies,
                messages,
                demands);
    }

    /** Returns this response in terms that a client of this level knows: see {@link ClientRequest#LEVEL_HEADER}. */
    public ProtocolResponse forClient(int clientLevel) {
        if (demands != null) {
            return this; // its client knows level 10, even if a proxy has removed the header
        }
        return (Feature.LONG_JOBS.isIn(clientLevel) ? withCancellationsFor(clientLevel) : withoutLongJobs())
                .withRefusalsFor(clientLevel);
    }

    private ProtocolResponse withCancellationsFor(int clientLevel) {
        if (Feature.VISIBLE_CANCELLATIONS.isIn(clientLevel)
                || results.stream().noneMatch(Result.LookedUp.class::isInstance)) {
            return this;
        }
        List<@Nullable Result> known = new ArrayList<>(results);
        for (int i = 0; i < known.size(); i++) {
            if (known.get(i) instanceof Result.LookedUp found) {
                known.set(
                        i,
                        new Result.LookedUp(found.outcomes().stream()
                                .map(outcome -> outcome.withCancelledLease(false))
                                .toList()));
            }
        }
        return new ProtocolResponse(
                level, secret, server, waitedMillis, statusLine, queues, known, failures, bodies, messages);
    }

    /** Also drops the progress of leased messages from the bodies, because an older client would keep it forever. */
    private ProtocolResponse withoutLongJobs() {
        Set<Result.Checkpoint> dropped = new HashSet<>();
        List<@Nullable Result> known = new ArrayList<>(results.size());
        results.forEach(result -> known.add(result == null ? null : withoutLongJobs(result, dropped)));
        List<Body> kept = dropped.isEmpty()
                ? bodies
                : bodies.stream()
                        .filter(body -> !dropped.contains(new Result.Checkpoint(body.queue(), body.body())))
                        .toList();
        return new ProtocolResponse(
                level, secret, server, waitedMillis, statusLine, queues, known, failures, kept, messages);
    }

    private static Result withoutLongJobs(Result result, Set<Result.Checkpoint> dropped) {
        if (result instanceof Result.Runs runs) {
            return new Result.Runs(runs.parts().stream()
                    .map(part -> withoutLongJobs(part, dropped))
                    .toList());
        } else if (result instanceof Result.Leased leased && leased.progress() != null) {
            dropped.add(leased.progress());
            return leased.withProgress(null);
        } else if (result instanceof Result.LookedUp found) {
            return new Result.LookedUp(found.outcomes().stream()
                    .map(StoredOutcome::withoutAttempts)
                    .toList());
        }
        return result instanceof Result.Settled settled ? new Result.Settled(settled.stale()) : result;
    }

    private ProtocolResponse withRefusalsFor(int clientLevel) {
        if (Feature.ERROR_CAUSES.isIn(clientLevel)
                || (failures.isEmpty() && results.stream().noneMatch(Result.Refused.class::isInstance))) {
            return this;
        }
        List<@Nullable Result> known = new ArrayList<>(results);
        for (int i = 0; i < known.size(); i++) {
            if (known.get(i) instanceof Result.Refused refused
                    && refused.queue() == null
                    && refused.tenant() != null
                    && (refused.tenant().equals(Result.Refused.NO_TENANT) || !Feature.TENANTS.isIn(clientLevel))) {
                known.set(i, new Result.Refused(refused.reason(), refused.at() > 0 ? refused.at() : -1));
            }
        }
        Map<Integer, ClientFailure> plain = new HashMap<>(failures);
        plain.replaceAll((position, failure) -> failure.withoutCause());
        var older = new ProtocolResponse(
                level, secret, server, waitedMillis, statusLine, queues, known, plain, bodies, messages);
        return Feature.TOPICS.isIn(clientLevel) ? older : older.withoutTopicRefusals();
    }

    /**
     * Translates the refusals that name a queue for clients below level 9. A full subscriber stays a full queue, for which
     * their programs wait; the status line, which they quote in the exception, names it.
     */
    private ProtocolResponse withoutTopicRefusals() {
        if (results.stream().noneMatch(result -> result instanceof Result.Refused refused && refused.queue() != null)) {
            return this;
        }
        List<@Nullable Result> known = new ArrayList<>(results);
        Map<Integer, ClientFailure> all = new HashMap<>(failures);
        String status = statusLine;
        for (int i = 0; i < known.size(); i++) {
            if (!(known.get(i) instanceof Result.Refused refused) || refused.queue() == null) {
                continue;
            }
            String text = TopicRefusals.describe(null, refused);
            if (refused.reason() == Result.Refusal.QUEUE_FULL) {
                known.set(i, new Result.Refused(Result.Refusal.QUEUE_FULL, refused.at() > 0 ? refused.at() : -1));
                status = text;
            } else {
                boolean tooLarge = refused.reason() == Result.Refusal.TOO_LARGE
                        || refused.reason() == Result.Refusal.TOO_MANY_COPIES;
                known.set(i, null);
                all.put(
                        i,
                        new ClientFailure(
                                tooLarge ? ClientFailure.Kind.TOO_LARGE : ClientFailure.Kind.MALFORMED, text));
            }
        }
        return new ProtocolResponse(level, secret, server, waitedMillis, status, queues, known, all, bodies, messages);
    }

    ProtocolResponse withResults(List<@Nullable Result> known, Map<Integer, ClientFailure> all) {
        return new ProtocolResponse(
                level, secret, server, waitedMillis, statusLine, queues, known, all, bodies, messages);
    }

    private byte[] write(Protocol protocol) {
        // Large bodies are copied only once, into the result: the server reserves memory for no further copy.
        long size = 256 + 256L * queues.size() + 32L * results.size();
        for (Body body : bodies) {
            size += 24 + WireWriter.copiedSize(body.bytes());
        }
        WireWriter out = new WireWriter((int) Math.min(size, Integer.MAX_VALUE / 2));
        out.putByte(protocol.version()).putByte(level).putVarint(secret);
        protocol.writeServer(server, out);
        boolean extended = protocol.hasExtendedResponses();
        if (extended) {
            out.putVarint(waitedMillis);
        }
        out.putString(statusLine).putVarint(queues.size());
        queues.forEach((name, stats) -> {
            out.putFlag(stats != null);
            if (stats == null) {
                out.putString(name);
            } else {
                QueueStatsCodec.write(stats, extended, out);
            }
        });
        byte[] encoded = results.isEmpty()
                ? new byte[0]
                : ResultCodec.encode(results.stream()
                        .map(result -> result == null ? NONE : result)
                        .toList());
        out.putVarint(encoded.length).putBytes(encoded);
        out.putVarint(failures.size());
        failures.forEach((position, failure) -> failure.write(out.putVarint(position)));
        out.putVarint(bodies.size());
        for (Body body : bodies) {
            out.putVarint(body.queue()).putVarint(body.body()).putVarint(body.bytes().length);
            out.putShared(body.bytes());
        }
        out.putFlag(messages != null);
        if (messages != null) {
            write(messages, extended, out);
        }
        if (demands != null) {
            demands.write(out);
        }
        return out.toParts().join();
    }

    private static void write(QueueBackend.Messages messages, boolean extended, WireWriter out) {
        out.putVarint(messages.queueUid())
                .putVarint(messages.clusterTime())
                .putVarint(messages.members().size());
        messages.members().forEach((member, name) -> out.putUuid(member).putString(name));
        out.putVarint(messages.messages().size());
        messages.messages().forEach(message -> QueueStatsCodec.write(message, extended, out));
    }

    public static ProtocolResponse decode(byte[] bytes) {
        WireReader in = new WireReader("response to a client", bytes);
        int version = in.getByte();
        if (!Protocol.isSupported(version)) {
            throw in.malformed("version " + version + " is not supported by this release");
        }
        int level = in.getByte();
        long secret = in.getNumber("secret");
        Protocol protocol = Protocol.of(version);
        ServerInfo server = protocol.readServer(in);
        boolean extended = protocol.hasExtendedResponses();
        long waitedMillis = extended ? in.getNumber("time waited") : 0;
        String statusLine = in.getString(MAX_TEXT_LENGTH, "status");
        Map<String, @Nullable ReplicatedQueueStats> queues = new LinkedHashMap<>();
        for (int remaining = in.getCount(0, Integer.MAX_VALUE, 2, "number of queues"); remaining > 0; remaining--) {
            ReplicatedQueueStats stats = in.getFlag() ? QueueStatsCodec.read(in, extended) : null;
            queues.put(stats == null ? in.getString(Name.MAX_LENGTH, "queue name") : stats.name(), stats);
        }
        byte[] encoded = in.getBytes("results");
        List<@Nullable Result> results = encoded.length == 0 ? List.of() : new ArrayList<>(ResultCodec.decode(encoded));
        Map<Integer, ClientFailure> failures = new HashMap<>();
        for (int remaining = in.getCount(0, Integer.MAX_VALUE, 3, "number of failures"); remaining > 0; remaining--) {
            int position = in.getSmallNumber("position of a failure");
            failures.put(position, ClientFailure.read(in));
            if (position < results.size()) {
                results.set(position, null);
            }
        }
        int count = in.getCount(0, Integer.MAX_VALUE, 3, "number of bodies");
        List<Body> bodies = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            bodies.add(new Body(in.getNumber("body queue"), in.getNumber("id of a body"), in.getBytes("body")));
        }
        QueueBackend.Messages messages = in.getFlag() ? messages(in, extended) : null;
        DemandReport demands = extended && in.remaining() > 0 ? DemandReport.read(in, results.size()) : null;
        in.end();
        return new ProtocolResponse(
                level, secret, server, waitedMillis, statusLine, queues, results, failures, bodies, messages, demands);
    }

    private static QueueBackend.Messages messages(WireReader in, boolean extended) {
        long uid = in.getNumber("queue uid");
        long time = in.getNumber("cluster time");
        Map<UUID, String> members = new HashMap<>();
        for (int remaining = in.getCount(0, Integer.MAX_VALUE, 17, "number of members"); remaining > 0; remaining--) {
            members.put(in.getUuid(), in.getString(MAX_TEXT_LENGTH, "name of a member"));
        }
        int count = in.getCount(0, Integer.MAX_VALUE, 11, "number of messages");
        List<StoredMessage> messages = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            messages.add(QueueStatsCodec.readMessage(in, extended));
        }
        return new QueueBackend.Messages(uid, messages, time, members);
    }
}
