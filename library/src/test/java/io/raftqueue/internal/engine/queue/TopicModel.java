package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.text.HeaderFilter;
import io.raftqueue.internal.base.text.HeaderFilter.Term;
import io.raftqueue.internal.engine.queue.ReferenceModel.ModelQueue;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Result.Refusal;
import io.raftqueue.internal.model.command.Result.SendOutcome;
import io.raftqueue.internal.model.command.Subscribe;
import io.raftqueue.internal.model.command.Subscriber;
import io.raftqueue.internal.model.command.SubscriberStats;
import io.raftqueue.internal.model.command.TopicStats;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The subscriptions of one queue of the {@link ReferenceModel}, and the rules that change them. */
final class TopicModel {
    static final class Subscription {
        Subscriber subscriber;
        long forwarded;
        long dropped;
        long refused;
        int missingBytes;

        String queue() {
            return subscriber.queue();
        }

        /** Written without {@link HeaderFilter#matches}. */
        boolean matches(MessageBody message) {
            List<Term> terms = subscriber.filter().terms();
            return terms.stream()
                    .allMatch(named -> terms.stream()
                            .anyMatch(term -> term.header().equals(named.header())
                                    && meets(term, message.headers().get(term.header()))));
        }

        private static boolean meets(Term term, String value) {
            return switch (term.match()) {
                case EQUALS -> term.value().equals(value);
                case PREFIX -> value != null && value.startsWith(term.value());
                case ABSENT -> value == null;
            };
        }
    }

    /** What the subscribers miss of one command. */
    static final class Drops {
        /** The subscriptions whose queues are full, each with the size of its first message. */
        private final Map<Subscription, Integer> all = new HashMap<>();

        /** The full tenants of each subscription. */
        private final Map<Subscription, Set<String>> tenants = new HashMap<>();

        /** Those that {@link #all} gets if the messages of the other tenants do not fit either. */
        private final Map<String, Map<Subscription, Integer>> candidates = new HashMap<>();

        /** Drops more for a queue that has no capacity, first the full tenants. Returns false if nothing is left to drop. */
        boolean widen(String queue, Map<Subscription, Integer> droppable, Set<String> fullTenants) {
            if (candidates.putIfAbsent(queue, droppable) == null) {
                droppable.keySet().forEach(each -> tenants.put(each, fullTenants));
                return true;
            }
            int before = all.size();
            all.putAll(candidates.get(queue));
            return all.size() > before;
        }

        boolean covers(Subscription subscription, MessageBody message) {
            return all.containsKey(subscription)
                    || tenants.getOrDefault(subscription, Set.of()).contains(tenantOf(message));
        }
    }

    static String tenantOf(MessageBody message) {
        return new ReferenceModel.Message(0, message, 0, 0).tenant();
    }

    /** The messages of one command that topics forward to one queue. */
    static final class Copies {
        private record Copy(Subscription by, int size) {}

        private final TreeMap<Integer, Copy> byPosition = new TreeMap<>();

        void add(int position, Subscription by, MessageBody message) {
            byPosition.put(position, new Copy(by, message.size()));
        }

        boolean has(int position) {
            return byPosition.containsKey(position);
        }

        /** Returns the subscriptions, each with the size of its first message. */
        Map<Subscription, Integer> firstSizes() {
            return byPosition.values().stream()
                    .collect(Collectors.toMap(Copy::by, Copy::size, (first, later) -> first));
        }

        /** Returns those of the {@link #firstSizes} that a full queue skips. */
        Map<Subscription, Integer> droppable() {
            Map<Subscription, Integer> sizes = new HashMap<>(firstSizes());
            sizes.keySet().removeIf(each -> !each.subscriber.dropWhenFull());
            return sizes;
        }

        /** Names the queue if the message at fault is a copy. */
        Result.Refused named(Result.Refused refused) {
            return refused == null || !has(refused.at())
                    ? refused
                    : new Result.Refused(
                            refused.reason(),
                            refused.at(),
                            refused.tenant(),
                            byPosition.get(refused.at()).by().queue());
        }

        void onRefused(Result.Refused refused) {
            byPosition.values().forEach(copy -> copy.by().refused++);
            if (refused.reason() == Refusal.QUEUE_FULL && refused.tenant() == null) {
                firstSizes().forEach((each, size) -> each.missingBytes = size);
            }
        }
    }

    final TreeMap<String, Subscription> subscriptions = new TreeMap<>();

    /** Whether a consumer has received one of the queue's messages. */
    boolean inUse;

    private long published;
    private long unmatched;

    boolean exists() {
        return !subscriptions.isEmpty();
    }

    List<Subscription> matching(MessageBody message) {
        return subscriptions.values().stream()
                .filter(each -> each.matches(message))
                .toList();
    }

    /** Counts a message, and passes on the subscribers that get it. */
    void publish(MessageBody message, Drops dropped, Consumer<String> store) {
        published++;
        unmatched += matching(message).isEmpty() ? 1 : 0;
        for (Subscription each : matching(message)) {
            if (dropped.covers(each, message)) {
                each.missingBytes = dropped.all.getOrDefault(each, each.missingBytes);
                each.dropped++;
            } else {
                each.missingBytes = 0;
                each.forwarded++;
                store.accept(each.queue());
            }
        }
    }

    /** Returns what the sender is told, given what the name has met in the topic and in each subscriber. */
    static SendOutcome outcome(long id, SendOutcome own, List<SendOutcome> copies) {
        List<SendOutcome> all = Stream.concat(Stream.of(own), copies.stream()).toList();
        long leased = all.stream()
                .mapToLong(SendOutcome::leasedId)
                .filter(each -> each > 0)
                .findFirst()
                .orElse(0);
        if ((copies.isEmpty() ? all : copies).stream().allMatch(each -> each.kind() == SendOutcome.Kind.KEPT)) {
            return new SendOutcome(id, SendOutcome.Kind.KEPT, 0, leased);
        }
        return all.stream()
                .filter(each -> each.kind() == SendOutcome.Kind.REPLACED)
                .findFirst()
                .map(first -> new SendOutcome(id, first.kind(), first.replacedId(), leased))
                .orElse(new SendOutcome(id, SendOutcome.Kind.STORED, 0, leased));
    }

    boolean unsubscribe(String queue) {
        boolean existed = subscriptions.remove(queue) != null;
        if (!exists()) {
            published = 0;
            unmatched = 0;
        }
        return existed;
    }

    /** Returns the refusal if that queue is a topic, or null. */
    static Result.Refused asTarget(String name, ReferenceModel model) {
        ModelQueue queue = name == null ? null : model.queues.get(name);
        return queue != null && queue.topic.exists() ? Result.Refused.by(name, Refusal.IS_TOPIC) : null;
    }

    static Result subscribe(Subscribe command, ReferenceModel model, int maxQueues) {
        List<String> names = Stream.concat(
                        Stream.of(command.queue()),
                        command.subscribers().stream().map(Subscriber::queue))
                .toList();
        for (String name : names.subList(1, names.size())) {
            if (asTarget(name, model) != null) {
                return asTarget(name, model);
            }
        }
        Result.Refused refused = asTarget(command.queue(), model) == null ? checkConversion(command, model) : null;
        List<String> missing =
                names.stream().filter(name -> !model.queues.containsKey(name)).toList();
        if (refused != null) {
            return refused;
        } else if (model.queues.size() + missing.size() > maxQueues) {
            return new Result.Refused(Refusal.TOO_MANY_QUEUES);
        }
        missing.forEach(name -> model.create(name, command.epochMillis()));
        TopicModel topic = model.queues.get(command.queue()).topic;
        for (Subscriber subscriber : command.subscribers()) {
            topic.subscriptions.computeIfAbsent(subscriber.queue(), name -> new Subscription()).subscriber = subscriber;
        }
        return new Result.Configured();
    }

    private static Result.Refused checkConversion(Subscribe command, ReferenceModel model) {
        String name = command.queue();
        for (Map.Entry<String, ModelQueue> other : model.queues.entrySet()) {
            ModelQueue source = other.getValue();
            if (source.topic.subscriptions.containsKey(name)) {
                return Result.Refused.by(other.getKey(), Refusal.IS_SUBSCRIBER);
            } else if (name.equals(source.deadLetterQueue)
                    || source.redrives.progress().stream()
                            .anyMatch(task -> !task.state().hasEnded() && name.equals(task.target()))) {
                return Result.Refused.by(other.getKey(), Refusal.GETS_DEAD_LETTERS);
            }
        }
        ModelQueue queue = model.queues.get(name);
        return queue != null && queue.topic.inUse && !command.converts()
                ? Result.Refused.by(name, Refusal.IN_USE)
                : null;
    }

    TopicStats stats() {
        return new TopicStats(
                published,
                unmatched,
                subscriptions.values().stream()
                        .map(each -> new SubscriberStats(
                                each.subscriber, each.forwarded, each.dropped, each.refused, each.missingBytes))
                        .toList());
    }
}
