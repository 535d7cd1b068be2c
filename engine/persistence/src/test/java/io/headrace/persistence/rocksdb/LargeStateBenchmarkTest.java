/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs a small {@link LargeStateBenchmark}, which verifies its lookups. Only a tenth of the segments fit in memory. */
@Tag("long")
class LargeStateBenchmarkTest {
    @TempDir
    Path directory;

    @Test
    void loadsStateEvictedFromMemory() throws Exception {
        new LargeStateBenchmark(directory, 2_000, 5_000, 3_000, 500).measure();
    }
}
