package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.packed.Image;
import java.util.function.Consumer;

/** Encodes a part of the state by itself. */
final class Images {
    private Images() {}

    static byte[] bytesOf(Consumer<Image> part) {
        Image image = new Image(bytes -> {});
        part.accept(image);
        WireWriter out = new WireWriter(100);
        image.writeTo(out);
        return out.toByteArray();
    }
}
