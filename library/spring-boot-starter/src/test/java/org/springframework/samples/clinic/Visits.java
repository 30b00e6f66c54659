package org.springframework.samples.clinic;

import io.raftqueue.spring.QueueListener;

/** An application's bean in a package like that of Spring's samples. */
public class Visits {
    @QueueListener("visits")
    void remind(String visit) {}
}
