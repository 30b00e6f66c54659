package io.raftqueue.server.client;

import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.QueueFullException;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** For each send option and queue setting: how to use it, and how to observe in one word what it does for a message. */
final class OptionProbes {
    static final String PAYLOAD = "traveller";

    /** As the value of a setting, it stands for one more queue. */
    static final String OTHER_QUEUE = "other";

    private static final SendOptions NONE = SendOptions.none();
    private static final SendOptions KEYED = NONE.key("k");
    private static final SendOptions GROUPED = NONE.group("g");
    private static final SendOptions TENANT = NONE.tenant("t");
    private static final SendOptions KEEPING = NONE.name("n").keepExisting(true);
    private static final Duration LONG = Duration.ofHours(5);

    /** @param late whether the settings would prevent the first delivery, so that they are changed after it */
    record Probe(SendOptions options, Map<String, String> settings, boolean late, Function<Arrived, String> observe) {}

    private OptionProbes() {}

    static Probe of(String row) {
        return switch (row) {
            case "send.key" -> option(KEYED, Arrived::key);
            case "send.group" -> option(GROUPED, Arrived::group);
            case "send.delay" -> option(NONE.delay(LONG), Arrived::state);
            case "send.ttl" -> option(NONE.timeToLive(LONG), alive(Arrived::timeLeft));
            case "send.name" -> option(NONE.name("n"), Arrived::name);
            case "send.priority" -> option(NONE.priority(5), Arrived::priority);
            case "send.at" -> option(NONE.at(Instant.now().plus(LONG)), Arrived::state);
            case "send.keepExisting" -> option(KEEPING, Arrived::keepExisting);
            case "send.tenant" -> option(TENANT, Arrived::tenant);
            case "maxMessages" -> setting(Map.of(row, "1"), message -> message.capacity(NONE));
            case "maxBytes" -> setting(Map.of(row, "" + PAYLOAD.length()), message -> message.capacity(NONE));
            case "maxDeliveries" -> setting(Map.of(row, "3"), alive(Arrived::deliveriesLeft));
            case "lease" ->
                setting(
                        Map.of(row, "5h"),
                        alive(message -> hours(message.lease().leaseRemaining())));
            case "retryDelay" -> setting(Map.of(row, "70m", "maxRetryDelay", "9h"), alive(Arrived::backoff));
            case "maxRetryDelay" -> setting(Map.of(row, "70m", "retryDelay", "70m"), alive(Arrived::backoff));
            case "delay" -> setting(Map.of(row, "5h"), Arrived::state);
            case "timeToLive" -> setting(Map.of(row, "5h"), alive(Arrived::timeLeft));
            case "keepExpired" -> lateSetting(Map.of(row, "true", "timeToLive", "1s"), Arrived::finalState);
            case "deduplicationWindow" -> new Probe(KEYED, Map.of(row, "0s"), false, Arrived::key);
            case "paused" -> lateSetting(Map.of(row, "true"), alive(message -> message.leasedOfTwo(NONE)));
            case "rateLimit" -> lateSetting(Map.of(row, "1/h"), alive(message -> message.leasedOfTwo(NONE)));
            case "maxLeased" -> setting(Map.of(row, "1"), alive(message -> message.leasedOfTwo(NONE)));
            case "deadLetterQueue" -> setting(Map.of(row, OTHER_QUEUE), Arrived::rejection);
            case "maxMessageBytes" -> lateSetting(Map.of(row, "1"), Arrived::state);
            // It concerns only SQS: a lease must still get one message of the group.
            case "pipelinedReceives" ->
                new Probe(GROUPED, Map.of(row, "true"), false, alive(message -> message.leasedOfTwo(GROUPED)));
            case "tenantMaxLeased" ->
                new Probe(TENANT, Map.of(row, "1"), false, alive(message -> message.leasedOfTwo(TENANT)));
            case "tenantRateLimit" ->
                new Probe(TENANT, Map.of(row, "1/h"), true, alive(message -> message.leasedOfTwo(TENANT)));
            case "tenantMaxMessages" -> new Probe(TENANT, Map.of(row, "1"), false, message -> message.capacity(TENANT));
            // It concerns only sends over SQS: a tenant from elsewhere must stay as it is.
            case "fairReceives" -> new Probe(TENANT, Map.of(row, "true"), false, Arrived::tenant);
            case "keepOutcomes" -> setting(Map.of(row, "5h"), Arrived::outcome);
            default -> throw new AssertionError("add a probe for " + row);
        };
    }

    private static Probe option(SendOptions options, Function<Arrived, String> observe) {
        return new Probe(options, Map.of(), false, observe);
    }

    private static Probe setting(Map<String, String> settings, Function<Arrived, String> observe) {
        return new Probe(NONE, settings, false, observe);
    }

    private static Probe lateSetting(Map<String, String> settings, Function<Arrived, String> observe) {
        return new Probe(NONE, settings, true, observe);
    }

    private static Function<Arrived, String> alive(Function<Arrived, String> observe) {
        return message -> message.status().state() == MessageState.DEAD ? "-" : observe.apply(message);
    }

    private static String hours(Duration time) {
        return time.plusMinutes(30).toHours() + "h";
    }

    /** The only message of a queue, after its transition. */
    record Arrived(
            RaftQueue<String> queue, long id, @Nullable Duration timeToLive) {
        private MessageStatus<String> status() {
            return queue.find(id);
        }

        private @Nullable Delivery<String> lease() {
            return queue.leaseAsync(Duration.ZERO).join();
        }

        /** Returns {@code effect} if the message has the option and it works, and "shown" if it only has it. */
        private static String word(boolean shown, boolean works, String effect) {
            if (shown) {
                return works ? effect : "shown";
            }
            return works ? "hidden" : "lost";
        }

        /** Repeats the message with its headers, because those of an imported dead letter include its error. */
        String key() {
            RaftQueue<EncodedMessage> raw = queue.node().queue(queue.name(), PayloadCodec.raw());
            return word(
                    "k".equals(status().message().key()),
                    !raw.submit(raw.find(id).message().payload(), KEYED).stored(),
                    "dedups");
        }

        String group() {
            return word(
                    "g".equals(status().message().group()),
                    queue.find(queue.send("next", GROUPED)).blockedBy() == id,
                    "blocks");
        }

        String name() {
            return word("n".equals(status().message().name()), queue.find("n") != null, "found");
        }

        String priority() {
            queue.send("rival", NONE.priority(4));
            return word(status().message().priority() == 5, lease().id() == id, "first");
        }

        String tenant() {
            return word(
                    "t".equals(status().message().tenant()),
                    queue.tenants(9).stream().anyMatch(tenant -> tenant.name().equals("t")),
                    "listed");
        }

        String keepExisting() {
            if (!queue.submit("next", KEEPING).stored()) {
                return "kept";
            }
            return status() == null ? "replaced" : "beside";
        }

        String outcome() {
            return queue.settings().get("keepOutcomes").equals("5h")
                    ? queue.outcome(id).state().name().toLowerCase(Locale.ROOT)
                    : "off";
        }

        String state() {
            return status().reason() == MessageStatus.Reason.EXPIRED
                    ? "expired"
                    : status().state().name().toLowerCase(Locale.ROOT);
        }

        String finalState() {
            await().until(() -> timeToLive == null || status().state() == MessageState.DEAD);
            return state();
        }

        String timeLeft() {
            return timeToLive == null ? "none" : hours(timeToLive);
        }

        String capacity(SendOptions options) {
            try {
                queue.send("x", options);
                return "free";
            } catch (QueueFullException e) {
                return "full";
            }
        }

        String deliveriesLeft() {
            int count = 0;
            for (Delivery<String> next = lease(); next != null; next = lease()) {
                next.nack(Duration.ZERO);
                count++;
            }
            return Integer.toString(count);
        }

        String backoff() {
            lease().nack();
            Instant until = status().until();
            return hours(until == null ? Duration.ZERO : Duration.between(Instant.now(), until));
        }

        /** Sends another message, and counts how many of the two can be leased together. */
        String leasedOfTwo(SendOptions options) {
            queue.send("next", options);
            int first = queue.leaseAsync(2, Duration.ZERO).join().all().size();
            return Integer.toString(first + (lease() == null ? 0 : 1));
        }

        String rejection() {
            lease().reject("again");
            String target = queue.settings().get("deadLetterQueue");
            await().until(() ->
                    status() == null && queue.node().queueStats(target).depth() == 1);
            return "moves";
        }
    }
}
