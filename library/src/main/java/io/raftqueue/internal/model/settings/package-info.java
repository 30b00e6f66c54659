/**
 * Queue settings by name, for every interface. {@code QueueSetting} is the table, and is immutable.
 * {@code QueueSettingTest} fails if a setting of the state machine has no row. {@code Effects} knows what lacks its
 * usual effect on a topic, a subscriber or a dead-letter queue, and {@code EffectsTest} compares that with what happens.
 */
@NullMarked
package io.raftqueue.internal.model.settings;

import org.jspecify.annotations.NullMarked;
