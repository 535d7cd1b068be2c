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
final class StartFile {
    private final Path file;

    /**
     * Creates a store.
     *
     * @param folder this source's directory in the query checkpoint
     */
    StartFile(String folder) {
        this.file = new Path(folder, "start.json");
    }

    /** Returns the stored initial offsets. On the first run, obtains them from {@code start} and stores them. */
    StreamOffsets begin(Supplier<StreamOffsets> start) {
        try {
            FileSystem files = file.getFileSystem(SparkContext.getOrCreate().hadoopConfiguration());
            if (files.exists(file)) {
                try (InputStream in = files.open(file)) {
                    return StreamOffsets.parse(new String(in.readAllBytes(), StandardCharsets.UTF_8));
                }
            }
            StreamOffsets begun = start.get();
            write(files, begun.json());
            return begun;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Writes to a temporary file and renames it, so that a partial file is never visible. */
    private void write(FileSystem files, String json) throws IOException {
        Path draft = new Path(file.getParent(), "." + file.getName() + "." + UUID.randomUUID());
        try (OutputStream out = files.create(draft)) {
            out.write(json.getBytes(StandardCharsets.UTF_8));
        }
        if (!files.rename(draft, file)) {
            throw new IOException("failed to rename " + draft + " to " + file);
        }
    }
}
