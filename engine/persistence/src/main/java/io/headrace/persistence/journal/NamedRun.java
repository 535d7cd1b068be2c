/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

/** Frames of a partition in one journal file. */
record NamedRun(String partition, FrameRun run) {}
