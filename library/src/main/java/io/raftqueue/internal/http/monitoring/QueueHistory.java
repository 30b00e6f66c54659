package io.raftqueue.internal.http.monitoring;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import java.util.ArrayList;
import java.util.List;

/**
 * The last 15 minutes of one queue's stats. It stores only changes, as differences: a few bytes for an idle queue, and
 * typically 500 for a busy one.
 */
final class QueueHistory {
    static final int INTERVAL_SECONDS = 10;
    static final int CAPACITY = 15 * 60 / INTERVAL_SECONDS;

    /** The stats from the interval with this number on. */
    record Point(long interval, long sent, long done, long waiting) {
        static final Point ZERO = new Point(0, 0, 0, 0);
    }

    private byte[] encoded = {};

    /** Adds a point, or replaces that of the same interval. */
    void add(Point point) {
        List<Point> points = points();
        points.removeIf(earlier -> earlier.interval() == point.interval());
        points.add(point);
        while (points.size() > 1 && points.get(1).interval() <= point.interval() - CAPACITY) {
            points.remove(0);
        }
        var out = new WireWriter(encoded.length + 16);
        Point last = Point.ZERO;
        for (Point next : points) {
            out.putVarint(next.interval() - last.interval())
                    .putSigned(next.sent() - last.sent())
                    .putSigned(next.done() - last.done())
                    .putSigned(next.waiting() - last.waiting());
            last = next;
        }
        encoded = out.toByteArray();
    }

    /** Returns the points, oldest first. */
    List<Point> points() {
        var points = new ArrayList<Point>();
        Point last = Point.ZERO;
        for (var in = new WireReader("history of a queue", encoded); in.remaining() > 0; ) {
            last = new Point(
                    last.interval() + in.getVarint(),
                    last.sent() + in.getSigned(),
                    last.done() + in.getSigned(),
                    last.waiting() + in.getSigned());
            points.add(last);
        }
        return points;
    }
}
