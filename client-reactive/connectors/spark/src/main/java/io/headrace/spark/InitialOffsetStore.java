/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import java.util.function.Supplier;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.spark.SparkContext;

/**
 * Persists a query's initial offsets in its checkpoint directory. Spark records offsets only with the first batch. If
 * the driver exited before then, "latest" would be resolved again and events would be skipped.
 */
final class InitialOffsetStore {
    private final Path file;

    /**
     * Creates a store.
     *
     * @param directory this source's directory in the query checkpoint
     */
    InitialOffsetStore(String directory) {
        this.file = new Path(directory, "start.json");
    }

    /** Returns the stored initial offsets. On the first run, obtains them from {@code start} and stores them. */
    StreamOffsets getOrCreate(Supplier<StreamOffsets> start) {
        try {
            FileSystem fileSystem =
                    file.getFileSystem(SparkContext.getOrCreate().hadoopConfiguration());
            if (fileSystem.exists(file)) {
                try (InputStream in = fileSystem.open(file)) {
                    return StreamOffsets.parse(new String(in.readAllBytes(), StandardCharsets.UTF_8));
                }
            }
            StreamOffsets offsets = start.get();
            write(fileSystem, offsets.json());
            return offsets;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Writes to a temporary file and renames it, so that a partial file is never visible. */
    private void write(FileSystem fileSystem, String json) throws IOException {
        Path tempFile = new Path(file.getParent(), "." + file.getName() + "." + UUID.randomUUID());
        try (OutputStream out = fileSystem.create(tempFile)) {
            out.write(json.getBytes(StandardCharsets.UTF_8));
        }
        if (!fileSystem.rename(tempFile, file)) {
            throw new IOException("failed to rename " + tempFile + " to " + file);
        }
    }
}
