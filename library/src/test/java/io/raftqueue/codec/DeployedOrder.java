package io.raftqueue.codec;

/** A payload that {@link ApplicationPayloadsTest} loads with a class loader of its own. */
public record DeployedOrder(int cents) {}
