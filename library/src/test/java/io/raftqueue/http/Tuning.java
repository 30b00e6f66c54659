package io.raftqueue.http;

import io.raftqueue.internal.http.server.Limits;
import java.time.Duration;
import java.util.function.UnaryOperator;

/** Changes of single limits of a server, for {@link HttpAdapterBuilder#tuned}. */
final class Tuning {
    private Tuning() {}

    static UnaryOperator<Limits> bodyMemory(long bytes) {
        return l ->
                new Limits(l.bodyBytes(), bytes, l.requests(), l.connections(), l.bodyTimeout(), l.responseTimeout());
    }

    static UnaryOperator<Limits> requests(int max) {
        return l ->
                new Limits(l.bodyBytes(), l.bodyMemory(), max, l.connections(), l.bodyTimeout(), l.responseTimeout());
    }

    static UnaryOperator<Limits> connections(int max) {
        return l -> new Limits(l.bodyBytes(), l.bodyMemory(), l.requests(), max, l.bodyTimeout(), l.responseTimeout());
    }

    static UnaryOperator<Limits> bodyTimeout(Duration time) {
        return l -> new Limits(l.bodyBytes(), l.bodyMemory(), l.requests(), l.connections(), time, l.responseTimeout());
    }

    static UnaryOperator<Limits> responseTimeout(Duration time) {
        return l -> new Limits(l.bodyBytes(), l.bodyMemory(), l.requests(), l.connections(), l.bodyTimeout(), time);
    }
}
