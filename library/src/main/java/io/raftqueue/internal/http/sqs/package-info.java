/**
 * The Amazon SQS protocol, which {@code SqsApi} installs in a server. An SQS queue is an ordinary queue: this package
 * translates requests into calls of the node, and keeps no state.
 *
 * <p>A {@code WireFormat}, JSON or Query/XML, reads a request into a {@code Struct} of {@code Field}s and writes the
 * result from another. {@code SqsExchange} authenticates the request and passes it to its action. {@code MessageEncoder}
 * and {@code MessageDecoder} map messages; {@code QueueAttribute} and {@code AttributeChange} map settings.
 */
@NullMarked
package io.raftqueue.internal.http.sqs;

import org.jspecify.annotations.NullMarked;
