/**
 * Not API. This package has the classes that Hibernate loads. Its subpackages {@code outbox}, {@code listener},
 * {@code declaration}, {@code schedule} and {@code support} implement the starter, and each uses only later ones.
 */
@NullMarked
package io.raftqueue.spring.internal;

import org.jspecify.annotations.NullMarked;
