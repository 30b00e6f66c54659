/** The clients and nodes of earlier releases, and upgrades from them. */
package io.raftqueue.system.releases;
