/**
 * Queue settings by name, for HTTP, JMX and the API. {@code QueueSetting} is the table, and is immutable.
 * {@code QueueSettingTest} fails if a setting of the state machine or the API has no row.
 */
@NullMarked
package io.raftqueue.internal.settings;

import org.jspecify.annotations.NullMarked;
