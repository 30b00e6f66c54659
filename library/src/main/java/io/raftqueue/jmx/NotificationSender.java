package io.raftqueue.jmx;

import java.util.concurrent.atomic.AtomicLong;
import javax.management.MBeanNotificationInfo;
import javax.management.Notification;
import javax.management.NotificationBroadcasterSupport;
import javax.management.ObjectName;

/** Emits the notifications of one bean; their types start with {@code io.raftqueue.}. */
final class NotificationSender extends NotificationBroadcasterSupport {
    private static final String PREFIX = "io.raftqueue.";

    private final AtomicLong sequence = new AtomicLong();
    private volatile Object source;

    NotificationSender(Object source, MBeanNotificationInfo... infos) {
        super(infos);
        this.source = source;
    }

    static MBeanNotificationInfo info(String type, String description) {
        return new MBeanNotificationInfo(new String[] {PREFIX + type}, Notification.class.getName(), description);
    }

    void setSource(ObjectName bean) {
        source = bean;
    }

    void emit(String type, String message) {
        sendNotification(new Notification(
                PREFIX + type, source, sequence.incrementAndGet(), System.currentTimeMillis(), message));
    }
}
