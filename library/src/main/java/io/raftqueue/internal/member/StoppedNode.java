package io.raftqueue.internal.member;

import io.raftqueue.Message;
import io.raftqueue.MessageStatus;
import io.raftqueue.NodeDirectory;
import io.raftqueue.QueueSettings;
import io.raftqueue.Tls;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.engine.replica.offline.BackupRestore;
import io.raftqueue.internal.engine.replica.offline.DirectorySummary;
import io.raftqueue.internal.engine.replica.offline.Recovery;
import io.raftqueue.internal.engine.replica.offline.StoppedReplica;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Origin;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.settings.QueueDefinition;
import io.raftqueue.internal.model.settings.SettingValues;
import io.raftqueue.internal.model.spi.ExportSource;
import io.raftqueue.internal.node.Inspection;
import io.raftqueue.internal.node.StoredBody;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Implements {@link NodeDirectory} on the data directory of a node that is not running. */
public final class StoppedNode implements NodeDirectory, QueueDefinition.Source, ExportSource {
    private static final Set<StoredState> ALL = EnumSet.allOf(StoredState.class);
    private static final int PAGE_SIZE = 4_096;

    private final Path directory;
    private final Clock clock;
    private @Nullable Tls tls;
    private @Nullable String raftAddress;

    public StoppedNode(Path directory, Clock clock) {
        this.clock = clock;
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
                .map(peer -> new OtherMember(peer.id(), peer.raftAddress(), peer.probeResult()))
                .toList();
        return new Contents(found.id(), found.cluster(), found.lastTerm(), found.lastIndex(), found.messages(), others);
    }

    @Override
    public boolean recover(Predicate<Contents> confirm) throws InterruptedException {
        return Recovery.of(directory).run(raftAddress, tls, found -> confirm.test(contents(found)));
    }

    @Override
    public void restore(InputStream backup) throws IOException {
        BackupRestore.restore(backup, directory);
    }

    @Override
    public List<String> messages(Predicate<String> queues, Consumer<Stored> consumer) {
        return export(queues, (message, ttlFromQueue) -> consumer.accept(message));
    }

    @Override
    public List<String> export(Predicate<String> queues, Sink sink) {
        try (StoppedReplica replica = StoppedReplica.open(directory, true)) {
            long now = clock.currentTimeMillis();
            long clusterTime = replica.clusterWallMillis(now);
            List<String> missing = new ArrayList<>();
            for (ReplicatedQueueStats queue : replica.allStats()) {
                if (queues.test(queue.name())) {
                    long lost = read(replica, queue.name(), now, clusterTime, sink);
                    if (lost > 0) {
                        missing.add(lost + " messages of queue " + queue.name());
                    }
                }
            }
            String damage = replica.damage();
            if (damage != null) {
                missing.add("possibly other data, because " + damage);
            }
            return missing;
        }
    }

    @Override
    public Map<String, QueueSettings> settings() {
        var settings = new TreeMap<String, QueueSettings>();
        definitions()
                .forEach((queue, definition) -> settings.put(queue, SettingValues.toPublic(definition.settings())));
        return settings;
    }

    @Override
    public Map<String, QueueDefinition> definitions() {
        try (StoppedReplica replica = StoppedReplica.open(directory, true)) {
            var definitions = new TreeMap<String, QueueDefinition>();
            for (ReplicatedQueueStats queue : replica.allStats()) {
                definitions.put(queue.name(), QueueDefinition.of(queue));
            }
            return definitions;
        }
    }

    /** Returns how many messages of the queue could not be read. */
    private static long read(StoppedReplica replica, String queue, long now, long clusterTime, Sink sink) {
        String idSalt = Objects.requireNonNull(replica.stats(queue)).metadata().idSaltText();
        long lost = 0;
        long from = 0;
        while (true) {
            List<StoredMessage> page = replica.messages(queue, ALL, from, PAGE_SIZE);
            for (StoredMessage message : page) {
                MessageBody body = replica.body(message.bodyQueue(), message.body());
                if (body == null) {
                    lost++;
                } else {
                    sink.accept(
                            stored(replica, queue, message, withIdSalt(body, idSalt), now, clusterTime),
                            message.expires() > 0 && !replica.hasOwnTimeToLive(queue, message.id()));
                }
                from = message.id() + 1;
            }
            if (page.size() < PAGE_SIZE) {
                return lost;
            }
        }
    }

    /** A moved dead letter may rely on its queue's salt. With another cluster's, it would get the SQS ID of a message there. */
    private static MessageBody withIdSalt(MessageBody body, String idSalt) {
        if (Origin.of(body.headers()) == null) {
            return body;
        }
        var headers = new TreeMap<>(body.headers());
        headers.putIfAbsent(ReservedHeaders.ID_SALT, idSalt);
        return body.withHeaders(headers);
    }

    private static Stored stored(
            StoppedReplica replica, String queue, StoredMessage found, MessageBody body, long now, long clusterTime) {
        MessageBody error = found.errorQueue() == 0 ? null : replica.body(found.errorQueue(), found.errorBody());
        boolean notYetDue = found.until() > clusterTime;
        var message = new Message<>(
                found.id(),
                body.payload(),
                body.contentType(),
                // Also if it is leased: an import makes it ready, and it must not take the name from its successor.
                (found.lostName() ? StoredBody.withoutName(body) : body).headers(),
                Instant.ofEpochMilli(body.sentAtMillis()),
                body.key());
        var status = new MessageStatus<>(
                message,
                Inspection.toPublicState(found.state()),
                found.deliveries(),
                null,
                notYetDue ? Instant.ofEpochMilli(now + found.until() - clusterTime) : null,
                error == null ? found.state().defaultError() : new String(error.payload(), StandardCharsets.UTF_8),
                Inspection.reason(found.state()),
                found.diedAt() == 0 ? null : Instant.ofEpochMilli(now + found.diedAt() - clusterTime),
                found.blockedBy(),
                found.consumer());
        return new Stored(
                queue,
                status,
                notYetDue ? Duration.ofMillis(found.until() - clusterTime) : null,
                found.expires() == 0 ? null : Duration.ofMillis(Math.max(0, found.expires() - clusterTime)));
    }
}
