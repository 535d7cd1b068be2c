/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.api;

/**
 * The immutable properties of a key-value table.
 *
 * @param partitions the number of table segments, at least 1
 * @param primaryKeyLength the primary key length in bytes, at least 1
 * @param secondaryKeyLength the secondary key length in bytes, at least 0
 * @param rolloverBytes the rollover size, or 0 for the store's default
 */
public record TableConfiguration(int partitions, int primaryKeyLength, int secondaryKeyLength, long rolloverBytes) {

    public static final int MAX_KEY_BYTES = 8_192;

    public boolean isValid() {
        return partitions >= 1
                && partitions <= ScalingPolicy.MAX_SEGMENTS
                && primaryKeyLength >= 1
                && secondaryKeyLength >= 0
                && (long) primaryKeyLength + secondaryKeyLength <= MAX_KEY_BYTES
                && rolloverBytes >= 0;
    }
}
