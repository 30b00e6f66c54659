package io.raftqueue.spring.internal.schedule;

import io.raftqueue.Message;
import io.raftqueue.RaftQueue;
import io.raftqueue.spring.internal.support.Loggers;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import org.slf4j.Logger;

/**
 * What an instance that runs a job knows about the instances that disable it. They either replace it in a rolling update, or
 * have another role in the application, such as serving requests. Only in the first case does its stop disable the job.
 */
final class DisabledPeers {
    /** The prefix of the names of the disabled instances' announcements. The payload of each is the instance's start time. */
    static final String PREFIX = "disabled-";

    private static final Logger LOG = Loggers.of(JobTimer.class);

    /** Instances that run side by side for longer have different roles. */
    private static final Duration MAX_UPDATE_TIME = Duration.ofHours(1);

    private final RaftQueue<String> timers;
    private final Instant ownStart;
    private boolean differentRoles;
    private boolean newerPeer;

    DisabledPeers(RaftQueue<String> timers, Instant ownStart) {
        this.timers = timers;
        this.ownStart = ownStart;
    }

    /** Reads the announcements. */
    void update(Instant now) {
        newerPeer = false;
        for (Message<String> announcement : JobTimer.announcements(timers, PREFIX)) {
            try {
                Instant start = Instant.parse(announcement.payload());
                boolean newer = start.isAfter(ownStart);
                newerPeer |= newer;
                differentRoles |= now.minus(MAX_UPDATE_TIME).isAfter(newer ? start : ownStart);
            } catch (DateTimeParseException e) {
                LOG.warn(
                        "message {} of queue {} was overwritten: {}",
                        announcement.name(),
                        timers.name(),
                        e.getMessage());
            }
        }
    }

    boolean replaceThisInstance() {
        return newerPeer && !differentRoles;
    }
}
