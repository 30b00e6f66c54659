/** Examines payload objects for the JSON codecs of the library and the starter, whatever their version of Jackson. */
@NullMarked
package io.raftqueue.internal.base.codec;

import org.jspecify.annotations.NullMarked;
