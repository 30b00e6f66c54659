/** Classes that are public only because another library loads them. Not API. */
@NullMarked
package io.raftqueue.spring.internal;

import org.jspecify.annotations.NullMarked;
