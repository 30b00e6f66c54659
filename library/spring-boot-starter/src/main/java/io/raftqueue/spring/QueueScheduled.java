package io.raftqueue.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a bean's method as a recurring job. Each tick of the schedule becomes one message, however many instances run,
 * and one instance handles it as a {@link QueueListener} would: with retries, dead letters and at-least-once delivery.
 *
 * <pre>
 * &#64;QueueScheduled(value = "invoices", cron = "0 30 2 * * *", zone = "Europe/Berlin")
 * public void bill(Instant tick) { ... }
 * </pre>
 *
 * <p>The method returns {@code void}. It has no parameter, or receives the time of its tick as an {@link
 * java.time.Instant}, a {@code Message<Instant>} or a {@code Delivery<Instant>}.
 *
 * <p>Runs do not overlap: a tick waits until the one before has succeeded or become a dead letter. After an outage, the
 * ticks of the last minute are made up, or else the latest one. All attributes resolve <code>${...}</code> placeholders.
 *
 * @since 0.4.0
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
public @interface QueueScheduled {
    /** The queue of the runs, which identifies the job. A second queue, with the suffix {@code .timer}, keeps the time. */
    String value();

    /**
     * A {@linkplain org.springframework.scheduling.support.CronExpression cron expression} with six fields, a macro such
     * as {@code @daily}, or {@code -} to disable the job. The ticks of a deployment that disables it in all
     * instances are not made up, unless its instances overlap with those that run the job.
     */
    String cron();

    /** The time zone of the expression. Defaults to UTC rather than the JVM's zone, which may differ between instances. */
    String zone() default "";

    /** See {@link QueueListener#maxRun()}. By default a job has no limit, so a run that hangs holds up the later ones. */
    String maxRun() default "";

    /** See {@link QueueListener#backoff()}. */
    String backoff() default "";
}
