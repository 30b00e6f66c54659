package io.raftqueue.spring.lifecycle;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueueException;
import io.raftqueue.SendOptions;
import io.raftqueue.spring.QueueTemplate;
import io.raftqueue.spring.lifecycle.Journal.Kind;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.springframework.context.SmartLifecycle;

/**
 * The requests that an instance gets while it is ready. At shutdown they finish first, as those of a web server do. A payload
 * is {@code QUEUE/LABEL/NUMBER}. The label is the group of a grouped job, ends with the type of an event, and is unique to the
 * sending process.
 */
final class Traffic implements SmartLifecycle {
    /** In this time, every instance sends one round of messages. */
    static final Duration INTERVAL = Duration.ofMillis(400);

    private static final int WEB_SERVER_PHASE = SmartLifecycle.DEFAULT_PHASE - 1024;

    private final Service service;
    private final QueueTemplate queues;
    private final Archive archive;
    private final ScheduledExecutorService requests = Executors.newSingleThreadScheduledExecutor();
    private int sent;

    Traffic(Service service, QueueTemplate queues, RaftNode node) {
        this.archive = new Archive(service, node);
        this.service = service;
        this.queues = queues;
    }

    void admit() {
        requests.scheduleWithFixedDelay(this::sendRound, 0, INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void sendRound() {
        if (service.isFinishing()) {
            finish();
            return;
        }
        String process = service.process();
        SendOptions none = SendOptions.none();
        if (sent == 0 && process.equals(Platform.FIRST_PROCESS)) {
            send("exports", process, none);
            if (service.keepsArchive()) {
                archive.fill();
                service.log(Kind.STATUS, "archive", "filled");
            }
        }
        send("quick", process, none);
        send("grouped", process, none.group(process));
        send("grouped", process, none.group(process));
        for (String type : Version.EVENT_TYPES) {
            send("orders", process + "-" + type, none.header("type", type));
        }
    }

    private void finish() {
        try {
            if (service.keepsArchive()) {
                archive.drain();
            }
            service.log(Kind.STATUS, "traffic", "ended");
        } catch (InterruptedException | RaftQueueException e) {
            service.log(Kind.STATUS, "traffic", e);
        }
        requests.shutdown();
    }

    private void send(String queue, String label, SendOptions options) {
        String payload = queue + "/" + label + "/" + sent++;
        if (requests.isShutdown()) {
            return;
        }
        service.log(Kind.SENDING, payload, "");
        try {
            queues.send(queue, payload, options);
            service.log(Kind.SENT, payload, "");
        } catch (RaftQueueException e) {
            service.log(Kind.SEND_FAILED, payload, e);
        }
    }

    @Override
    public void start() {}

    @Override
    public void stop() {
        requests.shutdown();
        try {
            requests.awaitTermination(Platform.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public boolean isRunning() {
        return !requests.isTerminated();
    }

    @Override
    public int getPhase() {
        return WEB_SERVER_PHASE;
    }
}
