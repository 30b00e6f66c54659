package io.raftqueue.examples.shop;

/** An order, used as both request body and message payload. */
record Order(String id, int cents) {}
