package io.raftqueue.simulation;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a scenario that {@code .ci/races} runs under many schedules of its threads. It is a method of a class whose name
 * ends in {@code Races}, and may take a {@link java.util.SplittableRandom} for its own choices. Each schedule gets a new
 * instance, and fails if any thread throws or logs an error, or if a thread never ends.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Race {
    /** The number of schedules in the gate, and in each round of a longer run. */
    int schedules();
}
