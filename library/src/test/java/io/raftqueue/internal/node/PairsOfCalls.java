package io.raftqueue.internal.node;

import io.raftqueue.Delivery;
import io.raftqueue.Message;
import io.raftqueue.MessageState;
import io.raftqueue.QueueSettings;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Settlement;
import io.raftqueue.TakenMessages;
import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.function.UnaryOperator;

/**
 * A queue with a message in each state, the calls that can be made on it, and its observable state afterwards. In id
 * order it holds: {@code leased}, and {@code blocked} behind it in the same group; {@code taken}, which may be put
 * back; {@code dead1} and {@code dead2}; {@code ready1} and {@code ready2}.
 */
final class PairsOfCalls {
    /** A call whose result does not depend on message ids. */
    interface Call {
        Object on(PairsOfCalls queue, RaftNode node) throws Exception;
    }

    private static final EnumSet<MessageState> ALL = EnumSet.allOf(MessageState.class);

    /** The calls by name. Add every new API method that changes or reads messages. */
    static final Map<String, Call> CALLS = new LinkedHashMap<>();

    static {
        CALLS.put("send", (it, node) -> it.sent(it.at(node).send("new")));
        CALLS.put(
                "send with a key",
                (it, node) ->
                        it.sent(it.at(node).send("keyed", SendOptions.none().key("K"))));
        CALLS.put(
                "send two",
                (it, node) -> it.at(node).sendAll(List.of("new1", "new2")).size());
        CALLS.put("poll", (it, node) -> it.at(node).poll());
        CALLS.put(
                "poll two",
                (it, node) -> it.at(node).poll(2, Duration.ZERO).stream()
                        .map(Message::payload)
                        .toList());
        CALLS.put("lease", (it, node) -> {
            Delivery<String> delivery = it.at(node).lease(Duration.ZERO);
            return delivery == null ? null : delivery.payload() + " for the " + delivery.deliveryCount();
        });
        CALLS.put("ack", (it, node) -> it.settle(node, Settlement.ack()));
        CALLS.put("nack", (it, node) -> it.settle(node, Settlement.nack(Duration.ZERO, "failed")));
        CALLS.put("release", (it, node) -> it.settle(node, Settlement.release()));
        CALLS.put("reject", (it, node) -> it.settle(node, Settlement.reject("rejected")));
        CALLS.put("extend", (it, node) -> it.settle(node, Settlement.extend(Duration.ofHours(1))));
        CALLS.put(
                "ack and send",
                (it, node) -> it.at(node)
                        .ackAsync(it.receipt, sends -> sends.send(it.at(node), "next"))
                        .join()
                        .size());
        CALLS.put("put back", (it, node) -> it.taken.putBack().join());
        CALLS.put("delete a ready one", (it, node) -> it.at(node).delete(it.ids.get("ready1")));
        CALLS.put("delete the leased one", (it, node) -> it.at(node).delete(it.ids.get("leased")));
        CALLS.put("delete a dead one", (it, node) -> it.at(node).delete(it.ids.get("dead1")));
        CALLS.put(
                "delete a dead letter", (it, node) -> it.at(node).deadLetters().delete(it.ids.get("dead1")));
        CALLS.put("requeue", (it, node) -> it.at(node).deadLetters().requeue(it.ids.get("dead1")));
        CALLS.put("requeue all", (it, node) -> it.at(node).deadLetters().requeueFirst(10));
        CALLS.put(
                "purge the dead letters",
                (it, node) -> it.at(node).deadLetters().purge());
        CALLS.put("purge", (it, node) -> it.at(node).purge());
        CALLS.put("delay", (it, node) -> it.configure(node, now -> now.delay(Duration.ofMinutes(5))));
        CALLS.put("time to live", (it, node) -> it.configure(node, now -> now.timeToLive(Duration.ofMinutes(3))));
        CALLS.put("pause", (it, node) -> it.configure(node, now -> now.paused(true)));
        CALLS.put("delete the queue", (it, node) -> node.deleteQueue(it.name).join());
        CALLS.put("size", (it, node) -> it.at(node).size());
        CALLS.put("peek", (it, node) -> {
            Message<String> head = it.at(node).peek();
            return head == null ? null : head.payload();
        });
        CALLS.put(
                "browse",
                (it, node) ->
                        it.at(node).browse(20).stream().map(Message::payload).toList());
        CALLS.put("inspect", (it, node) -> it.messages(node));
    }

    private final String name;
    private final Map<String, Long> ids = new LinkedHashMap<>();
    private final String receipt;
    private final TakenMessages<String> taken;

    PairsOfCalls(String name, RaftNode node) throws InterruptedException {
        this.name = name;
        RaftQueue<String> queue = at(node);
        List<String> all = List.of("leased", "blocked", "taken", "dead1", "dead2", "ready1", "ready2");
        List<Long> sent = queue.sendAll(
                all, item -> all.indexOf(item) < 2 ? SendOptions.none().group("ada") : SendOptions.none());
        for (int i = 0; i < all.size(); i++) {
            ids.put(all.get(i), sent.get(i));
        }
        this.receipt = queue.lease().receipt();
        this.taken = queue.pollAsync(1, Duration.ZERO).join();
        List<String> dead = List.of(queue.lease().receipt(), queue.lease().receipt());
        queue.settleAsync(dead, Settlement.reject("useless")).join();
    }

    private RaftQueue<String> at(RaftNode node) {
        return node.queue(name, PayloadCodec.string());
    }

    private String sent(long id) {
        return id > 0 ? "sent" : "no id";
    }

    private String settle(RaftNode node, Settlement settlement) {
        return at(node).settleAsync(List.of(receipt), settlement).join().isEmpty() ? "settled" : "stale";
    }

    private String configure(RaftNode node, UnaryOperator<QueueSettings> change) {
        at(node).configure(change);
        return "configured";
    }

    private List<String> messages(RaftNode node) {
        return at(node).inspect(ALL, 0, 100).stream()
                .map(item ->
                        item.message().payload() + " " + item.state() + " " + item.deliveryCount() + " " + item.error())
                .toList();
    }

    /** Returns the call's result, or the name of its exception class. */
    String call(String call, RaftNode node) {
        try {
            return String.valueOf(CALLS.get(call).on(this, node));
        } catch (CompletionException e) {
            return e.getCause().getClass().getSimpleName();
        } catch (Exception e) {
            return e.getClass().getSimpleName();
        }
    }

    /** Describes the observable state of the queue. */
    String observedState(RaftNode node) {
        List<String> messages = messages(node); // also brings the stats up to date
        QueueStats stats = node.queueStats(name);
        return messages
                + (stats == null
                        ? " no queue"
                        : " sent " + stats.sent() + ", taken " + stats.taken() + ", acked " + stats.acked()
                                + ", purged " + stats.purged() + ", set aside " + stats.setAside() + ", "
                                + stats.settings());
    }
}
