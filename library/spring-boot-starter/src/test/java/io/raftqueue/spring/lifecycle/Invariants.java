package io.raftqueue.spring.lifecycle;

import io.raftqueue.StorageFullException;
import io.raftqueue.spring.lifecycle.Journal.Line;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Checks the lines of a journal in their order.
 *
 * <ul>
 *   <li>A graceful event costs nothing: no delivery is counted as failed, no finished job runs again, and a long job resumes from
 *       its last progress. A kill excuses this for the messages that the killed process may have held.
 *   <li>No job runs twice at once, and the jobs of a group run one at a time, in order.
 *   <li>While two instances run, no send fails, except that a leader with a full disk refuses sends until it has handed over.
 *   <li>Every confirmed message ends as done or, after a kill, as a dead letter. An event must arrive if, throughout its send, all
 *       running instances want it, or the most recently started one is ready and wants it.
 * </ul>
 */
final class Invariants {
    private static final int MAJORITY = 2;

    /** The first examples of each violated rule. */
    private final Map<String, List<String>> violations = new TreeMap<>();

    private final Map<String, Message> messages = new LinkedHashMap<>();
    private final Set<Message> beingSent = new HashSet<>();
    private final Map<String, Message> latestOfGroup = new HashMap<>();

    /** Of the processes that run. */
    private final Map<String, Version> versions = new HashMap<>();

    private final Set<String> ready = new HashSet<>();
    private final Set<String> killed = new HashSet<>();
    private String mostRecentlyStarted = "";
    private String event = "START";
    private long confirmedQuickJobs;
    private int resumptions;
    private long slowestResumptionMillis;
    private Duration slowestReplacement = Duration.ZERO;

    private final class Message {
        final String payload;
        final String queue;
        final String label;
        final int number;
        final String sentDuring = event;

        boolean mustArrive = true;
        boolean hadMajority = true;
        boolean confirmed;
        boolean finished;
        boolean dead;

        /** Whether a killed process may have held it since its last delivery began. */
        boolean exposedToKill;

        String lastProcess = "";
        int deliveryCount = 1;
        int progress;
        boolean mayHaveLostProgress;

        boolean running;

        /** When a handler was interrupted while another instance could take over, or 0. */
        long abortedAt;

        Message(String payload) {
            String[] parts = payload.split("/");
            this.payload = payload;
            this.queue = parts[0];
            this.label = parts[1];
            this.number = Integer.parseInt(parts[2]);
        }

        boolean isWantedBy(Version version) {
            return !queue.equals("orders") || version.wantedTypes.stream().anyMatch(label::endsWith);
        }

        void onKilled(String process) {
            exposedToKill |= process.equals(lastProcess) || !(running || finished);
            running &= !process.equals(lastProcess);
        }
    }

    void accept(Line line) {
        switch (line.kind()) {
            case EVENT -> event = line.subject();
            case STARTED -> {
                versions.put(line.process(), Version.valueOf(line.value()));
                mostRecentlyStarted = line.process();
            }
            case READY -> ready.add(line.process());
            case STOPPING -> ready.remove(line.process());
            case KILLED -> {
                killed.add(line.process());
                ready.remove(line.process());
                messages.values().forEach(message -> message.onKilled(line.process()));
            }
            case EXITED -> {
                versions.remove(line.process());
                if (killed.contains(line.process())) { // it may have leased more before the signal arrived
                    messages.values().forEach(message -> message.onKilled(line.process()));
                }
            }
            case STATUS -> {}
            default -> accept(line, messages.computeIfAbsent(line.subject(), Message::new));
        }
        beingSent.forEach(this::narrowPromises);
    }

    private void narrowPromises(Message message) {
        message.hadMajority &= ready.size() >= MAJORITY;
        message.mustArrive &= versions.values().stream().allMatch(message::isWantedBy)
                || (ready.contains(mostRecentlyStarted) && message.isWantedBy(versions.get(mostRecentlyStarted)));
    }

    private void accept(Line line, Message message) {
        switch (line.kind()) {
            case SENDING -> beingSent.add(message);
            case SENT -> {
                beingSent.remove(message);
                message.confirmed = true;
                confirmedQuickJobs += message.queue.equals("quick") ? 1 : 0;
            }
            case SEND_FAILED -> {
                beingSent.remove(message);
                require(
                        !message.hadMajority || isRefusedByFullDisk(line),
                        "a send failed although a majority ran",
                        line);
            }
            case RUNNING -> onDelivery(line, message);
            case RESUMED -> onResumption(line, message);
            case PROGRESS -> message.progress = line.number();
            case FINISHED -> {
                message.running = false;
                message.finished = true;
            }
            case ABORTED -> {
                message.running = false;
                message.abortedAt = ready.size() >= MAJORITY ? line.millis() : 0;
            }
            case DEAD -> {
                require(message.exposedToKill, "a message became a dead letter without a kill", line);
                message.dead = true;
            }
            default -> throw new IllegalArgumentException(line.toString());
        }
    }

    private boolean isRefusedByFullDisk(Line failure) {
        return event.equals(Event.FULL_DISK.name()) && failure.value().startsWith(StorageFullException.class.getName());
    }

    private void onDelivery(Line line, Message message) {
        require(!message.running, "a job ran twice at once", line);
        message.mayHaveLostProgress = message.exposedToKill;
        if (!message.exposedToKill) {
            require(!message.finished, "a finished job ran again", line);
            require(line.number() == message.deliveryCount, "a delivery was counted as failed", line);
        }
        if (message.queue.equals("grouped") && message.confirmed) {
            Message previous = latestOfGroup.put(message.label, message);
            require(previous == null || !previous.running, "two jobs of a group ran at once", line);
            require(previous == null || previous.number <= message.number, "a group ran out of order", line);
        }
        message.deliveryCount = line.number();
        message.lastProcess = line.process();
        message.exposedToKill = killed.contains(line.process());
        message.running = !message.exposedToKill;
    }

    private void onResumption(Line line, Message message) {
        if (!message.mayHaveLostProgress) {
            require(line.number() == message.progress, "a long job did not resume from its last progress", line);
            if (message.abortedAt > 0) {
                resumptions++;
                slowestResumptionMillis = Math.max(slowestResumptionMillis, line.millis() - message.abortedAt);
            }
        }
        message.progress = line.number();
        message.abortedAt = 0;
    }

    private void require(boolean holds, String rule, Line line) {
        if (!holds) {
            List<String> examples = violations.computeIfAbsent(rule, unused -> new ArrayList<>());
            if (examples.size() < 3) {
                examples.add("during " + event + ": " + line);
            }
        }
    }

    Map<String, List<String>> violations() {
        return violations;
    }

    /** Returns the confirmed messages that must still arrive. */
    List<String> outstanding() {
        return messages.values().stream()
                .filter(message -> message.confirmed && message.mustArrive && !message.finished && !message.dead)
                .map(message -> message.payload + " of " + message.sentDuring)
                .toList();
    }

    long confirmedQuickJobs() {
        return confirmedQuickJobs;
    }

    /** Returns the longest time from the interruption of the long job until another instance resumed it. */
    Duration slowestResumption() {
        return Duration.ofMillis(slowestResumptionMillis);
    }

    void onVoterReplaced(Duration duration) {
        slowestReplacement = Collections.max(List.of(slowestReplacement, duration));
    }

    /** Returns the longest time from the loss of a voter's machine until a standby voted. */
    Duration slowestReplacement() {
        return slowestReplacement;
    }

    @Override
    public String toString() {
        return "%d messages, %d kills, %d resumptions of the long job within %d ms, lost voters replaced within %d s"
                .formatted(
                        messages.size(),
                        killed.size(),
                        resumptions,
                        slowestResumptionMillis,
                        slowestReplacement.toSeconds());
    }
}
