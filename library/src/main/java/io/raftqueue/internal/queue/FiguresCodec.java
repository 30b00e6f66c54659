package io.raftqueue.internal.queue;

import io.raftqueue.internal.text.Name;
import io.raftqueue.internal.wire.WireReader;
import io.raftqueue.internal.wire.WireWriter;
import java.util.EnumMap;
import java.util.Map;
import java.util.UUID;

/**
 * Encodes queue stats and message metadata for clients. A client may run a different release than the server, so
 * unknown settings are skipped.
 */
public final class FiguresCodec {
    private FiguresCodec() {}

    /**
     * Writes the stats: string name, varints in the order of {@link ReplicatedQueueStats} and
     * {@link ReplicatedQueueStats.Deliveries}, a flag; then the number of settings, each as number and value.
     */
    public static void write(QueueFigures figures, WireWriter out) {
        QueueFigures.Deliveries deliveries = figures.deliveries();
        out.putString(figures.name())
                .putVarint(figures.uid())
                .putVarint(figures.depth())
                .putVarint(figures.bytes())
                .putVarint(figures.headId())
                .putVarint(figures.nextId())
                .putSigned(figures.headSentAtMillis())
                .putVarint(figures.taken())
                .putVarint(figures.purged())
                .putVarint(figures.putBack())
                .putVarint(figures.refused())
                .putVarint(deliveries.leased())
                .putVarint(deliveries.delayed())
                .putVarint(deliveries.dead())
                .putVarint(deliveries.blocked())
                .putVarint(deliveries.acked())
                .putVarint(deliveries.redelivered())
                .putVarint(deliveries.setAside())
                .putVarint(deliveries.expired())
                .putFlag(deliveries.headTracked())
                .putVarint(figures.settings().values().size());
        figures.settings()
                .values()
                .forEach((setting, value) -> out.putVarint(setting.number()).putVarint(value));
    }

    public static QueueFigures read(WireReader in) {
        return new QueueFigures(
                in.getString(Name.MAX_LENGTH, "queue name"),
                in.getNumber("queue uid"),
                in.getNumber("depth"),
                in.getNumber("bytes"),
                in.getNumber("head"),
                in.getNumber("next id"),
                in.getSigned(),
                in.getNumber("taken"),
                in.getNumber("purged"),
                in.getNumber("put back"),
                in.getNumber("refused"),
                new QueueFigures.Deliveries(
                        in.getSmallNumber("leased"),
                        in.getSmallNumber("delayed"),
                        in.getSmallNumber("dead"),
                        in.getSmallNumber("blocked"),
                        in.getNumber("acked"),
                        in.getNumber("redelivered"),
                        in.getNumber("dead-lettered"),
                        in.getNumber("expired"),
                        in.getFlag()),
                settings(in));
    }

    private static QueueFigures.Settings settings(WireReader in) {
        Map<Setting, Long> given = new EnumMap<>(Setting.class);
        for (int left = in.getCount(0, Integer.MAX_VALUE, 2, "number of settings"); left > 0; left--) {
            Setting setting = Setting.of(in.getNumber("setting"));
            long value = in.getNumber("value of a setting");
            if (setting != null) {
                given.put(setting, value);
            }
        }
        return QueueFigures.Settings.INITIAL.with(given);
    }

    /** Writes a message's metadata, without its body: varints and flags in the order of {@link StoredMessage}. */
    public static void write(StoredMessage message, WireWriter out) {
        UUID holder = message.holder();
        out.putVarint(message.id())
                .putVarint(message.bodyQueue())
                .putVarint(message.body())
                .putByte(message.state().number())
                .putFlag(message.blocked())
                .putVarint(message.until())
                .putVarint(message.expires())
                .putVarint(message.deliveries())
                .putFlag(holder != null);
        if (holder != null) {
            out.putUuid(holder);
        }
        out.putVarint(message.errorQueue()).putVarint(message.errorBody());
    }

    public static StoredMessage readMessage(WireReader in) {
        return new StoredMessage(
                in.getNumber("id"),
                in.getNumber("body queue"),
                in.getNumber("id of a body"),
                StoredState.of(in.getByte()),
                in.getFlag(),
                in.getNumber("end of a lease or delay"),
                in.getNumber("expiry time"),
                in.getSmallNumber("number of deliveries"),
                in.getFlag() ? in.getUuid() : null,
                in.getNumber("queue of an error"),
                in.getNumber("id of an error"));
    }
}
