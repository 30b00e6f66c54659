package io.raftqueue.codec;

/** A payload that {@link UndeployedApplicationTest} loads with a class loader of its own. */
public record DeployedOrder(int cents) {}
