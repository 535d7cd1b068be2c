/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.log.LogStore;
import io.headrace.testkit.log.LogStoreContract;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Runs the log store contract tests against a journal on real files. */
class JournalLogStoreTest extends LogStoreContract {
    private static final long FILE_BYTES = 2 << 20;

    @TempDir
    Path directory;

    private final List<String> failures = new CopyOnWriteArrayList<>();
    private JournalLogStore store;

    @BeforeEach
    void start() throws IOException {
        store = JournalLogStore.open(new JournalOptions(directory, FILE_BYTES, 4 * FILE_BYTES), failures::add);
    }

    @AfterEach
    void tearDown() {
        store.close();
        assertThat(failures).isEmpty();
    }

    @Override
    protected LogStore store() {
        return store;
    }

    @Override
    protected LogStore store(long bytes) {
        return store;
    }
}
