package io.raftqueue.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a bean's method as the handler of a queue's messages. A message is acknowledged when the method returns, and
 * retried with backoff when it throws. Delivery is at-least-once, so the method must be idempotent.
 *
 * <pre>
 * &#64;QueueListener(value = "orders", concurrency = 8)
 * public void ship(Order order) { ... }
 * </pre>
 *
 * <p>The method has one parameter: the payload {@code T}, a {@link io.raftqueue.Message
 * Message&lt;T&gt;}, a {@link io.raftqueue.Delivery Delivery&lt;T&gt;}, or a {@code List} of one of these for batches.
 * It is called through the bean's proxy, so a {@code @Transactional} method commits before its message is acknowledged.
 *
 * <p>A value that the method returns is the {@linkplain io.raftqueue.Delivery#setResult(Object) result} of its message, unless
 * it is null or an empty {@code Optional}. The queue needs the setting {@code keepOutcomes} to store it. If the value is too
 * large or cannot be encoded, the message fails as if the method had thrown, but its transaction has committed. A batch
 * listener returns {@code void}, and no listener may return a future or a reactive type.
 *
 * <p>Listeners start when the application is ready, and stop receiving when its shutdown begins. All string attributes
 * resolve <code>${...}</code> placeholders.
 *
 * <p>A method that defers its work in another way, by being {@code suspend} or by returning a {@code Callable}, a
 * {@code Flow} or a {@code Job}, also fails the startup. If the declared type hides that, the message is rejected.
 * Kotlin's {@code Result} and a {@code Try} are unwrapped, and their failure counts as thrown. A batch listener, or
 * one that settles its delivery itself, stores a result by calling {@code setResult} before the ack.
 *
 * <p>Several listeners on one queue compete for its messages, whatever their parameter types. Listeners keep the JVM
 * running without a web server. A lazy bean with listeners is created at startup; if it comes from a {@code @Bean}
 * method, the return type must be the class that has the listeners.
 *
 * @since 0.3.0
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
public @interface QueueListener {
    /** The name of the queue. */
    String value();

    /**
     * The topic to which the queue subscribes at startup; see {@link io.raftqueue.RaftQueue#addSubscription}. The
     * subscription replaces an earlier one of this queue to this topic when the application is ready, and only widens that
     * one before. It stays when the application stops or the attribute is removed.
     * If the cluster refuses it during the startup, that fails. Defaults to none.
     *
     * @since 0.5.0
     */
    String topic() default "";

    /**
     * The conditions that a message of the {@link #topic} must meet, such as {@code {"type=paid,refunded", "!test"}}; see
     * {@link io.raftqueue.Subscription#filter(java.util.List)}. An empty one is ignored.
     *
     * @since 0.5.0
     */
    String[] filter() default {};

    /**
     * Whether the queue misses the messages of the {@link #topic} while it is full, instead of stopping the publishers.
     *
     * @since 0.5.0
     */
    boolean dropWhenFull() default false;

    /** The maximum number of concurrent calls in this instance, 1 to 1,000. */
    int concurrency() default 1;

    /** Overrides {@link #concurrency()}, typically with a placeholder. */
    String concurrencyString() default "";

    /**
     * Whether messages that must stay in order are leased ahead; see {@link io.raftqueue.RaftQueue#pipelined}. If it is
     * omitted, the property {@code raftqueue.listener.pipelined} decides.
     *
     * @since 0.4.0
     */
    boolean pipelined() default false;

    /** The maximum size of a {@code List} parameter, 1 to 1,000. Defaults to 100. */
    String batchSize() default "";

    /** How long to wait for more messages to fill a {@code List} parameter, such as {@code 200ms}. Defaults to 0. */
    String linger() default "";

    /** How long the lease is extended while the method runs, such as {@code 5m}. Defaults to 1 h. */
    String maxRun() default "";

    /**
     * The delays after the first, second and later failures, such as {@code 1s,30s,10m}; the last one repeats. Defaults
     * to the queue's exponential backoff.
     */
    String backoff() default "";
}
