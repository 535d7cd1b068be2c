/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a key-value table. It cannot be changed after the table is created.
 *
 * <p>Build an instance from a factory method and the {@code with} methods. They throw {@link IllegalArgumentException}
 * for an invalid value.
 */
public final class TableConfiguration {
    private static final int MAX_KEY_BYTES = 256;

    private final int partitions;
    private final int primaryKeyBytes;
    private final int secondaryKeyBytes;
    private final long rolloverBytes;

    private TableConfiguration(int partitions, int primaryKeyBytes, int secondaryKeyBytes, long rolloverBytes) {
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
        this.partitions = partitions;
        this.primaryKeyBytes = primaryKeyBytes;
        this.secondaryKeyBytes = secondaryKeyBytes;
        this.rolloverBytes = rolloverBytes;
    }

    /** Returns the number of partitions across which keys are distributed, at least 1. */
    public int partitions() {
        return partitions;
    }

    /** Returns the fixed primary key length in bytes, at least 1; the primary key determines an entry's partition. */
    public int primaryKeyBytes() {
        return primaryKeyBytes;
    }

    /**
     * Returns the fixed secondary key length in bytes, or 0 for no secondary keys; the secondary key distinguishes
     * entries with the same primary key.
     */
    public int secondaryKeyBytes() {
        return secondaryKeyBytes;
    }

    /** Returns the chunk size in long-term storage, in bytes, or 0 for the server default. */
    public long rolloverBytes() {
        return rolloverBytes;
    }

    /** Returns a configuration for a table without secondary keys. */
    public static TableConfiguration of(int partitions, int keyBytes) {
        return new TableConfiguration(partitions, keyBytes, 0, 0);
    }

    /** Returns a configuration for a table with primary and secondary keys. */
    public static TableConfiguration of(int partitions, int primaryKeyBytes, int secondaryKeyBytes) {
        return new TableConfiguration(partitions, primaryKeyBytes, secondaryKeyBytes, 0);
    }

    /** Returns a copy with the given chunk size in bytes, or 0 for the server default. */
    public TableConfiguration withRolloverBytes(long bytes) {
        return new TableConfiguration(partitions, primaryKeyBytes, secondaryKeyBytes, bytes);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof TableConfiguration that
                && partitions == that.partitions
                && primaryKeyBytes == that.primaryKeyBytes
                && secondaryKeyBytes == that.secondaryKeyBytes
                && rolloverBytes == that.rolloverBytes;
    }

    @Override
    public int hashCode() {
        return Objects.hash(partitions, primaryKeyBytes, secondaryKeyBytes, rolloverBytes);
    }

    @Override
    public String toString() {
        return "TableConfiguration[partitions=" + partitions + ", primaryKeyBytes=" + primaryKeyBytes
                + ", secondaryKeyBytes=" + secondaryKeyBytes + ", rolloverBytes=" + rolloverBytes + "]";
    }
}
