/** Recurring jobs: the timer in the cluster that turns a cron expression into one message for each run. */
@NullMarked
package io.raftqueue.spring.internal.schedule;

import org.jspecify.annotations.NullMarked;
