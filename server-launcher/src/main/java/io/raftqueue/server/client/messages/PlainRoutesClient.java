package io.raftqueue.server.client.messages;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.SendOptions;
import io.raftqueue.SendResult;
import io.raftqueue.Settlement;
import io.raftqueue.Worker;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.http.json.MessageJson;
import io.raftqueue.internal.http.json.SendOption;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.CommandFailure.Rejection;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The fallback for clusters with a node of 0.1.0, which cannot serve {@link io.raftqueue.RaftQueueClient}: one request
 * to the plain routes for each call. Those nodes do not deduplicate requests, so a send, requeue or purge whose response
 * is lost is not retried, and they drop the white space of JSON. They would refuse the error of an imported dead letter.
 */
final class PlainRoutesClient implements QueueClient {
    /** Shorter than the read timeouts of proxies. */
    private static final Duration MAX_WAIT = Duration.ofSeconds(20);

    /** A node responds only after the last step. */
    private static final Duration TENANT_PURGE_TIMEOUT = Duration.ofMinutes(10);

    private static final Duration WORKER_WAIT = Duration.ofSeconds(2);
    private static final Duration WORKER_RETRY_TIMEOUT = Duration.ofMinutes(10);
    private static final long WORKER_PAUSE_MILLIS = 500;

    private final ClusterClient once;
    private final ClusterClient retrying;

    /** Why a worker's last request failed; null if it succeeded. */
    private volatile @Nullable CommandFailure workerFailure;

    PlainRoutesClient(ClusterClient cluster, Duration timeout) {
        this.once = cluster.retryingFor(Duration.ZERO);
        this.retrying = cluster.retryingFor(timeout);
    }

    @Override
    public List<SendResult> send(String queue, List<Outgoing> batch) throws InterruptedException {
        ClusterClient.Request request = batchRequest(queue, batch);
        NodeClient.Response response = request.execute();
        var results = new ArrayList<SendResult>();
        JsonNode json = response.json();
        for (JsonNode id : json.path("ids")) {
            JsonNode result = json.path("results").path(results.size()); // only for batches with names
            results.add(new SendResult(
                    id.asLong(),
                    SendResult.Status.valueOf(
                            result.path("status").asText("stored").toUpperCase(Locale.ROOT)),
                    result.path("replacedId").asLong(),
                    result.path("leasedId").asLong()));
        }
        if (results.size() != batch.size()) {
            CommandFailure failure = request.toFailure(response);
            throw failure.isOutcomeUnknown() ? failure : failure.rejected(rejection(response));
        }
        return results;
    }

    private static @Nullable Rejection rejection(NodeClient.Response response) {
        return switch (response.status()) {
            case 400 -> Rejection.INVALID;
            case 413 -> Rejection.TOO_LARGE;
            case 422 -> Rejection.KEY_REUSED;
            default -> response.isFull() ? Rejection.NO_CAPACITY : null;
        };
    }

    @Override
    public boolean probeKeys(String queue, List<Outgoing> batch) throws InterruptedException {
        ClusterClient.Request request = batchRequest(queue, batch).readOnly();
        NodeClient.Response response = request.execute();
        boolean reused = "key-reused".equals(response.problem());
        if (!reused && !"malformed".equals(response.problem())) {
            throw request.toFailure(response);
        }
        return reused;
    }

    private ClusterClient.Request batchRequest(String queue, List<Outgoing> batch) {
        var messages = new StringJoiner(",", "{\"messages\":[", "]}");
        batch.forEach(item -> messages.add("{" + fields(item.withoutAddedHeaders()) + "}"));
        return retrying.post(ClusterClient.queue(queue) + "/messages:batch")
                .header("Content-Type", Response.JSON)
                .body(messages.toString());
    }

    /** Omits the default content type, because the nodes of 0.1.0 know neither that field nor Base64. */
    private static String fields(Outgoing outgoing) {
        byte[] body = outgoing.message().payload();
        String type = outgoing.message().contentType();
        boolean json = MessageJson.isJson(type) && Json.isJson(body);
        var fields = new StringBuilder(
                json
                        ? "\"payload\":"
                                + new String(Objects.requireNonNull(Json.compact(body)), StandardCharsets.UTF_8)
                        : "\"payloadBase64\":\"" + Base64.getEncoder().encodeToString(body) + '"');
        SendOptions options = withRelativeDelay(outgoing.options());
        if (!json || !type.equals(Response.JSON)) {
            Json.quote(fields.append(",\"contentType\":"), type);
        }
        SendOption.ALL.forEach(option -> fields.append(option.field(options)));
        var all = new LinkedHashMap<>(options.headers());
        all.keySet().removeAll(ReservedHeaders.OPTIONS);
        all.putAll(outgoing.message().headers());
        all.remove(ReservedHeaders.TTL_FROM_QUEUE);
        var headers = new StringJoiner(",", ",\"headers\":{", "}").setEmptyValue("");
        all.forEach((name, value) -> headers.add(Json.quote(name) + ":" + Json.quote(value)));
        return fields + headers.toString();
    }

    /** The nodes of 0.1.0 do not know {@code at}. */
    private static SendOptions withRelativeDelay(SendOptions options) {
        if (options.at() == null) {
            return options;
        }
        long millis = Math.max(0, Duration.between(Instant.now(), options.at()).toMillis());
        return new SendOptions(
                options.key(),
                options.headers(),
                options.group(),
                Duration.ofMillis(millis),
                options.timeToLive(),
                options.priority(),
                options.name(),
                options.keepExisting(),
                null);
    }

    private static @Nullable String millis(@Nullable Duration time) {
        return time == null ? null : time.toMillis() + "ms";
    }

    @Override
    public List<Leased> lease(String queue, int max, Duration wait, Duration lease) throws InterruptedException {
        for (Duration remaining = wait; ; remaining = remaining.minus(MAX_WAIT)) {
            boolean last = remaining.compareTo(MAX_WAIT) <= 0;
            Duration slice = last ? remaining : MAX_WAIT;
            String query = "?max=" + max + "&wait=" + millis(slice) + "&lease=" + millis(lease);
            // Not retried after a lost response, because the next messages would overtake those in it.
            NodeClient.Response response = once.post(ClusterClient.queue(queue) + "/lease" + query)
                    .extendTimeout(slice)
                    .successful();
            List<Leased> leased =
                    ReceivedMessage.of(response).stream().map(Leased::of).toList();
            if (last || !leased.isEmpty()) {
                return leased;
            }
        }
    }

    @Override
    public void settle(String queue, List<Leased> batch, Settlement settlement) throws InterruptedException {
        for (Leased leased : batch) {
            boolean unused = settle(
                    settlement.kind() == Settlement.Kind.ACK ? retrying : once, queue, leased, action(settlement), "");
        }
    }

    private static String action(Settlement settlement) {
        String time = millis(settlement.time());
        String error = ClusterClient.encoded(Objects.requireNonNullElse(settlement.error(), ""));
        return switch (settlement.kind()) {
            case ACK -> "ack";
            case RELEASE -> "release";
            case EXTEND -> "extend?lease=" + time;
            case REJECT -> "reject" + (error.isEmpty() ? "" : "?reason=" + error);
            case NACK -> "nack?error=" + error + (time == null ? "" : "&delay=" + time);
        };
    }

    /** Settles a delivery that was not processed. Returns false if it was stale. */
    private static boolean settle(ClusterClient via, String queue, Leased leased, String action, String body)
            throws InterruptedException {
        ClusterClient.Request request = settlement(via, queue, leased, action).body(body);
        return settled(action.equals("ack") ? request.header("Raftqueue-Outcome", "taken") : request);
    }

    /** Settles the delivery of a job. */
    private static void settle(ClusterClient via, String queue, Leased leased, Verdict verdict)
            throws InterruptedException {
        Settlement settlement = verdict.settlement();
        EncodedMessage result = verdict.result();
        if (result != null) {
            ClusterClient.Request ack = settlement(via, queue, leased, "ack")
                    .body("{\"contentType\":" + Json.quote(result.contentType()) + ",\"resultBase64\":\""
                            + Base64.getEncoder().encodeToString(result.payload()) + "\"}");
            NodeClient.Response response = ack.execute();
            if (response.status() == 413) {
                settlement = Verdict.resultTooLarge(CommandFailure.oneLine(ack.toFailure(response)));
            } else if (response.status() == 400 && response.problem() == null) { // from a proxy
                settlement = Settlement.reject("the command succeeded, but its result was refused: "
                        + CommandFailure.oneLine(ack.toFailure(response)));
            } else if (response.status() != 400) { // otherwise the node keeps no outcomes, and gets a plain ack
                boolean unused = settled(ack, response);
                return;
            }
        }
        boolean unused = settled(settlement(via, queue, leased, action(settlement)));
    }

    private static ClusterClient.Request settlement(ClusterClient via, String queue, Leased leased, String action) {
        return via.post(ClusterClient.queue(queue) + "/deliveries/" + leased.receipt() + "/" + action)
                .idempotent();
    }

    private static boolean settled(ClusterClient.Request request) throws InterruptedException {
        return settled(request, request.execute());
    }

    private static boolean settled(ClusterClient.Request request, NodeClient.Response response) {
        if (!response.isSuccess() && response.status() != 409) {
            throw request.toFailure(response);
        }
        return response.isSuccess();
    }

    @Override
    public List<CompletableFuture<Boolean>> move(String from, List<Leased> batch, String to)
            throws InterruptedException {
        String name = batch.get(0).name();
        boolean keepsName = name != null
                && retrying.get(ClusterClient.queue(to) + "/messages:find?name=" + ClusterClient.encoded(name))
                                .execute()
                                .status()
                        == 404
                && subscribers(to).isEmpty();
        String sends = "{\"sends\":[{\"queue\":" + Json.quote(to) + ","
                + fields(Outgoing.copyOf(batch.get(0), keepsName)) + "}]}";
        try {
            return List.of(CompletableFuture.completedFuture(settle(retrying, from, batch.get(0), "ack", sends)));
        } catch (CommandFailure e) {
            return List.of(CompletableFuture.failedFuture(e));
        }
    }

    @Override
    public List<String> subscribers(String queue) throws InterruptedException {
        ClusterClient.Request request = retrying.get(ClusterClient.queue(queue) + "/subscriptions");
        NodeClient.Response response = request.execute();
        if (response.status() == 403 || response.status() == 404) { // a node without topics has no such route
            return List.of();
        } else if (!response.isSuccess()) {
            throw request.toFailure(response);
        }
        var names = new ArrayList<String>();
        response.json()
                .path("subscriptions")
                .forEach(each -> names.add(each.path("queue").asText()));
        return names;
    }

    @Override
    public Counts counts(String queue) throws InterruptedException {
        JsonNode stats = retrying.get(ClusterClient.queue(queue)).json();
        return new Counts(
                stats.path("depth").asLong(),
                stats.path("delayed").asLong(),
                stats.path("leased").asLong(),
                stats.path("dead").asLong());
    }

    @Override
    public long requeue(String queue, @Nullable Long id, int max) throws InterruptedException {
        String path = ClusterClient.queue(queue) + "/messages:requeue?" + (id == null ? "max=" + max : "id=" + id);
        return retrying.post(path).json().path("requeued").asLong();
    }

    @Override
    public long purge(String queue, boolean dead) throws InterruptedException {
        String path = ClusterClient.queue(queue) + "/messages" + (dead ? "?state=dead" : "");
        return once.delete(path).json().path("purged").asLong();
    }

    @Override
    public long purgeTenant(String queue, String tenant) throws InterruptedException {
        return once.delete(ClusterClient.queue(queue) + "/tenants/" + ClusterClient.encoded(tenant))
                .extendTimeout(TENANT_PURGE_TIMEOUT)
                .json()
                .path("purged")
                .asLong();
    }

    @Override
    public Worker subscribe(
            String queue, int concurrency, Duration lease, @Nullable String name, boolean untilIdle, Job job) {
        var worker = new PollingWorker(queue, lease, untilIdle, job);
        for (int i = 0; i < concurrency; i++) {
            worker.addThread();
        }
        return worker;
    }

    /** Its workers count themselves as running until they have found the queue empty. */
    @Override
    public boolean hasBacklog(String queue) {
        CommandFailure failure = workerFailure;
        if (failure != null) {
            throw failure;
        }
        return false;
    }

    @Override
    public void close() {}

    @Override
    public boolean allowsOneDelivery(String queue) throws InterruptedException {
        JsonNode stats = retrying.get(ClusterClient.queue(queue)).json();
        return stats.findPath("maxDeliveries").asInt() == 1;
    }

    /** Threads that each lease and process one message at a time. */
    private final class PollingWorker implements Worker {
        private final String queue;
        private final Duration lease;
        private final boolean untilIdle;
        private final Job job;
        private final AtomicInteger jobs = new AtomicInteger();
        private final Set<Thread> busy = ConcurrentHashMap.newKeySet();
        private final Phaser threads = new Phaser(1);
        private volatile boolean stopped;

        PollingWorker(String queue, Duration lease, boolean untilIdle, Job job) {
            this.untilIdle = untilIdle;
            this.queue = queue;
            this.lease = lease;
            this.job = job;
        }

        void addThread() {
            var thread = new Thread(this::run, "worker");
            threads.register();
            busy.add(thread);
            thread.start();
        }

        private void run() {
            boolean retrying = false;
            try {
                while (!stopped) {
                    try {
                        processNext(retrying);
                        retrying = false;
                        workerFailure = null;
                    } catch (CommandFailure e) {
                        retrying = e.exitCode() != CommandFailure.NOT_FOUND;
                        workerFailure = retrying ? e : null;
                        busy.remove(Thread.currentThread());
                        Thread.sleep(WORKER_PAUSE_MILLIS);
                    }
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } finally {
                threads.arriveAndDeregister();
            }
        }

        private void processNext(boolean retrying) throws InterruptedException {
            if (untilIdle && !busy.contains(Thread.currentThread())) {
                // A lease that waits could get a message while the worker reports that it is idle.
                Thread.sleep(WORKER_PAUSE_MILLIS);
                if (jobs.get() == 0 && !retrying) {
                    return;
                }
                busy.add(Thread.currentThread());
            }
            boolean wasBusy = busy.contains(Thread.currentThread());
            List<Leased> next = lease(queue, 1, wasBusy ? Duration.ZERO : WORKER_WAIT, lease);
            if (next.isEmpty()) {
                busy.remove(Thread.currentThread());
                return;
            }
            busy.add(Thread.currentThread());
            jobs.incrementAndGet();
            var cancelled = new AtomicBoolean();
            try (var keeper = LeaseKeeper.start(() -> extend(next.get(0), cancelled), lease, Thread::sleep)) {
                settle(
                        once.retryingFor(WORKER_RETRY_TIMEOUT),
                        queue,
                        next.get(0),
                        job.run(next.get(0), cancelled::get));
            } finally {
                jobs.decrementAndGet();
            }
        }

        private void extend(Leased leased, AtomicBoolean cancelled) throws InterruptedException {
            ClusterClient.Request request = settlement(once, queue, leased, action(Settlement.extend(lease)));
            NodeClient.Response response = request.execute();
            if (settled(request, response) && response.cancelled()) {
                cancelled.set(true);
            }
        }

        @Override
        public int running() {
            return busy.size();
        }

        @Override
        public void pause() {
            stopped = true;
        }

        @Override
        public boolean isPaused() {
            return untilIdle && busy.isEmpty();
        }

        /** Nothing needs to be done: these nodes hold no messages back, and busy threads lease until they find none. */
        @Override
        public void resume() {}

        @Override
        public void close() {
            stopped = true;
            threads.arriveAndAwaitAdvance();
        }
    }
}
