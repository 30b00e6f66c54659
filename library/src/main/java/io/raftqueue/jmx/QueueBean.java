package io.raftqueue.jmx;

import io.raftqueue.Cancellation;
import io.raftqueue.MessageOutcome;
import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueue;
import io.raftqueue.RedriveOptions;
import io.raftqueue.RedriveStatus;
import io.raftqueue.Subscription;
import io.raftqueue.SubscriptionStatus;
import io.raftqueue.TenantStatus;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.base.access.CurrentCaller;
import io.raftqueue.internal.base.access.Operation;
import io.raftqueue.internal.base.text.ErrorPattern;
import io.raftqueue.internal.base.text.FilterText;
import io.raftqueue.internal.base.text.SubscriptionText;
import io.raftqueue.internal.base.text.TenantText;
import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.internal.http.json.MessageJson;
import io.raftqueue.internal.model.deadletter.ErrorGroups;
import io.raftqueue.internal.model.deadletter.MovedDeadLetters;
import io.raftqueue.internal.model.health.HealthMonitor;
import io.raftqueue.internal.model.settings.Effects;
import io.raftqueue.internal.model.settings.QueueDefinition;
import io.raftqueue.internal.model.settings.QueueSetting;
import io.raftqueue.internal.model.spi.CancelText;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.QueueMetric;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Implements {@link QueueMXBean} on top of the public API. */
final class QueueBean implements QueueMXBean {
    private static final int MAX_ROWS = 1_000;
    private static final int DEFAULT_ROWS = 100;
    private static final Pattern NAME_SEPARATOR = Pattern.compile("[,;\\s]+");

    private final InternalNode node;
    private final HealthMonitor health;
    private final String name;
    private final Rate sendRate = new Rate();
    private final Rate takeRate = new Rate();
    private final Rate ackRate = new Rate();

    QueueBean(InternalNode node, HealthMonitor health, String name) {
        this.health = health;
        this.node = node;
        this.name = name;
    }

    /** Returns a new handle. Keeping one would cost more memory than the rest of the bean. */
    private RaftQueue<EncodedMessage> queue() {
        return node.queue(name, PayloadCodec.raw());
    }

    /** Samples the counters for the rates. Call within a second of each change. */
    void sampleRates(QueueStats stats) {
        long now = System.nanoTime();
        sendRate.sample(now, stats.sent());
        takeRate.sample(now, stats.taken() + stats.putBack());
        ackRate.sample(now, stats.acked());
    }

    /** Returns a stat of the queue, or 0 if the queue was deleted and the bean is not yet unregistered. */
    private long stat(ToLongFunction<QueueStats> getter) {
        QueueStats stats = node.queueStats(name);
        return stats == null ? 0 : getter.applyAsLong(stats);
    }

    @Override
    public String getActiveProblems() {
        QueueStats stats = node.queueStats(name);
        return stats == null
                ? ""
                : ProblemText.of(health.ofQueue(
                        stats, other -> CurrentCaller.visibleNames().roles().test(ClientRole.BROWSE, other)));
    }

    @Override
    public String getName() {
        return name;
    }

    @Override
    public long getDepth() {
        return stat(QueueStats::depth);
    }

    @Override
    public long getReady() {
        return getDepth();
    }

    @Override
    public long getLeased() {
        return stat(QueueStats::leased);
    }

    @Override
    public long getDelayed() {
        return stat(QueueStats::delayed);
    }

    @Override
    public long getBlocked() {
        return stat(QueueStats::blocked);
    }

    @Override
    public long getDead() {
        return stat(QueueStats::dead);
    }

    @Override
    public long getDeadMoved() {
        return stat(stats -> {
            CurrentCaller.authorize(Operation.BROWSE, name, stats.settings().deadLetterQueue());
            return node.countMoved(stats);
        });
    }

    @Override
    public long getDeadLettered() {
        return stat(QueueStats::setAside);
    }

    @Override
    public long getRedelivered() {
        return stat(QueueStats::redelivered);
    }

    @Override
    public long getFailed() {
        return stat(QueueStats::failed);
    }

    @Override
    public boolean isLeasesRefused() {
        return stat(stats -> stats.leasesRefused() ? 1 : 0) == 1;
    }

    @Override
    public long getExpired() {
        return stat(QueueStats::expired);
    }

    @Override
    public long getAcknowledged() {
        return stat(QueueStats::acked);
    }

    @Override
    public long getBytes() {
        return stat(QueueStats::bytes);
    }

    @Override
    public long getInFlight() {
        return stat(QueueStats::inFlight);
    }

    @Override
    public long getOldestAgeMillis() {
        return stat(QueueStats::oldestAgeMillis);
    }

    @Override
    public long getSent() {
        return stat(QueueStats::sent);
    }

    @Override
    public long getTaken() {
        return stat(QueueStats::taken);
    }

    @Override
    public long getPurged() {
        return stat(QueueStats::purged);
    }

    @Override
    public long getRefused() {
        return stat(QueueStats::refused);
    }

    @Override
    public long getHeapBytes() {
        return node.load().of(name).heapBytes();
    }

    @Override
    public long getDiskBytes() {
        return node.load().of(name).diskBytes();
    }

    @Override
    public long getWaitingConsumers() {
        return node.load().of(name).waitingConsumers();
    }

    @Override
    public long getOutcomesKept() {
        return node.outcomesKept(name);
    }

    @Override
    public long getOutcomesForgotten() {
        return node.outcomesForgotten(name);
    }

    @Override
    public double getSentPerSecond() {
        return sendRate.perSecond(System.nanoTime(), getSent());
    }

    @Override
    public double getTakenPerSecond() {
        return takeRate.perSecond(System.nanoTime(), stat(stats -> stats.taken() + stats.putBack()));
    }

    @Override
    public double getAcknowledgedPerSecond() {
        return ackRate.perSecond(System.nanoTime(), getAcknowledged());
    }

    @Override
    public long getMaxMessages() {
        return stat(stats -> stats.settings().maxMessages());
    }

    @Override
    public long getMaxBytes() {
        return stat(stats -> stats.settings().maxBytes());
    }

    @Override
    public long getMaxMessageBytes() {
        return stat(stats -> stats.settings().maxMessageBytes());
    }

    @Override
    public long getMaxLeased() {
        return stat(stats -> stats.settings().maxLeased());
    }

    @Override
    public double getRateLimitPerSecond() {
        QueueStats stats = node.queueStats(name);
        return stats == null ? 0 : QueueMetric.rateLimitPerSecond(stats);
    }

    @Override
    public boolean isPaused() {
        return stat(stats -> stats.settings().paused() ? 1 : 0) == 1;
    }

    @Override
    public Map<String, String> getSettings() {
        QueueStats stats = node.queueStats(name);
        Map<String, String> settings = new LinkedHashMap<>();
        if (stats != null) {
            QueueDefinition definition = node.definition(stats);
            definition.shown().forEach(setting -> settings.put(setting.name(), definition.text(setting)));
        }
        return settings;
    }

    @Override
    public List<MessageRow> browse(int n) {
        return rows(EnumSet.complementOf(EnumSet.of(MessageState.DEAD)), n);
    }

    @Override
    public List<MessageRow> browseDead(int n) {
        return rows(EnumSet.of(MessageState.DEAD), n);
    }

    @Override
    public List<MessageRow> browseDeadMoved(int n) {
        int limit = limit(n);
        return PlainErrors.call(() -> {
            List<MessageRow> rows = new ArrayList<>();
            scanMoved((dead, holder) -> rows.add(MessageRow.of(dead)) && rows.size() < limit);
            return rows;
        });
    }

    @Override
    public List<String> errors() {
        return PlainErrors.call(() -> {
            var groups = new ErrorGroups();
            Predicate<MessageStatus<EncodedMessage>> count = dead -> {
                groups.add(dead);
                return true;
            };
            scanMoved((dead, holder) -> count.test(dead));
            scanOwn(count);
            groups.compact();
            var table = new TextTable("ERROR", "COUNT", "TEXT");
            groups.mostFrequentFirst()
                    .forEach(group -> table.add(
                            group.kind().id(), group.count(), group.kind().text()));
            if (groups.omitted() > 0) {
                table.add("-", groups.omitted(), "rarer errors");
            }
            return table.linesForDialog();
        });
    }

    @Override
    public List<MessageRow> browseByError(String error, int n) {
        String id = errorId(error);
        int limit = limit(n);
        return PlainErrors.call(() -> {
            List<MessageRow> rows = new ArrayList<>();
            BiPredicate<MessageStatus<EncodedMessage>, String> collect = (dead, state) -> {
                if (ErrorPattern.of(error(dead)).isSelectedBy(id)) {
                    rows.add(MessageRow.of(dead, state));
                }
                return rows.size() < limit;
            };
            // The id of a moved one means another message in this queue.
            scanMoved((dead, holder) -> collect.test(dead, "dead, in queue " + holder));
            if (rows.size() < limit) {
                scanOwn(dead -> collect.test(dead, "dead"));
            }
            return rows;
        });
    }

    private static String error(MessageStatus<EncodedMessage> dead) {
        return Objects.requireNonNull(dead.error(), "a dead letter has at least a default error");
    }

    private static String errorId(String entered) {
        String id = entered.strip();
        if (!ErrorPattern.ID.matcher(id).matches()) {
            throw new IllegalArgumentException("error must be 12 hexadecimal digits: the operation errors lists them");
        }
        return id;
    }

    /** Passes the dead letters in the dead-letter queue, and its name, to the visitor until it returns false. */
    private void scanMoved(BiPredicate<MessageStatus<EncodedMessage>, String> visitor) {
        MovedDeadLetters moved = MovedDeadLetters.of(node.queueStats(name));
        if (moved != null) {
            CurrentCaller.authorize(Operation.BROWSE, name, moved.holder());
            moved.scan(
                    node, node.queue(moved.holder(), PayloadCodec.raw()), dead -> visitor.test(dead, moved.holder()));
        }
    }

    /** Passes the dead letters in the queue itself to the visitor, until it returns false. It ends even if more keep dying. */
    private void scanOwn(Predicate<MessageStatus<EncodedMessage>> visitor) {
        var unused = queue().size(); // a read barrier
        long end = node.nextMessageId(queue());
        node.scan(queue(), Set.of(MessageState.DEAD), 0, dead -> dead.message().id() < end && visitor.test(dead));
    }

    private static int limit(int n) {
        if (n < 0 || n > MAX_ROWS) {
            throw new IllegalArgumentException(
                    "n is " + n + ": it must be 1 to " + MAX_ROWS + ", or 0 for " + DEFAULT_ROWS);
        }
        return n == 0 ? DEFAULT_ROWS : n;
    }

    /** Reads one message at a time, because messages may be much larger than their rows. */
    private List<MessageRow> rows(Set<MessageState> states, int n) {
        int limit = limit(n);
        return PlainErrors.call(() -> {
            List<MessageRow> rows = new ArrayList<>();
            List<MessageStatus<EncodedMessage>> next = queue().inspect(states, 0, 1);
            while (!next.isEmpty() && rows.size() < limit) {
                rows.add(MessageRow.of(next.get(0)));
                next = queue().inspect(states, next.get(0).message().id() + 1, 1);
            }
            return rows;
        });
    }

    @Override
    public String send(String payload) {
        if (payload.equals(DescribedBean.PREFILLED_TEXT)) {
            throw new IllegalArgumentException("nothing was sent: the payload is still the console's placeholder");
        }
        byte[] bytes = payload.getBytes(StandardCharsets.UTF_8);
        String contentType = MessageJson.contentType(null, bytes);
        var message = new EncodedMessage(0, bytes, contentType, Map.of(), Instant.EPOCH, null);
        long id = PlainErrors.call(() -> queue().send(message));
        boolean stored = !node.isTopic(name);
        return "message " + id + (stored ? " is in queue " : " is published to topic ") + name + ", as " + contentType;
    }

    @Override
    public String requeue(long id) {
        if (!PlainErrors.call(() -> queue().deadLetters().requeue(id))) {
            throw new IllegalArgumentException("message " + id + " is not a dead letter of queue " + name
                    + ": browseDead shows them" + topicWarning());
        }
        return "message " + id + " is ready again, in its old place";
    }

    @Override
    public int requeueAll() {
        return PlainErrors.call(() -> queue().deadLetters().requeueFirst(Integer.MAX_VALUE));
    }

    @Override
    public String redrive(int rate) {
        return start(RedriveOptions.all().rate(rate));
    }

    @Override
    public String redriveByError(String error, int rate) {
        return start(RedriveOptions.byError(errorId(error)).rate(rate));
    }

    private String start(RedriveOptions options) {
        Consumer<String> authorize = other -> CurrentCaller.authorize(Operation.MANAGE, name, other);
        return PlainErrors.call(
                () -> node.startRedrive(queue(), options, authorize).toString() + topicWarning());
    }

    @Override
    public List<String> redrives() {
        return PlainErrors.call(() -> queue().deadLetters().redrives()).stream()
                .map(RedriveStatus::toString)
                .toList();
    }

    @Override
    public String cancelRedrive(long id) {
        return PlainErrors.call(() -> {
            RedriveStatus status = queue().deadLetters().cancelRedrive(id);
            if (status == null) {
                throw new IllegalArgumentException(
                        "queue " + name + " has no running or recent redrive " + id + ": redrives shows them");
            }
            return status.toString();
        });
    }

    @Override
    public String release(long id) {
        if (!PlainErrors.call(() -> queue().release(id))) {
            throw new IllegalArgumentException("message " + id + " of queue " + name
                    + " is neither delayed nor leased: browse shows the states" + topicWarning());
        }
        return "message " + id + " is ready";
    }

    @Override
    public List<String> consumers() {
        return PlainErrors.call(() -> queue().consumers()).stream()
                .map(consumer -> Objects.requireNonNullElse(consumer.name(), "unnamed") + " through "
                        + Objects.requireNonNullElse(consumer.member(), "a removed member") + ": " + consumer.leased()
                        + " leased, from message " + consumer.firstId())
                .map(MessageRow::asText)
                .toList();
    }

    @Override
    public List<String> tenants(int n) {
        int limit = limit(n);
        var table = new TextTable("TENANT", "READY", "LEASED", "DELAYED", "DEAD", "OLDEST", "STATE");
        for (TenantStatus tenant : PlainErrors.call(() -> queue().tenants(limit))) {
            table.add(
                    MessageRow.asText(tenant.name()),
                    tenant.ready(),
                    tenant.leased(),
                    tenant.delayed(),
                    tenant.dead(),
                    tenant.ready() == 0 ? "-" : NodeBean.age(tenant.oldestAge()),
                    TenantText.limits(tenant.throttledBy(), tenant.refusedBy()));
        }
        return table.linesForDialog();
    }

    @Override
    public long purgeTenant(String tenant) {
        if (tenant.equals(DescribedBean.PREFILLED_TEXT)) {
            throw new IllegalArgumentException("nothing was purged: the tenant is still the console's placeholder");
        }
        return PlainErrors.call(() -> queue().purgeTenant(tenant));
    }

    @Override
    public List<String> subscriptions() {
        var table = new TextTable("SUBSCRIBER", "BACKLOG", "FORWARDED", "DROPPED", "REFUSED", "STATE AND FILTER");
        for (SubscriptionStatus status : PlainErrors.call(() -> queue().subscriptions())) {
            Subscription subscription = status.subscription();
            String state =
                    SubscriptionText.state(status.isBlocking(), status.isDropping(), subscription.dropWhenFull());
            table.add(
                    subscription.queue(),
                    status.backlog(),
                    status.forwarded(),
                    status.dropped(),
                    status.refused(),
                    (state.isEmpty() ? "" : state + ", ") + SubscriptionText.filter(subscription.filter()));
        }
        return table.linesForDialog();
    }

    @Override
    public String subscribe(String queue, String filter, boolean blockWhenFull) {
        boolean all =
                filter.equals(DescribedBean.PREFILLED_TEXT) || filter.strip().equals("*");
        Subscription subscription = authorized(Operation.SUBSCRIBE, queue)
                .filter(all ? List.of() : FilterText.conditions(filter))
                .dropWhenFull(!blockWhenFull);
        return PlainErrors.call(() -> {
            List<SubscriptionStatus> before = queue().subscriptions();
            queue().addSubscription(subscription);
            return "topic " + name + " forwards to " + subscription
                    + lines(node.subscriptionWarnings(name, before, List.of(subscription)));
        });
    }

    @Override
    public String convertToTopic(String queues) {
        List<Subscription> all = NAME_SEPARATOR
                .splitAsStream(queues.strip())
                .map(queue -> authorized(Operation.CONVERT, queue))
                .toList();
        return PlainErrors.call(() -> {
            List<SubscriptionStatus> before = queue().subscriptions();
            queue().convertToTopic(all);
            return "topic " + name + " forwards to " + all + lines(node.subscriptionWarnings(name, before, all));
        });
    }

    private Subscription authorized(Operation operation, String queue) {
        if (queue.equals(DescribedBean.PREFILLED_TEXT)) {
            throw new IllegalArgumentException("nothing was changed: the queue is still the console's placeholder");
        }
        Subscription subscription = Subscription.of(queue.strip());
        CurrentCaller.authorize(operation, name, subscription.queue());
        return subscription;
    }

    @Override
    public String unsubscribe(String queue) {
        String subscriber = authorized(Operation.SUBSCRIBE, queue).queue();
        if (!PlainErrors.call(() -> queue().removeSubscription(subscriber))) {
            throw new IllegalArgumentException("queue " + subscriber + " does not subscribe to " + name);
        }
        return "queue " + subscriber + " no longer subscribes to " + name;
    }

    @Override
    public String outcome(long id) {
        if (id < 1) {
            throw new IllegalArgumentException("no message has the id " + id);
        }
        return PlainErrors.call(() -> describe(queue().outcome(id)));
    }

    @Override
    public String outcomeByKey(String key) {
        return PlainErrors.call(() -> {
            MessageOutcome outcome = queue().outcomeByKey(key);
            if (outcome.id() == 0) {
                throw new IllegalArgumentException(
                        "queue " + name + " had no send with the key " + key + ", or has forgotten it");
            }
            return describe(outcome);
        });
    }

    private static String describe(MessageOutcome outcome) {
        EncodedMessage result = outcome.result(PayloadCodec.raw());
        EncodedMessage progress = outcome.progress(PayloadCodec.raw());
        return outcome
                + (outcome.isPending() && outcome.isCancelled()
                        ? "\ncancelled: until its handler stops, it stays leased"
                        : "")
                + (progress == null ? "" : "\nprogress: " + MessageRow.preview(progress.payload()))
                + (outcome.deliveryCount() == 0 ? "" : "\ndeliveries: " + outcome.deliveryCount())
                + (outcome.lastError() == null ? "" : "\nlast error: " + outcome.lastError())
                + (outcome.error() == null ? "" : "\nerror: " + outcome.error())
                + (result == null
                        ? ""
                        : "\nresult (" + result.contentType() + "): " + MessageRow.preview(result.payload()));
    }

    @Override
    public String delete(long id) {
        if (!PlainErrors.call(() -> queue().delete(id))) {
            throw new IllegalArgumentException("message " + id + " was not deleted from queue " + name
                    + ": it does not exist, or it is leased" + topicWarning());
        }
        return "message " + id + " is deleted, on all members";
    }

    @Override
    public long purge() {
        return PlainErrors.call(() -> queue().purge());
    }

    @Override
    public long purgeDead() {
        return PlainErrors.call(() -> queue().deadLetters().purge());
    }

    @Override
    public String changeSetting(String name, String value) {
        change(QueueSetting.named(name), value.trim());
        return name + " of queue " + this.name + " is " + value.trim() + " now, on all members" + settingWarnings(name);
    }

    @Override
    public String resetSetting(String name) {
        QueueSetting setting = QueueSetting.named(name);
        change(setting, setting.defaultText());
        return name + " of queue " + this.name + " is " + (setting.optional() ? "unset" : setting.defaultText())
                + " now, on all members";
    }

    @Override
    public String extendTimeToLive(String timeToLive) {
        String checked = QueueSetting.named("timeToLive").checked(timeToLive.trim());
        return PlainErrors.call(() -> {
            queue().extendTimeToLive(Objects.requireNonNull(TimeText.parse(checked)));
            return "timeToLive of queue " + name + " is " + checked + " now, also for its stored messages"
                    + settingWarnings("timeToLive");
        });
    }

    private String settingWarnings(String setting) {
        return lines(
                node.settingWarnings(name, QueueSetting.named(setting)::equals).join());
    }

    private String topicWarning() {
        return node.isTopic(name) ? lines(List.of(Effects.ofManaging(name, node.subscriberNames(name)))) : "";
    }

    private static String lines(List<String> warnings) {
        return warnings.stream().map(warning -> "\nwarning: " + warning).collect(Collectors.joining());
    }

    private void change(QueueSetting setting, String value) {
        Map<String, String> values = Map.of(setting.name(), setting.checked(value));
        CurrentCaller.authorize(Operation.CONFIGURE, name, values.get("deadLetterQueue"));
        PlainErrors.join(() -> node.changeSettings(name, values, null));
    }

    @Override
    public MessageRow find(String name) {
        return PlainErrors.call(() -> {
            MessageStatus<EncodedMessage> found = queue().find(name);
            if (found == null) {
                throw new IllegalArgumentException(
                        "queue " + this.name + " has no message named " + name + topicWarning());
            }
            return MessageRow.of(found);
        });
    }

    @Override
    public String cancel(String name) {
        Cancellation result = PlainErrors.call(() -> queue().cancel(name));
        String leased = result.leasedId() == 0
                ? ""
                : "; message " + result.leasedId() + " of that name is leased, and was left alone";
        if (!result.cancelled()) {
            throw new IllegalArgumentException("queue " + this.name + " has no waiting message named " + name + leased
                    + (leased.isEmpty() && CancelText.mayBeId(name) ? "; if that is its id, use cancelById" : ""));
        }
        return "message " + result.cancelledId() + " is cancelled, on all members" + leased;
    }

    @Override
    public String cancelById(long id) {
        return CancelText.of(name, id, PlainErrors.call(() -> queue().cancel(id))) + topicWarning();
    }
}
