/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

/** Signals the success of an operation that has no result. */
public enum Done {
    DONE
}
