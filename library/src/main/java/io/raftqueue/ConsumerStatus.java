package io.raftqueue;

import org.jspecify.annotations.Nullable;

/**
 * A consumer that holds leases on a queue. Do not use this type in record patterns: releases may add components.
 *
 * @param name see {@link WorkerOptions#name(String)}; null stands for all consumers of the member that have no name
 * @param member the member through which it leased the messages, or null if that member has been removed
 * @param leased the number of messages that it holds
 * @param firstId the lowest id among them
 * @since 0.3.0
 */
public record ConsumerStatus(
        @Nullable String name, @Nullable String member, int leased, long firstId) {}
