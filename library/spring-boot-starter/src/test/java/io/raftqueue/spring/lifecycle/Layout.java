package io.raftqueue.spring.lifecycle;

/** How the instances of the service get their names and find each other. */
enum Layout {
    /** Three listed members, without the option {@code voters}. */
    FIXED,

    /** An autoscaler resizes a StatefulSet. Its first three pods are listed, and every pod keeps its name and its disk. */
    STATEFUL_SET,

    /** Each instance has a new name, address and disk, and joins through a DNS name. */
    NEW_NAMES
}
