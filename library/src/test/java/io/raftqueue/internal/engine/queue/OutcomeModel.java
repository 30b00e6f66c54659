package io.raftqueue.internal.engine.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.queue.ReferenceModel.Message;
import io.raftqueue.internal.engine.queue.ReferenceModel.ModelQueue;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.OutcomeKind;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.OutcomeStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredOutcome;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * What became of each message of one queue of the {@link ReferenceModel}. It has no ranges, and does not predict which
 * outcome is forgotten: the state must report the truth, or {@code UNKNOWN} for a reason. Scripts cover the order of
 * forgetting and the time of expiry.
 */
final class OutcomeModel {
    /** How a message has left the queue. */
    private static final class Ending {
        OutcomeKind kind;
        long time;

        /** Whether the queue has had the setting ever since. */
        boolean promised;

        /** Whether the state has reported it as unknown, which is final. */
        boolean forgotten;

        MessageBody content;
        long body;
        ModelQueue target;
        long targetId;
    }

    private final ModelQueue queue;
    private final TreeMap<Long, Ending> endings = new TreeMap<>();

    /** The newest message of each key that the state has not given up. */
    final Map<String, Long> keys = new HashMap<>();

    /** The ids that the current ack has removed. */
    private final List<Long> acked = new ArrayList<>();

    /** What the state's count of forgotten outcomes was at the last check, plus the results that were dropped since. */
    private long explained;

    long time;

    OutcomeModel(ModelQueue queue) {
        this.queue = queue;
    }

    private long keepMillis() {
        return queue.setting(Setting.KEEP_OUTCOMES);
    }

    void onRemoved(long id, OutcomeKind kind) {
        var ending = new Ending();
        ending.kind = kind;
        ending.time = time;
        ending.promised = keepMillis() > 0;
        endings.put(id, ending);
        if (kind == OutcomeKind.DONE) {
            acked.add(id);
        }
    }

    void onReturned(long id) {
        endings.remove(id);
    }

    void onSent(MessageBody message, long id) {
        if (message.key() != null && keepMillis() > 0) {
            keys.put(message.key(), id);
        }
    }

    /** Call it before the message is added. Its key stays with another message that it finds here. */
    void onRedriven(Rewritten item, ModelQueue source, long deduplicatedId) {
        long found = keys.getOrDefault(item.content().key(), deduplicatedId);
        Ending ending = endings.get(found);
        boolean another = ending == null
                ? queue.messages.containsKey(found) && (source != queue || found != item.id())
                : !ending.forgotten && (ending.target != source || ending.targetId != item.id());
        if (!another) {
            onSent(item.content(), queue.nextId);
        }
    }

    void onConfigured() {
        if (keepMillis() == 0) {
            keys.clear();
        }
        endings.values().forEach(ending -> ending.promised &= keepMillis() > 0);
    }

    /**
     * Call it after the message was removed, and added to the target.
     *
     * @param owner the queue whose command or redrive moves it
     */
    void onMoved(Message message, ModelQueue target, ModelQueue owner) {
        Ending ending = endings.get(message.id);
        ending.forgotten = !ending.promised;
        ending.kind = message.state.isDead() ? OutcomeKind.of(message.state) : OutcomeKind.REDRIVEN;
        ending.content = message.state.isDead() ? message.error : null;
        ending.body = message.state.isDead() ? message.errorBody : 0;
        ending.target = target;
        ending.targetId = target.nextId - 1;
        for (ModelQueue origin : List.of(target, owner)) {
            for (Ending earlier : origin.outcomes.endings.values()) {
                boolean followed = origin != queue && earlier.kind != OutcomeKind.MOVED;
                if (followed && earlier.target == queue && earlier.targetId == message.id) {
                    earlier.target = target;
                    earlier.targetId = ending.targetId;
                }
            }
        }
    }

    /** A message gets the result of the first of its deliveries that the ack accepts. */
    Result ack(AckWithResults command, Supplier<Result> ack, Supplier<Long> nextBody, Map<String, ModelQueue> queues) {
        acked.clear();
        Result result = ack.get();
        List<Integer> stale = result instanceof Result.Settled settled ? settled.stale() : List.of();
        for (int i = 0; i < command.deliveries().size() && keepMillis() > 0; i++) {
            Long id = command.deliveries().get(i).id();
            if (stale.contains(i) || !acked.remove(id) || !command.positions().contains(i)) {
                continue;
            }
            Ending ending = endings.get(id);
            if (command.unprocessed()) {
                markUnprocessed(ending, command, result, queues);
            } else if (command.results().isEmpty()) {
                ending.forgotten = true;
                explained++;
            } else {
                ending.content = command.results().get(command.positions().indexOf(i));
                ending.body = nextBody.get();
            }
        }
        return result;
    }

    /** It is taken. It names its copy if the ack has sent exactly one, and not to a topic. */
    private static void markUnprocessed(
            Ending ending, AckWithResults command, Result result, Map<String, ModelQueue> queues) {
        ending.kind = OutcomeKind.TAKEN;
        if (command.ack() instanceof SendingCommand.AckAndSend move
                && move.sends().size() == 1) {
            ModelQueue target = queues.get(move.sends().get(0).queue());
            if (!target.topic.exists()) {
                ending.kind = OutcomeKind.MOVED;
                ending.target = target;
                ending.targetId = ((Result.SentEach) result).ids().get(0);
            }
        }
    }

    void rewrite(Rewritten item, Supplier<Long> nextBody) {
        if (bodies().contains(item)) {
            endings.get(item.id()).body = nextBody.get();
        }
    }

    /** Returns the results and error texts that the log must keep. */
    List<Rewritten> bodies() {
        return endings.entrySet().stream()
                .filter(each -> each.getValue().body > 0 && !each.getValue().forgotten)
                .map(each ->
                        new Rewritten(each.getKey(), queue.secondaryUid, each.getValue().body, each.getValue().content))
                .toList();
    }

    /**
     * Compares the outcomes of all queues, and learns which the state has given up.
     *
     * @param log the bodies by body queue and number
     */
    static void compare(ReferenceModel model, QueueState state, Map<List<Long>, MessageBody> log) {
        long mostRows = model.queues.values().stream()
                .flatMap(queue -> queue.outcomes.endings.values().stream())
                .filter(ending -> !ending.forgotten)
                .mapToLong(ending -> ending.target == null ? 1 : 2)
                .sum();
        mostRows += OutcomeKeys.ROWS_PER_KEY
                * model.queues.values().stream()
                        .mapToLong(queue -> queue.outcomes.keys.size())
                        .sum();
        long limit = model.outcomeLimits.isEmpty() ? Long.MAX_VALUE : Collections.min(model.outcomeLimits.values());
        boolean mayForget = mostRows * OutcomeBudget.ROW_BYTES > limit;
        model.queues.forEach((name, queue) -> queue.outcomes.compare(name, model, state, log, mayForget));
    }

    private void compare(
            String name, ReferenceModel model, QueueState state, Map<List<Long>, MessageBody> log, boolean mayForget) {
        for (Message message : queue.messages.values()) {
            LongJobModel.compare(queue, message, state.outcome(new OutcomeLookup(name, message.id)), log);
        }
        QueueData data = state.queues().find(name);
        if (data.outcomes == null) {
            assertThat(keepMillis()).isZero();
            return;
        }

        long known = 0;
        long early = 0;
        for (var each : endings.entrySet()) {
            Ending ending = each.getValue();
            StoredOutcome actual = state.outcome(new OutcomeLookup(name, each.getKey()));
            // Without the setting no lookup shows the rows, which are there until they expire.
            boolean unknown = keepMillis() == 0 ? !holds(data, each.getKey()) : actual.kind() == OutcomeKind.UNKNOWN;
            if (unknown) {
                early += ending.promised && !ending.forgotten && time < ending.time + keepMillis() ? 1 : 0;
                ending.forgotten = true;
                continue;
            }
            known++;
            assertThat(ending.forgotten).as("%s was forgotten", actual).isFalse();
            assertThat(actual).isEqualTo(expected(each.getKey(), ending, model));
            assertThat(log.get(List.of(queue.secondaryUid, ending.body))).isEqualTo(ending.content);
        }
        OutcomeStats stats = state.stats(name).outcomes();
        assertThat(stats.kept()).as("kept").isBetween(data.isReleasingPurged() ? 0 : known, known);
        assertThat(stats.bytes())
                .as("bytes")
                .isEqualTo(bodies().stream()
                        .mapToLong(body -> 64L + body.content().size())
                        .sum());
        assertThat(stats.forgotten())
                .as("forgotten")
                .isBetween(explained + early, mayForget ? Long.MAX_VALUE : explained + early);
        assertThat(early == 0 || mayForget).as("only a full budget forgets").isTrue();
        explained = stats.forgotten();
        compareKeys(data, state, mayForget);
    }

    /** A key finds its newest message, unless the budget is full or the outcome is due to go. */
    private void compareKeys(QueueData data, QueueState state, boolean mayForget) {
        new HashMap<>(keys).forEach((key, id) -> {
            Ending ending = endings.get(id);
            boolean mayBeGone =
                    mayForget || (ending != null && (ending.forgotten || time >= ending.time + keepMillis()));
            if (mayBeGone && data.outcomes.keys().find(key) == 0) {
                keys.remove(key);
            } else {
                assertThat(state.outcome(OutcomeLookup.byKey(data.name(), key)))
                        .as("key %s", key)
                        .isEqualTo(state.outcome(new OutcomeLookup(data.name(), id)));
            }
        });
        assertThat(data.outcomes.keys().size()).as("keys").isEqualTo(keys.size());
    }

    private static boolean holds(QueueData data, long id) {
        return data.outcomes.find(id) != null || data.purges.stream().anyMatch(purge -> purge.holds(id));
    }

    private StoredOutcome expected(long id, Ending ending, ReferenceModel model) {
        String target = model.queues.keySet().stream()
                .filter(name -> Objects.equals(model.queues.get(name), ending.target))
                .findAny()
                .orElse(null);
        return keepMillis() == 0
                ? new StoredOutcome(id, OutcomeKind.NOT_KEPT)
                : describe(id, ending.kind, ending.body, target, target == null ? 0 : ending.targetId);
    }

    private StoredOutcome describe(long id, OutcomeKind kind, long body, String target, long targetId) {
        return new StoredOutcome(id, kind, body == 0 ? 0 : queue.secondaryUid, body, target, targetId);
    }
}
