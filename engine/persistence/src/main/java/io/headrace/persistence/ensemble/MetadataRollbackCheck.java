/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.headrace.persistence.bookkeeper.BookKeeperMetadata;
import io.headrace.persistence.bookkeeper.BookieRecord;
import io.headrace.platform.AtomicFileWriter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.data.Stat;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects ZooKeeper data that is older than the bookie's on-disk data. In that state, the bookie would garbage-collect
 * all newer ledgers, or mix their entries with those of new ledgers that reuse the IDs.
 *
 * <p>After each update of its {@link BookieRecord}, the bookie stores the record's version on disk. ZooKeeper must
 * never have a lower version, and must have allocated the ID of every ledger on disk. Thread-safe; all methods block.
 */
final class MetadataRollbackCheck {
    private static final Logger LOG = LoggerFactory.getLogger(MetadataRollbackCheck.class);

    private final BookKeeperMetadata metadata;
    private final BookieLease lease;
    private final String path;
    private final Path directory;
    private final Path file;
    private volatile int version;

    MetadataRollbackCheck(BookKeeperMetadata metadata, BookieLease lease, String bookie, Path directory)
            throws IOException {
        this.metadata = metadata;
        this.lease = lease;
        this.path = BookieRecord.ROOT + "/" + bookie;
        this.directory = directory;
        this.file = directory.resolve("metadata-version");
        // The file holds the version and its complement. A corrupt file is no evidence of a rollback, so it is ignored.
        ByteBuffer stored = ByteBuffer.wrap(Files.exists(file) ? Files.readAllBytes(file) : new byte[0]);
        this.version = stored.remaining() == Long.BYTES && stored.getInt(0) == ~stored.getInt(Integer.BYTES)
                ? stored.getInt(0)
                : -1;
    }

    /**
     * Compares the ZooKeeper data with the on-disk state.
     *
     * @param ledgers IDs of the ledgers on disk
     * @throws EnsembleException if ZooKeeper has been rolled back
     */
    void verify(Iterable<Long> ledgers) throws KeeperException, InterruptedException {
        int expected = version;
        long highest = -1;
        for (long ledger : ledgers) {
            highest = Math.max(highest, ledger);
        }
        metadata.sync();
        Stat stat = metadata.zooKeeper().exists(path, false);
        if ((stat == null ? -1 : stat.getVersion()) < expected) {
            throw rollbackException("version " + expected + " of " + path + " is missing");
        }
        // BookKeeper uses a different allocator for larger IDs.
        if (highest < Integer.MAX_VALUE && highest >= metadata.nextLedgerId()) {
            throw rollbackException("ledger ID " + highest + " has not been allocated");
        }
    }

    /** Writes the bookie's record to ZooKeeper and stores its version on disk. Fails if the lease has been revoked. */
    void write(BookieRecord record) throws IOException, KeeperException, InterruptedException {
        verify(List.of());
        int written = metadata.put(path, record.encode(), lease.check());
        version = written;
        try {
            AtomicFileWriter.write(
                    file,
                    ByteBuffer.allocate(Long.BYTES)
                            .putInt(written)
                            .putInt(~written)
                            .array());
        } catch (IOException e) {
            // A bookie with a full disk must continue to serve reads.
            LOG.debug("Failed to write {}", file, e);
        }
    }

    private EnsembleException rollbackException(String evidence) {
        return new EnsembleException(describe(directory, evidence));
    }

    static String describe(Path directory, String evidence) {
        return "ZooKeeper was wiped or restored from an older copy than the bookie data in "
                + directory + " (" + evidence
                + "); no ledgers were deleted. Start ZooKeeper with its current data, or rebuild the"
                + " cluster from long-term storage with empty bookies" + " (docs/operations/disaster-recovery.md)";
    }
}
