/**
 * The commands {@code send}, {@code receive}, {@code peek} and {@code import}, with idempotent batch sends
 * ({@code BatchSender}) and lease renewal ({@code HeldLeases}).
 */
@NullMarked
package io.raftqueue.server.client.messages;

import org.jspecify.annotations.NullMarked;
