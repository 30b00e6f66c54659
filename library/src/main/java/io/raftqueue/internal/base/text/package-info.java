/**
 * Parsers for user input in options, flags and requests: {@code HostPort} for addresses, {@code Name} for queue names
 * and node ids, and {@code TimeText} for durations. Each rejects invalid input with a descriptive
 * {@link java.lang.IllegalArgumentException}. {@code TimeLimits} has the allowed ranges. {@code TextInput} and
 * {@code TextFile} read text in any encoding and with any line ends, and {@code Causes} formats exceptions. This
 * package has no dependencies on other packages.
 */
@NullMarked
package io.raftqueue.internal.base.text;

import org.jspecify.annotations.NullMarked;
