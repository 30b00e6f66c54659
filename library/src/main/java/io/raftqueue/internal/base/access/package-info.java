/**
 * Authorization data. {@code AccessFile} reads {@code access.txt} and appends tokens to it, {@code AccessList} is an
 * immutable view of its contents, and {@code CurrentAccess} reloads it when it changes. This package depends on neither
 * HTTP nor nodes; both depend on it.
 */
@NullMarked
package io.raftqueue.internal.base.access;

import org.jspecify.annotations.NullMarked;
