/**
 * Queue settings by name, for every interface. {@code QueueSetting} is the table, and is immutable.
 * {@code QueueSettingTest} fails if a setting of the state machine has no row.
 */
@NullMarked
package io.raftqueue.internal.settings;

import org.jspecify.annotations.NullMarked;
