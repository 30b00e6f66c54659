package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Scheduling;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.SendingCommand.SendEach;
import io.raftqueue.internal.model.command.Setting;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;

/** A queue of {@link HealthyNodeTest}, with its producer and its worker. Now and then it has an incident, which it knows of. */
final class OrdinaryQueue {
    /** Stands for the extensions of a worker, which the health model does not see. */
    private static final long LEASE_MILLIS = 3_600_000;

    private static final int GROUPS = 14;

    enum Incident {
        NONE,
        HANDLER_HANGS,
        WORKER_AWAY,
        PAUSED,
        ALL_FAIL
    }

    enum Option {
        NONE,
        PRIORITY,
        GROUP,
        DELAY
    }

    /**
     * @param perSend how many messages are sent together
     * @param sendSeconds the longest time between two sends; the shortest is half of it
     */
    record Producer(int perSend, int sendSeconds, Option option) {}

    /**
     * @param pollSeconds the time between two requests for messages
     * @param failEvery one in this many jobs fails and is retried; 0 for none
     */
    record Worker(int handlers, int prefetch, int batch, int jobSeconds, int pollSeconds, int failEvery) {}

    private record Job(List<Delivery> deliveries, int endsAt) {}

    final String name;
    private final Producer producer;
    private final Worker worker;
    private final Incident incident;
    private final Random random;
    private final Function<Command, Result> cluster;
    private final InstantSource clock;
    private final Deque<Delivery> prefetched = new ArrayDeque<>();
    private final List<Job> running = new ArrayList<>();
    private final List<Delivery> hanging = new ArrayList<>();
    private Incident current = Incident.NONE;
    private long uid;
    private int seconds;
    private int changeAt;
    private int sendAt;
    private int sent;
    private int finished;

    OrdinaryQueue(
            String name,
            Producer producer,
            Worker worker,
            Incident incident,
            Random random,
            Function<Command, Result> cluster,
            InstantSource clock) {
        this.name = name;
        this.producer = producer;
        this.worker = worker;
        this.incident = incident;
        this.random = random;
        this.cluster = cluster;
        this.clock = clock;
        this.changeAt = 150 + random.nextInt(60);
    }

    /** Returns the ids of the problems that have a cause now. */
    Set<String> causes() {
        return switch (current) {
            case NONE -> Set.of();
            case HANDLER_HANGS -> hanging.isEmpty() ? Set.of() : Set.of("handler-hangs " + name);
            case WORKER_AWAY -> Set.of("nobody-takes " + name, "dead-letters " + name);
            case PAUSED -> Set.of("paused " + name);
            case ALL_FAIL -> Set.of("deliveries-fail " + name);
        };
    }

    /** Runs the application for one of its seconds. Its time stands still while it is paused or waits for the cluster. */
    void runSecond() {
        if (++seconds >= changeAt) {
            change();
        }
        if (seconds >= sendAt) {
            send();
        }
        finishJobs();
        if (current != Incident.WORKER_AWAY && seconds % worker.pollSeconds() == 0) {
            lease();
        }
        startJobs();
    }

    private void change() {
        current = current == Incident.NONE ? incident : Incident.NONE;
        changeAt = seconds + random.nextInt(60) + (current == Incident.NONE ? 150 : 260);
        if (incident == Incident.PAUSED) {
            apply(new Command.Configure(name, Map.of(Setting.PAUSED, current == Incident.PAUSED ? 1L : 0L)));
        } else if (incident == Incident.WORKER_AWAY && current == Incident.NONE) {
            lease();
            apply(new DeliveryCommand.PurgeDead(name));
        } else if (!hanging.isEmpty()) {
            apply(new DeliveryCommand.Ack(name, uid, List.copyOf(hanging)));
            hanging.clear();
        }
    }

    private void send() {
        sendAt = seconds + producer.sendSeconds() - random.nextInt(producer.sendSeconds() / 2 + 1);
        List<OutgoingMessage> messages = new ArrayList<>();
        for (int i = 0; i < producer.perSend(); i++) {
            Option option = producer.option();
            Map<String, String> headers =
                    option == Option.GROUP ? Map.of(ReservedHeaders.GROUP, "g" + sent++ % GROUPS) : Map.of();
            messages.add(new OutgoingMessage(
                    new MessageBody(new byte[1], "text/plain", headers, clock.millis(), null),
                    option == Option.DELAY ? 1_000L * random.nextInt(120) : -1,
                    -1,
                    new Scheduling(
                            option == Option.PRIORITY ? random.nextInt(3) : 0, Scheduling.OnName.UNNAMED, false)));
        }
        apply(new SendEach(name, messages));
    }

    private void finishJobs() {
        for (Job job : List.copyOf(running)) {
            if (seconds >= job.endsAt()) {
                running.remove(job);
                boolean fails = current == Incident.ALL_FAIL
                        || (worker.failEvery() > 0 && ++finished % worker.failEvery() == 0);
                apply(
                        fails
                                ? new DeliveryCommand.Nack(name, uid, job.deliveries(), NackType.RETRY, 10_000, null)
                                : new DeliveryCommand.Ack(name, uid, job.deliveries()));
            }
        }
    }

    private int freeHandlers() {
        return worker.handlers() - running.size() - hanging.size();
    }

    private void lease() {
        int wanted = freeHandlers() * worker.batch() + worker.prefetch() - prefetched.size();
        while (wanted > 0
                && cluster.apply(new DeliveryCommand.Lease(name, wanted, 0, LEASE_MILLIS, 7, "worker"))
                        instanceof Result.Leased leased
                && leased.count() > 0) {
            uid = leased.queueUid();
            for (int i = 0; i < leased.count(); i++) {
                prefetched.add(new Delivery(leased.firstId() + i, leased.entry()));
            }
            wanted -= leased.count();
        }
    }

    private void startJobs() {
        while (freeHandlers() > 0 && !prefetched.isEmpty()) {
            List<Delivery> batch = new ArrayList<>();
            while (batch.size() < worker.batch() && !prefetched.isEmpty()) {
                batch.add(prefetched.remove());
            }
            if (current == Incident.HANDLER_HANGS && hanging.isEmpty()) {
                hanging.addAll(batch);
            } else {
                running.add(new Job(batch, seconds + worker.jobSeconds()));
            }
        }
    }

    private void apply(Command command) {
        Result unused = cluster.apply(command);
    }
}
