/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.hdfs;

import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageException.Kind;
import io.headrace.tiering.worker.OpenChunk;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.EnumSet;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.StreamCapabilities;
import org.apache.hadoop.hdfs.DistributedFileSystem;
import org.apache.hadoop.hdfs.client.HdfsDataOutputStream;
import org.apache.hadoop.hdfs.client.HdfsDataOutputStream.SyncFlag;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An HDFS file that is open for writing. */
final class HdfsChunk implements OpenChunk {
    private static final Logger LOG = LoggerFactory.getLogger(HdfsChunk.class);

    private final DistributedFileSystem hdfs;
    private final Path file;
    private final HdfsDataOutputStream out;

    /**
     * Takes ownership of the stream. Support for hsync is checked per file, because a directory's policy can change.
     *
     * @throws StorageException UNAVAILABLE if the stream would silently ignore hsync
     */
    HdfsChunk(DistributedFileSystem hdfs, Path file, HdfsDataOutputStream out) {
        this.hdfs = hdfs;
        this.file = file;
        this.out = out;
        if (!out.hasCapability(StreamCapabilities.HSYNC)) {
            close();
            throw new StorageException(
                    Kind.UNAVAILABLE,
                    file + " does not support hsync, so writes to it would not be durable; run"
                            + " `hdfs ec -setPolicy -replicate -path DIRECTORY` on the storage directory");
        }
    }

    /**
     * Appends and syncs the bytes. Also updates the length on the NameNode, so that it is correct after a client crash
     * without querying the DataNodes.
     */
    @Override
    public void append(long offset, ByteBuf bytes) throws IOException {
        bytes.getBytes(bytes.readerIndex(), out, bytes.readableBytes());
        out.hsync(EnumSet.of(SyncFlag.UPDATE_LENGTH));
    }

    @Override
    public void seal(long length) throws IOException {
        out.close();
        long size = hdfs.getFileStatus(file).getLen();
        if (size != length) {
            throw new StorageException(
                    Kind.CORRUPT,
                    file + " has " + size + " bytes, but " + length
                            + " were written; check for other processes writing to the directory, and do not"
                            + " delete any files");
        }
    }

    @Override
    public void close() {
        try {
            out.close();
        } catch (IOException e) {
            // Acknowledged data is already synced, and sealing the chunk recovers the lease.
            LOG.debug("Failed to close {}", file, e);
        }
    }
}
