package io.raftqueue.jmx;

import java.util.concurrent.atomic.AtomicLong;
import javax.management.MBeanNotificationInfo;
import javax.management.Notification;
import javax.management.NotificationBroadcasterSupport;
import javax.management.NotificationFilter;
import javax.management.NotificationListener;
import javax.management.ObjectName;
import org.jspecify.annotations.Nullable;

/** Emits the notifications of one bean; their types start with {@code io.raftqueue.}. */
final class NotificationSender extends NotificationBroadcasterSupport {
    private static final String PREFIX = "io.raftqueue.";

    private final AtomicLong sequence = new AtomicLong();
    private volatile Object source;
    private volatile Runnable subscribed = () -> {};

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

    void onSubscription(Runnable action) {
        subscribed = action;
    }

    @Override
    public void addNotificationListener(
            NotificationListener listener, @Nullable NotificationFilter filter, @Nullable Object handback) {
        super.addNotificationListener(listener, filter, handback);
        subscribed.run();
    }

    void emit(String type, String message) {
        emit(type, message, null);
    }

    void emit(String type, String message, @Nullable String userData) {
        var notification = new Notification(
                PREFIX + type, source, sequence.incrementAndGet(), System.currentTimeMillis(), message);
        notification.setUserData(userData);
        sendNotification(notification);
    }
}
