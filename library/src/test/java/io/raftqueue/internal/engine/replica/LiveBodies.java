package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.log.disk.Markers;
import io.raftqueue.internal.engine.queue.Changes;
import io.raftqueue.internal.engine.queue.StateInvariants;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Follows the reference state, and knows the markers of the bodies that the committed log still needs. */
final class LiveBodies implements Changes {
    /** A marked body that is live in at least one place. A rewrite or a topic gives it further places. */
    private static final class Body {
        long firstIndex;
        long lastIndex;
        int places;
        int bytes;
    }

    private final BitSet live = new BitSet();

    /** A message that is put back has the marker of a body that members were free to delete, so its presence proves nothing. */
    private final BitSet ended = new BitSet();

    private final Map<Integer, Body> bodies = new HashMap<>();
    private final Map<Long, TreeMap<Long, MessageBody>> byQueue = new HashMap<>();
    private final List<Integer> released = new ArrayList<>();
    private final StateInvariants contents;
    private long bytes;

    LiveBodies(StateInvariants contents) {
        this.contents = contents;
    }

    /** Returns the markers. The caller must not modify the set. */
    BitSet markers() {
        return live;
    }

    /** Returns about the size that the bodies have in a snapshot transfer. */
    long bytes() {
        return bytes;
    }

    long bytesOf(int marker) {
        return (long) bodies.get(marker).bytes * bodies.get(marker).places;
    }

    /** Returns whether a member that has the marker, and has committed this entry, must keep the body. */
    boolean isBinding(int marker, long commitIndex) {
        return !ended.get(marker) && bodies.get(marker).firstIndex <= commitIndex;
    }

    /** Returns the entry that gave the body its newest place. */
    long lastIndex(int marker) {
        return bodies.get(marker).lastIndex;
    }

    @Override
    public void stored(long bodyQueue, long firstBody, int count, long index, int firstSlot) {
        for (long number = firstBody; number < firstBody + count; number++) {
            MessageBody content = contents.body(bodyQueue, number);
            byQueue.computeIfAbsent(bodyQueue, none -> new TreeMap<>()).put(number, content);
            bytes += MessageCodec.encodedSize(content);
            int marker = Markers.numberOf(content.sentAtMillis());
            if (marker >= 0) {
                Body body = bodies.computeIfAbsent(marker, none -> new Body());
                body.firstIndex = live.get(marker) ? body.firstIndex : index;
                body.lastIndex = index;
                body.places++;
                body.bytes = MessageCodec.encodedSize(content);
                live.set(marker);
            }
        }
    }

    @Override
    public void removed(long bodyQueue, long firstBody, long count) {
        release(byQueue.getOrDefault(bodyQueue, new TreeMap<>()).subMap(firstBody, firstBody + count));
    }

    @Override
    public void queueDropped(long queueUid, String queue) {
        bodiesDropped(queueUid);
    }

    @Override
    public void bodiesDropped(long bodyQueue) {
        release(byQueue.getOrDefault(bodyQueue, new TreeMap<>()));
    }

    /** Returns the markers whose bodies were dead at some time. The caller must not modify the set. */
    BitSet ended() {
        return ended;
    }

    private void release(Map<Long, MessageBody> gone) {
        for (MessageBody content : gone.values()) {
            bytes -= MessageCodec.encodedSize(content);
            int marker = Markers.numberOf(content.sentAtMillis());
            if (marker >= 0 && live.get(marker)) {
                bodies.get(marker).places--;
                released.add(marker);
            }
        }
        gone.clear();
    }

    /** Called after each entry, because one that moves a body may release it before it stores it. */
    void onEntryApplied() {
        for (int marker : released) {
            if (live.get(marker) && bodies.get(marker).places == 0) {
                bodies.remove(marker);
                live.clear(marker);
                ended.set(marker);
            }
        }
        released.clear();
    }
}
