/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

/** Deliberate violations of the log contract, used to verify that the invariant checks detect them. */
public enum LogContractViolation {
    /** No violation. */
    NONE,
    /** Acknowledges an append before it is stored. */
    ACKNOWLEDGE_EARLY,
    /** Drops the last acknowledged frame when the log is next opened. */
    LOSE_ACKNOWLEDGED,
    /** Acknowledges a fenced owner's appends without storing them. */
    ACKNOWLEDGE_FENCED,
    /** Allows a fenced owner to publish and truncate. */
    ADMIT_FENCED_METADATA,
    /** Returns the wrong frame from reads. */
    READ_WRONG_FRAME
}
