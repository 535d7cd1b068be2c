/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.hdfs;

import io.headrace.tiering.ChunkName;
import io.headrace.tiering.worker.DirectoryWalker;
import io.headrace.tiering.worker.DirectoryWalker.Entry;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.UUID;
import org.apache.hadoop.fs.CreateFlag;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.PathIsNotEmptyDirectoryException;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.hdfs.DistributedFileSystem;
import org.apache.hadoop.hdfs.client.HdfsDataOutputStream;
import org.apache.hadoop.hdfs.protocol.DirectoryListing;
import org.apache.hadoop.hdfs.protocol.HdfsFileStatus;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Manages the directories and files under the storage root. */
final class HdfsDirectoryTree implements DirectoryWalker.DirectoryReader {
    private static final Logger LOG = LoggerFactory.getLogger(HdfsDirectoryTree.class);
    private static final String TEMPORARY = ".temporary";
    private static final int BUFFER_BYTES = 64 << 10;
    private static final long MIB = 1 << 20;

    private final DistributedFileSystem hdfs;
    private final Path root;

    HdfsDirectoryTree(DistributedFileSystem hdfs, Path root) {
        this.hdfs = hdfs;
        this.root = root;
    }

    Path file(ChunkName chunk) {
        return path(chunk.segments());
    }

    /** Returns a unique path for a temporary file, to be renamed on completion. */
    Path newTemporaryPath() {
        return new Path(temporaryDirectory(), UUID.randomUUID().toString());
    }

    private Path temporaryDirectory() {
        return new Path(root, TEMPORARY);
    }

    private Path path(List<String> segments) {
        Path path = root;
        for (String segment : segments) {
            path = new Path(path, segment);
        }
        return path;
    }

    /**
     * Returns the smallest block size, in whole mebibytes, that holds {@code bytes}, clamped between the NameNode's
     * minimum and the site default. While a file is open, its last block counts against the space quota in full.
     */
    long blockSizeFor(long bytes) {
        long needed = Math.max(bytes, hdfs.getConf().getLongBytes("dfs.namenode.fs-limits.min-block-size", MIB));
        return Math.min(Math.max(1, (needed + MIB - 1) / MIB) * MIB, hdfs.getDefaultBlockSize(root));
    }

    /**
     * Creates a replicated file even in an erasure-coded directory, because hsync does nothing on an erasure-coded file. Each
     * block is synced when it is complete, because hsync only reaches the last block.
     */
    HdfsDataOutputStream create(Path file, long blockSize) throws IOException {
        return (HdfsDataOutputStream) hdfs.create(
                file,
                FsPermission.getFileDefault(),
                EnumSet.of(CreateFlag.CREATE, CreateFlag.SYNC_BLOCK, CreateFlag.SHOULD_REPLICATE),
                BUFFER_BYTES,
                hdfs.getDefaultReplication(file),
                blockSize,
                null,
                null);
    }

    /** Removes the empty parent directories of a deleted chunk. Failures are harmless and ignored. */
    void prune(ChunkName chunk) {
        try {
            for (int depth = chunk.directory().size(); depth > 0; depth--) {
                hdfs.delete(path(chunk.directory().subList(0, depth)), false);
            }
        } catch (PathIsNotEmptyDirectoryException e) {
            LOG.trace("Keeping non-empty parent directory of {}", chunk, e);
        } catch (IOException e) {
            LOG.debug("Failed to delete the parent directories of {}", chunk, e);
        }
    }

    /** Returns whether an ancestor of the chunk's path is a file. */
    boolean hasFileAncestor(ChunkName chunk) throws IOException {
        try {
            for (int depth = 1; depth <= chunk.directory().size(); depth++) {
                if (hdfs.getFileStatus(path(chunk.directory().subList(0, depth)))
                        .isFile()) {
                    return true;
                }
            }
            return false;
        } catch (FileNotFoundException e) {
            return false;
        }
    }

    void deleteQuietly(Path temporary) {
        try {
            hdfs.delete(temporary, false);
        } catch (IOException e) {
            LOG.debug("Failed to delete temporary file {}; it will be cleaned up later", temporary, e);
        }
    }

    @Override
    public List<Entry> entries(List<String> directory, String after, int max) throws IOException {
        String path = path(directory).toUri().getPath();
        byte[] last = after.getBytes(StandardCharsets.UTF_8);
        List<Entry> entries = new ArrayList<>();
        boolean more = true;
        while (more && entries.size() < max) {
            DirectoryListing listing = hdfs.getClient().listPaths(path, last);
            more = listing != null && listing.hasMore();
            if (listing != null) {
                last = listing.getLastName();
                for (HdfsFileStatus status : listing.getPartialListing()) {
                    entries.add(new Entry(status.getLocalName(), status.isDirectory(), status.getLen()));
                }
            }
        }
        return entries.size() <= max ? entries : entries.subList(0, max);
    }

    /** Deletes abandoned temporary files that are older than {@code age}. */
    void deleteStaleTemporaryFiles(Duration age) throws IOException {
        for (FileStatus status : hdfs.listStatus(temporaryDirectory())) {
            if (status.getModificationTime() < System.currentTimeMillis() - age.toMillis()) {
                LOG.info("Deleting abandoned temporary file {}", status.getPath());
                hdfs.delete(status.getPath(), false);
            }
        }
    }
}
