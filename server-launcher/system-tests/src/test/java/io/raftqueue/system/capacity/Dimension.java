package io.raftqueue.system.capacity;

import java.util.stream.Stream;

/** One number in a {@link Shape}. */
interface Dimension {
    String name();

    /** The value in a shape that does not name this dimension. */
    default int fallback() {
        return 0;
    }

    static Stream<Dimension> all() {
        return Stream.<Dimension[]>of(
                        Setup.values(),
                        Size.values(),
                        MessageOption.values(),
                        WorkerBehavior.values(),
                        ConnectionKind.values(),
                        Width.values())
                .flatMap(Stream::of);
    }
}
