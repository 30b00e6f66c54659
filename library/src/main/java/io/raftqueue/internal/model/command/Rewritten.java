package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.model.command.CommandCodec.Bodies;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/** The body of a message or of its error text, with its previous log location. */
public record Rewritten(long id, long bodyQueue, long body, MessageBody content) {
    static void writeAll(List<Rewritten> items, LongConsumer out) {
        out.accept(items.size());
        for (Rewritten item : items) {
            out.accept(item.id());
            out.accept(item.bodyQueue());
            out.accept(item.body());
        }
    }

    static List<Rewritten> readAll(WireReader in, Bodies bodies) {
        int count = bodies.count(in);
        List<Rewritten> items = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            items.add(new Rewritten(
                    in.getNumber("id"), in.getNumber("body queue"), in.getNumber("id of a body"), bodies.next(in)));
        }
        return items;
    }
}
