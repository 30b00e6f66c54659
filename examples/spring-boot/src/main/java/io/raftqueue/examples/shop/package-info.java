/** A service with an embedded queue: each instance is a node, and any instance accepts and ships orders. */
package io.raftqueue.examples.shop;
