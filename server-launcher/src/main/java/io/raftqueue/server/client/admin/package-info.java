/**
 * The commands that administer a running cluster: its queues, its members and its backups.
 */
@NullMarked
package io.raftqueue.server.client.admin;

import org.jspecify.annotations.NullMarked;
