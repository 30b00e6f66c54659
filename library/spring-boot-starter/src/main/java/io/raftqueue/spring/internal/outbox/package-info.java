/** The transactional outbox: its table in each SQL dialect, and the relay that sends the committed rows. */
@NullMarked
package io.raftqueue.spring.internal.outbox;

import org.jspecify.annotations.NullMarked;
