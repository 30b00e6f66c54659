package io.raftqueue;

/**
 * Describes an exception thrown by a handler. See {@link WorkerOptions#onFailure}.
 *
 * @param queue the queue name
 * @param delivery the failed delivery, which the worker settles
 * @param cause the exception that the handler threw
 * @param deadLetter true if this was the last attempt and the message will be dead-lettered, false if it will be
 *     redelivered
 */
public record HandlerFailure(String queue, Delivery<?> delivery, Throwable cause, boolean deadLetter) {}
