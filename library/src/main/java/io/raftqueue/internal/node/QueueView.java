package io.raftqueue.internal.node;

import io.raftqueue.Message;
import io.raftqueue.NoLeaderException;
import io.raftqueue.QueueFullException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.SubscriberStats;
import io.raftqueue.internal.node.fetch.FetchedMessage;
import java.time.Duration;
import java.util.AbstractQueue;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A {@link BlockingQueue} view of a replicated queue. {@link RaftQueue#asBlockingQueue} lists the supported operations.
 *
 * @param <T> the payload type
 */
public final class QueueView<T> extends AbstractQueue<T> implements BlockingQueue<T> {
    private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** The interval doubles up to this while sends are refused for a reason that the stats do not show. */
    private static final long MAX_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final int UNKNOWN = -1;

    /** Up to this many messages are drained without first querying the queue size. */
    private static final int SMALL_DRAIN_SIZE = 100;

    private final ReplicatedQueue<T> queue;
    private final ReplicatedNode node;

    QueueView(ReplicatedQueue<T> queue, ReplicatedNode node) {
        this.queue = queue;
        this.node = node;
    }

    @Override
    public boolean offer(T element) {
        try {
            queue.send(element);
            return true;
        } catch (QueueFullException e) {
            return false;
        }
    }

    @Override
    public boolean add(T element) {
        try {
            queue.send(element);
            return true;
        } catch (QueueFullException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public boolean addAll(Collection<? extends T> elements) {
        if (elements == this) {
            throw new IllegalArgumentException("a queue cannot be added to itself");
        }
        try {
            return !queue.sendAll(elements).isEmpty();
        } catch (QueueFullException e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
    }

    @Override
    public void put(T element) throws InterruptedException {
        offer(element, Long.MAX_VALUE, TimeUnit.NANOSECONDS);
    }

    @Override
    public boolean offer(T element, long timeout, TimeUnit unit) throws InterruptedException {
        long start = node.clock.nanoTime();
        long timeoutNanos = Math.max(0, unit.toNanos(timeout));
        Objects.requireNonNull(element, "element");
        if (Thread.interrupted()) {
            throw new InterruptedException("interrupted before " + queue + " was accessed");
        }
        int bytes = UNKNOWN;
        long interval = POLL_INTERVAL_NANOS;
        for (boolean waited = false; ; waited = true) {
            queue.checkOpen();
            if (bytes == UNKNOWN && limiting().stream().anyMatch(target -> target.maxBytes() > 0)) {
                bytes = queue.bytesOf(element);
            }
            // The first attempt skips the lock, because most queues have capacity.
            boolean attempts = hasCapacity(bytes);
            if (attempts && (waited ? offerUnderLock(element, bytes) : offer(element))) {
                return true;
            }
            interval = attempts ? Math.min(2 * interval, MAX_BACKOFF_NANOS) : POLL_INTERVAL_NANOS;
            long now = node.clock.nanoTime();
            long remaining = timeoutNanos - (now - start);
            if (remaining <= 0) {
                if (hasLeader()) {
                    return false;
                }
                throw new NoLeaderException("not applied: nothing could be sent to " + queue + " within "
                        + TimeText.of(unit.toMillis(timeout)) + ": "
                        + node.backend.describeState());
            }
            node.clock.parkUntil(now + Math.min(interval, remaining));
            if (Thread.interrupted()) {
                throw new InterruptedException("interrupted while " + queue + " was full, or had no leader");
            }
        }
    }

    /**
     * Sends if there is still capacity once the sender lock is held. Even a rejected send is written to every member's
     * log, so only one blocked caller per node tries at a time, and only while the stats show free capacity.
     */
    private boolean offerUnderLock(T element, int bytes) throws InterruptedException {
        Lock lock = node.senderLock(queue.name());
        lock.lockInterruptibly();
        try {
            return hasCapacity(bytes) && offer(element);
        } finally {
            lock.unlock();
        }
    }

    private boolean hasCapacity(int bytes) {
        return hasLeader()
                && limiting().stream()
                        .allMatch(stats -> stats.remainingCapacity() > 0
                                && (stats.maxBytes() == 0 || bytes <= stats.maxBytes() - stats.bytes()));
    }

    /** Returns the queues that refuse any send while they are full: this one, or some of its subscribers. */
    private List<ReplicatedQueueStats> limiting() {
        ReplicatedQueueStats stats = node.backend.queueStats(queue.name());
        if (stats == null || !stats.isTopic()) {
            return stats == null ? List.of() : List.of(stats);
        }
        return stats.topic().subscribers().stream()
                .map(SubscriberStats::subscriber)
                .filter(each -> !each.dropWhenFull() && each.filter().terms().isEmpty())
                .flatMap(each -> Stream.ofNullable(node.backend.queueStats(each.queue())))
                .toList();
    }

    private boolean hasLeader() {
        return node.backend.hasLeader();
    }

    @Override
    public @Nullable T poll() {
        return queue.poll();
    }

    @Override
    public @Nullable T poll(long timeout, TimeUnit unit) throws InterruptedException {
        return queue.poll(Duration.ofNanos(unit.toNanos(timeout)));
    }

    @Override
    public T take() throws InterruptedException {
        return queue.take();
    }

    @Override
    public @Nullable T peek() {
        Message<T> head = queue.peek();
        return head == null ? null : head.payload();
    }

    @Override
    public int size() {
        return (int) Math.min(Integer.MAX_VALUE, queue.pollable());
    }

    @Override
    public int remainingCapacity() {
        return (int) limiting().stream()
                .mapToLong(ReplicatedQueueStats::remainingCapacity)
                .reduce(Integer.MAX_VALUE, Math::min);
    }

    @Override
    public void clear() {
        queue.purge();
    }

    @Override
    public int drainTo(Collection<? super T> target) {
        return drainTo(target, Integer.MAX_VALUE);
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public int drainTo(Collection<? super T> target, int maxElements) {
        Objects.requireNonNull(target, "target");
        if (target == this) {
            throw new IllegalArgumentException("a queue cannot be drained to itself");
        }
        int limit = maxElements <= SMALL_DRAIN_SIZE ? maxElements : Math.min(maxElements, size());
        int drained = 0;
        while (drained < limit) {
            List<FetchedMessage> messages;
            try {
                messages = queue.takeNow(limit - drained);
            } catch (RaftQueueException e) {
                if (drained > 0 && e.retry() == RaftQueueException.Retry.NOT_APPLIED) {
                    return drained; // earlier batches were removed, so a "not applied" exception would be wrong
                }
                throw e;
            }
            if (messages.isEmpty()) {
                break;
            }
            addAll(target, messages);
            drained += messages.size();
        }
        return drained;
    }

    private void addAll(Collection<? super T> target, List<FetchedMessage> messages) {
        int next = 0;
        try {
            while (next < messages.size()) {
                FetchedMessage message = messages.get(next++);
                T payload = queue.payload(message);
                try {
                    target.add(payload);
                } catch (RuntimeException | Error e) {
                    next--;
                    throw e;
                }
            }
        } finally {
            var unused = PutBacks.submitAndWait(queue, messages.subList(next, messages.size()));
        }
    }

    @Override
    public Iterator<T> iterator() {
        BrowseIterator browse = queue.browseIterator(Integer.MAX_VALUE, true);
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return browse.hasNext();
            }

            @Override
            public T next() {
                return queue.decoded(browse.next()).payload();
            }
        };
    }

    /** The size is unknown, because the queue is modified concurrently. */
    @Override
    public Spliterator<T> spliterator() {
        return Spliterators.spliteratorUnknownSize(
                iterator(), Spliterator.ORDERED | Spliterator.NONNULL | Spliterator.CONCURRENT);
    }

    @Override
    public boolean remove(@Nullable Object element) {
        throw headOnly("remove(Object)");
    }

    @Override
    public boolean removeAll(Collection<?> elements) {
        Objects.requireNonNull(elements, "elements");
        throw headOnly("removeAll");
    }

    @Override
    public boolean retainAll(Collection<?> elements) {
        Objects.requireNonNull(elements, "elements");
        throw headOnly("retainAll");
    }

    @Override
    public boolean removeIf(Predicate<? super T> filter) {
        throw headOnly("removeIf");
    }

    @Override
    public String toString() {
        return "view of " + queue;
    }

    private static UnsupportedOperationException headOnly(String method) {
        return new UnsupportedOperationException(
                method + " is not supported: messages can be removed only from the head, by poll or take");
    }
}
