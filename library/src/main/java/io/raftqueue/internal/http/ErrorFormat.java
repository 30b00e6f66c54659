package io.raftqueue.internal.http;

/** How a protocol reports errors. Each route declares one, and it covers the errors raised before the handler runs too. */
@FunctionalInterface
public interface ErrorFormat {
    /**
     * Returns the response to send for an error.
     *
     * @param bare the default status and headers of the error, without a body
     */
    Response format(Problem.Details error, Response bare);
}
