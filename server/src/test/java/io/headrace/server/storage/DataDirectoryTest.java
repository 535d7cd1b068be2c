/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.headrace.server.StartException;
import io.headrace.server.partition.PartitionCounts;
import io.headrace.server.settings.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DataDirectoryTest {
    @TempDir
    Path temporary;

    @Test
    void createsDirectoryAndReopensAfterClose() throws IOException {
        Path path = temporary.resolve("a/b");
        DataDirectory.open(path, PartitionCounts.NAME).close();
        try (DataDirectory reopened = DataDirectory.open(path, PartitionCounts.NAME)) {
            assertThat(reopened.path()).isEqualTo(path).isDirectory();
        }
    }

    @Test
    void rejectsDirectoryInUse() throws IOException {
        try (DataDirectory first = DataDirectory.open(temporary, PartitionCounts.NAME)) {
            assertRejected(first.path(), "in use by another server");
        }
    }

    @Test
    void rejectsDirectoryWithUnknownFiles() throws IOException {
        Files.writeString(temporary.resolve("thesis.txt"), "precious");
        assertRejected(temporary, "is not empty");
    }

    @Test
    void requiresWritableDirectory() throws IOException {
        Path file = Files.writeString(temporary.resolve("file"), "");
        assertRejected(file, file + " is a file: remove it");
        assertRejected(file.resolve("below"), "cannot write to the data directory");
    }

    @Test
    void persistsInitialPartitionCounts() throws IOException {
        PartitionCounts first = readOrCreate(Map.of("segments-partitions", "7"));
        assertThat(first).isEqualTo(new PartitionCounts(7, 1));
        assertThat(readOrCreate(Map.of())).isEqualTo(first);
        assertThat(readOrCreate(Map.of("segments-partitions", "7"))).isEqualTo(first);
        assertThatExceptionOfType(StartException.class)
                .isThrownBy(() -> readOrCreate(Map.of("segments-partitions", "8")))
                .withMessageContaining("segments-partitions is 7")
                .withMessageContaining("cannot be changed to 8");
    }

    @Test
    void rejectsCorruptClusterFile() throws IOException {
        readOrCreate(Map.of());
        Path file = temporary.resolve(PartitionCounts.NAME);
        String valid = Files.readString(file);
        for (String corrupt : new String[] {
            "", "format=x\n", valid.replace("segments-partitions=4", "segments-partitions=x"), "format=\\u00zz"
        }) {
            Files.writeString(file, corrupt);
            assertThatExceptionOfType(StartException.class)
                    .isThrownBy(() -> readOrCreate(Map.of()))
                    .withMessageContaining("is corrupt");
            assertThat(file).hasContent(corrupt);
        }
    }

    @Test
    void rejectsNewerFormatWithoutModifyingIt() throws IOException {
        Path file = Files.writeString(temporary.resolve(PartitionCounts.NAME), "format=2\n");
        assertThatExceptionOfType(StartException.class)
                .isThrownBy(() -> readOrCreate(Map.of()))
                .withMessageContaining("was written by a newer version");
        assertThat(file).hasContent("format=2\n");
    }

    private PartitionCounts readOrCreate(Map<String, String> options) throws IOException {
        return PartitionCounts.readOrCreate(temporary, Settings.resolve(options, Map.of(), null));
    }

    private static void assertRejected(Path path, String message) {
        assertThatExceptionOfType(StartException.class)
                .isThrownBy(() -> DataDirectory.open(path, PartitionCounts.NAME))
                .withMessageContaining(message);
    }
}
