/** Examines payload objects for the JSON codecs of the library and the starter, whatever their version of Jackson. */
@NullMarked
package io.raftqueue.internal.codec;

import org.jspecify.annotations.NullMarked;
