/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

/**
 * A range within the key space [0, 1), to which routing keys are hashed.
 *
 * @param low the lower bound, at least 0
 * @param high the upper bound, greater than {@code low} and at most 1
 */
public record KeyRange(double low, double high) {

    /** @throws IllegalArgumentException if the range is empty or extends beyond the key space */
    public KeyRange {
        if (!(low >= 0 && low < high && high <= 1)) {
            throw new IllegalArgumentException(
                    "key range must satisfy 0 <= low < high <= 1, got " + low + " to " + high);
        }
    }
}
