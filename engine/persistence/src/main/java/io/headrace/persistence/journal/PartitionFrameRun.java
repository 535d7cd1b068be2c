/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

/** A frame run and the partition it belongs to. */
record PartitionFrameRun(String partition, FrameRun run) {}
