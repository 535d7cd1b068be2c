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
 * Keeps in a checkpoint where a query has begun. Spark writes that down with the first batch only, and asks again if the driver ends
 * before: then "latest" would be elsewhere, and events would be missing.
 */
final class StartFile {
    private final Path file;

    /** @param folder for this source, in the checkpoint of the query */
    StartFile(String folder) {
        this.file = new Path(folder, "start.json");
    }

    /** Where the query has begun; if this is the first time, {@code start} decides. */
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

    /** Under another name first, so that there is never a half of it. */
    private void write(FileSystem files, String json) throws IOException {
        Path draft = new Path(file.getParent(), "." + file.getName() + "." + UUID.randomUUID());
        try (OutputStream out = files.create(draft)) {
            out.write(json.getBytes(StandardCharsets.UTF_8));
        }
        if (!files.rename(draft, file)) {
            throw new IOException("cannot write " + file);
        }
    }
}
