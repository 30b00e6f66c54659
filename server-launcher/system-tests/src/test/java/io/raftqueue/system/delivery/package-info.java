/** The guarantees of workers, tenants, topics, outcomes and SQS while processes die. */
package io.raftqueue.system.delivery;
