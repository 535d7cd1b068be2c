/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.format.CheckpointFormat;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A completed reader group checkpoint, which records the positions of all readers.
 *
 * @param name the checkpoint name
 * @param cuts the positions as stream cuts, keyed by {@code scope/stream}
 */
public record Checkpoint(String name, SortedMap<String, StreamCut> cuts) {

    public Checkpoint {
        cuts = Collections.unmodifiableSortedMap(new TreeMap<>(cuts));
    }

    public Checkpoint(String name, Map<String, StreamCut> cuts) {
        this(name, new TreeMap<>(cuts));
    }

    /** Serializes this checkpoint in the Pravega-compatible binary format. */
    public byte[] toBytes() {
        return CheckpointFormat.toBytes(this);
    }

    /**
     * Deserializes a checkpoint written by {@link #toBytes} or by the Pravega client.
     *
     * @throws IllegalArgumentException if the bytes are not a valid checkpoint
     */
    public static Checkpoint fromBytes(byte[] bytes) {
        return CheckpointFormat.fromBytes(bytes);
    }
}
