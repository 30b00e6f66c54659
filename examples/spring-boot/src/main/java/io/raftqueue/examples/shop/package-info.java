/** A service on the Spring Boot starter: any instance accepts, ships and bills orders, as a node or as a client. */
package io.raftqueue.examples.shop;
