package io.raftqueue.internal.engine.queue;

import static io.raftqueue.internal.model.command.Subscriptions.subscribe;
import static io.raftqueue.internal.model.command.Subscriptions.subscriber;

import io.raftqueue.fuzz.FuzzTarget;
import io.raftqueue.internal.base.wire.MalformedBytesException;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.GoldenBytes;
import io.raftqueue.internal.model.command.LimitOutcomes;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Redrive;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.Setting;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** The fuzz target for state snapshots. */
public final class StateFuzzTargets {
    private StateFuzzTargets() {}

    public static Map<String, Supplier<FuzzTarget>> all() {
        return Map.of("state", StateFuzzTargets::state);
    }

    private static FuzzTarget state() {
        List<byte[]> seeds = new ArrayList<>(GoldenBytes.all(
                "/golden/snapshots-v1.txt",
                "/golden/snapshots-v5.txt",
                "/golden/snapshots-v6.txt",
                "/golden/snapshots-v7.txt",
                "/golden/snapshots-v8.txt",
                "/golden/snapshots-v9.txt"));
        seeds.addAll(withTenants());
        seeds.add(withTopic());
        seeds.add(withOutcomes());
        return FuzzTarget.codec(
                seeds,
                bytes -> {
                    byte[] written = QueueState.restore(bytes).snapshot();
                    return CommandCodec.isInterim(bytes[0]) ? bytes : written; // interim levels are no longer written
                },
                MalformedBytesException.class);
    }

    /** A topic that still holds a message, with filters of each kind. */
    private static byte[] withTopic() {
        var node = new StateWithLog();
        MessageBody body = StateWithLog.body("m", 1);
        node.send("t", body);
        node.apply(subscribe("t", subscriber("a", true, "h=v,p*", "!x"), subscriber("b", false)));
        node.send("t", body, body.withHeaders(Map.of("h", "v")));
        return node.state.snapshot();
    }

    /** A range, a result, a moved dead letter with its error, and the limit of a member. */
    private static byte[] withOutcomes() {
        var node = new StateWithLog();
        MessageBody body = StateWithLog.body("m", 1);
        node.set("dead", Setting.KEEP_OUTCOMES, 1_000);
        node.set("q", Setting.KEEP_OUTCOMES, 1_000);
        node.send("q", body, body, body, body);
        long uid = node.uid("q");
        node.apply(
                new AckWithResults(new DeliveryCommand.Ack("q", uid, node.lease("q", 3)), List.of(2), List.of(body)));
        node.reject("q", node.lease("q", 1), body);
        node.apply(new Redrive("q", uid, true, "dead", List.of(new Rewritten(4, uid, 4, body))));
        node.apply(new LimitOutcomes("q", 300));
        return node.state.snapshot();
    }

    /** Tenants with ready, leased and dead messages and with buckets, before and after a change of their rate. */
    private static List<byte[]> withTenants() {
        var node = new StateWithLog();
        MessageBody body = StateWithLog.body("m", 1);
        node.set("q", Setting.TENANT_RATE_MESSAGES, 10);
        for (String tenant : List.of("a", "b", "a tenant whose name takes more than one row", "a", "b")) {
            node.send("q", StateWithLog.ofTenant(tenant, body), body);
        }
        node.reject("q", node.lease("q", 3).subList(1, 2), null);
        byte[] before = node.state.snapshot();
        node.applyAll(List.of(
                new Command.Configure("q", Map.of(Setting.TENANT_RATE_MESSAGES, 1L, Setting.TENANT_MAX_LEASED, 2L)),
                new Command.Take("q", 1)));
        return List.of(before, node.state.snapshot());
    }
}
