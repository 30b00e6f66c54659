/** What the starter's features share: setup errors, loggers, observations and bounded waits. */
@NullMarked
package io.raftqueue.spring.internal.support;

import org.jspecify.annotations.NullMarked;
