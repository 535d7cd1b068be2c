/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

import java.util.List;

/**
 * The result of verifying a partition's stored checkpoints.
 *
 * @param files the number of files checked; all copies of each are read
 * @param bytes the total size of all copies
 * @param repaired corrupt or missing chunks that were restored from their other copy
 * @param lost chunks without an intact copy; the partition replaces them by taking new checkpoints
 */
public record CheckpointVerification(int files, long bytes, List<String> repaired, List<String> lost) {
    public CheckpointVerification {
        repaired = List.copyOf(repaired);
        lost = List.copyOf(lost);
    }
}
