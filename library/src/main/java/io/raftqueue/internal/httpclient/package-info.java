/**
 * As much of HTTP/1.1 as the Java client and the command line need, on the thread that asks.
 *
 * <p>{@code ConnectionPool} sends an {@code HttpRequest} over one of the {@code ServerConnection}s to its server. The
 * {@code HttpAnswer} is an {@code AnswerHead} and an {@code AnswerBody}; at its end, the connection is free again.
 * {@code NotSentException} and {@code ErrorAnswers} tell whether a request that failed may have been applied, and {@code
 * NoAnswer} why it failed.
 *
 * <p>The JDK's HttpClient is not used. It hands each request through several threads, which takes ten times as long, and all
 * callers of a client wait for its one request. To start and end it takes longer than all the rest of a command.
 *
 * <p>Invariants ({@code ConnectionPoolTest}): a request is never sent twice, every wait has an end, and a body that is not whole
 * fails.
 */
@NullMarked
package io.raftqueue.internal.httpclient;

import org.jspecify.annotations.NullMarked;
