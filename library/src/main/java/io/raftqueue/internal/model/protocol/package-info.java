/**
 * The protocol between Java clients and nodes, in the body of {@code POST /client}: a {@code ClientRequest}, and its
 * {@code ProtocolResponse}. {@code CommandChecks} has the permissions and limits of commands, which both sides need.
 *
 * <p>{@code Protocol} owns the differences between versions, and {@code Protocol1} adapts the oldest. To add a version,
 * change {@code Protocol}, and move the behavior that it replaces into a subclass for the previous version.
 *
 * <p>{@code ClientProtocolTest} has the golden bytes of both versions.
 */
@NullMarked
package io.raftqueue.internal.model.protocol;

import org.jspecify.annotations.NullMarked;
