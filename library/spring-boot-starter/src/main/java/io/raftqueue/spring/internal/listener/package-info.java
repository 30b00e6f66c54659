/** Finds and validates the annotated methods, and runs each on a worker while the application is ready. */
@NullMarked
package io.raftqueue.spring.internal.listener;

import org.jspecify.annotations.NullMarked;
