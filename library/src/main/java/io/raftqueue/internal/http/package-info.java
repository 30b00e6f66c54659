/**
 * The implementation of {@code HttpAdapter}. This package holds what all its parts share: the parsed {@code Uri}, the
 * {@code Response}, and the errors ({@code Problem}, {@code ErrorFormat}).
 *
 * <p>Dependencies go one way: {@code routes} uses {@code server} and {@code monitoring}, which use {@code auth} and
 * {@code json}.
 */
@NullMarked
package io.raftqueue.internal.http;

import org.jspecify.annotations.NullMarked;
