/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

/**
 * A source of wall-clock time, read once per turn and passed to the state machine. Timeouts depend on it, so it must
 * keep advancing even if the system clock is set back.
 */
@FunctionalInterface
public interface Clock {

    /** Returns the current time in milliseconds since the Unix epoch. */
    long millis();
}
