package io.raftqueue.internal.model.health;

import io.raftqueue.MessageState;
import io.raftqueue.QueueStats;
import io.raftqueue.RateLimit;
import io.raftqueue.internal.base.text.UsagePart;
import io.raftqueue.internal.model.command.QueueUsage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Describes the health issues of queues. All queues with the same problem share one issue. */
public final class QueueHealth {
    /** The maximum number of queues named in an issue; those with the most messages come first. */
    private static final int MAX_NAMED = 3;

    static final String HANDLER_HANGS = "handler-hangs";

    private static final int MAX_DIAGNOSED = 5;
    private static final Duration IDLE_THRESHOLD = Duration.ofMinutes(1);

    private QueueHealth() {}

    /**
     * Returns the issues, most severe first.
     *
     * @param idleTime returns how long a queue has not delivered a message
     * @param sendsRefused whether sends to a queue are refused for lack of heap
     * @param usage returns what a queue takes of the heap, which decides the remedy
     */
    static List<HealthIssue> of(
            List<QueueStats> queues,
            Function<QueueStats, Duration> idleTime,
            Function<QueueStats, Diagnosis> diagnosis,
            Predicate<QueueStats> sendsRefused,
            Function<String, QueueUsage> usage,
            TopicHealth topics) {
        var found = new ArrayList<HealthIssue>();
        var stopped = AffectedQueues.of(
                queues.stream().filter(QueueStats::leasesRefused).toList(), QueueHealth::messages);
        if (stopped.any()) {
            UsagePart part = usage.apply(stopped.first().get(0)).largestPartForLeases();
            found.add(stopped.issue(
                    "leases-refused",
                    true,
                    "Leases are refused on " + stopped.names() + ": " + heapCause(stopped, part)
                            + ", so workers get only retries",
                    heapRemedy(stopped, part)));
        }
        var refusing = AffectedQueues.of(
                queues.stream().filter(sendsRefused).toList(),
                queue -> usage.apply(queue.name()).chargedHeap());
        if (refusing.any()) {
            UsagePart part =
                    UsagePart.largest(usage.apply(refusing.first().get(0)).heapParts());
            found.add(refusing.issue(
                    "queue-sends-refused",
                    true,
                    "Sends with a delay, group, priority, name, tenant or key are refused on " + refusing.names() + ": "
                            + heapCause(refusing, part),
                    heapRemedy(refusing, part)));
        }
        found.addAll(diagnosed(queues, diagnosis, usage));
        found.addAll(topics.issues(usage));
        var full = AffectedQueues.of(
                queues.stream()
                        .filter(queue -> isFull(queue) && !topics.coversFull(queue))
                        .toList(),
                QueueStats::depth);
        if (full.any()) {
            found.add(full.issue(
                    "queue-full",
                    true,
                    full.names() + full.are() + " full: sends are rejected",
                    "Consume messages, or raise maxMessages or maxBytes."));
        }
        var unconsumed = AffectedQueues.of(
                queues.stream()
                        .filter(queue ->
                                !topics.isTopic(queue) && isUnconsumed(queue, idleTime.apply(queue), diagnosis))
                        .toList(),
                QueueStats::depth);
        if (unconsumed.any()) {
            found.add(unconsumed.issue(
                    "nobody-takes",
                    false,
                    "No consumers on " + unconsumed.names() + ": " + unconsumed.count("message") + " waiting",
                    "Check that the workers are running, and that their handlers return."));
        }
        var holding = AffectedQueues.of(
                queues.stream()
                        .filter(queue -> topics.isTopic(queue) && isUnconsumed(queue, idleTime.apply(queue), diagnosis))
                        .toList(),
                QueueStats::depth);
        if (holding.any()) {
            String topic = holding.first().get(0);
            found.add(holding.issue(
                    "topic-holds",
                    false,
                    holding.count("message") + " in " + holding.names()
                            + " reached no subscriber: a topic does not forward what it already holds",
                    "\"queue move " + topic + " " + topic + "\" passes them on. Or receive or purge them."));
        }
        var dead = AffectedQueues.of(
                queues.stream().filter(queue -> queue.dead() > 0).toList(), QueueStats::dead);
        if (dead.any()) {
            found.add(dead.issue(
                    "dead-letters",
                    false,
                    dead.count("dead letter") + " in " + dead.names(),
                    "Check why they failed, then requeue or delete them. " + seeErrors(dead)));
        }
        var paused = AffectedQueues.of(
                queues.stream()
                        .filter(queue -> queue.settings().paused() && !topics.isTopic(queue))
                        .toList(),
                QueueStats::depth);
        if (paused.any()) {
            found.add(paused.issue(
                    "paused",
                    false,
                    paused.names() + paused.are() + " paused: " + paused.count("message") + " waiting",
                    "Resume when the workers can continue."));
        }
        var heldBack = AffectedQueues.of(
                queues.stream()
                        .filter(queue -> hasOldBacklog(queue)
                                && !isUnconsumed(queue, idleTime.apply(queue), diagnosis)
                                && diagnosis.apply(queue).heldBackBy() != null)
                        .toList(),
                QueueStats::depth);
        if (heldBack.any()) {
            String limits = queues.stream()
                    .filter(queue -> heldBack.first().contains(queue.name()))
                    .flatMap(queue -> Stream.ofNullable(diagnosis.apply(queue).heldBackBy()))
                    .distinct()
                    .collect(Collectors.joining(", "));
            found.add(heldBack.issue(
                    "held-back",
                    false,
                    heldBack.names() + heldBack.are() + " held back by " + limits + ": " + heldBack.count("message")
                            + " waiting",
                    "If that is intended, do nothing. Otherwise raise the limit with \"queue set "
                            + heldBack.first().get(0) + "\"."));
        }
        return found;
    }

    /**
     * Returns an issue for each of the fullest dead-letter queues.
     *
     * @param queues the queues that the caller may see
     * @param moved returns how many dead letters of a queue wait in its dead-letter queue, at most
     */
    static List<HealthIssue> ofDeadLetterQueues(
            List<QueueStats> queues, ToLongFunction<QueueStats> moved, Function<String, @Nullable QueueStats> byName) {
        Map<String, List<QueueStats>> sources = queues.stream()
                .filter(queue -> moved.applyAsLong(queue) > 0)
                .collect(Collectors.groupingBy(
                        queue -> String.valueOf(queue.settings().deadLetterQueue())));
        return sources.keySet().stream()
                .flatMap(name -> Stream.ofNullable(byName.apply(name)))
                .sorted(Comparator.comparingLong(QueueStats::depth).reversed())
                .limit(MAX_NAMED)
                .map(holder -> {
                    var all = AffectedQueues.of(sources.getOrDefault(holder.name(), List.of()), moved);
                    var affected = new AffectedQueues(
                            all.first(), all.more(), Math.min(all.messages(), holder.depth() + holder.delayed()));
                    return affected.issue(
                            "dead-letters",
                            false,
                            affected.count("dead letter") + " in " + holder.name() + ", the dead-letter queue of "
                                    + affected.names(),
                            "Check why they failed, then requeue or delete them. " + seeErrors(affected));
                })
                .toList();
    }

    private static long messages(QueueStats queue) {
        return queue.depth() + queue.leased() + queue.delayed() + queue.dead();
    }

    /** @param part the largest of the first queue */
    private static String heapCause(AffectedQueues queues, UsagePart part) {
        return (queues.first().size() == 1
                        ? "it has used up its share of the heap,"
                        : "they have used up their shares of the heap, "
                                + queues.first().get(0))
                + " mostly with " + part.noun();
    }

    private static String heapRemedy(AffectedQueues queues, UsagePart part) {
        return part.remedyOr(UsagePart.MORE_HEAP) + "."
                + (part == UsagePart.DEAD_LETTERS ? " " + seeErrors(queues) : "");
    }

    private static HealthIssue unmovable(QueueStats queue, Diagnosis.Unmovable cause) {
        String target = queue.settings().deadLetterQueue();
        String reason = switch (cause) {
            case MISSING -> "that queue does not exist";
            case OTHER_KIND -> "only one of the two is an SQS FIFO queue";
            case FULL -> "that queue is full";
            case TOO_LARGE -> "the first is larger than its maxBytes";
            case SHARE_USED_UP -> "that queue has used up its share of the heap or the disk";
        };
        String remedy = switch (cause) {
            case MISSING -> "Create it";
            case OTHER_KIND -> "Recreate it as the same kind";
            case FULL -> "Consume its messages or raise its limits";
            case TOO_LARGE -> "Raise that limit";
            case SHARE_USED_UP -> "Consume its messages";
        };
        return new HealthIssue(
                "dead-letters-not-moved",
                false,
                "Dead letters of " + queue.name() + " cannot be moved to " + target + ": " + reason,
                remedy + ", or choose another (\"queue set " + queue.name() + " deadLetterQueue=NAME\"). They stay in "
                        + queue.name() + " until then.",
                List.of(queue.name()),
                0);
    }

    private static String seeErrors(AffectedQueues queues) {
        return "The web UI's Dead tab and \"queue errors " + queues.first().get(0)
                + "\" group them by error, and act on each group.";
    }

    /** Each of these issues quotes an error or a target, so it is about one queue. The longest queues come first. */
    private static List<HealthIssue> diagnosed(
            List<QueueStats> queues, Function<QueueStats, Diagnosis> diagnoses, Function<String, QueueUsage> usage) {
        var found = new ArrayList<HealthIssue>();
        for (QueueStats queue : queues.stream()
                .filter(each -> !diagnoses.apply(each).equals(Diagnosis.HEALTHY))
                .sorted(Comparator.comparingLong(each -> -each.depth() - each.delayed()))
                .toList()) {
            if (found.size() > MAX_DIAGNOSED) {
                break;
            }
            Diagnosis diagnosis = diagnoses.apply(queue);
            if (diagnosis.failures() != null) {
                found.add(failing(queue, diagnosis.failures()));
            }
            if (diagnosis.blocker() != null && queue.blocked() > 0) {
                found.add(blocked(queue, diagnosis.blocker()));
            }
            if (diagnosis.hanging() != null && queue.leased() > 0) {
                found.add(hanging(queue, diagnosis.hanging()));
            }
            if (!diagnosis.tenants().refused().isEmpty()) {
                found.add(tenantRefused(queue, diagnosis.tenants().refused().get(0), usage.apply(queue.name())));
            }
            if (diagnosis.unmovable() != null) {
                found.add(unmovable(queue, diagnosis.unmovable()));
            }
        }
        if (found.size() <= MAX_DIAGNOSED) {
            return found;
        }
        var first = new ArrayList<>(found.subList(0, MAX_DIAGNOSED));
        first.add(HealthIssue.ofNode(
                "more-queues",
                false,
                "Further failing or blocked queues are not listed here",
                "Sort the queues by failures or blocked messages, and open one."));
        return first;
    }

    /** Not critical: the limit does what it is for, and the other tenants are served. */
    private static HealthIssue tenantRefused(QueueStats queue, TenantLimits.Refused tenant, QueueUsage usage) {
        // The parts of the queue stand for those of its largest tenant.
        String remedy = switch (tenant.limit()) {
            case MAX_MESSAGES -> "Add consumers, purge the tenant, or raise tenantMaxMessages";
            case HEAP -> UsagePart.largest(usage.heapParts()).remedyOr(UsagePart.MORE_HEAP);
            case DISK -> UsagePart.largest(usage.diskParts()).remedyOr(UsagePart.MORE_DISK);
        };
        return new HealthIssue(
                "tenant-full",
                false,
                queue.name() + " refuses sends of " + tenant.description(),
                "Other tenants can still send. " + remedy + ". \"queue tenants " + queue.name()
                        + "\" lists the largest.",
                List.of(queue.name()),
                0);
    }

    private static HealthIssue failing(QueueStats queue, Diagnosis.Failures failures) {
        String nextStep = queue.settings().paused()
                ? "Then resume the queue (\"queue set " + queue.name() + " paused=false\")."
                : "Until then, pause the queue (\"queue set " + queue.name()
                        + " paused=true\"), so that they do not become dead letters.";
        return new HealthIssue(
                "deliveries-fail",
                true,
                (failures.all() ? "All" : "Most") + " deliveries of " + queue.name() + " fail: "
                        + (failures.error() == null
                                ? "leases expire, or the consumers nack or reject them"
                                : failures.error()),
                "Fix the consumers or what they depend on; failed messages are retried. " + nextStep,
                List.of(queue.name()),
                0);
    }

    /** Not critical: a long job that reports no progress looks the same. */
    private static HealthIssue hanging(QueueStats queue, Diagnosis.Hanging message) {
        return new HealthIssue(
                HANDLER_HANGS,
                false,
                "A handler of " + queue.name() + " may hang: " + message.holder() + " has held message " + message.id()
                        + " for over a minute without progress",
                "A thread dump of that process shows what it waits for. Fix that, restart the consumer, or end the lease (\"queue release "
                        + queue.name() + " " + message.id()
                        + "\"). If the job is only long, let it report progress, or raise the queue's lease.",
                List.of(queue.name()),
                message.id());
    }

    private static HealthIssue blocked(QueueStats queue, Diagnosis.Blocker blocker) {
        String arguments = queue.name() + " " + blocker.id();
        boolean leased = blocker.state() == MessageState.LEASED;
        String retry = blocker.state() == MessageState.READY
                ? "It is ready for a retry: check that the workers are running and the queue is not paused"
                : "Fix the cause and " + (leased ? "end its lease" : "make it ready") + " (\"queue release " + arguments
                        + "\")";
        return new HealthIssue(
                "group-blocked",
                false,
                "In " + queue.name() + ": group " + blocker.group() + " waits for message " + blocker.id() + ": "
                        + blocker.cause(),
                retry + ", or delete it" + (leased ? " once it is not leased" : "") + " (\"queue remove " + arguments
                        + "\").",
                List.of(queue.name()),
                blocker.id());
    }

    /** Whether a limit causes sends to be rejected. */
    public static boolean isFull(QueueStats queue) {
        long maxMessages = queue.settings().maxMessages();
        long maxBytes = queue.settings().maxBytes();
        return (maxMessages > 0 && queue.depth() + queue.leased() + queue.delayed() >= maxMessages)
                || (maxBytes > 0 && queue.bytes() >= maxBytes);
    }

    private static boolean isUnconsumed(
            QueueStats queue, Duration idleTime, Function<QueueStats, Diagnosis> diagnosis) {
        return queue.depth() > queue.blocked()
                && queue.leased() == 0
                && !queue.leasesRefused()
                && !queue.settings().paused()
                && isOverdue(queue, idleTime)
                && !diagnosis.apply(queue).tenants().allThrottled();
    }

    /** Whether messages have been available for so long that a consumer should have received one. */
    static boolean isOverdue(QueueStats queue, Duration idleTime) {
        // A low rate limit keeps waiting consumers idle between two deliveries.
        RateLimit rate = queue.settings().rateLimit();
        Duration expectedGap = rate == null ? Duration.ZERO : rate.period().dividedBy(rate.messages());
        return idleTime.compareTo(IDLE_THRESHOLD.plus(expectedGap)) > 0;
    }

    static boolean hasOldBacklog(QueueStats queue) {
        return queue.oldestAgeMillis() > IDLE_THRESHOLD.toMillis();
    }

    /**
     * The queues affected by one problem.
     *
     * @param messages the number of affected messages
     */
    private record AffectedQueues(List<String> first, int more, long messages) {
        static AffectedQueues of(List<QueueStats> queues, ToLongFunction<QueueStats> messages) {
            return new AffectedQueues(
                    queues.stream()
                            .sorted(Comparator.comparingLong(messages).reversed())
                            .limit(MAX_NAMED)
                            .map(QueueStats::name)
                            .toList(),
                    Math.max(0, queues.size() - MAX_NAMED),
                    queues.stream().mapToLong(messages).sum());
        }

        boolean any() {
            return !first.isEmpty();
        }

        String names() {
            return String.join(", ", first) + (more == 0 ? "" : " and " + more + " more");
        }

        String are() {
            return first.size() == 1 ? " is" : " are";
        }

        String count(String text) {
            return String.format(Locale.ROOT, "%,d %s%s", messages, text, messages == 1 ? "" : "s");
        }

        HealthIssue issue(String kind, boolean critical, String text, String remedy) {
            return new HealthIssue(kind, critical, text, remedy, first, 0);
        }
    }
}
