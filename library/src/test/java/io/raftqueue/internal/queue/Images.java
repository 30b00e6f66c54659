package io.raftqueue.internal.queue;

import io.raftqueue.internal.packed.Image;
import io.raftqueue.internal.wire.WireWriter;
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
