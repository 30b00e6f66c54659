/** Files that hold secrets: the members' certificates, signed by the cluster's own CA. */
@NullMarked
package io.raftqueue.server.secrets;

import org.jspecify.annotations.NullMarked;
