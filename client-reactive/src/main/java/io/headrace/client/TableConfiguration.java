/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

/**
 * The configuration of a key-value table. It cannot be changed after the table is created.
 *
 * @param partitions the number of partitions across which keys are distributed, at least 1
 * @param primaryKeyBytes the fixed primary key length in bytes, at least 1; the primary key determines an entry's
 *     partition
 * @param secondaryKeyBytes the fixed secondary key length in bytes, or 0 for no secondary keys; the secondary key
 *     distinguishes entries with the same primary key
 * @param rolloverBytes the chunk size in long-term storage, in bytes, or 0 for the server default
 */
public record TableConfiguration(int partitions, int primaryKeyBytes, int secondaryKeyBytes, long rolloverBytes) {
    private static final int MAX_KEY_BYTES = 256;

    /** @throws IllegalArgumentException if a value is out of range or the total key length exceeds 256 bytes */
    public TableConfiguration {
        if (partitions < 1) {
            throw new IllegalArgumentException("number of partitions must be at least 1, got " + partitions);
        }
        if (primaryKeyBytes < 1
                || secondaryKeyBytes < 0
                || (long) primaryKeyBytes + secondaryKeyBytes > MAX_KEY_BYTES) {
            throw new IllegalArgumentException(
                    "primary key length must be positive, secondary key length non-negative and their sum at" + " most "
                            + MAX_KEY_BYTES + " bytes, got " + primaryKeyBytes + " and " + secondaryKeyBytes);
        }
        if (rolloverBytes < 0) {
            throw new IllegalArgumentException("rolloverBytes must not be negative, got " + rolloverBytes);
        }
    }

    /** Returns a configuration for a table without secondary keys. */
    public static TableConfiguration of(int partitions, int keyBytes) {
        return new TableConfiguration(partitions, keyBytes, 0, 0);
    }

    /** Returns a configuration for a table with primary and secondary keys. */
    public static TableConfiguration of(int partitions, int primaryKeyBytes, int secondaryKeyBytes) {
        return new TableConfiguration(partitions, primaryKeyBytes, secondaryKeyBytes, 0);
    }
}
