/** Applies the queue settings and subscriptions that the application declares, and hands them over when it stops. */
@NullMarked
package io.raftqueue.spring.internal.declaration;

import org.jspecify.annotations.NullMarked;
