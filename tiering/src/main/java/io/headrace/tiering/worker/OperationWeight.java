/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.worker;

/**
 * The cost of an operation, used for admission control and to compute its deadline.
 *
 * @param memoryBytes the bytes held in memory
 * @param transferBytes the bytes read or written, whether or not they pass through memory; these extend the deadline
 */
record OperationWeight(long memoryBytes, long transferBytes) {
    static final OperationWeight NONE = new OperationWeight(0, 0);

    static OperationWeight of(long bytes) {
        return new OperationWeight(bytes, bytes);
    }
}
