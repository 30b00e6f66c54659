package io.raftqueue.internal.node;

import io.raftqueue.Message;
import io.raftqueue.MessageStatus;
import io.raftqueue.NodeDirectory;
import io.raftqueue.Tls;
import io.raftqueue.internal.queue.MessageBody;
import io.raftqueue.internal.queue.QueueFigures;
import io.raftqueue.internal.queue.StoredMessage;
import io.raftqueue.internal.queue.StoredState;
import io.raftqueue.internal.replica.offline.BackupRestore;
import io.raftqueue.internal.replica.offline.DirectorySummary;
import io.raftqueue.internal.replica.offline.Recovery;
import io.raftqueue.internal.replica.offline.StoppedReplica;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Implements {@link NodeDirectory} on the data directory of a node that is not running. */
public final class StoppedNode implements NodeDirectory {
    private static final Set<StoredState> ALL = EnumSet.allOf(StoredState.class);
    private static final int PAGE = 4_096;

    private final Path directory;
    private @Nullable Tls tls;
    private @Nullable String raftAddress;

    public StoppedNode(Path directory) {
        this.directory = directory;
    }

    @Override
    public NodeDirectory tls(Tls certificates) {
        this.tls = certificates;
        return this;
    }

    @Override
    public NodeDirectory raftAddress(String hostAndPort) {
        this.raftAddress = hostAndPort;
        return this;
    }

    @Override
    public Contents contents() {
        return contents(Recovery.of(directory).contents());
    }

    private static Contents contents(DirectorySummary found) {
        List<OtherMember> others = found.others().stream()
                .map(peer -> new OtherMember(peer.id(), peer.raftAddress(), peer.answer()))
                .toList();
        return new Contents(found.id(), found.cluster(), found.lastTerm(), found.lastIndex(), found.messages(), others);
    }

    @Override
    public boolean recover(Predicate<Contents> sure) throws InterruptedException {
        return Recovery.of(directory).run(raftAddress, tls, found -> sure.test(contents(found)));
    }

    @Override
    public void restore(InputStream backup) throws IOException {
        BackupRestore.restore(backup, directory);
    }

    @Override
    public List<String> messages(Predicate<String> queues, Consumer<Stored> each) {
        try (StoppedReplica replica = StoppedReplica.open(directory, true)) {
            long now = System.currentTimeMillis();
            long calendar = replica.calendar(now);
            List<String> missing = new ArrayList<>();
            for (QueueFigures queue : replica.state().allFigures()) {
                if (queues.test(queue.name())) {
                    long lost = read(replica, queue.name(), now, calendar, each);
                    if (lost > 0) {
                        missing.add(lost + " messages of queue " + queue.name());
                    }
                }
            }
            String damage = replica.damage();
            if (damage != null) {
                missing.add("any data after the corruption: " + damage);
            }
            return missing;
        }
    }

    /** Returns how many messages of the queue could not be read. */
    private static long read(StoppedReplica replica, String queue, long now, long calendar, Consumer<Stored> each) {
        long lost = 0;
        long from = 0;
        while (true) {
            List<StoredMessage> page = replica.state().messages(queue, ALL, from, PAGE);
            for (StoredMessage message : page) {
                MessageBody body = replica.body(message.bodyQueue(), message.body());
                if (body == null) {
                    lost++;
                } else {
                    each.accept(stored(replica, queue, message, body, now, calendar));
                }
                from = message.id() + 1;
            }
            if (page.size() < PAGE) {
                return lost;
            }
        }
    }

    private static Stored stored(
            StoppedReplica replica, String queue, StoredMessage found, MessageBody body, long now, long calendar) {
        MessageBody error = found.errorQueue() == 0 ? null : replica.body(found.errorQueue(), found.errorBody());
        boolean waits = found.until() > calendar;
        var message = new Message<>(
                found.id(),
                body.payload(),
                body.contentType(),
                body.headers(),
                Instant.ofEpochMilli(body.sentAtMillis()),
                body.key());
        var status = new MessageStatus<>(
                message,
                Inspection.shown(found.state()),
                found.deliveries(),
                null,
                waits ? Instant.ofEpochMilli(now + found.until() - calendar) : null,
                error == null
                        ? Inspection.defaultError(found.state())
                        : new String(error.payload(), StandardCharsets.UTF_8),
                Inspection.reason(found.state()));
        return new Stored(
                queue,
                status,
                waits ? Duration.ofMillis(found.until() - calendar) : null,
                found.expires() == 0 ? null : Duration.ofMillis(Math.max(0, found.expires() - calendar)));
    }
}
