/**
 * Binary encoding and decoding. {@code WireWriter} writes all disk and network formats, and {@code WireReader} reads
 * them strictly: every value has one canonical encoding, lengths are checked against the available bytes, and any other
 * input causes a {@code MalformedBytesException}. This package depends on no other.
 *
 * <p>Writers and readers are not thread-safe. Invariant: every later release writes and reads the same bytes in the
 * same way. Each package pins its formats with golden files, and {@code FuzzRegressionTest} feeds corrupted input to
 * its decoders.
 *
 * <p>The log's own files are not decoded here: they are checksummed, so they are read directly from the
 * {@link java.nio.ByteBuffer} filled from disk.
 */
@NullMarked
package io.raftqueue.internal.base.wire;

import org.jspecify.annotations.NullMarked;
