/** A service on the Spring Boot starter: any instance accepts and ships orders, as a node or as a client. */
package io.raftqueue.examples.shop;
