/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.spark.sql.connector.write.WriterCommitMessage;

/**
 * A task's commit message to the driver.
 *
 * @param transactions the prepared transactions by stream, or empty for non-transactional writes
 */
record TaskCommitMessage(TreeMap<String, UUID> transactions) implements WriterCommitMessage {

    TaskCommitMessage(Map<String, UUID> transactions) {
        this(new TreeMap<>(transactions));
    }
}
