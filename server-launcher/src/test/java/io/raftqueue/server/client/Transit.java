package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.MessageState;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RedriveOptions;
import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;

/** One message on its way through a transition, in queues of its own. Both ends have the settings of the row. */
record Transit(String row, Kind kind) {
    enum Kind {
        /** A nack. */
        RETRY(""),
        /** The lease expires. */
        EXPIRY(""),
        DEAD(""),
        REQUEUE(""),
        /** A redrive to the origin. */
        REDRIVE(""),
        TO_DLQ(".target"),
        /** A redrive from the dead-letter queue to the origin. */
        FROM_DLQ(""),
        /** A redrive to another queue. */
        REDRIVE_TO(".target"),
        /** {@code queue move}. */
        MOVE(".target"),
        /** An export and import with settings, before any delivery. */
        IMPORT(""),
        /** The same for a dead letter. The import creates its queue, with the default settings. */
        IMPORT_DEAD(".dead");

        private final String suffix;

        Kind(String suffix) {
            this.suffix = suffix;
        }
    }

    /** The names of its other queues begin with this one. */
    String source() {
        return row + "-" + kind + "-q";
    }

    String destination() {
        return source() + kind.suffix;
    }

    boolean isImported() {
        return kind == Kind.IMPORT || kind == Kind.IMPORT_DEAD;
    }

    /** Sends the message and plays the transition, up to an export. */
    void play(RaftNode node, BiConsumer<String, String> move) {
        OptionProbes.Probe probe = OptionProbes.of(row);
        RaftQueue<String> queue = node.queue(source(), PayloadCodec.string());
        configure(node, probe.late() ? Map.of() : probe.settings());
        long id = queue.send(OptionProbes.PAYLOAD, probe.options());
        if (kind != Kind.IMPORT) {
            queue.release(id); // ends a delay
        }
        Duration lease = kind == Kind.EXPIRY ? Duration.ofSeconds(1) : Duration.ofHours(1);
        Delivery<String> delivery = kind == Kind.IMPORT || kind == Kind.MOVE
                ? null
                : queue.leaseAsync(1, Duration.ZERO, lease).join().all().get(0);
        configure(node, probe.settings());
        switch (kind) {
            case RETRY -> delivery.nack(Duration.ZERO);
            case EXPIRY -> await().until(() -> queue.find(id).state() != MessageState.LEASED);
            case DEAD, TO_DLQ, IMPORT_DEAD -> reject(queue, delivery);
            case REQUEUE -> {
                reject(queue, delivery);
                queue.deadLetters().requeue(id);
            }
            case REDRIVE, FROM_DLQ, REDRIVE_TO -> {
                reject(queue, delivery);
                queue.deadLetters().redrive(RedriveOptions.all().to(destination()));
                await().until(() -> queue.deadLetters().redrives().get(0).hasEnded());
            }
            case MOVE -> move.accept(source(), destination());
            case IMPORT -> assertThat(queue.find(id)).isNotNull();
        }
    }

    private void configure(RaftNode node, Map<String, String> ofRow) {
        var settings = new HashMap<>(ofRow);
        String other = source() + "." + OptionProbes.OTHER_QUEUE;
        if (settings.replace("deadLetterQueue", OptionProbes.OTHER_QUEUE, other) || kind == Kind.FROM_DLQ) {
            node.queue(other, PayloadCodec.string()).changeSettings(Map.of());
        }
        if (!isImported()) {
            node.queue(destination(), PayloadCodec.string()).changeSettings(settings);
        }
        if (kind == Kind.TO_DLQ || kind == Kind.FROM_DLQ) {
            settings.put("deadLetterQueue", kind == Kind.TO_DLQ ? destination() : other);
        }
        node.queue(source(), PayloadCodec.string()).changeSettings(settings);
    }

    private static void reject(RaftQueue<String> queue, Delivery<String> delivery) {
        delivery.reject("broken");
        if (!queue.settings().get("deadLetterQueue").isEmpty()) {
            await().until(() -> queue.find(delivery.id()) == null);
        }
    }
}
