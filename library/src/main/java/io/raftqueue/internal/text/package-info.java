/**
 * Parses what people write in options, flags and requests: {@code HostPort} for addresses, {@code Name} for queues and
 * nodes, {@code TimeText} for times. Each of these refuses a wrong text with an {@link java.lang.IllegalArgumentException}
 * that says what is wrong. {@code TimeLimits} has the ranges of times. {@code AsciiFile} reads small files in the encodings of
 * Windows; {@code Causes} puts failures into words. This package depends on no other one.
 */
@NullMarked
package io.raftqueue.internal.text;

import org.jspecify.annotations.NullMarked;
