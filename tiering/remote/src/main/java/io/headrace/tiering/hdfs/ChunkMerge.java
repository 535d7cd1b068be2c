/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.hdfs;

import io.headrace.tiering.ChunkName;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageException.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Options.Rename;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hdfs.DistributedFileSystem;
import org.jspecify.annotations.Nullable;

/**
 * Merges chunks without checksums, for example to complete a merge started by version 0.1.0.
 *
 * <p>The NameNode moves the blocks with {@code concat} where possible; otherwise the data is copied to a temporary
 * file, which is then renamed. Either way the target changes atomically from missing or empty to complete, and the
 * sources are intact until then. A merge is therefore always safe to retry.
 */
final class ChunkMerge {
    private final HdfsChunkStorage storage;
    private final DistributedFileSystem hdfs;
    private final HdfsDirectoryTree tree;
    private final ChunkName target;
    private final List<ChunkName> sources;
    private final List<Long> lengths;
    private final long total;

    /** The first {@code length} bytes of a closed file. */
    private record Part(FileStatus file, long length) {
        boolean isMovable() {
            return file.getLen() == length && supportsConcat(file);
        }
    }

    ChunkMerge(HdfsChunkStorage storage, ChunkName target, List<ChunkName> sources, List<Long> lengths) {
        this.storage = storage;
        this.hdfs = storage.hdfs();
        this.tree = storage.tree();
        this.target = target;
        this.sources = sources;
        this.lengths = lengths;
        this.total = lengths.stream().mapToLong(Long::longValue).sum();
    }

    void run() throws IOException {
        FileStatus status = storage.status(target);
        if (status == null || status.getLen() != total || total == 0) {
            if (status != null && (status.getLen() != 0 || !status.isFile())) {
                throw new StorageException(
                        Kind.ALREADY_EXISTS,
                        "merge target " + target.name() + " already exists with " + status.getLen()
                                + " bytes, expected " + total + "; use a different name");
            }
            List<Part> parts = closeSources();
            if (parts.stream().allMatch(Part::isMovable) && (status == null || supportsConcat(status))) {
                concat(parts, status);
            } else {
                copy(parts, status);
            }
        }
        for (ChunkName source : sources) {
            hdfs.delete(tree.file(source), false);
        }
    }

    /** HDFS 3.5.0 rejects concat in an encryption zone, and leaks quota when it concatenates erasure-coded files. */
    private static boolean supportsConcat(FileStatus file) {
        return !file.isEncrypted() && !file.isErasureCoded();
    }

    private List<Part> closeSources() throws IOException {
        List<Part> parts = new ArrayList<>();
        for (int i = 0; i < sources.size(); i++) {
            ChunkName source = sources.get(i);
            long length = lengths.get(i);
            if (length > 0) {
                storage.seal(source);
                FileStatus file = storage.file(source);
                if (file.getLen() < length) {
                    throw HdfsChunkStorage.invalidOffset(source, length, file.getLen());
                }
                parts.add(new Part(file, length));
            }
        }
        return parts;
    }

    private void concat(List<Part> parts, @Nullable FileStatus emptyTarget) throws IOException {
        Path file = tree.file(target);
        if (emptyTarget == null) {
            // The NameNode rejects sources with a larger block size than the target's.
            long blockSize = parts.stream()
                    .mapToLong(part -> part.file().getBlockSize())
                    .reduce(tree.blockSizeFor(0), Math::max);
            tree.create(file, blockSize).close();
        }
        if (!parts.isEmpty()) {
            storage.leases().recover(file);
            hdfs.concat(file, parts.stream().map(part -> part.file().getPath()).toArray(Path[]::new));
        }
    }

    private void copy(List<Part> parts, @Nullable FileStatus emptyTarget) throws IOException {
        Path temporary = tree.newTemporaryPath();
        try {
            HdfsChunk copy = new HdfsChunk(hdfs, temporary, tree.create(temporary, tree.blockSizeFor(total)));
            try {
                for (Part part : parts) {
                    try (InputStream in = hdfs.open(part.file().getPath())) {
                        copy.append(in, part.length());
                    }
                }
                copy.seal(total);
            } finally {
                copy.close();
            }
            hdfs.rename(temporary, tree.file(target), emptyTarget == null ? Rename.NONE : Rename.OVERWRITE);
        } catch (IOException | StorageException e) {
            tree.deleteQuietly(temporary);
            if (e instanceof IOException failure && HdfsErrors.isFull(failure)) {
                // FULL would make the owner retain the sources and retry the merge until space is available.
                throw new StorageException(
                        Kind.REFUSED,
                        "insufficient quota to copy " + total + " bytes into " + target.name() + "; raise the quota",
                        e);
            }
            throw e;
        }
    }
}
